"""A worker's periodic upkeep: it reaps expired leases, promotes due jobs, fires repeats and runs repair sweeps."""

from __future__ import annotations

import asyncio
import logging
import math
import random
import time
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, TypeVar

from ...backoff import refuses_one_operation
from ...keys import Keyspace
from ...queue.completed import CompletedJobs
from ...queue.core import MOVE_SLICE
from ...queue.flow_sweep import sweep_page
from ...queue.lane_sweep import LaneSweep
from ...queue.queue import Queue
from ...queue.tick import Needs, read_needs
from ...support.background import wait_at_most
from ...support.clock import now
from ..claiming.waiting import Waiting
from ..helper import Helper
from ..options import WorkerOptions
from ..retries import Retries
from .delivery import Delivery

if TYPE_CHECKING:
    from ...queue.repeats import Repeat

T = TypeVar("T")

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

TRIM_INTERVAL_S = 120.0
"""How often a tick asks whether the queue has a history of completed jobs, whose expired records must be deleted."""

_CHECKING, _FIRING = "checking the queue", "firing repeats"
_REAPING, _PROMOTING = "reaping expired leases", "promoting delayed jobs"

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

    @property
    def is_due(self) -> bool:
        """Whether `step` would check a page."""
        return bool(self._cursor) or time.monotonic() >= self._next_at

    def skip(self) -> None:
        """Wait for the next sweep, because there is nothing to check now."""
        self._cursor, self._next_at = b"", time.monotonic() + self._interval_s

    async def step(self) -> bool:
        """Check a page, if a sweep is due. Return whether to check the next page immediately."""
        if not self.is_due:
            return False
        self._next_at = time.monotonic() + self._interval_s
        try:
            self._cursor, problems = await self._page(self._cursor)
        except Exception as error:  # a sweep is optional, and ticks already report outages
            log.debug(
                "cannot check %s: %s", self._subject, error, extra={"event_key": "emq.flows.check_failed"}
            )
            return False
        return bool(problems and self._cursor)


async def _purge_dead_letters(queue: Queue, keep_ms: int, cursor: bytes) -> tuple[bytes, int]:
    from ...queue.dead_letters import purge_page  # deferred: most workers do not need it

    keys = Keyspace(queue.name)
    return await purge_page(queue.conn, keys, await queue.conn.clock(keys.base) - keep_ms, cursor)


async def _trim_history(history: CompletedJobs, _: bytes) -> tuple[bytes, int]:
    has_more = await history.trim()
    return b"more" if has_more else b"", has_more


