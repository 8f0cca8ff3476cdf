"""Commit each batch of updates atomically: its effects and its deduplication records share one transaction.

An update that raises is rolled back alone, quarantined and skipped, so it never blocks the others. A database
outage fails the whole batch, which stays unacknowledged, so Telegram sends it again. If the database is healthy
and only this batch fails, bisection finds the update that causes it.

Updates are held in the database during maintenance, and while another transaction locks their player's row.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import random
import time
from collections.abc import Callable, Iterator, Sequence
from datetime import datetime
from functools import partial

import structlog
from sqlalchemy import Connection
from sqlalchemy.exc import DBAPIError
from structlog.contextvars import bound_contextvars
from telegram import Bot

from codemojex.bot.actors import AdminIds
from codemojex.bot.admins import Admins
from codemojex.bot.batch import Batch, missing_answers, quarantine
from codemojex.bot.maintenance import announce_maintenance
from codemojex.bot.raw_updates import (
    RawUpdate,
    as_json,
    chat_of,
    dates_of,
    deduplication_key,
    is_id,
    ordering_keys,
)
from codemojex.bot.router import Router, UpdateOutcome
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.play.actions.runner import GATE_MAX_AGE_S, Runner
from codemojex.play.admission import updates
from codemojex.play.context import Session
from codemojex.play.people import preferences
from codemojex.play.people.access import Gate
from codemojex.store.clock import confirm_time
from codemojex.store.deployment import record_write_check, wait_for_standby
from codemojex.store.driver_errors import describe_outage
from codemojex.store.engine import is_disconnect, is_locked
from codemojex.store.errors import StoreError, StoreLocked, UncertainCommit
from codemojex.store.locks import lock_player, locked_players
from codemojex.store.statements import chunks
from codemojex.telemetry.histogram import Histogram
from codemojex.telemetry.logs import id_fields, is_tracing

log = structlog.get_logger(__name__)

_IDLE_RELOAD_DELAY_S = 8.0
# An update is quarantined only after this many failures, because database restarts can also make it fail repeatedly.
_MAX_ATTEMPTS = 3


class Intake(Part):
    """Processes batches of raw Telegram updates and commits their effects to the database.

    Args:
        is_paused: see `Batch`.

    Attributes:
        counts: updates, by outcome.
        admitted: the number of guesses admitted.
        admission: a histogram of the seconds from the arrival of a guess to its commit.
        message_age: a histogram of the seconds from a message's timestamp (in whole seconds) to its commit.
        is_open: maintenance is off, and the updates that it held have been processed.
    """

    def __init__(self, runner: Runner, bot: Bot, is_paused: Callable[[int], bool]) -> None:
        super().__init__()
        self.counts: dict[UpdateOutcome, int] = dict.fromkeys(UpdateOutcome, 0)
        self.admitted = 0
        self.is_open = False
        self.admission, self.message_age = Histogram(), Histogram()
        self._runner = runner
        self._is_paused = is_paused
        self._store = store = runner.store
        self._clock = runner.rules.clock
        self._router = Router(bot)
        self._admins = Admins(bot, lambda ids: store.read(partial(preferences.admin_only_group_ids, ids=ids)))
        self._uses_savepoints = True  # for the next batch; see `Batch`
        self._held_player_ids: frozenset[int] | None = None  # people whose updates are held; None if unknown
        self._gate = Gate()
        self._is_gate_stale = False
        self._lock = asyncio.Lock()

    def reread(self) -> None:
        """Search for work that another bot committed but did not dispatch before it died."""
        self._runner.after.reread()

    async def run(self) -> None:
        """Reload the bans and the maintenance mode, and retry held updates, every few seconds until `stop`.

        While no updates arrive, this happens less often, and `handle` reloads them before the next batch.
        """
        while not self._stop.is_set():
            with contextlib.suppress(StoreError):
                async with self._lock:
                    await self._refresh_gate()
            self._wakeup.clear()
            await asyncio.gather(self._sleep(GATE_MAX_AGE_S), self._wait_for_held_player())
            is_waiting = self._gate.closed_at is not None or self._held_player_ids != frozenset()
            if not (is_waiting or self._wakeup.is_set() or self._stop.is_set()):
                self._is_gate_stale = True
                await sleep_unless_stopped(self._wakeup, _IDLE_RELOAD_DELAY_S)
                if self._wakeup.is_set():  # `handle` is reloading them
                    await self._sleep(GATE_MAX_AGE_S)

    async def handle(self, batch: Sequence[RawUpdate]) -> int | None:
        """Process and commit ``batch``. Once this returns, the batch may be acknowledged to Telegram.

        Returns:
            The offset that acknowledges the batch, or None if no update in it has a valid id.

        Raises:
            StoreDown: the database is unavailable, and the batch must not be acknowledged.
        """
        valid_updates = [raw for raw in batch if is_id(raw.get("update_id"))]
        if len(valid_updates) < len(batch):
            log.error(
                "skipped updates without a valid id",
                event_key="update.invalid",
                updates=len(batch) - len(valid_updates),
            )
        if not valid_updates:
            return None
        arrived_at, dates = time.monotonic(), dates_of(valid_updates)
        if dates:
            confirm_time(self._clock, max(dates))
        async with self._lock:
            self._wakeup.set()
            if self._held_player_ids is None or self._is_gate_stale:
                await self._refresh_gate()
            admitted_before = self.admitted
            if self._gate.closed_at is None:
                await self._commit(valid_updates, await self._admins.of(valid_updates))
            else:
                await self._hold_for_maintenance(valid_updates, self._gate.closed_at)
            self.admission.add(time.monotonic() - arrived_at, self.admitted - admitted_before)
        self._record_ages(dates)
        return 1 + max(int(raw["update_id"]) for raw in valid_updates)

    async def _refresh_gate(self) -> None:
        """Reload the bans and the maintenance mode, and process held updates unless maintenance is on."""
        previous_closed_at, self._gate = self._gate.closed_at, await self._runner.load_gate()
        self._is_gate_stale = False
        if self._gate.closed_at:
            self.is_open = False
        if self._gate.closed_at and not previous_closed_at:
            log.warning("maintenance mode is on; holding incoming updates", event_key="maintenance.on")
        elif previous_closed_at and not self._gate.closed_at:
            log.info("maintenance mode is off; processing held updates", event_key="maintenance.off")
            self._held_player_ids = None  # unknown until they are read, which may take several tries
        if self._gate.closed_at is None and self._held_player_ids != frozenset():
            await self._process_held()
        self.is_open = self._gate.closed_at is None

    async def _hold_for_maintenance(self, batch: Sequence[RawUpdate], since: datetime) -> None:
        def hold(session: Session) -> None:
            self._hold(session.tx, batch)
            announce_maintenance(session, batch, since)
            session.effects.answers += [answer for raw in batch for answer in missing_answers(raw, ())]

        await self._runner.transact(hold, self._gate)
        self.counts[UpdateOutcome.WAITING] += len(batch)

    def _record_ages(self, dates: Sequence[datetime]) -> None:
        now = self._clock()
        for date in dates:
            self.message_age.add((now - date).total_seconds())

    async def _commit(
        self,
        batch: Sequence[RawUpdate],
        admins: AdminIds,
        attempts_left: int = _MAX_ATTEMPTS,
        *,
        were_held: bool = False,
    ) -> None:
        """Commit ``batch``. If the batch itself causes a failure, bisect it and quarantine the update at fault.

        Args:
            were_held: the updates were held in the database earlier, and do not come directly from Telegram.
        """
        if not were_held:
            batch = await self._hold_blocked_updates(batch)
        if not batch:
            return
        handle_all = partial(self._handle_all, raws=batch, admins=admins, were_held=were_held)
        try:
            processed_batch = await self._runner.transact(handle_all, self._gate)
        except _LockTimeout as lock_timeout:
            if were_held:  # the updates remain held, and are retried later
                raise StoreLocked(str(lock_timeout)) from lock_timeout
            await self._hold_locked_players(batch, lock_timeout, is_final_attempt=attempts_left <= 1)
            await self._commit(batch, admins, attempts_left - 1)
            return
        except Exception as error:
            if not await self._caused_by_updates(error):
                raise
            middle = len(batch) // 2
            if middle:
                log.warning(
                    "committing updates failed; retrying in halves",
                    event_key="update.batch_split",
                    updates=len(batch),
                    error=type(error).__name__,
                    **_id_log_fields(batch),
                )
                await self._commit(batch[:middle], admins, were_held=were_held)
                await self._commit(batch[middle:], admins, were_held=were_held)
            elif attempts_left > 1:
                await self._commit(batch, admins, attempts_left - 1, were_held=were_held)
            else:
                await self._store.transact(partial(self._quarantine, raw=batch[0], error=error))
                self.counts[UpdateOutcome.POISON] += 1
            return
        self._uses_savepoints = False
        if is_tracing():
            _log_outcomes(batch, processed_batch)
        for outcome, _ in processed_batch.results.values():
            self.counts[outcome] += 1
        self.admitted += len(processed_batch.session.effects.guesses)

    async def _hold_locked_players(
        self, batch: Sequence[RawUpdate], lock_timeout: _LockTimeout, *, is_final_attempt: bool
    ) -> None:
        """Find the players whose rows are locked, and hold their updates so that the others can proceed.

        Raises:
            StoreLocked: this is the final attempt, and no player's row is locked, so the lock is on something else.
        """
        player_ids = _player_ids(batch)
        locked_ids = await self._store.transact(lambda tx: locked_players(tx, player_ids))
        if is_final_attempt and not locked_ids:
            raise StoreLocked(str(lock_timeout))
        if locked_ids:
            log.warning(
                "player rows are locked by another transaction; holding their updates",
                event_key="update.player_locked",
                players=len(locked_ids),
            )
            self._held_player_ids = (self._held_player_ids or frozenset()) | locked_ids

    async def _wait_for_held_player(self) -> None:
        """Wait for the lock on one held player's row, while batches continue.

        The store ends a frozen process's session only if it blocks us, and nothing else waits for a held player.
        """

        def lock(tx: Connection, player_id: int) -> None:
            with self._raising_lock_timeouts():
                lock_player(tx, player_id)

        if self._held_player_ids:
            player_id = random.choice(list(self._held_player_ids))  # their locks may have different holders
            with contextlib.suppress(_LockTimeout, StoreError):
                await self._store.transact(partial(lock, player_id=player_id), durable=False)

    async def _hold_blocked_updates(self, batch: Sequence[RawUpdate]) -> Sequence[RawUpdate]:
        """Hold the updates of players who already have held updates, to preserve their order. Return the rest."""
        held_player_ids = self._held_player_ids or frozenset()
        held_updates = (
            [raw for raw in batch if ordering_keys(raw) & held_player_ids] if held_player_ids else []
        )
        if not held_updates:
            return batch

        await self._store.transact(lambda tx: self._hold(tx, held_updates))
        self.counts[UpdateOutcome.WAITING] += len(held_updates)
        return [raw for raw in batch if not ordering_keys(raw) & held_player_ids]

    def _hold(self, tx: Connection, batch: Sequence[RawUpdate]) -> None:
        seen_updates = updates.find_processed(tx, [deduplication_key(raw) for raw in batch])
        if all(seen_updates.has(deduplication_key(raw)) for raw in batch):
            wait_for_standby(tx)  # it may not have the first commit of these duplicates yet
        for raw in batch:
            if not seen_updates.has(key := deduplication_key(raw)):
                seen_updates.add(key)
                updates.hold_update(tx, key, as_json(raw), self._clock())

    async def _process_held(self) -> None:
        """Process the held updates whose players are no longer locked."""
        raws: list[RawUpdate] = []
        for raw in await self._store.read(updates.held_updates):
            with contextlib.suppress(ValueError):  # a truncated update stays in the table
                raws.append(json.loads(raw))
        player_ids = _player_ids(raws)
        locked_ids = await self._store.transact(lambda tx: locked_players(tx, player_ids)) if raws else set()
        unlocked_updates = [raw for raw in raws if not ordering_keys(raw) & locked_ids]
        self._held_player_ids = frozenset(player_ids)
        for chunk in chunks(unlocked_updates, 100):
            await self._commit(chunk, await self._admins.of(chunk), were_held=True)
        self._held_player_ids = frozenset(locked_ids)

    async def _caused_by_updates(self, error: Exception) -> bool:
        """Return whether the updates caused ``error``. This is assumed if the database still accepts a test write."""
        if isinstance(error, UncertainCommit):
            return False  # only the commit failed, so the updates are not at fault
        if isinstance(error, StoreError) and not is_disconnect(error):
            # Other database errors, such as a failover or a missing privilege, are not specific to this batch and may
            # be temporary. The batch is retried, because skipping it would lose guesses.
            return False
        try:
            await self._store.transact(lambda tx: record_write_check(tx, self._clock()))
        except StoreError:
            return False
        return True

    def _quarantine(self, tx: Connection, raw: RawUpdate, error: Exception) -> None:
        """Quarantine an update that fails even in a batch of its own.

        Skip this if the update is recorded as processed: its commit succeeded, and only the confirmation was lost.
        """
        key, now = deduplication_key(raw), self._clock()
        updates.release_held(tx, [key.update_id])
        if not updates.find_processed(tx, [key]).has(key):
            quarantine(tx, raw, error, now)
            updates.record(tx, key, UpdateOutcome.POISON, now)

    def _handle_all(
        self, session: Session, raws: Sequence[RawUpdate], admins: AdminIds, *, were_held: bool = False
    ) -> Batch:
        # The flag stays true until this attempt has committed, so that the attempt after a failure uses savepoints.
        uses_savepoints, self._uses_savepoints = self._uses_savepoints, True
        batch = Batch(session, self._router, admins, raws, self._is_paused, uses_savepoints)
        with self._raising_lock_timeouts(), bound_contextvars(**_id_log_fields(raws)):
            if were_held:
                updates.release_held(session.tx, [raw["update_id"] for raw in raws])
            batch.run()
        return batch

    @contextlib.contextmanager
    def _raising_lock_timeouts(self) -> Iterator[None]:
        """Keep the store from retrying after a lock timeout, which would block all updates for another one."""
        try:
            yield
        except DBAPIError as error:
            if is_locked(error):
                raise _LockTimeout(describe_outage(error, self._store.url)) from error
            raise


class _LockTimeout(Exception):
    """Another transaction holds a lock that a batch needs. The error message tells the operator what to do."""


def _id_log_fields(raws: Sequence[RawUpdate]) -> dict[str, str]:
    return id_fields(update=[raw["update_id"] for raw in raws])


def _log_outcomes(batch: Sequence[RawUpdate], processed_batch: Batch) -> None:
    """Log each update's chat and outcome, why it was refused, and the ids of the guesses and notices it created."""
    for index, (outcome, effects) in sorted(processed_batch.results.items()):
        guesses, notices = [job.id for job in effects.guesses], [ref.id for ref in effects.notices]
        log_fields = _id_log_fields([batch[index]]) | id_fields(guess=guesses, notice=notices)
        chat_id = chat_of(batch[index]).get("id")
        log.debug(
            "update committed",
            event_key="update.committed",
            chat=chat_id if is_id(chat_id) else None,
            outcome=str(outcome),
            reason=processed_batch.reasons.get(index),
            **log_fields,
        )


def _player_ids(raws: Sequence[RawUpdate]) -> set[int]:
    return {id for raw in raws for id in ordering_keys(raw) if id > 0}
