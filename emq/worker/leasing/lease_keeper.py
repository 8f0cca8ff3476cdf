"""Extends the leases of claimed jobs from a thread of its own, so that a blocked event loop does not lose them."""

from __future__ import annotations

import asyncio
import logging
import math
import threading
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Coroutine, Iterable, Sequence
from operator import attrgetter
from typing import TypeAlias

from ...app.lease import Lease, OnLost
from ...backoff import exponential
from ...client import open_connector
from ...connection.native import Executor, Wire
from ...durations import Duration, Milliseconds, as_ms, as_seconds
from ...errors import EmqError, ServerRefused, reason_of
from ...monitoring.stats import LeaseStats
from ...queue.connector import Connector
from ...queue.queue import Queue
from ...support.background import call_on, cancel_and_wait, current_loop, wait_at_most
from ...support.clock import now
from ..failing_steps import FailingSteps
from ..options import LEASE_MS
from .lease_thread import LeaseThread, shared_thread
from .monkey_patches import require_unpatched
from .records import mark_cancelled

log: logging.Logger = logging.getLogger("emq.leases")


_get_renew_at = attrgetter("renew_at")


class LeaseTable:
    """The leases that one keeper tracks. Any thread may add or drop leases; only the keeper's thread renews them.

    Args:
        lease_s: the length of a lease in seconds.

    Attributes:
        extended: the number of extensions.
        lost: the number of leases that were lost while tracked.
    """

    def __init__(self, lease_s: float) -> None:
        self._lease_s = lease_s
        self._leases: dict[Lease, None] = {}
        self._lock = threading.Lock()
        self._wake_at = -math.inf
        self.extended: int = 0
        self.lost: int = 0

    def __len__(self) -> int:
        return len(self._leases)

    def add(self, leases: Sequence[Lease]) -> bool:
        """Track leases, and return whether the keeper must be woken.

        That is the case if one of them is due for renewal before the time that ``next_wake`` last returned.
        """
        with self._lock:
            self._leases.update(dict.fromkeys(leases))
            return min(map(_get_renew_at, leases), default=math.inf) < self._wake_at

    def drop(self, leases: Iterable[Lease]) -> None:
        """Stop tracking leases, without reporting them as lost."""
        with self._lock:
            for lease in leases:
                self._leases.pop(lease, None)

    def next_wake(self, not_before: float) -> float:
        """Return the time of the next renewal or expiry. A renewal is not scheduled before ``not_before``."""
        with self._lock:
            renewal = min((lease.renew_at for lease in self._leases), default=math.inf)
            expiry = min((lease.until for lease in self._leases), default=math.inf)
            self._wake_at = min(max(renewal, not_before), expiry)
            return self._wake_at

    def collect_held_leases(self) -> list[Lease]:
        """Return the leases that are still held, and mark the expired ones as lost."""
        with self._lock:
            # The keeper is awake until it next calls `next_wake`, so `add` does not need to wake it.
            self._wake_at = -math.inf
            leases = list(self._leases)
        self.lose([lease for lease in leases if not lease.held])
        return [lease for lease in leases if lease.held]

    def apply_reply(self, leases: Sequence[Lease], failed_ids: Sequence[str], sent_at: float) -> None:
        """Apply the server's reply to a request that extended ``leases``.

        The leases whose job ids are in ``failed_ids`` are marked as lost. Each of the others then lasts for one lease
        duration from ``sent_at``, the time when the request was sent.
        """
        refusal_counts = Counter(failed_ids)
        lost_leases = []
        # If this worker has claimed a job again, the job may be tracked under two tokens. The reply names only ids,
        # so a refusal is applied to the older token, which is the stale one.
        for lease in sorted(leases, key=lambda lease: lease.token):
            if refusal_counts[lease.id] > 0:
                refusal_counts[lease.id] -= 1
                lost_leases.append(lease)
            elif lease.renew(sent_at + self._lease_s, sent_at + self._lease_s / 3):
                self.extended += 1
            else:
                lost_leases.append(lease)
        self.lose(lost_leases)

    def lose(self, leases: Sequence[Lease]) -> None:
        """Stop tracking leases and report them as lost."""
        for lease in leases:
            with self._lock:
                # A lease that is no longer tracked was dropped during the extension call, because its job was
                # settled. The server is expected to refuse such a lease, so it is not reported as lost.
                is_tracked = lease in self._leases
                self._leases.pop(lease, None)
            if is_tracked:
                self.lost += 1
                lease.lose()


