"""Process a batch of updates inside its transaction.

Each update is first screened without a query: this filters out chatter, floods and banned senders. The others are
processed in `rounds`. Typed guesses and taps on a draft's keys take a constant number of statements in a round, and
the handlers of common commands share their round trips. If updates fail together, bisection finds the one at fault.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial
from typing import Any, NamedTuple, TypeVar

import structlog
from sqlalchemy import Connection
from structlog.contextvars import bound_contextvars

from codemojex.bot.actors import AdminIds, actor_from_update, sender_id, sent_at
from codemojex.bot.comments import find_commented_post_id
from codemojex.bot.costs import cost_of, cost_of_text
from codemojex.bot.handlers import command_table
from codemojex.bot.key_taps import KeyTap, parse_key_tap
from codemojex.bot.language import ChatPreferences
from codemojex.bot.raw_updates import (
    RawUpdate,
    as_json,
    chat_of,
    command_name,
    deduplication_key,
    is_id,
    kind_of,
    ordering_keys,
    parse_plain_message,
    part,
    pressed_command,
    text_of,
)
from codemojex.bot.rounds import Round, Stage
from codemojex.bot.router import Match, Router, UpdateOutcome, can_be_pipelined
from codemojex.bot.sightings import record_sightings
from codemojex.bot.turn import Press, Turn
from codemojex.game.refusals import GameRefused, GuessRefused, WrongLength
from codemojex.play.actions import guesses, keyboard
from codemojex.play.actions.keyboard import KeyPress
from codemojex.play.admission import updates
from codemojex.play.admission.batches import BatchSnapshot, PlainMessage, Reading, Skipped, submit_plain
from codemojex.play.admission.guesses import Receipt, Submission
from codemojex.play.context import Context, Effects, Session
from codemojex.play.context.rate_limits import RateLimitKind, Refusal
from codemojex.play.outbox.buttons import Answer, ButtonAction, CallbackAnswer, MessageDeletion
from codemojex.play.people import players
from codemojex.play.rooms import members
from codemojex.store.engine import TryAgain, is_outage
from codemojex.store.pipelining import run_pipelined
from codemojex.telemetry.logs import id_fields

log = structlog.get_logger(__name__)

_Item = TypeVar("_Item")
_Result = TypeVar("_Result")


class _Charge(NamedTuple):
    """The rate limits that an update counts against, with its sender and time."""

    actor_id: int
    kinds: Sequence[RateLimitKind]
    at: datetime


@dataclass(slots=True)
class _PendingUpdate:
    """An update of the batch, with the state that is collected while it is processed.

    Attributes:
        index: its position in the batch.
        order_keys: the ids of its sender and chats. Updates that share a key are processed in order.
        plain_message: the parsed message, while it may still be submitted in bulk with other guesses; otherwise None.
        key_tap: the parsed tap on a draft's key, unless it has been refused; None for any other update.
        match: its handler, once it has been routed.
        charge: its rate limit cost; None if it has no sender.
    """

    index: int
    raw: RawUpdate
    key: updates.UpdateKey
    order_keys: frozenset[int]
    plain_message: PlainMessage | None
    key_tap: KeyTap | None = None
    match: Match | None = None
    charge: _Charge | None = None
    refusal: Refusal | None = None

    @property
    def reason(self) -> str | None:
        """The stable identifier of the refusal reason; None if the update was not refused."""
        return None if self.refusal is None else self.refusal.reason


class _PlainGuess(NamedTuple):
    """A message that was parsed as a guess.

    ``parse_result`` is either the guess to submit in bulk, or the refusal if its symbols are invalid.
    """

    pending: _PendingUpdate
    message: PlainMessage
    parse_result: Submission | GuessRefused


class _Handled(NamedTuple):
    """What a handler did. It counts only if the handler's writes are kept."""

    outcome: UpdateOutcome
    effects: Effects
    refusal: Refusal | None = None


