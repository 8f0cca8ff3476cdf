"""Extends the leases of claimed jobs from a thread of its own, so that a blocked event loop does not lose them."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import threading
import time
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Sequence
from operator import attrgetter
from typing import TypeAlias

from ..backoff import exponential
from ..connection.connector import Connector, open_connector
from ..connection.native import Executor, Wire
from ..errors import EmqError, ServerRefused, reason_of
from ..queue.jobs import Jobs
from .job import note_cancelled
from .lease import Lease, OnLost, current_loop, now
from .options import LeaseStats

log: logging.Logger = logging.getLogger("emq.leases")


_RENEW_AT = attrgetter("renew_at")


class LeaseTable:
    """The tracked leases of one keeper. Any thread may add and drop; one thread asks and settles.

    Args:
        lease_s: the length of a lease, seconds.

    Attributes:
        extended: how many leases were moved forward, counted each time.
        lost: how many leases were lost while they were tracked.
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
        """Track leases; whether one needs its renewal before the moment that ``next_wake`` told."""
        with self._lock:
            self._leases.update(dict.fromkeys(leases))
            return min(map(_RENEW_AT, leases), default=math.inf) < self._wake_at

    def drop(self, leases: Iterable[Lease]) -> None:
        """Track them no more, and never report them lost."""
        with self._lock:
            for lease in leases:
                self._leases.pop(lease, None)

    def next_wake(self, not_before: float) -> float:
        """When there is something to do: a renewal (not earlier than ``not_before``) or a lapse."""
        with self._lock:
            renewal = min((lease.renew_at for lease in self._leases), default=math.inf)
            lapse = min((lease.until for lease in self._leases), default=math.inf)
            self._wake_at = min(max(renewal, not_before), lapse)
            return self._wake_at

    def renewable(self) -> list[Lease]:
        """All that may be renewed; those that lapsed by the clock are lost and told."""
        with self._lock:
            self._wake_at = -math.inf  # awake now, so nothing needs to wake the keeper
            leases = list(self._leases)
        held = [lease for lease in leases if lease.held]
        if len(held) < len(leases):
            self.lose([lease for lease in leases if not lease.held])
        return held

    def apply_reply(self, asked: Sequence[Lease], failed: Sequence[str], sent_at: float) -> None:
        """Renew those of ``asked`` that the server extended from ``sent_at`` on; lose those in ``failed``."""
        refused = Counter(failed)
        gone = []
        # One job may be tracked under two tokens: then the older one is the stale one.
        for lease in sorted(asked, key=lambda lease: lease.token):
            if refused[lease.id] > 0:
                refused[lease.id] -= 1
                gone.append(lease)
            elif lease.renew(sent_at + self._lease_s, sent_at + self._lease_s / 3):
                self.extended += 1
            else:
                gone.append(lease)
        self.lose(gone)

    def lose(self, leases: Sequence[Lease]) -> None:
        """Track them no more: they are lost, and told."""
        for lease in leases:
            with self._lock:
                # Dropped since it was asked for: its job was settled, and the server told the truth too late.
                tracked = lease in self._leases
                self._leases.pop(lease, None)
            if tracked:
                self.lost += 1
                lease.lose()


__all__ = ["Lease", "LeaseKeeper"]

STOP_WITHIN_S = 5.0
_LOOK_EVERY_S = 0.005

Guard: TypeAlias = Callable[[Jobs, Sequence[Lease]], Awaitable[Sequence[Lease]]]
"""Awaited before each beat, on the keeper's thread: which of these leases are not to be extended, but lost."""


