"""A worker's periodic upkeep: it reaps expired leases, promotes due jobs, fires repeats and runs repair sweeps."""

from __future__ import annotations

import asyncio
import logging
import math
import random
import time
from collections.abc import Awaitable, Callable, Iterable
from functools import partial
from typing import TYPE_CHECKING

from ...errors import NotSent, Uncertain
from ...keys import Keyspace
from ...queue.flow_sweep import sweep_page
from ...queue.jobs import Queue
from ...queue.lane_sweep import LaneSweep
from ...queue.tick import Needs, read_needs
from ...support.clock import now
from ..claiming.waiting import Waiting
from ..options import WorkerOptions
from ..retries import Retries

if TYPE_CHECKING:
    from ...queue.repeats import Repeat

BATCH_SIZE = 1_000

MIN_SLEEP_S = 0.01
"""The shortest pause between promotions, so that jobs due close together are promoted in one call."""

SWEEP_INTERVAL_TICKS = 5
"""The number of ticks between sweeps. A sweep checks one page per tick, or more if it finds problems."""

COPY_INTERVAL_TICKS = 120
"""How often repeats that look unchanged are copied anyway. A tick sees only their names and due times, so it misses a
new payload, and a loss of data that was repaired between ticks."""

CLOCK_INTERVAL_S = 30.0
"""How long ticks rely on the timer for the next repeat before one reads the server's clock again. That corrects the
timer if the clocks have drifted apart, or if the server's clock has been set."""

log: logging.Logger = logging.getLogger("emq.worker")


class _Sweep:
    """A periodic scan, as for damage that another client has caused.

    Args:
        subject: what is scanned, for the log.
        page: checks the page at a cursor. It returns the next cursor, empty at the end, and the number of repairs.
    """

    def __init__(
        self, subject: str, page: Callable[[bytes], Awaitable[tuple[bytes, int]]], interval_s: float
    ) -> None:
        self._subject = subject
        self._page = page
        self._interval_s = interval_s
        self._cursor, self._next_at = b"", -math.inf

    async def step(self) -> bool:
        """Check a page, if a sweep is due. Return whether to check the next page immediately."""
        if not self._cursor and time.monotonic() < self._next_at:
            return False
        self._next_at = time.monotonic() + self._interval_s
        try:
            self._cursor, problems = await self._page(self._cursor)
        except Exception as error:  # a sweep is optional, and reaping and promotion already report outages
            log.debug(
                "cannot check %s: %s", self._subject, error, extra={"event_key": "emq.flows.check_failed"}
            )
            return False
        return bool(problems and self._cursor)


async def _purge_dead_letters(queue: Queue, keep_ms: int, cursor: bytes) -> tuple[bytes, int]:
    from ...queue.dead_letters import purge_page  # deferred: most workers do not need it

    keys = Keyspace(queue.name)
    return await purge_page(queue.conn, keys, await queue.conn.clock(keys.base) - keep_ms, cursor)