class Maintenance(Helper):
    """Requeues jobs with expired leases (reaping) and makes due jobs claimable (promotion), even in a busy worker.

    Both steps run at a regular interval, called a tick. Promotion also runs whenever the next scheduled job is due.

    Each promotion reports when the next job or repeat is due. Scheduling a job before that time wakes an idle worker,
    which runs a promotion and so learns the new due time. If no worker is idle, the next tick finds the job.

    A tick starts with one command that asks which steps are needed, and usually ends there.

    Nothing waits for a step that has failed. An extra tick repeats it after a backoff, until it succeeds.

    Args:
        queue: the queue, with its repeats.
        options: ``beat_ms`` is the interval between ticks. It has 25% jitter, so that workers started together drift
            apart.
        retries: logs failures, and says when to try again.
        delivery: woken at each tick that may find signals or hooks to deliver.
        waiting: the claim loop's wait, which depends on the ticks.
        on_repeats: called with the queue's repeats when they may have changed.
        task_lanes: the lane of each of the worker's tasks, for the repeats that call them.
        preconditions: the events that must be set, in this order, before the first tick.
    """

    def __init__(
        self,
        queue: Queue,
        options: WorkerOptions,
        retries: Retries,
        delivery: Delivery,
        waiting: Waiting,
        on_repeats: Callable[[Iterable[Repeat]], None],
        task_lanes: Mapping[str, str | None],
        preconditions: Sequence[asyncio.Event],
    ) -> None:
        from ...queue.repeat_copies import RepeatCopies  # deferred: producers do not need it

        self._jobs = queue.lanes
        self._repeats = queue.repeats
        self._task_lanes = task_lanes
        self._preconditions = preconditions
        self._tick_s = options.beat_ms / 1000
        self._retries = retries
        self._delivery = delivery
        self._waiting = waiting
        self._on_repeats = on_repeats
        self._queue, keys = queue, Keyspace(queue.name)
        self._due_at = math.inf
        self._awaited_ms, self._awaited_until = b"", -math.inf
        self._rescheduled = asyncio.Event()
        self._repeat_copies, self._next_copy_at = RepeatCopies(queue.conn, queue.name), -math.inf
        self._copied: tuple[object, int] | None = None
        self._copies_expire_at = -math.inf
        self._extra_tick_at = self._retry_at = math.inf
        self._has_due_jobs = False
        interval_s = SWEEP_INTERVAL_TICKS * self._tick_s
        parents = partial(sweep_page, queue.conn, keys)
        self._sweeps = [
            _Sweep(f"the waiting parents of {queue.name}", parents, interval_s),
            _Sweep(f"the ordered lanes of {queue.name}", LaneSweep(queue.conn, queue.name).page, interval_s),
        ]
        trim = partial(_trim_history, CompletedJobs(queue.conn, keys))
        self._trim = _Sweep(f"the history of {queue.name}", trim, TRIM_INTERVAL_S)
        self._purges: list[_Sweep] = []
        if options.keep_dead_ms is not None:
            purge = partial(_purge_dead_letters, queue, options.keep_dead_ms)
            self._purges.append(_Sweep(f"the dead letters of {queue.name}", purge, interval_s))
        self.reaped: int = 0
        self.promoted: int = 0

    @property
    def has_jobs_to_move(self) -> bool:
        """Whether the latest promotion left due jobs, or a failure may have left due jobs or expired leases."""
        return self._has_due_jobs or any(map(self._retries.is_failing, (_REAPING, _PROMOTING)))

    async def run(self) -> None:
        """Run until cancelled."""
        for event in self._preconditions:
            await event.wait()
        tick_at = -math.inf
        while True:
            if time.monotonic() >= min(tick_at, self._extra_tick_at, self._retry_at):
                if not await self._tick(is_first=tick_at == -math.inf):
                    continue
                tick_at = time.monotonic() + self.tick_interval_s()
            elif await self._promote() == MOVE_SLICE:
                continue
            await self._sleep_until(tick_at)

    async def reap_now(self) -> None:
        """Requeue jobs with expired leases without waiting for the next tick."""
        await self._attempt(_REAPING, self._reap())

    async def promote_now(self) -> bool:
        """Promote without waiting for the next tick. Return whether any job became ready."""
        promoted_count = await self._promote()
        self._rescheduled.set()
        return promoted_count > 0

    def tick_interval_s(self) -> float:
        """Return the interval between ticks in seconds, with jitter."""
        return self._tick_s * random.uniform(0.75, 1.25)

    async def _tick(self, is_first: bool) -> bool:
        """Do what the queue needs. Return false if this must be repeated at once."""
        copies, is_failing = time.monotonic() >= self._next_copy_at, self._retries.is_failing
        self._retry_at, trims = math.inf, self._trim.is_due
        if (needs := await self._read_needs(copies, trims)) is None:
            self._due_at = self._extra_tick_at = math.inf  # the tick that reaches the server sets them again
            self._awaited_until = -math.inf
            return True
        if needs.signals:
            self._delivery.wake_flows()
        if needs.deaths or is_failing(_CHECKING):
            self._delivery.wake_hooks(has_records=needs.deaths > 0)
        is_done = True
        if needs.reap or is_failing(_REAPING):
            is_done = await self._attempt(_REAPING, self._reap()) != BATCH_SIZE
        if needs.due_ms > 0:
            # Keep an earlier time, which a promotion may have learned since the server answered.
            self._due_at = min(self._due_at, time.monotonic() + (needs.due_ms + 1) / 1000)
        if needs.due_ms >= 0:
            self._awaited_ms = needs.next_repeat_ms
            self._awaited_until = now() + min(needs.due_ms / 1000, CLOCK_INTERVAL_S)
        if copies and is_done:
            await self._copy_repeats(needs.repeats)
        if needs.due_ms == 0 or is_failing(_PROMOTING) or is_failing(_FIRING):
            await self._promote(is_tick=True)
        sweeps = self._sweeps + self._purges if needs.sweeps or is_first else self._purges
        if trims and needs.sweeps:
            sweeps = [*sweeps, self._trim]
        elif trims:
            self._trim.skip()
        return is_done and not sum([await sweep.step() for sweep in sweeps])

    async def _read_needs(self, copies: bool, trims: bool) -> Needs | None:
        """Return what the queue needs, or ``None`` if the server is unavailable."""
        awaited_ms = self._awaited_ms if now() < self._awaited_until else b""
        try:
            needs = await read_needs(
                self._queue,
                waits=self._waiting.relies_on_ticks,
                copies=copies,
                awaited_ms=awaited_ms,
                trims=trims,
            )
        except Exception as error:  # an error here must not stop the worker
            is_refused = refuses_one_operation(error)  # the tick then takes every step without asking
            retry_s = self._retries.failed(_CHECKING, error, stalls=not is_refused)
            self._waiting.on_tick(None)
            if is_refused:
                return Needs()
            self._retry_at = time.monotonic() + retry_s
            return None
        self._retries.succeeded(_CHECKING)
        self._retries.on_tick()
        self._waiting.on_tick(bool(needs.claim))
        return needs

    async def _attempt(self, step: str, request: Awaitable[T]) -> T | None:
        """Return the result of a step. If it fails, schedule a tick that repeats it, and return ``None`` at once."""
        try:
            result = await request
        except Exception as error:  # an error here must not stop the worker
            self._retry_at = min(self._retry_at, time.monotonic() + self._retries.failed(step, error))
            return None
        self._retries.succeeded(step)
        return result

    async def _sleep_until(self, tick_at: float) -> None:
        """Sleep until the next tick or the next due job, whichever comes first."""
        earliest = time.monotonic() + MIN_SLEEP_S
        while True:
            self._rescheduled.clear()
            wake_at = max(min(tick_at, self._extra_tick_at, self._retry_at, self._due_at), earliest)
            await wait_at_most(wake_at - time.monotonic(), self._rescheduled)
            if not self._rescheduled.is_set() or time.monotonic() >= wake_at:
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
        except Exception as error:  # ticks already report outages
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

    async def _promote(self, is_tick: bool = False) -> int:
        """Promote a batch of due jobs, fire the due repeats, and record the next due time. Return the batch's size."""
        request = self._jobs._promote_once()  # noqa: SLF001
        # Without a reply, assume that a repeat is due.
        promoted_count, _, job_ms, repeat_ms = await self._attempt(_PROMOTING, request) or [0, 0, -1, 0]
        self.promoted, self._has_due_jobs = self.promoted + promoted_count, job_ms == 0
        if repeat_ms != 0:
            self._retries.succeeded(_FIRING)  # another worker has fired them
        elif self._retries.is_failing(_FIRING) and not is_tick:
            repeat_ms = -1  # only ticks try again, so that due jobs do not wait for each attempt
        elif not await self._attempt(_FIRING, self._repeats._fire(self._task_lanes)):  # noqa: SLF001
            repeat_ms = -1  # this worker cannot fire the due repeat; the next tick checks again
        # Copy the repeats again as soon as one may have fired, here or in another worker. If the server lost its data
        # before the next tick, the old copy would restore that occurrence, and it would run twice.
        if self._repeat_copies.take_due():
            self._copied, self._extra_tick_at = None, self._next_copy_at
        # Add 1 ms, because server time is in whole milliseconds, and waking slightly early would find no job due.
        due_ms = min((ms + 1 for ms in (job_ms, repeat_ms) if ms >= 0), default=math.inf)
        self._due_at, self._awaited_until = time.monotonic() + due_ms / 1000, -math.inf
        return promoted_count