class LeaseKeeper:
    """Renews every tracked lease with one ``extend_locks`` each third of a lease; sends nothing when none is.

    It beats on a thread, an event loop and a connection of its own, so that a handler that blocks its event
    loop does not lose its job. A lease that the server does not extend is lost, dropped, and called back
    once. A beat that fails is repeated soon; if that goes on until a lease has surely lapsed, it is lost too.

    Args:
        url: the queue server, as for ``emq.connect``.
        queue: the queue's name.
        lease_ms: the length of a lease, milliseconds, the same that the jobs are claimed with.
        wire: as for ``emq.connect``.

    Attributes:
        failed: how many beats the server did not answer.
        executor: what ran the last beat, ``native`` or ``scripts``.
    """

    def __init__(self, url: str, queue: str, lease_ms: int = 30_000, *, wire: Wire = "auto") -> None:
        if lease_ms <= 0:
            raise ValueError(f"lease_ms is {lease_ms}: give whole milliseconds, more than 0")
        self._url = url
        self._queue = queue
        self._wire: Wire = wire
        self._lease_ms = lease_ms
        self._tracked = LeaseTable(lease_ms / 1000)
        self._beater: _Beater | None = None
        self._answered: dict[Executor, int] = {"native": 0, "scripts": 0}
        self.failed: int = 0
        self.executor: Executor = "scripts"

    def __repr__(self) -> str:
        return f"<LeaseKeeper of {self._queue}, {len(self)} leases>"

    def __len__(self) -> int:
        """How many leases are tracked."""
        return len(self._tracked)

    @property
    def beats(self) -> int:
        """How many beats the server answered."""
        return sum(self._answered.values())

    @property
    def stats(self) -> LeaseStats:
        """What it did so far."""
        return LeaseStats(
            tracked=len(self._tracked),
            native=self._answered["native"],
            scripts=self._answered["scripts"],
            failed=self.failed,
            extended=self._tracked.extended,
            lost=self._tracked.lost,
        )

    @property
    def lost(self) -> int:
        """How many leases were lost while they were tracked."""
        return self._tracked.lost

    def start(self, guard: Guard | None = None) -> None:
        """Begin to beat; does nothing when it does already. Without a guard it keeps whatever it tracks."""
        if self._beater is None:
            self._beater = _Beater(self, self._tracked, self._lease_ms, guard)

    def stop(self) -> None:
        """Beat no more and close the connection; what is tracked lapses. Blocks for a moment at most."""
        beater, self._beater = self._beater, None
        if beater is not None:
            beater.signal()
            beater.thread.join(STOP_WITHIN_S)

    def signal(self) -> None:
        """Begin to stop, at once and without waiting; then wait in :meth:`stopped`, or call :meth:`stop`."""
        if self._beater is not None:
            self._beater.signal()

    async def stopped(self, within_s: float = STOP_WITHIN_S) -> None:
        """Wait for that, ``within_s`` seconds at most, without a thread of the pool: handlers may hold them all."""
        beater, self._beater = self._beater, None
        deadline = time.monotonic() + within_s
        while beater is not None and beater.thread.is_alive() and time.monotonic() < deadline:  # noqa: ASYNC110 a thread ends
            await asyncio.sleep(_LOOK_EVERY_S)

    def track(self, id: str, token: int, leased_at: float, on_lost: OnLost | None = None) -> Lease:
        """Keep the lease of a claimed job from now on. From any thread, at once.

        Args:
            id: the job.
            token: the fencing token that the claim returned.
            leased_at: ``time.monotonic()`` from before the claim was sent.
            on_lost: called once when the lease is lost: on the event loop this is called in, or on the
                keeper's thread when there is none.
        """
        (lease,) = self.track_many([(id, token, on_lost)], leased_at)
        return lease

    def track_many(self, held: Iterable[tuple[str, int, OnLost | None]], leased_at: float) -> list[Lease]:
        """As :meth:`track`, for (id, token, callback) of many jobs that were claimed at once."""
        leased = now() - (time.monotonic() - leased_at)
        until, renew_at = leased + self._lease_ms / 1000, leased + self._lease_ms / 3000
        loop = current_loop()
        leases = [
            Lease(id, token, until=until, renew_at=renew_at, on_lost=on_lost, loop=loop)
            for id, token, on_lost in held
        ]
        if self._tracked.add(leases) and self._beater is not None:
            self._beater.wake()
        return leases

    def untrack(self, *leases: Lease) -> None:
        """Renew them no more; they are not reported lost from now on. From any thread, at once."""
        self._tracked.drop(leases)

    async def connect(self) -> tuple[Connector, Jobs]:
        """A connection for one beating thread."""
        conn = await open_connector(self._url, self._wire)
        try:
            await conn.look_for_native()  # here, because a beat may be shorter than one exchange more
        except BaseException:
            await conn.close()
            raise
        return conn, Jobs(conn, self._queue)

    def note(self, failure: Exception | None, failures: int) -> None:
        """Count a beat, and tell the log of the first failure in a row and of their end."""
        if failure is None:
            self._answered[self.executor] += 1
            if failures:
                log.info("the leases of %s are renewed again, after %d failed beats", self._queue, failures)
            return
        self.failed += 1
        if failures == 0:
            expected = isinstance(failure, EmqError | OSError)  # a TimeoutError is an OSError
            log.warning(
                "the leases of %s could not be renewed (%s); trying again",
                self._queue,
                reason_of(failure),
                exc_info=not expected,
            )