@dataclass(slots=True)
class Batch:
    """Processes a batch of updates in one database transaction.

    Attributes:
        uses_savepoints: give each update a savepoint, and check for duplicates first. If False, a duplicate or a
            failure restarts the transaction, and the retry sets this to True. That is rare, so False is usually faster.
        results: the outcome and effects of each update, by its index.
    """

    session: Session
    router: Router
    admins: AdminIds
    raws: Sequence[RawUpdate]
    uses_savepoints: bool = True
    results: dict[int, tuple[UpdateOutcome, Effects]] = field(default_factory=dict)
    _preferences: ChatPreferences | None = None
    _commanded_keys: set[int] = field(
        default_factory=set
    )  # people and chats whose preferences may be outdated

    @property
    def tx(self) -> Connection:
        """The session's database transaction."""
        return self.session.tx

    def run(self) -> None:
        """Process and record every update, then append their effects to the session's effects in batch order."""
        self.session.cache.expected_sender_ids = _text_sender_ids(self.raws)
        pending_updates = self._deduplicate()
        remaining_updates = [pending for pending in pending_updates if not self._screen(pending)]
        self._lock_senders(remaining_updates)
        while remaining_updates:
            remaining_updates = self._run_round(remaining_updates)
        record_sightings(self.session, [pending.raw for pending in pending_updates])
        records = [
            (pending.key, str(self.results[pending.index][0]), pending.reason) for pending in pending_updates
        ]
        updates.record_all(self.tx, records, self.session.now)
        for index in sorted(self.results):
            self.session.effects.add(self.results[index][1])

    def _deduplicate(self) -> list[_PendingUpdate]:
        """Return the updates that are not duplicates."""
        pending_updates = [_pending_update(index, raw) for index, raw in enumerate(self.raws)]
        seen_updates = updates.SeenUpdates()
        if self.uses_savepoints:
            seen_updates = updates.find_processed(self.tx, [pending.key for pending in pending_updates])
        new_updates = []
        for pending in pending_updates:
            if seen_updates.has(pending.key):
                self._finish(pending, UpdateOutcome.DUPLICATE)
                continue
            seen_updates.add(pending.key)
            new_updates.append(pending)
        return new_updates

    def _screen(self, pending: _PendingUpdate) -> bool:
        """Apply the rate limits and access checks. Return True if the update needs no further processing."""
        try:
            outcome = self._classify(pending)
        except Exception:
            return False  # `_handle` will parse the update again, hit the same error and quarantine it
        if outcome is None and pending.charge is not None:
            try:
                self.session.rates.charge(*pending.charge)
                self._check_access(pending, pending.charge.actor_id)
            except GameRefused as refusal:
                pending.refusal, pending.plain_message, pending.key_tap = refusal, None, None
                outcome = None if refusal.tell else UpdateOutcome.REFUSED
        if outcome is not None:
            self._finish(pending, outcome)
        return outcome is not None

    def _check_access(self, pending: _PendingUpdate, actor: int) -> None:
        if pending.plain_message is not None:
            self.session.check_access(actor, private=pending.plain_message.chat.id > 0)
            return
        if pending.key_tap is not None:
            self.session.check_access(actor, private=pending.key_tap.actor.private)
            return
        command, is_private = (
            command_table().find(command_name(pending.raw)),
            chat_of(pending.raw).get("type") == "private",
        )
        self.session.check_access(
            actor, private=is_private, open_to_banned=bool(command and command.open_to_banned)
        )

    def _classify(self, pending: _PendingUpdate) -> UpdateOutcome | None:
        """Set the update's handler and rate limit cost. Return its outcome if it needs no handler, otherwise None."""
        if pending.key_tap is not None:
            pending.charge = _Charge(pending.key_tap.actor.id, keyboard.TAP_COST, self.session.now)
            return None
        message = pending.plain_message
        if message is not None:
            kinds = guesses.submit.cost
            if not message.symbols:
                kinds, pending.plain_message = (
                    cost_of_text(text_of(pending.raw), private=message.chat.id > 0),
                    None,
                )
                if not kinds:
                    return UpdateOutcome.HANDLED  # ordinary chatter in a group, which gets no reply
            pending.charge = _Charge(message.person.id, kinds, message.at)
            return None
        match = self.router.match(pending.raw, self.session.now)
        if isinstance(match, UpdateOutcome):
            return match
        pending.match, update = match, match.update
        if (actor := sender_id(update)) is not None:
            pending.charge = _Charge(actor, cost_of(update, match.handler), sent_at(update, self.session.now))
        return None

    def _lock_senders(self, pending_updates: Sequence[_PendingUpdate]) -> None:
        """Lock all senders in id order, unless a single stage will do so. Otherwise two bots could deadlock."""
        if all(each.plain_message for each in pending_updates) or all(
            each.key_tap for each in pending_updates
        ):
            return
        if len(player_ids := _sender_ids(pending_updates)) > 1 and self.tx.dialect.name == "postgresql":
            players.lock_all(self.tx, player_ids)

    def _run_round(self, pending_updates: Sequence[_PendingUpdate]) -> list[_PendingUpdate]:
        """Process the updates that do not have to wait for an earlier update. Return those left for the next round."""
        plain_messages = [
            pending.plain_message for pending in pending_updates if pending.plain_message is not None
        ]
        snapshot = BatchSnapshot.of(self.tx, plain_messages, self.session.rules.tz)
        this_round = Round()
        plain_guesses: list[_PlainGuess] = []
        stages: dict[Stage, list[_PendingUpdate]] = {stage: [] for stage in Stage}
        for pending in pending_updates:
            reading = _read_guess(pending, snapshot)
            stage = this_round.place(_stage_for(pending, reading), pending.order_keys, _blocked_keys(pending))
            if stage is not Stage.GUESSES:
                stages[stage].append(pending)
            elif isinstance(reading, Skipped):
                self._finish(pending, UpdateOutcome.HANDLED)
            elif pending.plain_message is not None:
                plain_guesses.append(_PlainGuess(pending, pending.plain_message, reading))
        self._submit(snapshot, plain_guesses)
        self._press_keys(stages[Stage.KEYS])
        left_out = self._handle_pipelined(stages[Stage.PIPELINED])
        for pending in sorted([*left_out, *stages[Stage.ALONE]], key=lambda each: each.index):
            self._handle_alone(pending)
        return stages[Stage.NEXT_ROUND]

    def _run_together(
        self,
        items: Sequence[_Item],
        run: Callable[[Sequence[_Item]], Sequence[_Result]],
        on_failure: Callable[[_Item, Exception], None],
    ) -> Iterator[tuple[_Item, _Result]]:
        """Yield each item with its result from ``run``. If that fails, bisect to find the item that causes it."""
        if not items:
            return
        try:
            with self._savepoint():
                results = run(items)
        except Exception as error:
            self._check_rolled_back(error)
            if len(items) == 1:
                on_failure(items[0], error)
                return
            log.info(
                "processing updates together failed; retrying in halves",
                event_key="admission.batch_split",
                updates=len(items),
                error=type(error).__name__,
            )
            middle = len(items) // 2
            yield from self._run_together(items[:middle], run, on_failure)
            yield from self._run_together(items[middle:], run, on_failure)
        else:
            yield from zip(items, results, strict=True)

    def _submit(self, snapshot: BatchSnapshot, plain_guesses: Sequence[_PlainGuess]) -> None:
        """Submit typed guesses together. A handler explains each refusal, and retries a guess that fails."""

        def submit(some: Sequence[_PlainGuess]) -> list[Receipt | GuessRefused | Skipped]:
            return submit_plain(
                self.session.guesses, snapshot, [(each.message, each.parse_result) for each in some]
            )

        for guess, result in self._run_together(
            plain_guesses, submit, lambda each, _: self._handle_alone(each.pending)
        ):
            pending = guess.pending
            if isinstance(result, Receipt):
                admitted_guesses = [] if result.duplicate else [result.item]
                self._finish(pending, UpdateOutcome.HANDLED, Effects(guesses=admitted_guesses))
                continue
            if isinstance(result, GuessRefused):
                pending.refusal = self._charge_refusal(pending, result)
            if pending.refusal is None or pending.refusal.tell:
                self._handle_alone(pending)
            else:
                self._finish(pending, UpdateOutcome.REFUSED)

    def _press_keys(self, pending_updates: Sequence[_PendingUpdate]) -> None:
        """Apply taps to their drafts together, and answer each with its own toast."""

        def press(some: Sequence[_PendingUpdate]) -> list[_Handled]:
            preferences = self._preferences_for(some)
            taps = [(each.raw, each.key_tap) for each in some if each.key_tap is not None]
            presses = [
                KeyPress(Context(self.session, tap.actor, effects=Effects()), tap.tap, raw["update_id"])
                for raw, tap in taps
            ]
            handled = []
            for (raw, tap), each, result in zip(
                taps, presses, keyboard.press_keys(self.session, presses), strict=True
            ):
                each.ctx.effects.answers.append(tap.answer(result, preferences.texts(raw)))
                refusal = result if isinstance(result, GuessRefused | GameRefused) else None
                outcome = UpdateOutcome.HANDLED if refusal is None else UpdateOutcome.REFUSED
                handled.append(_Handled(outcome, each.ctx.effects, refusal))
            return handled

        for pending, handled in self._run_together(pending_updates, press, self._quarantine):
            self._accept(pending, handled)

    def _handle_pipelined(self, pending_updates: Sequence[_PendingUpdate]) -> Sequence[_PendingUpdate]:
        """Run the handlers of unrelated updates in turns. Return the updates that must be handled alone instead."""
        if len(pending_updates) < 2:
            return pending_updates
        # The members of a friends' room share its games, although their chats are different.
        member_ids = members.joined_room_ids(self.tx, _sender_ids(pending_updates)).keys()
        unrelated = [each for each in pending_updates if member_ids.isdisjoint(each.order_keys)]
        unrelated.sort(key=lambda each: sorted(each.order_keys))  # cards and notices are locked in chat order
        for pending, handled in self._run_together(unrelated, self._call_handlers, self._quarantine):
            self._accept(pending, handled)
        return [each for each in pending_updates if not member_ids.isdisjoint(each.order_keys)]

    def _handle_alone(self, pending: _PendingUpdate) -> None:
        """Pass one update to its handler, and quarantine it if that fails."""
        for _, handled in self._run_together([pending], self._call_handlers, self._quarantine):
            self._accept(pending, handled)

    def _call_handlers(self, pending_updates: Sequence[_PendingUpdate]) -> list[_Handled]:
        preferences = self._preferences_for(pending_updates)
        return run_pipelined(
            self.tx, [partial(self._call_handler, each, preferences) for each in pending_updates]
        )

    def _call_handler(self, pending: _PendingUpdate, preferences: ChatPreferences) -> _Handled:
        raw, effects = pending.raw, Effects()
        with bound_contextvars(**id_fields(update=[raw["update_id"]])):
            match = pending.match or self.router.match(raw, self.session.now)
            if isinstance(match, UpdateOutcome):
                return _Handled(match, effects, pending.refusal)
            post_id = find_commented_post_id(self.tx, raw, self.session.now)
            actor = actor_from_update(raw, match.update, self.admins, post_id)
            with Context(self.session, actor, sent_at(match.update, self.session.now), effects) as ctx:
                if preferences.is_reachable_again(raw):
                    players.mark_reachable(self.tx, actor.chat.id)  # not every handler loads the player
                texts, is_quiet = preferences.texts(raw), preferences.quiet(raw)
                turn = Turn(match.update, ctx, texts, self.router.menu, _read_press(raw), is_quiet)
                refusal = pending.refusal or self._call(match, pending, turn)
                if refusal is not None:
                    turn.refuse(refusal)
        return _Handled(UpdateOutcome.HANDLED if refusal is None else UpdateOutcome.REFUSED, effects, refusal)

    def _call(self, match: Match, pending: _PendingUpdate, turn: Turn) -> Refusal | None:
        update, handler, check_result = match
        handler.collect_additional_context(turn, update, None, check_result)  # type: ignore[arg-type]
        callback: Any = handler.callback  # a plain function; see `filters`
        try:
            callback(turn)
        except (GuessRefused, GameRefused) as refusal:
            return self._charge_refusal(pending, refusal)
        return None

    def _preferences_for(self, pending_updates: Sequence[_PendingUpdate]) -> ChatPreferences:
        """Return the preferences of the batch's chats, and read them again if a command may have changed these."""
        if self._preferences is None or any(
            each.order_keys & self._commanded_keys for each in pending_updates
        ):
            self._preferences = ChatPreferences.of(self.tx, self.raws)
            self._commanded_keys.clear()
        return self._preferences

    def _accept(self, pending: _PendingUpdate, handled: _Handled) -> None:
        if pending.key_tap is None and command_name(pending.raw):
            self._commanded_keys |= pending.order_keys
        pending.refusal = handled.refusal
        self._finish(pending, handled.outcome, handled.effects)

    def _quarantine(self, pending: _PendingUpdate, error: Exception) -> None:
        quarantine(self.tx, pending.raw, error, self.session.now)
        self._finish(pending, UpdateOutcome.POISON)

    @contextmanager
    def _savepoint(self) -> Iterator[None]:
        """After an error, undo the block's writes, its cached rows and its rate limit charges."""
        if not self.uses_savepoints:
            yield
            return
        buckets = dict(self.session.rates.pending_buckets)
        try:
            with self.tx.begin_nested():
                yield
        except Exception:
            self.session.cache.clear()
            self.session.rates.pending_buckets = buckets
            raise

    def _check_rolled_back(self, error: Exception) -> None:
        """Raise unless processing can continue after ``error``.

        It can continue if an update (not an outage) caused the error, and a savepoint rolled back that update's writes.

        Raises:
            TryAgain: there was no savepoint.
        """
        if is_outage(error):
            raise error
        if not self.uses_savepoints:
            raise TryAgain("an update failed outside a savepoint") from error

    def _charge_refusal(self, pending: _PendingUpdate, refusal: Refusal) -> Refusal:
        return (
            refusal if pending.charge is None else self.session.rates.charge_refusal(*pending.charge, refusal)
        )

    def _finish(
        self, pending: _PendingUpdate, outcome: UpdateOutcome, effects: Effects | None = None
    ) -> None:
        effects = effects or Effects()
        effects.answers += missing_answers(pending.raw, effects.answers)
        self.results[pending.index] = outcome, effects