__all__ = ["Lease", "LeaseKeeper"]

STOP_TIMEOUT_S = 5.0

Guard: TypeAlias = Callable[[Queue, Sequence[Lease]], Awaitable[Sequence[Lease]]]
"""A hook that runs on the keeper's thread before each extension, and returns the leases to stop extending."""

Watch: TypeAlias = Callable[[Callable[[], Awaitable[Queue]]], Coroutine[None, None, None]]
"""A coroutine function that runs on the keeper's thread until the keeper stops. It is passed a function that returns
a queue object that uses the keeper's connection.
"""


class LeaseKeeper:
    """Extends all tracked leases with one ``extend_locks`` call, three times per lease period.

    The keeper has its own thread, event loop and connection. A lease that the server refuses to extend is lost, and its
    callback is called once. A failed call is retried until the lease has expired by the local clock.

    Args:
        url: the queue server, as for ``emq.connect``.
        queue: the queue's name.
        lease_ms: the lease duration in milliseconds, which should match the duration used to claim the jobs.
        wire: as for ``emq.connect``.

    Attributes:
        failed: the number of failed extension calls.
        executor: how leases were last extended: ``native`` or ``scripts``.
    """

    def __init__(
        self, url: str, queue: str, lease_ms: Milliseconds = LEASE_MS, *, wire: Wire = "auto"
    ) -> None:
        lease_ms = as_ms(lease_ms, "lease_ms")
        if lease_ms <= 0:
            raise ValueError(f"lease_ms must be at least 1, not {lease_ms}")
        self._url = url
        self._queue = queue
        self._wire: Wire = wire
        self._lease_ms = lease_ms
        self._lease_table = LeaseTable(lease_ms / 1000)
        self._renewer: _Renewer | None = None
        self._calls_by_executor: dict[Executor, int] = {"native": 0, "scripts": 0}
        self._steps = FailingSteps(lease_ms)
        self.failed: int = 0
        self.executor: Executor = "scripts"

    def __repr__(self) -> str:
        return f"<LeaseKeeper of {self._queue}, {len(self)} leases>"

    def __len__(self) -> int:
        """How many leases are tracked."""
        return len(self._lease_table)

    @property
    def beats(self) -> int:
        """The number of successful extension calls."""
        return sum(self._calls_by_executor.values())

    @property
    def stats(self) -> LeaseStats:
        """The counters since the keeper was created."""
        return LeaseStats(
            tracked=len(self._lease_table),
            native=self._calls_by_executor["native"],
            scripts=self._calls_by_executor["scripts"],
            failed=self.failed,
            extended=self._lease_table.extended,
            lost=self._lease_table.lost,
        )

    @property
    def lost(self) -> int:
        """How many leases were lost while they were tracked."""
        return self._lease_table.lost

    def start(self, guard: Guard | None = None, watch: Watch | None = None) -> None:
        """Start the keeper's thread, unless it is already running.

        Args:
            guard: called before each extension, and returns the leases to stop extending. If it is omitted, every
                tracked lease is extended.
            watch: a coroutine function that runs on the keeper's thread until the keeper stops.

        Raises:
            EmqError: gevent or eventlet has monkey-patched the process.
        """
        require_unpatched()
        self._start_on(LeaseThread(), guard, watch)

    def _start_on(self, thread: LeaseThread, guard: Guard | None, watch: Watch | None) -> None:
        if self._renewer is None:
            self._renewer = _Renewer(self, self._lease_table, self._lease_ms, guard, watch, thread)

    def stop(self) -> None:
        """Stop the thread and close its connection, blocking briefly. Tracked leases then expire."""
        renewer, self._renewer = self._renewer, None
        if renewer is not None:
            renewer.errand.cancel()
            renewer.errand.thread.join(STOP_TIMEOUT_S)

    def signal(self) -> None:
        """Tell the thread to stop, without waiting. Call :meth:`stopped` or :meth:`stop` afterwards."""
        if self._renewer is not None:
            self._renewer.errand.cancel()

    async def stopped(self, within_s: Duration = STOP_TIMEOUT_S) -> None:
        """Wait up to ``within_s`` seconds for the keeper's thread to end.

        This method neither blocks the event loop nor occupies a thread of the loop's executor.
        """
        renewer, self._renewer = self._renewer, None
        if renewer is not None:
            await asyncio.wait([asyncio.wrap_future(renewer.errand.ended)], timeout=as_seconds(within_s))

    def track(self, id: str, token: int, leased_at: float, on_lost: OnLost | None = None) -> Lease:
        """Start extending the lease of a claimed job. Thread-safe and non-blocking.

        Args:
            id: the job id.
            token: the fencing token that the claim returned.
            leased_at: the value of ``time.monotonic()`` before the claim was sent.
            on_lost: called once when the lease is lost, on the caller's event loop if there is one, and otherwise on
                the keeper's thread.
        """
        (lease,) = self.track_many([(id, token, on_lost)], leased_at)
        return lease

    def track_many(self, held: Iterable[tuple[str, int, OnLost | None]], leased_at: float) -> list[Lease]:
        """Like :meth:`track`, for several jobs that were claimed together, each passed as (id, token, callback)."""
        lease_start = now() - (time.monotonic() - leased_at)
        expires_at, renew_at = lease_start + self._lease_ms / 1000, lease_start + self._lease_ms / 3000
        loop = current_loop()
        leases = [Lease(id, token, expires_at, renew_at, on_lost, loop) for id, token, on_lost in held]
        if self._lease_table.add(leases) and self._renewer is not None:
            self._renewer.wake()
        return leases

    def track_copy(self, lease: Lease) -> Lease:
        """Return a second ``Lease`` for the same claim as ``lease``, and start extending it.

        The copy stays held if ``lease`` is marked as lost. A worker can therefore tell a handler to stop by marking the
        original as lost, and still hold the job until the handler has stopped.
        """
        copy = self.track(
            lease.id, lease.token, time.monotonic() + lease.until - now() - self._lease_ms / 1000
        )
        copy.kept_id_ms, copy.retention = lease.kept_id_ms, lease.retention
        return copy

    def untrack(self, *leases: Lease) -> None:
        """Stop extending leases, without reporting them as lost. Thread-safe and non-blocking."""
        self._lease_table.drop(leases)

    async def connect(self) -> tuple[Connector, Queue]:
        """Open a connection for the keeper's thread."""
        conn = await open_connector(self._url, self._wire)
        try:
            # Ask now whether the server has emq's native module. Otherwise the first extension would have to ask, and
            # that extra round trip could make it time out.
            await conn.look_for_native()
        except BaseException:
            await conn.close()
            raise
        return conn, Queue(conn, self._queue)

    def note(self, failure: Exception | None, failures: int) -> None:
        """Count an extension call, and log the first failure of a series and the recovery from it.

        ``failure`` is this call's error, if any. ``failures`` is the number of consecutive failures before it.
        """
        if failure is None:
            self._calls_by_executor[self.executor] += 1
            self._steps.succeeded("extending leases")
            if failures:
                log.info(
                    "the leases of %s are renewed again, after %d failed calls",
                    self._queue,
                    failures,
                    extra={"event_key": "emq.leases.extension_recovered"},
                )
            return
        self.failed += 1
        self._steps.failed("extending leases", failure)
        if failures == 0:
            # `OSError` also covers a call that timed out, because `TimeoutError` is its subclass.
            is_expected = isinstance(failure, EmqError | OSError)
            log.warning(
                "the leases of %s could not be renewed (%s); trying again",
                self._queue,
                reason_of(failure),
                exc_info=not is_expected,
                extra={"event_key": "emq.leases.extension_failed"},
            )


