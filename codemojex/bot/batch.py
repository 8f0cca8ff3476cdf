"""A batch of updates inside its transaction: each is dealt with, and costs no more than it must.

First every update is read and weighed, without a question to the database: chatter and known floods are done with
then. Of the others, plain guesses are admitted together by a few statements, and whatever is out of the ordinary is
handled by itself. That takes as many rounds as it has to: an update waits for those before
it of the same person or in the same chat, and for no other.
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

from codemojex.bot.admins import AdminIds
from codemojex.bot.costs import actor_of, acts_of, acts_of_words, time_of
from codemojex.bot.handlers import Handler, handlers
from codemojex.bot.language import ChatLanguage
from codemojex.bot.raw_updates import (
    RawUpdate,
    as_json,
    as_typed,
    chat_of,
    check_ids,
    concerned,
    is_id,
    key_of,
    kind_of,
    own_topic,
    part,
    pressed_command,
    read_plain,
    text_of,
)
from codemojex.bot.turn import BatchCache, Press, Turn, answer_refusal, guessers, is_plain, unanswered
from codemojex.game.refusals import Banned, GameRefused, GuessRefused, TooFast, TooMuch
from codemojex.logs import named
from codemojex.play.admission import updates
from codemojex.play.admission.batches import Context, Left, PlainMessage, Reading, admit_plain
from codemojex.play.admission.guesses import Receipt, Submission
from codemojex.play.context.effects import Effects
from codemojex.play.context.rate_limits import Act, RateCheck
from codemojex.play.context.rules import Rules
from codemojex.play.outbox.once import first_time
from codemojex.play.people.access import Gate
from codemojex.store.engine import TryAgain, is_outage

log = structlog.get_logger(__name__)


class Outcome(StrEnum):
    """What became of an update; the word stands in the `updates` table."""

    HANDLED = "handled"
    REFUSED = "refused"
    DUPLICATE = "duplicate"
    IGNORED = "ignored"
    UNKNOWN = "unknown"
    POISON = "poison"
    WAITING = "waiting"


class Taken(NamedTuple):
    """An update as python-telegram-bot reads it, the handler that takes it, and what that found in it."""

    update: Update
    handler: Handler
    found: Any


class Reader:
    """Finds who takes an update; asks nobody."""

    def __init__(self, bot: Bot) -> None:
        self._bot = bot
        self._handlers: list[Handler] = handlers()

    def read(self, raw: RawUpdate, now: datetime) -> Taken | Outcome:
        """Who takes ``raw``; when nobody does, what that makes of it."""
        check_ids(raw)
        update = Update.de_json(as_typed(raw, now), self._bot)
        for handler in self._handlers:
            found = handler.check_update(update)
            if found is not None and found is not False:
                return Taken(update, handler, found)
        known = any(getattr(update, name) is not None for name in Update.ALL_TYPES)
        return Outcome.IGNORED if known else Outcome.UNKNOWN


class _Acts(NamedTuple):
    """Who did what, and when; ``actor`` is None where nobody acts."""

    actor: int | None
    acts: Sequence[Act]
    at: datetime


@dataclass(slots=True)
class _Case:
    """An update that is being dealt with.

    Attributes:
        place: in the batch, from 0.
        concerns: the people and the chats for whom its order matters.
        plain: it as a plain message, where it may be admitted with others.
        taken: who takes it, once that was asked.
        acts: what it counts as.
        refusal: why it is refused.
    """

    place: int
    raw: RawUpdate
    mark: updates.UpdateKey
    concerns: frozenset[int]
    plain: PlainMessage | None
    taken: Taken | None = None
    acts: _Acts | None = None
    refusal: GuessRefused | GameRefused | None = None

    @property
    def reason(self) -> str | None:
        """The stable word for why it is refused."""
        return None if self.refusal is None else self.refusal.reason


class _Shot(NamedTuple):
    """A plain guess that can be admitted with others, and what it says."""

    case: _Case
    message: PlainMessage
    said: Submission | GuessRefused


@dataclass(slots=True)
class Batch:
    """Deals with updates in one transaction.

    Attributes:
        weighing: how often everybody acts.
        gate: who may not play.
        careful: something went wrong lately. Else nothing is asked or guarded that is rarely needed: what was dealt
            with before, or fails, has the transaction start over, with care.
        results: what became of each update, and what it leaves behind, by its place.
    """

    tx: Connection
    now: datetime
    rules: Rules
    reader: Reader
    admins: AdminIds
    raws: Sequence[RawUpdate]
    weighing: RateCheck
    gate: Gate = field(default_factory=Gate)
    careful: bool = True
    results: dict[int, tuple[Outcome, Effects]] = field(default_factory=dict)
    _cache: BatchCache = field(init=False)
    _languages: ChatLanguage | None = None

    def __post_init__(self) -> None:
        self._cache = BatchCache(guessers(self.raws))

    @property
    def outcomes(self) -> list[Outcome]:
        """What became of the updates, in their order."""
        return [self.results[place][0] for place in sorted(self.results)]

    @property
    def effects(self) -> Effects:
        """What they leave for after the commit, in their order."""
        all_of_them = Effects()
        for place in sorted(self.results):
            all_of_them.add(self.results[place][1])
        return all_of_them

    def run(self) -> None:
        """Deal with every update, and write the marks of all."""
        cases = self._new()
        waiting = [case for case in cases if not self._weigh(case)]
        while waiting:
            waiting = self._round(waiting)
        marks = [(case.mark, str(self.results[case.place][0]), case.reason) for case in cases]
        updates.record_all(self.tx, marks, self.now)

    def _new(self) -> list[_Case]:
        """The updates that were not dealt with before."""
        cases = [_case(place, raw) for place, raw in enumerate(self.raws)]
        known = updates.SeenUpdates()
        if self.careful:
            known = updates.seen(self.tx, [case.mark for case in cases])
        new = []
        for case in cases:
            if known.has(case.mark):
                self.results[case.place] = Outcome.DUPLICATE, Effects(answers=unanswered(case.raw, ()))
                continue
            known.add(case.mark)
            new.append(case)
        return new

    def _weigh(self, case: _Case) -> bool:
        """Whether an update is done with: nobody takes it, or it belongs to a flood that was told."""
        try:
            outcome = self._read(case)
        except Exception:
            return False  # it is read again where it can be set aside
        counted = case.acts
        if outcome is None and counted is not None and counted.actor is not None:
            try:
                self.weighing.weigh(counted.actor, counted.acts, counted.at)
            except TooMuch as flood:
                case.refusal, case.plain = flood, None
                outcome = None if flood.tell else Outcome.REFUSED
            else:
                outcome = self._refuse_banned(case, counted.actor)
        if outcome is not None:
            self._finish(case, outcome)
        return outcome is not None

    def _refuse_banned(self, case: _Case, actor: int) -> Outcome | None:
        """Pass over what somebody sends who is banned, but for /privacy; they are told once, in private."""
        if not self.gate.refuses(actor, self.rules.mark):
            return None
        private = chat_of(case.raw).get("type") == "private"
        if private and (text_of(case.raw) or pressed_command(case.raw)).startswith("/privacy"):
            return None
        tell = private and first_time(self.tx, actor, Banned.reason, self.now)
        case.refusal, case.plain = Banned(tell), None
        return None if tell else Outcome.REFUSED

    def _read(self, case: _Case) -> Outcome | None:
        """Find out who takes an update, and what it counts as; its outcome where that is all there is to it."""
        plain = case.plain
        if plain is not None:
            acts: Sequence[Act] = [Act.GUESS]
            if not plain.symbols:
                if plain.chat.id < 0:
                    return Outcome.HANDLED  # people who talk to each other
                acts, case.plain = acts_of_words(text_of(case.raw), private=True), None
            case.acts = _Acts(plain.person.id, acts, plain.at)
            return None
        found = self.reader.read(case.raw, self.now)
        if isinstance(found, Outcome):
            return found
        case.taken = found
        update = found.update
        case.acts = _Acts(actor_of(update), acts_of(update, found.handler), time_of(update, self.now))
        return None

    def _round(self, waiting: Sequence[_Case]) -> list[_Case]:
        """Deal with all that need not wait for another of them; the rest."""
        plain = [case.plain for case in waiting if case.plain is not None]
        context = Context.of(self.tx, plain, self.rules.tz)
        together: list[_Shot] = []
        alone: list[_Case] = []
        later: list[_Case] = []
        after_alone: set[int] = set()  # whose plain guesses wait for one that is handled alone
        after_later: set[int] = set()  # whose updates wait for one that waits itself
        for case in waiting:
            said = _said(case, context)
            unusual = said is Left.UNUSUAL
            if case.concerns & after_later or (not unusual and case.concerns & after_alone):
                after_later |= case.concerns
                later.append(case)
            elif isinstance(said, Left):
                if unusual:
                    after_alone |= case.concerns
                    alone.append(case)
                else:
                    self._finish(case, Outcome.HANDLED)
            elif case.plain is not None:
                together.append(_Shot(case, case.plain, said))
        self._admit(context, together)
        for case in alone:
            self._alone(case)
        return later

    def _admit(self, context: Context, shots: Sequence[_Shot]) -> None:
        """Admit guesses together; where that fails, each half by itself, until whoever is to blame is alone."""
        if not shots:
            return
        try:
            with self._guarded():
                admission = self.rules.admission(self.tx, self.now)
                results = admit_plain(admission, context, [(shot.message, shot.said) for shot in shots])
        except Exception as error:
            self._blame(error)
            if len(shots) == 1:
                self._alone(shots[0].case)
                return
            log.info("guesses are admitted in two halves", guesses=len(shots), error=type(error).__name__)
            middle = len(shots) // 2
            self._admit(context, shots[:middle])
            self._admit(context, shots[middle:])
            return
        for shot, result in zip(shots, results, strict=True):
            case = shot.case
            if isinstance(result, Receipt):
                admitted = [] if result.duplicate else [result.item]
                self._finish(case, Outcome.HANDLED, Effects(guesses=admitted))
                continue
            if isinstance(result, GuessRefused):
                case.refusal = self._mistaken(case, result)
            if case.refusal is None or case.refusal.tell:
                self._alone(case)
            else:
                self._finish(case, Outcome.REFUSED)

    def _alone(self, case: _Case) -> None:
        """One update by itself: its effects, or it is set aside."""
        with bound_contextvars(**named(update=[case.raw["update_id"]])):
            self._handle(case)

    def _handle(self, case: _Case) -> None:
        turn = self._turn(case.raw)
        try:
            taken = case.taken or self.reader.read(case.raw, self.now)
            if isinstance(taken, Outcome):
                outcome = taken
            else:
                with self._guarded():
                    outcome = self._call(taken, case, turn)
        except Exception as error:
            self._blame(error)
            self._cache.forget()
            turn.effects, outcome = Effects(), Outcome.POISON
            set_aside(self.tx, case.raw, error, self.now)
        else:
            if not is_plain(case.raw):
                self._cache.forget()
        self._finish(case, outcome, turn.effects)

    def _guarded(self) -> AbstractContextManager[object]:
        """What fails inside is taken back alone."""
        return self.tx.begin_nested() if self.careful else nullcontext()

    def _blame(self, error: Exception) -> None:
        """Go on if an update is to blame for ``error``, and what it did was taken back.

        Raises:
            TryAgain: it was not.
        """
        if is_outage(error):
            raise error
        if not self.careful:
            raise TryAgain("an update fails") from error

    def _call(self, taken: Taken, case: _Case, turn: Turn) -> Outcome:
        update, handler, found = taken
        if case.refusal is None:
            handler.collect_additional_context(turn, update, None, found)  # type: ignore[arg-type]
            try:
                callback: Any = handler.callback  # a plain function, see `filters`
                callback(update, turn)
                return Outcome.HANDLED
            except (GuessRefused, GameRefused) as raised:
                case.refusal = self._mistaken(case, raised)
        answer_refusal(update, turn, case.refusal)
        return Outcome.REFUSED

    def _mistaken(self, case: _Case, refusal: GuessRefused | GameRefused) -> GuessRefused | GameRefused:
        """What to answer to a guess that is none: why, or that these are too many."""
        if case.acts is None or case.acts.actor is None or Act.GUESS not in case.acts.acts:
            return refusal
        if not isinstance(refusal, TooFast):
            try:
                self.weighing.weigh(case.acts.actor, [Act.MISTAKE], case.acts.at)
            except TooMuch as flood:
                return flood
        return refusal

    def _turn(self, raw: RawUpdate) -> Turn:
        """The turn of one update."""
        if self._languages is None:
            self._languages = ChatLanguage.of(self.tx, self.raws)
        texts = self._languages.texts(raw)
        private = chat_of(raw).get("type") == "private"
        turn = Turn(self.tx, self.now, self.rules, texts, raw["update_id"], private, self._cache, self.admins)
        turn.topic, turn.quiet = own_topic(raw), self._languages.quiet(raw)
        if pressed_command(raw):
            press = part(raw, "callback_query")
            turn.pressed = Press(str(press.get("id")), part(press, "message").get("message_id") or 0)
        return turn

    def _finish(self, case: _Case, outcome: Outcome, effects: Effects | None = None) -> None:
        effects = effects or Effects()
        effects.answers += unanswered(case.raw, effects.answers)
        self.results[case.place] = outcome, effects


def _case(place: int, raw: RawUpdate) -> _Case:
    """An update and whatever can be read of it without asking anybody."""
    plain = read_plain(raw)
    if plain is None:
        return _Case(place, raw, key_of(raw), concerned(raw), None)
    person, chat = plain.person.id, plain.chat.id
    mark = updates.UpdateKey(plain.update_id, "message", chat, plain.message_id)
    return _Case(place, raw, mark, frozenset((person, chat)), plain)


def _said(case: _Case, context: Context) -> Reading:
    """What an update says as a plain message; one that cannot be read is unusual, and set aside by itself."""
    if case.plain is None:
        return Left.UNUSUAL
    try:
        return context.read(case.plain)
    except Exception:
        return Left.UNUSUAL


def set_aside(tx: Connection, raw: RawUpdate, error: Exception, now: datetime) -> None:
    """Record an update that cannot be handled.

    The text of the error may quote the update, and that is the player's; it goes to the table, not to the log.
    """
    log.error("an update was set aside", error=type(error).__name__, **named(update=[raw["update_id"]]))
    sender = part(part(raw, kind_of(raw)), "from").get("id")
    said, who = as_json(raw), sender if is_id(sender) else None
    updates.poisoned(tx, raw["update_id"], repr(error), said, now, who)