def _pending_update(index: int, raw: RawUpdate) -> _PendingUpdate:
    message = parse_plain_message(raw)
    if message is None:
        return _PendingUpdate(
            index, raw, deduplication_key(raw), ordering_keys(raw), None, parse_key_tap(raw)
        )
    person_id, chat_id = message.person.id, message.chat.id
    key = updates.UpdateKey(message.update_id, "message", chat_id, message.message_id)
    return _PendingUpdate(index, raw, key, frozenset((person_id, chat_id)), message)


def _sender_ids(pending_updates: Sequence[_PendingUpdate]) -> set[int]:
    return {id for pending in pending_updates for id in pending.order_keys if id > 0}


def _stage_for(pending: _PendingUpdate, reading: Reading) -> Stage:
    if reading is not Skipped.NEEDS_HANDLER:
        return Stage.GUESSES
    if pending.key_tap is not None:
        return Stage.KEYS
    return Stage.PIPELINED if can_be_pipelined(pending.raw) else Stage.ALONE


def _blocked_keys(pending: _PendingUpdate) -> frozenset[int]:
    """Return the keys for which an update holds back later guesses. Editing a draft affects nobody else in a group."""
    key_tap = pending.key_tap
    if key_tap is None or key_tap.tap.key is ButtonAction.SUBMIT:
        return pending.order_keys
    return frozenset([key_tap.actor.id])


