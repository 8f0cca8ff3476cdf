"""A worker: it claims jobs, keeps their leases, hands them out, settles them, and keeps the queue moving."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import time
from collections.abc import Sequence
from dataclasses import asdict, replace
from typing import Literal, TypeAlias, overload

from ..backoff import Outage
from ..compat.calls import accepts_connector, argument_aliases
from ..connection.connector import Connector
from ..errors import Closed, EmqError, MalformedArgument, Uncertain
from ..keys import Keyspace
from ..queue.events import EventPublisher
from ..queue.jobs import Queue
from . import handlers
from .completer import Completer
from .dispatcher import Dispatcher
from .handlers import BatchHandler, EachHandler
from .job import JobRecords
from .lease import Lease
from .lease_keeper import LeaseKeeper
from .loop_guard import LoopGuard
from .maintenance import Maintenance
from .options import WorkerOptions, WorkerStats
from .policy import Policies
from .relay import Relay

HURRY_S = 0.1
KEEPER_WITHIN_S = 0.5

First: TypeAlias = Literal["lanes", "pending"]
_OTHER: dict[First, First] = {"lanes": "pending", "pending": "lanes"}

log: logging.Logger = logging.getLogger("emq.worker")


class Worker:
    """Works on one queue, lanes and all, until it is stopped; nothing that happens to the server ends it.

    Give it one handler. ``handler`` is called with one job: returning means that it is done, raising that it is
    tried again with backoff; ``emq.Again``, ``emq.Later`` and ``emq.Dead`` say so on purpose. ``batch`` is
    called with many and answers a mapping of id to outcome; what it does not name is done, unless it names a job
    that it was not given; raising means all again. Half of each claim comes from the lanes, half from outside of
    them, and one that lacks jobs leaves its half to the other; no more of a lane are in hand than its limit.

    A job is handed out at least once, and may be again: make the handler's effects happen once, by the job's
    id. When a lease is lost, ``job.lease.held`` turns false, a call with nothing left to work on is
    cancelled, and nothing is settled.

    Args:
        queue: from ``conn.queue``; the worker also opens a connection of its own for the leases.
        handler: ``async (job) -> None``.
        batch: ``async (jobs) -> mapping of id to outcome, or None``.
        options: how it works.

    Raises:
        MalformedArgument: not exactly one handler was given, or one that is no async function.
    """

    @overload
    def __init__(
        self,
        queue: Queue,
        handler: EachHandler | None = None,
        *,
        batch: BatchHandler | None = None,
        options: WorkerOptions | None = None,
    ) -> None: ...
    @overload
    def __init__(
        self,
        conn: Connector,
        queue: str,
        *,
        each: EachHandler | None = None,
        batch: BatchHandler | None = None,
        options: WorkerOptions | None = None,
    ) -> None: ...
    @accepts_connector
    @argument_aliases(each="handler")
    def __init__(
        self,
        queue: Queue,
        handler: EachHandler | None = None,
        *,
        batch: BatchHandler | None = None,
        options: WorkerOptions | None = None,
    ) -> None:
        if not isinstance(queue, Queue):
            raise MalformedArgument(
                f"a worker works on a queue, as conn.queue(name) makes it, not on {queue!r:.80}"
            )
        options = WorkerOptions() if options is None else options
        if not isinstance(options, WorkerOptions):
            raise MalformedArgument(
                f"options are emq.WorkerOptions, as emq.WorkerOptions(max_attempts=3), not {options!r:.80}"
            )
        self._options = replace(options, concurrency=options.concurrency or (16 if handler else 1))
        self._conn = conn = queue.conn
        self._jobs = queue.lanes
        self._keys = Keyspace(queue.name)
        self._outage = Outage(f"the worker of {queue.name}", log)
        self._keeper = LeaseKeeper(conn.url, queue.name, self._options.lease_ms, wire=conn.wire)
        self._maintenance = Maintenance(queue, self._options.beat_ms, self._outage, self._pause)
        self._relay = Relay(queue, self._maintenance.jittered_s, self._outage)
        self._publisher = EventPublisher(queue.events, self._options.events)
        self._completer = Completer(
            self._jobs, self._outage, self._pause, self._note_settled, self._publisher
        )
        policies = Policies(self._options, batch if handler is None else handler)
        if handler is not None and batch is None:
            work, per_call = handlers.each(handler, options.middleware, policies.delay_of), 1
        elif batch is not None and handler is None:
            work, per_call = handlers.batch(batch, options.middleware), self._options.batch
        else:
            raise MalformedArgument(
                "a worker has one handler: Worker(queue, handler), or Worker(queue, batch=handler)"
            )
        self._records = JobRecords(queue, self._options.lease_ms)
        self._dispatcher = Dispatcher(
            work, per_call, self._keeper, self._completer, self._options, self._records, policies
        )
        # A handler with resources of its own, such as the child processes of tasks, frees them in this attribute.
        self._handler_cleanup = getattr(handler, "__dict__", {}).get("on_worker_stop")
        self._begun = False
        self._uncertain = False
        self._claimed_at: float | None = None
        self._first: First = "lanes"
        self._free_in_s: float | None = None  # until rates let the next job through
        self._fault: BaseException | None = None
        self._waiting: asyncio.Future[bytes | None] | None = None
        self._grace: asyncio.Timeout | None = None
        self._stopping = asyncio.Event()
        self._ended = asyncio.Event()

    def __repr__(self) -> str:
        return f"<Worker of {self._jobs.name}, {self._dispatcher.held} jobs in hand>"

    @property
    def stats(self) -> WorkerStats:
        """What it did so far."""
        dispatcher, maintenance = self._dispatcher, self._maintenance
        return WorkerStats(
            claimed=dispatcher.claimed,
            lost=dispatcher.lost,
            cancelled=dispatcher.cancelled,
            reaped=maintenance.reaped,
            promoted=maintenance.promoted,
            executor=self._keeper.executor,
            held=dispatcher.held,
            claimed_at=self._claimed_at,
            leases=self._keeper.stats,
            **asdict(self._completer.counts),
        )

    async def run(self, *, until_empty: bool = False) -> None:
        """Work until ``stop()``. Cancelling it stops at once: jobs in hand are left, and their leases lapse.

        Args:
            until_empty: also end once everything is settled and nothing can be claimed: what is due later, held back by
                a pause or in the hands of others stays. What a rate holds back is waited for.

        Raises:
            Closed: the connector was closed underneath it.
            EmqError: it ran before.
        """
        if self._begun:
            raise EmqError("a worker runs once: make another")
        self._begun = True
        try:
            async with (self._options.lifespan or contextlib.nullcontext)() as self._records.state:
                try:
                    await self._serve(until_empty)
                finally:
                    if self._handler_cleanup is not None:
                        await self._handler_cleanup()
        finally:
            self._ended.set()

    async def _serve(self, until_empty: bool) -> None:
        self._keeper.start(LoopGuard(self._jobs.name, self._options.lease_ms, self._dispatcher.overdue))
        helpers = [
            asyncio.create_task(helper.run())
            for helper in (self._maintenance, self._relay, self._completer, self._publisher)
        ]
        for helper in helpers:
            helper.add_done_callback(self._note_end)
        try:
            await self._work(until_empty)
        finally:
            try:
                await self._abandon()
            finally:
                await self._end_helpers(helpers)
        if self._fault is not None:
            raise self._fault

    def stop(self) -> None:
        """Claim nothing more; ``run()`` returns once the jobs in hand are settled, or after ``grace_ms``."""
        self._stopping.set()
        self._dispatcher.changed.set()
        if self._waiting is not None:
            self._waiting.cancel()
        if self._grace is not None and self._grace.when() is None:
            # From now on, whatever it is doing: a claim that a hanging server keeps waiting is given up, too.
            self._grace.reschedule(asyncio.get_running_loop().time() + self._options.grace_ms / 1000)

    async def stopped(self) -> None:
        """Wait until ``run()`` has ended."""
        await self._ended.wait()

    async def _work(self, until_empty: bool) -> None:
        """Until everything is settled after a stop, or the grace since then is over."""
        try:
            async with asyncio.timeout(None) as self._grace:
                if self._stopping.is_set():
                    self.stop()
                await self._claim_until_stopped(until_empty)
                await self._dispatcher.idle()
                await self._completer.drained()
                await self._publisher.finish(HURRY_S)
        except TimeoutError:
            if self._grace is None or not self._grace.expired():
                raise
        finally:
            self._grace = None

    async def _claim_until_stopped(self, until_empty: bool) -> None:
        woken = False
        while not self._stopping.is_set():
            self._dispatcher.changed.clear()
            # Before the claim: what is given back during it may be due at once.
            idle = until_empty and not self._dispatcher.held and not len(self._completer)
            if idle:
                idle = await self._relay.deliver()
                await self._maintenance.promote_now()
            capacity = self._dispatcher.capacity
            if not capacity:
                await self._dispatcher.changed.wait()
            elif await self._claim(capacity) or (woken and await self._look_for_due_work()):
                woken = False
            elif self._free_in_s is not None:
                if woken:  # by a job that has to wait as well, and the next one may come at once
                    await self._pause(min(self._free_in_s, HURRY_S))
                woken = await self._wait_for_work(self._free_in_s)
            elif idle and not self._outage.lasts:
                return
            elif until_empty:
                await self._wait_for_settlement()
            else:
                woken = await self._wait_for_work()

    async def _look_for_due_work(self) -> bool:
        """Follow up a wake token that led to no claim. Return whether any job became ready."""
        self._relay.wake()
        return await self._maintenance.promote_now()

    async def _claim(self, capacity: int) -> bool:
        """Take up to ``room`` jobs in hand; false when none waits."""
        leased_at = time.monotonic()
        try:
            # After a claim whose reply was lost, up to a batch of jobs waits for its leases to lapse: until
            # the line proves good again, no more than one at a time is put at that risk.
            size = 1 if self._uncertain else capacity
            first, self._first = self._first, _OTHER[self._first]
            claims, wait_ms = await self._jobs.claim_any_and_look(
                size, lease_ms=self._options.lease_ms, first=first
            )
        except Closed:
            raise
        except Exception as error:  # a worker outlives whatever happens here
            self._uncertain = self._uncertain or isinstance(error, Uncertain)
            await self._pause(self._outage.failed("claiming", error))
            return True
        self._free_in_s = None if wait_ms is None else wait_ms / 1000
        self._uncertain = False
        self._claimed_at = time.monotonic()
        self._outage.succeeded("claiming")
        self._dispatcher.dispatch(claims, leased_at)
        return bool(claims)

    async def _wait_for_work(self, most_s: float = math.inf) -> bool:
        """Wait for a wake token, for about a beat and at most ``most_s``, or for ``stop()``; whether it was a token."""
        if self._stopping.is_set():
            return False
        self._waiting = asyncio.ensure_future(
            self._conn.block_pop(
                self._keys.own_wake, min(self._maintenance.jittered_s(), most_s), self._keys.wake
            )
        )
        try:
            await asyncio.wait([self._waiting])
        finally:
            waiting, self._waiting = self._waiting, None
            waiting.cancel()
            (result,) = await asyncio.gather(waiting, return_exceptions=True)
        if isinstance(result, Exception):
            await self._pause(self._outage.failed("waiting for work", result))
            return False
        self._outage.succeeded("waiting for work")
        return isinstance(result, bytes)

    async def _wait_for_settlement(self) -> None:
        """Wait until something in hand is settled, or for about a beat."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(self._maintenance.jittered_s()):
                await self._dispatcher.changed.wait()

    async def _abandon(self) -> None:
        left = await self._dispatcher.cancel()
        if left or len(self._completer):
            log.warning(
                "%d jobs were left unsettled: they come back when their leases lapse",
                left + len(self._completer),
            )

    async def _end_helpers(self, helpers: Sequence[asyncio.Task[None]]) -> None:
        """All are told before any is waited for: a second cancellation leaves nothing running either."""
        for helper in helpers:
            helper.cancel()
        self._keeper.signal()
        await asyncio.gather(*helpers, return_exceptions=True)
        await self._keeper.stopped(KEEPER_WITHIN_S)

    async def _pause(self, seconds: float) -> None:
        """Wait, but not for long once the worker is to stop."""
        with contextlib.suppress(TimeoutError):
            if self._stopping.is_set():
                await asyncio.sleep(min(seconds, HURRY_S))
            else:
                async with asyncio.timeout(seconds):
                    await self._stopping.wait()

    def _note_settled(self, leases: Sequence[Lease]) -> None:
        self._keeper.untrack(*leases)
        self._dispatcher.changed.set()

    def _note_end(self, helper: asyncio.Task[None]) -> None:
        if not helper.cancelled() and helper.exception() is not None:
            self._fault = helper.exception()
            self.stop()