class _Beater:
    """The beating thread of a keeper: its event loop, its connection, its failures in a row."""

    def __init__(
        self, keeper: LeaseKeeper, tracked: LeaseTable, lease_ms: int, guard: Guard | None = None
    ) -> None:
        self._keeper = keeper
        self._tracked = tracked
        self._lease_ms = lease_ms
        self._guard = guard
        self._backoff = exponential(max(lease_ms // 30, 1), max(lease_ms // 10, 1))
        self._loop = asyncio.new_event_loop()
        self._woken = asyncio.Event()
        self._task: asyncio.Task[None] | None = None
        self._stopping = False
        self._connecting: asyncio.Task[tuple[Connector, Jobs]] | None = None
        self._failures = 0
        self.thread = threading.Thread(target=self._main, name="emq-leases", daemon=True)
        self.thread.start()

    def signal(self) -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed: the thread has ended
            self._loop.call_soon_threadsafe(self._cancel)

    def wake(self) -> None:
        with contextlib.suppress(RuntimeError):
            self._loop.call_soon_threadsafe(self._woken.set)

    def _cancel(self) -> None:
        # Both at once and on the loop's own thread: a task that saw the flag first would be cancelled while it
        # closes its connection.
        self._stopping = True
        if self._task is not None:
            self._task.cancel()

    def _main(self) -> None:
        with (
            asyncio.Runner(loop_factory=lambda: self._loop) as runner,
            contextlib.suppress(asyncio.CancelledError),
        ):
            runner.run(self._run())

    async def _run(self) -> None:
        self._task = asyncio.current_task()
        not_before = -math.inf
        try:
            while not self._stopping:
                await self._sleep_until(self._tracked.next_wake(not_before))
                leases = self._tracked.renewable()
                if leases:
                    self._connection()  # before the first beat is due: a slow line is open by then
                due = min((lease.renew_at for lease in leases), default=math.inf)
                if max(due, not_before) <= now():
                    await self._beat(leases)
                    not_before = now() + self._backoff(self._failures) / 1000 if self._failures else -math.inf
        finally:
            await self._disconnect(self._connecting)

    def _connection(self) -> asyncio.Task[tuple[Connector, Jobs]]:
        """The connection, open or being opened; that is no part of a beat, it may take longer than one."""
        connecting = self._connecting
        if connecting is None or (
            connecting.done() and (connecting.cancelled() or connecting.exception() is not None)
        ):
            connecting = self._connecting = asyncio.create_task(self._keeper.connect())
        return connecting

    async def _disconnect(self, connecting: asyncio.Task[tuple[Connector, Jobs]] | None) -> None:
        if connecting is None:
            return
        connecting.cancel()
        (opened,) = await asyncio.gather(connecting, return_exceptions=True)
        if not isinstance(opened, BaseException):
            await opened[0].close()

    async def _reconnect(self, connecting: asyncio.Task[tuple[Connector, Jobs]]) -> tuple[Connector, Jobs]:
        await self._disconnect(connecting)
        return await self._keeper.connect()

    async def _sleep_until(self, moment: float) -> None:
        self._woken.clear()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(None if moment == math.inf else max(0.0, moment - now())):
                await self._woken.wait()

    async def _beat(self, leases: Sequence[Lease]) -> None:
        """One try to extend all; once a line is open never longer than a quarter of a lease, so that more fit in."""
        sent_at = 0.0
        try:
            connecting = self._connection()
            lapse = min(lease.until for lease in leases)
            async with asyncio.timeout(lapse - now()):
                conn, jobs = await asyncio.shield(connecting)
            async with asyncio.timeout(self._lease_ms / 4000):
                sent_at = now()
                if self._guard is not None and (taken := await self._guard(jobs, leases)):
                    self._tracked.lose(taken)
                    leases = [lease for lease in leases if lease.held]
                failed = await jobs.extend_locks(
                    [(lease.id, lease.token) for lease in leases], self._lease_ms
                )
                self._keeper.executor = conn.executor
                if failed:
                    await note_cancelled(jobs, [lease for lease in leases if lease.id in failed])
        except Exception as error:  # whatever it is: if this thread ended, every lease would lapse
            self._keeper.note(error, self._failures)
            self._failures += 1
            if sent_at and not isinstance(error, ServerRefused):
                # Opening it again within a beat might never be done, on a slow line.
                self._connecting = asyncio.create_task(self._reconnect(connecting))
        else:
            self._keeper.note(None, self._failures)
            self._failures = 0
            self._tracked.apply_reply(leases, failed, sent_at)
