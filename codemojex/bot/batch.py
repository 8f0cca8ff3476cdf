"""Process a batch of updates inside its transaction.

Each update is first screened without a query: this filters out chatter, floods and banned senders. Plain guesses
are then submitted together in a constant number of statements, and everything else goes to a handler, one update
at a time. This repeats in rounds, because an update must wait for earlier ones from the same person or chat.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Any, NamedTuple

import structlog
from sqlalchemy import Connection
from structlog.contextvars import bound_contextvars
from telegram import Bot, Update

from codemojex.bot.actors import AdminIds, actor_from_update, sender_id, sent_at
from codemojex.bot.comments import find_commented_post_id
from codemojex.bot.costs import cost_of, cost_of_text
from codemojex.bot.filters import Handler
from codemojex.bot.handlers import command_table, handlers
from codemojex.bot.language import ChatPreferences
from codemojex.bot.raw_updates import (
    RawUpdate,
    as_json,
    as_typed_command,
    chat_of,
    check_ids,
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
from codemojex.bot.sightings import record_sightings
from codemojex.bot.turn import Press, Turn
from codemojex.game.refusals import GameRefused, GuessRefused, WrongLength
from codemojex.play.actions import guesses
from codemojex.play.admission import updates
from codemojex.play.admission.batches import BatchSnapshot, PlainMessage, Reading, Skipped, submit_plain
from codemojex.play.admission.guesses import Receipt, Submission
from codemojex.play.context import Context, Effects, Session
from codemojex.play.context.rate_limits import RateLimitKind, Refusal
from codemojex.play.outbox.buttons import Answer, CallbackAnswer, MessageDeletion
from codemojex.play.people import players
from codemojex.store.engine import TryAgain, is_outage
from codemojex.telemetry.logs import id_fields

log = structlog.get_logger(__name__)


class UpdateOutcome(StrEnum):
    """What happened to an update; stored in the `updates` table."""

    HANDLED = "handled"
    REFUSED = "refused"
    DUPLICATE = "duplicate"
    IGNORED = "ignored"
    UNKNOWN = "unknown"
    POISON = "poison"
    WAITING = "waiting"


class Match(NamedTuple):
    """A parsed update, its handler, and the result of the handler's ``check_update``."""

    update: Update
    handler: Handler
    check_result: Any