def _read_guess(pending: _PendingUpdate, snapshot: BatchSnapshot) -> Reading:
    """Parse an update as a plain guess. If parsing raises, leave the update to a handler, which can quarantine it."""
    if pending.plain_message is None:
        return Skipped.NEEDS_HANDLER
    try:
        reading = snapshot.read(pending.plain_message)
    except Exception:
        return Skipped.NEEDS_HANDLER
    if isinstance(reading, WrongLength) and len(pending.plain_message.symbols) > reading.places:
        return Skipped.NEEDS_HANDLER  # the handler looks for a guess among the extra emojis
    return reading


def _text_sender_ids(batch: Sequence[RawUpdate]) -> frozenset[int]:
    sender_ids = (part(part(raw, "message"), "from").get("id") for raw in batch if text_of(raw))
    return frozenset(id for id in sender_ids if is_id(id))


def _read_press(raw: RawUpdate) -> Press | None:
    if not pressed_command(raw):
        return None
    query = part(raw, "callback_query")
    message = part(query, "message")
    shown_at = message.get("edit_date") or message.get("date")
    keyboard = part(message, "reply_markup").get("inline_keyboard", ())
    return Press(
        str(query.get("id")),
        message.get("message_id") or 0,
        shown_at if isinstance(shown_at, int) else 0,
        frozenset(button.get("callback_data", "") for row in keyboard for button in row),
    )


def missing_answers(raw: RawUpdate, answers: Sequence[Answer]) -> list[Answer]:
    """Return an empty callback answer if the update is a button press that ``answers`` does not cover.

    Telegram shows a spinner on the button until the press is answered.
    """
    query_id = part(raw, "callback_query").get("id")
    answered_ids = {answer.id for answer in answers if not isinstance(answer, MessageDeletion)}
    if not isinstance(query_id, str) or query_id in answered_ids:
        return []
    return [CallbackAnswer(query_id)]


def quarantine(tx: Connection, raw: RawUpdate, error: Exception, now: datetime) -> None:
    """Store a poison update. The error's message may quote the player, so it goes to the table and not the log."""
    log.error(
        "update quarantined",
        event_key="update.quarantined",
        error=type(error).__name__,
        **id_fields(update=[raw["update_id"]]),
    )
    sender = part(part(raw, kind_of(raw)), "from").get("id")
    updates.quarantine_update(
        tx, raw["update_id"], repr(error), as_json(raw), now, sender if is_id(sender) else None
    )