class Maintenance:
    """Requeues jobs with expired leases (reaping) and makes due jobs claimable (promotion), even in a busy worker.

    Both steps run at a regular interval, called a tick. Promotion also runs whenever the next scheduled job is due.

    Each promotion reports when the next job or repeat is due. Scheduling a job before that time wakes an idle worker,
    which runs a promotion and so learns the new due time. If no worker is idle, the next tick finds the job.

    A tick starts with one command that asks which steps are needed, and usually ends there.

    Args:
        queue: the queue, with its repeats.
        options: ``beat_ms`` is the interval between ticks. It has 25% jitter, so that workers started together drift
            apart.
        retries: logs outages, and waits before a retry.
        wake_relay: called at each tick at which the queue's outboxes may have signals.
        wake_hooks: called at each tick at which dead jobs wait for their hooks.
        waiting: the claim loop's wait, which depends on the ticks.
        on_repeats: called with the queue's repeats when they may have changed.
    """

    def __init__(
        self,
        queue: Queue,
        options: WorkerOptions,
        retries: Retries,
        wake_relay: Callable[[], None],
        wake_hooks: Callable[[], None],
        waiting: Waiting,
        on_repeats: Callable[[Iterable[Repeat]], None],
    ) -> None:
        from ...queue.repeat_copies import RepeatCopies  # deferred: producers do not need it

        self._jobs = queue.lanes
        self._repeats = queue.repeats
        self._tick_s = options.beat_ms / 1000
        self._retries = retries
        self._wake_relay = wake_relay
        self._wake_hooks = wake_hooks
        self._waiting = waiting
        self._on_repeats = on_repeats
        self._queue, keys = queue, Keyspace(queue.name)
        self._due_at = math.inf
        self._awaited_ms, self._awaited_until = b"", -math.inf
        self._rescheduled = asyncio.Event()
        self._repeat_copies, self._next_copy_at = RepeatCopies(queue.conn, queue.name), -math.inf
        self._copied: tuple[object, int] | None = None
        self._copies_expire_at = -math.inf
        self._extra_tick_at = math.inf
        interval_s = SWEEP_INTERVAL_TICKS * self._tick_s
        parents = partial(sweep_page, queue.conn, keys)
        self._sweeps = [
            _Sweep(f"the waiting parents of {queue.name}", parents, interval_s),
            _Sweep(f"the ordered lanes of {queue.name}", LaneSweep(queue.conn, queue.name).page, interval_s),
        ]
        self._purges: list[_Sweep] = []
        if options.keep_dead_ms is not None:
            purge = partial(_purge_dead_letters, queue, options.keep_dead_ms)
            self._purges.append(_Sweep(f"the dead letters of {queue.name}", purge, interval_s))
        self.reaped: int = 0
        self.promoted: int = 0

    async def run(self) -> None:
        """Run until cancelled."""
        tick_at = -math.inf
        while True:
            if time.monotonic() >= min(tick_at, self._extra_tick_at):
                if not await self._tick(is_first=tick_at == -math.inf):
                    continue
                tick_at = time.monotonic() + self.tick_interval_s()
            elif not await self._move_batch("promoting", self._promote()):
                continue
            await self._sleep_until(tick_at)

    async def reap_now(self) -> None:
        """Requeue jobs with expired leases without waiting for the next tick."""
        await self._retries.attempt("reaping", self._reap(), 0)

    async def promote_now(self) -> bool:
        """Promote without waiting for the next tick. Return whether any job became ready."""
        promoted_count = await self._retries.attempt("promoting", self._promote(), 0)
        self._rescheduled.set()
        return promoted_count > 0

    def tick_interval_s(self) -> float:
        """Return the interval between ticks in seconds, with jitter."""
        return self._tick_s * random.uniform(0.75, 1.25)

    async def _tick(self, is_first: bool) -> bool:
        """Do what the queue needs. Return false if this must be repeated at once."""
        copies = time.monotonic() >= self._next_copy_at
        needs = await self._read_needs(copies)
        if needs.signals:
            self._wake_relay()
        if needs.deaths:
            self._wake_hooks()
        is_done = not needs.reap or await self._move_batch("reaping", self._reap())
        if needs.due_ms > 0:
            # Keep an earlier time, which a promotion may have learned since the server answered.
            self._due_at = min(self._due_at, time.monotonic() + (needs.due_ms + 1) / 1000)
        if needs.due_ms >= 0:
            self._awaited_ms = needs.next_repeat_ms
            self._awaited_until = now() + min(needs.due_ms / 1000, CLOCK_INTERVAL_S)
        if copies and is_done:
            await self._copy_repeats(needs.repeats)
        if needs.due_ms == 0:
            is_done &= await self._move_batch("promoting", self._promote())
        sweeps = self._sweeps + self._purges if needs.sweeps or is_first else self._purges
        return is_done and not sum([await sweep.step() for sweep in sweeps])

    async def _read_needs(self, copies: bool) -> Needs:
        needs, awaited_ms = None, self._awaited_ms if now() < self._awaited_until else b""
        # Only a successful reap and promotion end an outage, so never skip them during one. They also report errors.
        if not self._retries.lasts:
            try:
                needs = await read_needs(
                    self._queue, waits=self._waiting.relies_on_ticks, copies=copies, awaited_ms=awaited_ms
                )
            except Exception as error:
                self._retries.connection_failures += isinstance(error, NotSent | Uncertain)
        self._waiting.on_tick(None if needs is None else bool(needs.claim))
        return needs or Needs()

    async def _move_batch(self, verb: str, request: Awaitable[int]) -> bool:
        """Return whether ``request`` moved every job that it should. A failure counts as a full batch."""
        return await self._retries.attempt(verb, request, BATCH_SIZE) < BATCH_SIZE

    async def _sleep_until(self, tick_at: float) -> None:
        """Sleep until the next tick or the next due job, whichever comes first."""
        while True:
            self._rescheduled.clear()
            sleep_s = max(min(tick_at, self._extra_tick_at, self._due_at) - time.monotonic(), MIN_SLEEP_S)
            try:
                async with asyncio.timeout(sleep_s):
                    await self._rescheduled.wait()
            except TimeoutError:
                return

    async def _copy_repeats(self, description: object) -> None:
        """Update the copies, unless the tick has seen the same names and due times as at the last update."""
        seen, self._extra_tick_at = (description, self._retries.connection_failures), math.inf
        if description == 0 or seen != self._copied or time.monotonic() >= self._copies_expire_at:
            # The description is older than the copies if the repeats have just been restored or registered.
            is_current = await self._sync_copies() and bool(description) == any(self._repeat_copies)
            self._copied = seen if is_current else None
            self._copies_expire_at = time.monotonic() + COPY_INTERVAL_TICKS * self._tick_s
        self._next_copy_at = time.monotonic() + self._repeat_copies.interval_s

    async def _sync_copies(self) -> bool:
        try:
            await self._repeat_copies.sync()
        except Exception as error:  # reaping and promotion already report outages
            log.debug(
                "cannot copy or restore the repeats of %s: %s",
                self._jobs.name,
                error,
                extra={"event_key": "emq.repeats.copy_failed"},
            )
            return False
        self._on_repeats(self._repeat_copies)
        return True

    async def _reap(self) -> int:
        reaped_count = await self._jobs.reap(BATCH_SIZE)
        self.reaped += reaped_count
        if reaped_count:
            log.info(
                "recovered jobs in queue %s whose worker crashed or lost its connection: %d",
                self._jobs.name,
                reaped_count,
                extra={"event_key": "emq.worker.reaped"},
            )
        return reaped_count

    async def _promote(self) -> int:
        """Promote due jobs and record the next due time. Return the number promoted."""
        promoted_count, next_due_ms = await self._jobs.promote_and_look(BATCH_SIZE)
        self.promoted += promoted_count
        if next_due_ms == 0 and promoted_count < BATCH_SIZE and not await self._repeats.fire():
            next_due_ms = None  # this worker cannot fire the due repeat; the next tick checks again
        # Copy the repeats again as soon as one may have fired, here or in another worker. If the server lost its data
        # before the next tick, the old copy would restore that occurrence, and it would run twice.
        if self._repeat_copies.take_due():
            self._copied, self._extra_tick_at = None, self._next_copy_at
        # Add 1 ms, because server time is in whole milliseconds, and waking slightly early would find no job due.
        self._due_at = math.inf if next_due_ms is None else time.monotonic() + (next_due_ms + 1) / 1000
        self._awaited_until = -math.inf
        return promoted_count
