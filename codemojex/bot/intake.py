"""A batch of updates, one transaction: every effect and its "seen" mark together, or none.

Where an update raises, the batch starts over with each of them in a savepoint. That one is rolled back alone, recorded
with what it said, and passed over: it must never stop its neighbours. An outage of the database is nobody's
fault and fails the batch as a whole, unconfirmed, so that Telegram sends it again. What only looks like one, because
the database is well but for these updates, is traced by halves to the update that brings it on.

What people are told whose updates wait until a maintenance has ended: in each chat once, and not to mere talk.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import partial

import structlog
from sqlalchemy import Connection
from sqlalchemy.exc import DBAPIError
from structlog.contextvars import bound_contextvars
from telegram import Bot

from codemojex.background.retry import rest
from codemojex.bot.admins import AdminIds, Admins
from codemojex.bot.batch import Batch, Outcome, Reader, set_aside
from codemojex.bot.maintenance import tell_maintenance
from codemojex.bot.raw_updates import (
    RawUpdate,
    as_json,
    concerned,
    is_id,
    key_of,
    part,
)
from codemojex.bot.turn import unanswered
from codemojex.game.admission import Rate
from codemojex.logs import named, traced
from codemojex.metrics import Histogram
from codemojex.play.admission import updates
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.context.rate_limits import RateLimiter, rates
from codemojex.play.context.rules import Rules
from codemojex.play.outbox.buttons import Answer
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.people.access import Gate, gate
from codemojex.play.rooms import preferences
from codemojex.store.deployment import prove_writable
from codemojex.store.driver_errors import explained
from codemojex.store.engine import Store, is_cut_off, is_locked
from codemojex.store.errors import StoreError, StoreLocked
from codemojex.store.locks import locked_players
from codemojex.store.statements import chunks

log = structlog.get_logger(__name__)


# An update that fails alone fails so often before it is to blame: a database may be restarted more than once.
_TRIES = 3
_AGAIN_S = 2.0


@dataclass(frozen=True, slots=True)
class AfterCommit:
    """Who is told about a committed batch: the burst buffer, the notifier, whoever answers taps.

    Attributes:
        guesses, notices, answers: what the batch left to be queued, told and answered.
        reread: a commit's answer was lost, so rows may lie there that nobody was told of.
        requests: somebody has asked for what is done beside the game.
    """

    guesses: Callable[[Sequence[GuessJob]], None]
    notices: Callable[[Sequence[NoticeRef]], None]
    answers: Callable[[Sequence[Answer]], None]
    reread: Callable[[], None]
    requests: Callable[[], None]


class Intake:
    """Turns raw updates into committed effects.

    Attributes:
        counts: updates, by what became of them.
        admitted: guesses.
        admission: from the arrival of a guess here to its commit.
        message_age: from a message's date at Telegram, which has whole seconds, to its commit.
    """

    def __init__(self, store: Store, bot: Bot, rules: Rules, after: AfterCommit) -> None:
        self.counts: dict[Outcome, int] = dict.fromkeys(Outcome, 0)
        self.admitted = 0
        self.admission, self.message_age = Histogram(), Histogram()
        self._store = store
        self._reader = Reader(bot)
        self._rules = rules
        self._after = after
        self._admins = Admins(bot, lambda ids: store.read(partial(preferences.opened_by_admins, ids=ids)))
        guesses = Rate(rules.limits.per_second, rules.limits.burst)
        self._limiter = RateLimiter(rates(rules.acts_per_second, guesses))
        self._unsure = False
        self._careful = True  # see `Batch`
        self._put_off: frozenset[int] | None = None  # people whose updates wait; None: not asked yet
        self._gate = Gate()
        self._turn = asyncio.Lock()
        self._stop = asyncio.Event()

    def reread(self) -> None:
        """Look for what was committed and told nobody, because the bot that did so has died."""
        self._after.reread()

    async def run(self) -> None:
        """Ask who is let in, and take up again what was put off, every few seconds, until `stop`."""
        while not self._stop.is_set():
            with contextlib.suppress(StoreError):
                async with self._turn:
                    await self._ask()
            await rest(self._stop, _AGAIN_S)

    def stop(self) -> None:
        """Let `run` return; `handle` goes on."""
        self._stop.set()

    async def handle(self, batch: Sequence[RawUpdate]) -> int | None:
        """Handle and commit ``batch``; on return Telegram may be told to forget it.

        Returns:
            The offset that confirms the batch; None when no update in it has an id to confirm it by.

        Raises:
            StoreDown: the database did not answer; nothing of the batch is committed.
        """
        usable = [raw for raw in batch if is_id(raw.get("update_id"))]
        if len(usable) < len(batch):
            log.error("updates without a usable id were passed over", updates=len(batch) - len(usable))
        if not usable:
            return None
        came_at = time.monotonic()
        async with self._turn:
            if self._put_off is None:
                await self._ask()
            before = self.admitted
            if self._gate.closed_at is None:
                await self._commit(usable, await self._admins.of(usable))
            else:
                await self._keep(usable, self._gate.closed_at)
            self.admission.add(time.monotonic() - came_at, self.admitted - before)
        self._note_ages(usable)
        return 1 + max(int(raw["update_id"]) for raw in usable)

    async def _ask(self) -> None:
        """Reload the bans and the maintenance mode, and process held updates unless maintenance is on."""
        closed, self._gate = self._gate.closed_at, await self._store.read(gate)
        if self._gate.closed_at and not closed:
            log.warning("maintenance mode is on; holding incoming updates")
        elif closed and not self._gate.closed_at:
            log.info("maintenance mode is off; processing held updates")
        if self._gate.closed_at is None and (closed is not None or self._put_off != frozenset()):
            await self._take_up()

    async def _keep(self, batch: Sequence[RawUpdate], since: datetime) -> None:
        """Have updates wait for the end of the maintenance, and tell each chat once that they do."""

        def keep(tx: Connection) -> list[NoticeRef]:
            self._put_all_off(tx, batch)
            return tell_maintenance(tx, batch, since, self._rules)

        self._after.notices(await self._store.transact(keep))
        self._after.answers([answer for raw in batch for answer in unanswered(raw, ())])
        self.counts[Outcome.WAITING] += len(batch)

    def _note_ages(self, batch: Sequence[RawUpdate]) -> None:
        now = self._rules.clock().timestamp()
        for raw in batch:
            date = part(raw, "message").get("date")
            if type(date) is int:
                self.message_age.add(now - date)

    async def _commit(
        self, batch: Sequence[RawUpdate], admins: AdminIds, tries: int = _TRIES, *, again: bool = False
    ) -> None:
        """Commit ``batch``; where it is to blame that this fails, each half by itself, down to one to be set aside.

        Args:
            again: it was put off before.
        """
        if not again:
            batch = await self._without_put_off(batch)
        if not batch:
            return
        handling = partial(self._handle_all, raws=batch, admins=admins, again=again)
        try:
            work = await self._store.transact(handling)
        except _Locked as locked:
            if again:  # later, then; it is kept
                raise StoreLocked(str(locked)) from locked
            await self._find_locked(batch, locked, final=tries <= 1)
            await self._commit(batch, admins, tries - 1)
            return
        except Exception as error:
            self._unsure = True  # whatever came in the place of an answer, it may be committed
            if not await self._is_to_blame(error):
                raise
            middle = len(batch) // 2
            if middle:
                log.warning(
                    "updates are committed in two halves",
                    updates=len(batch),
                    error=type(error).__name__,
                    **_named(batch),
                )
                await self._commit(batch[:middle], admins, again=again)
                await self._commit(batch[middle:], admins, again=again)
            elif tries > 1:
                await self._commit(batch, admins, tries - 1, again=again)
            else:
                await self._store.transact(partial(self._set_aside, raw=batch[0], error=error))
                self.counts[Outcome.POISON] += 1
            return
        self._careful = False
        if self._unsure:
            self._unsure = False
            self._after.reread()
        self._limiter.keep(work.weighing)
        if traced():
            _trace(batch, work)
        for outcome in work.outcomes:
            self.counts[outcome] += 1
        effects = work.effects
        self.admitted += len(effects.guesses)
        self._after.guesses(effects.guesses)
        self._after.notices(effects.notices)
        self._after.answers(effects.answers)
        if effects.requests:
            self._after.requests()

    async def _find_locked(self, batch: Sequence[RawUpdate], locked: _Locked, *, final: bool) -> None:
        """Find out whose row somebody keeps locked: they wait from now on, and the others go on.

        Raises:
            StoreLocked: it is no player's row, for the last time.
        """
        people = _people(batch)
        found = await self._store.transact(lambda tx: locked_players(tx, people))
        if final and not found:
            raise StoreLocked(str(locked))
        if found:
            log.warning("somebody keeps players locked, whose updates wait", players=len(found))
            self._put_off = (self._put_off or frozenset()) | found

    async def _without_put_off(self, batch: Sequence[RawUpdate]) -> Sequence[RawUpdate]:
        """Keep the updates of people who wait behind their earlier ones; the rest of ``batch``."""
        people = self._put_off or frozenset()
        kept = [raw for raw in batch if concerned(raw) & people] if people else []
        if not kept:
            return batch

        await self._store.transact(lambda tx: self._put_all_off(tx, kept))
        self.counts[Outcome.WAITING] += len(kept)
        return [raw for raw in batch if not concerned(raw) & people]

    def _put_all_off(self, tx: Connection, batch: Sequence[RawUpdate]) -> None:
        known = updates.seen(tx, [key_of(raw) for raw in batch])
        for raw in batch:
            if not known.has(mark := key_of(raw)):
                known.add(mark)
                updates.put_off(tx, mark, as_json(raw), self._rules.clock())

    async def _take_up(self) -> None:
        """Deal with what was put off, as far as its people are not locked any more."""
        raws: list[RawUpdate] = []
        for raw in await self._store.read(updates.waiting):
            with contextlib.suppress(ValueError):  # one that was cut stays where it is
                raws.append(json.loads(raw))
        people = _people(raws)
        locked = await self._store.transact(lambda tx: locked_players(tx, people)) if raws else set()
        free = [raw for raw in raws if not concerned(raw) & locked]
        self._put_off = frozenset(people)
        for some in chunks(free, 100):
            await self._commit(some, await self._admins.of(some), again=True)
        self._put_off = frozenset(locked)

    async def _is_to_blame(self, error: Exception) -> bool:
        """Whether updates brought this on themselves: the database is well, and was until it had to do with them."""
        if isinstance(error, StoreError) and not is_cut_off(error):
            return False  # whatever else a database says, it says to everybody
        try:
            await self._store.transact(lambda tx: prove_writable(tx, self._rules.clock()))
        except StoreError:
            return False
        return True

    def _set_aside(self, tx: Connection, raw: RawUpdate, error: Exception) -> None:
        """Record an update that fails also alone, unless it was committed and only the answer was lost."""
        mark, now = key_of(raw), self._rules.clock()
        updates.take_up(tx, [mark.update_id])
        if not updates.seen(tx, [mark]).has(mark):
            set_aside(tx, raw, error, now)
            updates.record(tx, mark, Outcome.POISON, now)

    def _handle_all(
        self, tx: Connection, raws: Sequence[RawUpdate], admins: AdminIds, *, again: bool = False
    ) -> Batch:
        careful, self._careful = self._careful, True  # until this is committed
        weighing, now = self._limiter.weighing(), self._rules.clock()
        batch = Batch(tx, now, self._rules, self._reader, admins, raws, weighing, self._gate, careful)
        try:
            with bound_contextvars(**_named(raws)):
                if again:
                    updates.take_up(tx, [raw["update_id"] for raw in raws])
                batch.run()
        except DBAPIError as error:
            if is_locked(error):  # for two seconds by now: the others are not to wait for another try
                raise _Locked(explained(error, self._store.url)) from error
            raise
        return batch


class _Locked(Exception):
    """Somebody keeps a lock that a batch needs; the text says what to do about it."""


def _named(raws: Sequence[RawUpdate]) -> dict[str, str]:
    return named(update=[raw["update_id"] for raw in raws])


def _trace(batch: Sequence[RawUpdate], work: Batch) -> None:
    """Say of each update what it has become."""
    for place, (outcome, effects) in sorted(work.results.items()):
        guesses, notices = [job.id for job in effects.guesses], [ref.id for ref in effects.notices]
        about = _named([batch[place]]) | named(guess=guesses, notice=notices)
        log.debug("an update is committed", outcome=str(outcome), **about)


def _people(raws: Sequence[RawUpdate]) -> set[int]:
    return {id for raw in raws for id in concerned(raw) if id > 0}