class WorkerKeeper(LeaseKeeper):
    """The lease keeper of an `emq.Worker`."""

    def start_shared(self, guard: Guard, watch: Watch) -> None:
        """Start on the thread that all workers share. Each has its own connection, so a stalled one delays no other."""
        self._start_on(shared_thread(), guard, watch)

    def failing_steps(self) -> list[tuple[str, float, str]]:
        """Return the failures of the extension calls, for the health check."""
        return self._steps.current()


class _Renewer:
    """The part of a keeper that runs on a lease thread, with the keeper's connection."""

    def __init__(
        self,
        keeper: LeaseKeeper,
        lease_table: LeaseTable,
        lease_ms: int,
        guard: Guard | None,
        watch: Watch | None,
        thread: LeaseThread,
    ) -> None:
        self._keeper = keeper
        self._lease_table = lease_table
        self._lease_ms = lease_ms
        self._guard = guard
        self._watch = watch
        self._backoff = exponential(first_ms=max(lease_ms // 30, 1), cap_ms=max(lease_ms // 10, 1))
        self._wakeup = asyncio.Event()
        self._connect_task: asyncio.Task[tuple[Connector, Queue]] | None = None
        self._failures = 0
        # After a failed call, the next attempt waits until this time.
        self._not_before = -math.inf
        self.errand = thread.start(self._run)

    def wake(self) -> None:
        call_on(self.errand.loop, self._wakeup.set)

    async def _run(self) -> None:
        watch_tasks = [] if self._watch is None else [asyncio.create_task(self._watch(self._queue))]
        try:
            while True:
                await self._sleep_until(self._lease_table.next_wake(self._not_before))
                await self._once()
        finally:
            await cancel_and_wait(*watch_tasks)
            await self._disconnect(self._connect_task)

    async def _once(self) -> None:
        """Mark the expired leases as lost. If any remaining lease is due for renewal, extend all of them."""
        leases = self._lease_table.collect_held_leases()
        if leases:
            # Start connecting now, so that even a slow connection is ready by the time a renewal is due.
            self._connection()
        renew_at = min((lease.renew_at for lease in leases), default=math.inf)
        if max(renew_at, self._not_before) <= now():
            await self._renew(leases)
            self._not_before = now() + self._backoff(self._failures) / 1000 if self._failures else -math.inf

    async def _queue(self) -> Queue:
        _, jobs = await asyncio.shield(self._connection())
        return jobs

    def _connection(self) -> asyncio.Task[tuple[Connector, Queue]]:
        """Return the task that opens the connection, starting a new one if there is none or it has failed.

        Connecting is a separate task, so that it can continue after an extension call has timed out.
        """
        connect_task = self._connect_task
        if connect_task is None or (
            connect_task.done() and (connect_task.cancelled() or connect_task.exception() is not None)
        ):
            connect_task = self._connect_task = asyncio.create_task(self._keeper.connect())
        return connect_task

    async def _disconnect(self, connect_task: asyncio.Task[tuple[Connector, Queue]] | None) -> None:
        if connect_task is None:
            return
        connect_task.cancel()
        (connect_result,) = await asyncio.gather(connect_task, return_exceptions=True)
        if not isinstance(connect_result, BaseException):
            await connect_result[0].close()

    async def _reconnect(
        self, connect_task: asyncio.Task[tuple[Connector, Queue]]
    ) -> tuple[Connector, Queue]:
        await self._disconnect(connect_task)
        return await self._keeper.connect()

    async def _sleep_until(self, moment: float) -> None:
        self._wakeup.clear()
        await wait_at_most(None if moment == math.inf else max(0.0, moment - now()), self._wakeup)

    async def _renew(self, leases: Sequence[Lease]) -> None:
        """Try once to extend all leases. The timeout is a quarter of the lease duration, leaving time to retry."""
        sent_at = 0.0
        try:
            connect_task = self._connection()
            expiry = min(lease.until for lease in leases)
            async with asyncio.timeout(expiry - now()):
                conn, jobs = await asyncio.shield(connect_task)
            async with asyncio.timeout(self._lease_ms / 4000):
                sent_at = now()
                if self._guard is not None and (abandoned_leases := await self._guard(jobs, leases)):
                    self._lease_table.lose(abandoned_leases)
                    leases = [lease for lease in leases if lease.held]
                failed_ids = await jobs.extend_locks(
                    [(lease.id, lease.token) for lease in leases], self._lease_ms
                )
                self._keeper.executor = conn.executor
                if failed_ids:
                    await mark_cancelled(jobs, [lease for lease in leases if lease.id in failed_ids])
        except Exception as error:
            # Every error is caught, because all leases would expire if this task ended.
            self._keeper.note(error, self._failures)
            self._failures += 1
            if sent_at and not isinstance(error, ServerRefused):
                # The connection may be dead, so replace it. Reconnect in a background task, because on a slow network
                # connecting may take longer than the timeout of one extension call.
                self._connect_task = asyncio.create_task(self._reconnect(connect_task))
        else:
            self._keeper.note(None, self._failures)
            self._failures = 0
            self._lease_table.apply_reply(leases, failed_ids, sent_at)