class Router:
    """Selects the handler for an update. It performs no I/O."""

    def __init__(self, bot: Bot) -> None:
        self.menu = command_table().listed()
        self._bot = bot
        self._handlers = handlers()

    def match(self, raw: RawUpdate, now: datetime) -> Match | UpdateOutcome:
        """Return the first handler that matches, or the update's outcome if none does."""
        check_ids(raw)
        update = Update.de_json(as_typed_command(raw, now), self._bot)
        for handler in self._handlers:
            check_result = handler.check_update(update)
            if check_result is not None and check_result is not False:
                return Match(update, handler, check_result)
        is_known_type = any(getattr(update, name) is not None for name in Update.ALL_TYPES)
        return UpdateOutcome.IGNORED if is_known_type else UpdateOutcome.UNKNOWN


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
        match: its handler, once it has been routed.
        charge: its rate limit cost; None if it has no sender.
    """

    index: int
    raw: RawUpdate
    key: updates.UpdateKey
    order_keys: frozenset[int]
    plain_message: PlainMessage | None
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
    _languages: ChatPreferences | None = None

    @property
    def tx(self) -> Connection:
        """The session's database transaction."""
        return self.session.tx

    def run(self) -> None:
        """Process and record every update, then append their effects to the session's effects in batch order."""
        self.session.cache.expected_sender_ids = _text_sender_ids(self.raws)
        pending_updates = self._deduplicate()
        remaining_updates = [pending for pending in pending_updates if not self._screen(pending)]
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
                pending.refusal, pending.plain_message = refusal, None
                outcome = None if refusal.tell else UpdateOutcome.REFUSED
        if outcome is not None:
            self._finish(pending, outcome)
        return outcome is not None

    def _check_access(self, pending: _PendingUpdate, actor: int) -> None:
        if pending.plain_message is not None:
            self.session.check_access(actor, private=pending.plain_message.chat.id > 0)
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

    def _run_round(self, pending_updates: Sequence[_PendingUpdate]) -> list[_PendingUpdate]:
        """Process the updates that do not have to wait for an earlier update. Return those left for the next round."""
        plain_messages = [
            pending.plain_message for pending in pending_updates if pending.plain_message is not None
        ]
        snapshot = BatchSnapshot.of(self.tx, plain_messages, self.session.rules.tz)
        bulk_guesses: list[_PlainGuess] = []
        individual_updates: list[_PendingUpdate] = []
        deferred_updates: list[_PendingUpdate] = []
        individual_keys: set[int] = set()  # people and chats with an update in `individual_updates`
        deferred_keys: set[int] = set()  # people and chats with an update in `deferred_updates`
        for pending in pending_updates:
            parse_result = _read_guess(pending, snapshot)
            needs_handler = parse_result is Skipped.NEEDS_HANDLER
            if pending.order_keys & deferred_keys or (
                not needs_handler and pending.order_keys & individual_keys
            ):
                deferred_keys |= pending.order_keys
                deferred_updates.append(pending)
            elif isinstance(parse_result, Skipped):
                if needs_handler:
                    individual_keys |= pending.order_keys
                    individual_updates.append(pending)
                else:
                    self._finish(pending, UpdateOutcome.HANDLED)
            elif pending.plain_message is not None:
                bulk_guesses.append(_PlainGuess(pending, pending.plain_message, parse_result))
        self._submit(snapshot, bulk_guesses)
        for pending in individual_updates:
            self._handle_alone(pending)
        return deferred_updates

    def _submit(self, snapshot: BatchSnapshot, plain_guesses: Sequence[_PlainGuess]) -> None:
        """Submit guesses together. If that fails, bisect to isolate the guess that causes the failure."""
        if not plain_guesses:
            return
        try:
            with self._savepoint():
                parsed_guesses = [(guess.message, guess.parse_result) for guess in plain_guesses]
                results = submit_plain(self.session.guesses, snapshot, parsed_guesses)
        except Exception as error:
            self._check_rolled_back(error)
            if len(plain_guesses) == 1:
                self._handle_alone(plain_guesses[0].pending)
                return
            log.info(
                "submitting guesses failed; retrying in halves",
                event_key="admission.batch_split",
                guesses=len(plain_guesses),
                error=type(error).__name__,
            )
            middle = len(plain_guesses) // 2
            self._submit(snapshot, plain_guesses[:middle])
            self._submit(snapshot, plain_guesses[middle:])
            return
        for guess, result in zip(plain_guesses, results, strict=True):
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

    def _handle_alone(self, pending: _PendingUpdate) -> None:
        with bound_contextvars(**id_fields(update=[pending.raw["update_id"]])):
            self._handle(pending)

    def _handle(self, pending: _PendingUpdate) -> None:
        """Pass one update to its handler, and quarantine it if that fails."""
        self._languages = languages = self._languages or ChatPreferences.of(self.tx, self.raws)
        effects = Effects()
        try:
            match = pending.match or self.router.match(pending.raw, self.session.now)
            if isinstance(match, UpdateOutcome):
                outcome = match
            else:
                post_id = find_commented_post_id(self.tx, pending.raw, self.session.now)
                actor = actor_from_update(pending.raw, match.update, self.admins, post_id)
                sent_time = sent_at(match.update, self.session.now)
                with self._savepoint(), Context(self.session, actor, sent_time, effects) as ctx:
                    if languages.is_reachable_again(pending.raw):
                        players.mark_reachable(self.tx, actor.chat.id)  # not every handler loads the player
                    texts, is_quiet = languages.texts(pending.raw), languages.quiet(pending.raw)
                    turn = Turn(
                        match.update, ctx, texts, self.router.menu, _read_press(pending.raw), is_quiet
                    )
                    outcome = self._call(match, pending, turn)
        except Exception as error:
            self._check_rolled_back(error)
            self.session.cache.clear()
            effects, outcome = Effects(), UpdateOutcome.POISON
            quarantine(self.tx, pending.raw, error, self.session.now)
        self._finish(pending, outcome, effects)

    def _call(self, match: Match, pending: _PendingUpdate, turn: Turn) -> UpdateOutcome:
        update, handler, check_result = match
        if pending.refusal is None:
            handler.collect_additional_context(turn, update, None, check_result)  # type: ignore[arg-type]
            try:
                callback: Any = handler.callback  # a plain function; see `filters`
                callback(turn)
                return UpdateOutcome.HANDLED
            except (GuessRefused, GameRefused) as refusal:
                pending.refusal = self._charge_refusal(pending, refusal)
        turn.refuse(pending.refusal)
        return UpdateOutcome.REFUSED

    def _savepoint(self) -> AbstractContextManager[object]:
        return self.tx.begin_nested() if self.uses_savepoints else nullcontext()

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
        return _PendingUpdate(index, raw, deduplication_key(raw), ordering_keys(raw), None)
    person_id, chat_id = message.person.id, message.chat.id
    key = updates.UpdateKey(message.update_id, "message", chat_id, message.message_id)
    return _PendingUpdate(index, raw, key, frozenset((person_id, chat_id)), message)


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
