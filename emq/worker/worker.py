"""The worker's claim loop, startup and shutdown."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import logging
import math
import time
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, Literal, cast

from ..app.lease import Lease
from ..durations import Milliseconds
from ..errors import Closed, EmqError, MalformedArgument, Uncertain, WrongState
from ..integration import integrations
from ..monitoring.stats import WorkerStats
from ..queue.events import EventPublisher
from ..queue.queue import Queue
from ..queue.validation import non_negative_ms
from ..results import Claim
from ..scripts import read_all
from ..support.background import start_task
from ..support.loggers import enable_loggers
from . import handlers
from .claiming import isolation
from .claiming.ownership import Ownership
from .claiming.starter import Starter
from .claiming.waiting import Waiting
from .handlers import BatchHandler, EachHandler, Work
from .leasing.lease_gate import LeaseGate
from .leasing.lease_keeper import LeaseKeeper
from .leasing.lease_thread import shared_thread
from .leasing.monkey_patches import require_unpatched
from .leasing.records import ServerRecords
from .options import CONCURRENCY, WorkerOptions
from .policy import Policies
from .retries import SHORT_WAIT_S, Retries
from .running import job_log
from .running.cancellations import watch_cancellations
from .running.dispatcher import Dispatcher
from .running.finishing import Finishing
from .running.health import Stuck, has_stuck_handler
from .running.loop_guard import Deputy
from .settling.completer import Completer
from .settling.death_reporter import DeathReporter
from .upkeep.declarer import Declarer
from .upkeep.delivery import Delivery
from .upkeep.heartbeat import Heartbeat
from .upkeep.maintenance import Maintenance
from .upkeep.permissions import PermissionCheck, warn_of_limitation
from .workload import Workload

if TYPE_CHECKING:
    from ..outbox.relay import OutboxRelay
    from ..queue.repeats import Repeat

KEEPER_STOP_TIMEOUT_S = 0.5
RELEASE_TIMEOUT_S = 1.0
"""How long a stopping worker waits for the server to confirm its last releases."""
_LONG_RATE_WAIT_S = 5.0

log: logging.Logger = logging.getLogger("emq.worker")


class Worker:
    """Processes one queue, including its lanes, until it is stopped. The worker keeps running through server outages.

    Pass exactly one handler. ``handler`` receives one job. If it returns, the job is completed; if it raises an
    exception, the job is retried with backoff. ``batch`` receives a list of jobs and may return a mapping of id to
    outcome; if it raises an exception, it is called again with parts of the list, to find the jobs that fail. Both
    kinds of handler can use ``emq.Again``, ``emq.Later`` and ``emq.Dead`` to choose another outcome. Each claim is
    divided evenly between jobs in lanes and jobs without a lane, as long as both kinds are waiting.

    Delivery is at least once, so make handlers idempotent by job id. The exception is a job with a single attempt,
    which runs at most once. When a lease is lost, ``job.lease.held`` becomes false and the worker records no outcome
    for that job. A handler call is cancelled once the leases of all its jobs are lost.

    Use a worker only from its own event loop. Only :attr:`stuck` may be read from another thread.

    Args:
        queue: the queue to process, from ``conn.queue``. The worker opens one more connection to extend leases,
            and claims no jobs without it.
        handler: the result of `emq.tasks`, or ``async (job) -> outcome or None``.
        batch: ``async (jobs) -> mapping of id to outcome, or None``.
        options: see :class:`emq.WorkerOptions`.

    Raises:
        MalformedArgument: both handlers or neither were passed, the handler is not an async function, or
            ``batch`` is the result of `emq.tasks`.
    """

    def __init__(
        self,
        queue: Queue,
        handler: EachHandler | Workload | None = None,
        *,
        batch: BatchHandler | None = None,
        options: WorkerOptions | None = None,
    ) -> None:
        if not isinstance(queue, Queue):
            raise MalformedArgument(
                f"queue must be a Queue from conn.queue(name), not {type(queue).__name__}"
            )
        options = WorkerOptions() if options is None else options
        if not isinstance(options, WorkerOptions):
            raise MalformedArgument(
                f"options must be emq.WorkerOptions, such as emq.WorkerOptions(max_attempts=3), not {options!r:.80}"
            )
        if (handler is None) == (batch is None):
            raise MalformedArgument(
                "a worker must have exactly one handler: Worker(queue, handler), or Worker(queue, batch=handler)"
            )
        if isinstance(batch, Workload):
            raise MalformedArgument(
                "pass emq.tasks(...) as the handler, not as batch; a task chooses batches itself, with @app.batch"
            )
        self._workload = self._read_workload(handler)
        self._batching = batching = self._workload.batches.get(queue.name)
        if batching is None:
            self._options = replace(
                options, concurrency=options.concurrency or (CONCURRENCY if handler else 1)
            )
        else:
            concurrency = min(batching.concurrency, options.concurrency or batching.concurrency)
            self._options = replace(options, batch=batching.size, concurrency=concurrency)
        self._conn = conn = queue.conn
        self._queue = queue
        self._jobs = queue.lanes
        self._stopping = asyncio.Event()
        self._retries = Retries(queue.name, self._stopping, self._options.lease_ms)
        self._keeper = LeaseKeeper(conn.url, queue.name, self._options.lease_ms, wire=conn.wire)
        self._delivery = Delivery(queue, self._workload, self._retries)
        self._waiting = Waiting(queue, self._retries)
        self._maintenance = Maintenance(
            queue,
            self._options,
            self._retries,
            self._delivery,
            self._waiting,
            self._on_repeats,
            self._workload.task_lanes,
        )
        self._publisher = EventPublisher(queue.events, self._options.events)
        self._death_reporter = DeathReporter(queue, self._workload)
        self._completer = Completer(
            self._jobs, self._retries, self._on_settled, self._publisher, self._death_reporter.add
        )
        self._policies = policies = Policies(self._options, self._workload)
        outermost = [layer for integration in integrations() for layer in integration.middleware()]
        middleware = [*outermost, *job_log.middleware(), *options.middleware]
        self._finishing = Finishing(
            self._count_finishing, self.stop_claiming, lambda: self.stop(grace_ms=options.grace_ms)
        )
        if batch is not None:
            work = handlers.batch(batch, middleware, policies.delay_of)
        else:
            work = handlers.each(
                self._workload.run or cast(EachHandler, handler), middleware, policies.delay_of
            )
            if batching is not None:
                work = batching.work(work, middleware, policies.delay_of)
        self._records = ServerRecords(queue, self._options.lease_ms)
        self._dispatcher = Dispatcher(
            self._decide(work),
            self._options.batch if batch or batching else 1,
            self._keeper,
            Starter(self._jobs, self._retries),
            isolation.Isolator(queue, self._completer, self._options.lease_ms),
            self._completer,
            self._options,
            self._records,
            policies,
        )
        self._ownership = Ownership(
            queue,
            self._workload.project,
            self._retries,
            self._completer,
            self._dispatcher.tally.note_unrunnable,
        )
        self._outbox_relay: OutboxRelay | None = None
        self._declarations = self._workload.declarations(queue)
        self._declarer = Declarer(queue.name, self._declarations, self._retries)
        self._watch_repeats(())
        self._has_started = False
        self._fill_ms = 0
        self._claim_reply_lost = False
        self._claiming: asyncio.Task[tuple[list[Claim], int | None]] | None = None
        self._claimed_count = 0
        self._has_asked = asyncio.Event()  # set once the server has answered a claim
        self._has_claimed = asyncio.Event()
        self._first_sources: Iterator[Literal["lanes", "pending"]] = itertools.cycle(("lanes", "pending"))
        self._claim_wait_s: float | None = (
            None  # until a rate limit, or a batch that is filling, allows a claim
        )
        self._rate_wait_logged_at_count = -1
        self._helper_error: BaseException | None = None
        self._grace_timeout: asyncio.Timeout | None = None
        self._grace_s = math.inf
        self._deputy: Deputy | None = None
        self._ended_stuck = False
        self._ended = asyncio.Event()

    def __repr__(self) -> str:
        return f"<Worker of {self._jobs.name}, {self._dispatcher.held} jobs held>"

    @property
    def stats(self) -> WorkerStats:
        """The counters since the worker was created."""
        dispatcher, maintenance = self._dispatcher, self._maintenance
        task_runs, task_seconds = dispatcher.tally.totals()
        return WorkerStats(
            claimed=self._claimed_count,
            lost=dispatcher.settler.lost,
            cancelled=dispatcher.settler.cancelled,
            reaped=maintenance.reaped,
            promoted=maintenance.promoted,
            executor=self._keeper.executor,
            held=dispatcher.held,
            claimed_at=self._waiting.answered_at,
            leases=self._keeper.stats,
            running=len(dispatcher.running),
            overdue=len(dispatcher.settler.overdue),
            stuck=self.stuck is not None,
            task_failures=dict(self._completer.task_failures),
            task_runs=task_runs,
            task_seconds=task_seconds,
            **cast("Any", dict(self._completer.counts)),
        )

    @property
    def stuck(self) -> str | None:
        """Why the worker is stuck, or ``None`` if it is healthy. Any thread may read this, as a health check does.

        A worker is stuck if, for three lease durations, one handler has blocked its event loop or has kept running
        after its timeout. A server outage or a long job does not count. Python cannot stop such code, so replace the
        process; ``emq work`` does that automatically. The worker itself never ends its process.
        """
        if (deputy := self._deputy) is not None and deputy.is_stuck:
            return Stuck.LOOP
        if self._ended_stuck or has_stuck_handler(self._dispatcher, self._options.lease_ms):
            return Stuck.HANDLER
        return None

    @property
    def _has_progressed(self) -> bool:
        """Whether the worker has done anything that may add jobs to a queue that another worker has found empty."""
        return bool(self._claimed_count) or self._delivery.has_delivered

    async def run(self, *, until_empty: bool = False) -> None:
        """Process jobs until ``stop()`` is called.

        Cancelling this coroutine shuts down like :meth:`stop`, but without the grace period.

        Args:
            until_empty: also return once every job is settled and none can be claimed. The worker waits for jobs that a
                rate limit is delaying, but not for jobs that are due later, paused or held by another worker, nor for
                a batch to fill. It waits for a handler that has timed out only until the worker is :attr:`stuck`.

        Raises:
            Closed: the connector was closed.
            ServerRefused: the server account lacks a permission that a worker needs. The message names it.
            EmqError: the worker has already run, gevent or eventlet has monkey-patched the process, or with
                ``until_empty``, the app's outbox cannot be read.
        """
        if self._has_started:
            raise EmqError("a worker can run only once: create a new one")
        self._has_started = True
        if self._batching is not None and not until_empty:
            self._fill_ms = self._batching.wait_ms
        try:
            read_all()
            lifespan = self._options.lifespan or self._workload.lifespan or contextlib.nullcontext
            async with lifespan() as self._records.state:
                require_unpatched()  # only now, because the lifespan may import a module that applies a patch
                self._outbox_relay = relay = self._workload.relay(self._conn)
                for integration in integrations():
                    integration.start_worker(relay and relay.store)
                if relay:
                    relay.serve(self._queue.name)
                try:
                    with (
                        self._dispatcher.slots.serving(),
                        isolation.registered(self._dispatcher.count_unfinished),
                    ):
                        async with (
                            relay.running(self._options.beat_ms / 1_000)
                            if relay
                            else contextlib.nullcontext()
                        ):
                            await self._serve(until_empty)
                finally:
                    self._records.close()
                    if self._workload.on_stop is not None:
                        await self._workload.on_stop()
        finally:
            self._ended.set()

    async def _serve(self, until_empty: bool) -> None:
        enable_loggers()
        self._deputy = deputy = Deputy(self._queue, self._options.lease_ms, self._dispatcher, self._completer)
        gate = LeaseGate(self._queue.name, self._retries, self._dispatcher.changed)
        permissions = PermissionCheck(self._queue, self._dispatcher.changed)
        heartbeat = self._make_heartbeat()
        watches = [deputy.watch, gate.watch, heartbeat.run, warn_of_limitation]

        async def watch_from_keeper(connect: Callable[[], Awaitable[Queue]]) -> None:
            await asyncio.gather(*(watch(connect) for watch in watches), return_exceptions=True)

        async def keep_up() -> None:
            await permissions.answered.wait()
            await self._declarer.when_ready(self._maintenance.run)

        deputy.guard.add(deputy)
        self._keeper._start_on(shared_thread(), deputy, watch_from_keeper)
        parts = (
            self._declarer,
            self._ownership,
            self._delivery,
            self._completer,
            self._death_reporter,
            self._publisher,
        )
        watch = watch_cancellations(self._queue, self._dispatcher, self._has_claimed, self._options.lease_ms)
        upkeep = start_task(keep_up())
        helpers = [upkeep, *(start_task(part.run()) for part in (permissions, *parts)), start_task(watch)]
        for helper in helpers:
            helper.add_done_callback(self._on_helper_done)
        try:
            await self._work(lambda: gate.is_open and permissions.answered.is_set(), until_empty)
        finally:
            try:
                self._ended_stuck = self.stuck is Stuck.HANDLER
                await self._release_remaining()
            finally:
                self._deputy = None
                deputy.guard.remove(deputy)
                await self._stop_helpers([*helpers, self._claiming] if self._claiming else helpers)
                await heartbeat.finish(self._queue)
        if self._helper_error is not None:
            raise self._helper_error

    def stop(self, *, grace_ms: Milliseconds | None = None) -> None:
        """Shut down gracefully: stop claiming and release the jobs that have not started.

        Running jobs have ``grace_ms`` to finish, by default the worker's option. After that, they are cancelled and
        released without using up an attempt. A cancelled job with a single attempt is dead-lettered instead, unless
        ``rerun_interrupted`` is set. Calling this again can shorten the grace period, but not extend it.

        Without ``grace_ms``, the worker first waits for such jobs, and for tasks with ``finish=True``. The grace period
        of the other jobs begins once those have finished.
        """
        if grace_ms is None:
            self._finishing.stop()
            return
        self._grace_s = min(self._grace_s, non_negative_ms(grace_ms, "grace_ms") / 1000)
        self.stop_claiming()
        self._start_grace_period()

    def stop_claiming(self) -> None:
        """Shut down like :meth:`stop`, but let the running jobs finish however long they take."""
        self._stopping.set()
        self._declarer.ready.set()
        self._dispatcher.release_waiting()
        self._dispatcher.changed.set()
        self._waiting.interrupt()

    def _count_finishing(self) -> int:
        """Return the number of running jobs that a shutdown waits for. Thread-safe."""
        return sum(self._policies.must_finish(job) for call in self._dispatcher.running for job in call.jobs)

    def _start_grace_period(self) -> None:
        # The deadline also ends a claim that is waiting for an unresponsive server.
        timeout = self._grace_timeout
        if timeout is not None and self._grace_s < math.inf and not timeout.expired():
            deadline = asyncio.get_running_loop().time() + self._grace_s
            timeout.reschedule(min(deadline, timeout.when() or math.inf))

    async def stopped(self) -> None:
        """Wait until ``run()`` has ended."""
        await self._ended.wait()

    async def _work(self, may_claim: Callable[[], bool], until_empty: bool) -> None:
        """Run until every job is settled after a stop, or until the grace period ends."""
        self._grace_timeout = timeout = asyncio.timeout(None)
        try:
            async with timeout:
                self._start_grace_period()
                await self._claim_until_stopped(may_claim, until_empty)
                await self._dispatcher.idle()
                await self._completer.drained()
                await self._death_reporter.drained()
                await self._publisher.finish(SHORT_WAIT_S)
        except TimeoutError:
            if not timeout.expired():
                raise
        finally:
            self._grace_timeout = None

    async def _claim_until_stopped(self, may_claim: Callable[[], bool], until_empty: bool) -> None:
        await self._declarer.ready.wait()
        was_woken = False
        while not self._stopping.is_set():
            if self._declarer.is_stale:
                await self._declarer.renew()
                continue
            self._dispatcher.changed.clear()
            if not may_claim():
                await self._dispatcher.changed.wait()
                continue
            # Decide whether the worker is idle before claiming. A job that fails while the claim is in flight may be
            # due for retry immediately, so an empty claim alone does not prove that no work remains.
            suspects_due_s = self._completer.postponed_until - time.monotonic()
            is_idle = until_empty and suspects_due_s <= 0 and not self._dispatcher.count_unfinished()
            if is_idle:
                await self._death_reporter.drained()  # the application may enqueue a job in response
                await self._maintenance.reap_now()
                is_idle = await self._delivery.deliver()
                if self._outbox_relay is not None:
                    is_idle &= await self._outbox_relay.drain()
                await self._maintenance.promote_now()
                is_idle &= not self._maintenance.has_jobs_to_move
            if until_empty and await self._only_stuck_handlers_remain():
                self.stop(grace_ms=0)
            elif isolation.in_progress():
                await self._retries.pause(isolation.POLL_INTERVAL_S)
            elif not (capacity := self._dispatcher.capacity):
                # Threads that outlived their jobs may occupy every slot. The worker cannot claim then, so it checks the
                # job counts to find out whether the queue is empty.
                if is_idle and not self._dispatcher.slots.free and await self._is_empty():
                    return
                await (self._wait_for_settlement() if until_empty else self._dispatcher.changed.wait())
            elif await self._claim(capacity) or (was_woken and await self._promote_due_work()):
                was_woken = False
            elif self._claim_wait_s is not None:
                if until_empty:
                    self._log_rate_wait(self._claim_wait_s)
                if was_woken:  # the wake token came from a job that must wait, and more may follow
                    await self._retries.pause(min(self._claim_wait_s, SHORT_WAIT_S))
                was_woken = await self._wait_for_work(self._claim_wait_s)
            elif is_idle and not self._retries.lasts:
                return
            elif until_empty and suspects_due_s > 0:
                was_woken = await self._wait_for_work(max(suspects_due_s, SHORT_WAIT_S))
            elif until_empty:
                await self._wait_for_settlement()
            else:
                was_woken = await self._wait_for_work()

    def _log_rate_wait(self, wait_s: float) -> None:
        """Say why the worker has not exited, once between two claimed jobs."""
        if wait_s >= _LONG_RATE_WAIT_S and self._rate_wait_logged_at_count != self._claimed_count:
            self._rate_wait_logged_at_count = self._claimed_count
            log.info(
                "waiting %d s for a rate limit, because queue %s is not empty yet",
                math.ceil(wait_s),
                self._queue.name,
                extra={"event_key": "emq.worker.waiting_for_rate"},
            )

    async def _only_stuck_handlers_remain(self) -> bool:
        """Return whether the worker is stuck, is running no other job and cannot claim one."""
        dispatcher = self._dispatcher
        if self.stuck is not Stuck.HANDLER or dispatcher.running:
            return False
        return not (dispatcher.slots.free and await self._claim(1)) and not dispatcher.running

    async def _is_empty(self) -> bool:
        try:
            return not (await self._queue.counts()).waiting
        except (EmqError, OSError):
            return False

    async def _promote_due_work(self) -> bool:
        """Promote due jobs after a wake token yielded no job to claim. Return whether any job became ready."""
        self._delivery.wake_flows()
        return await self._maintenance.promote_now()

    async def _claim(self, capacity: int) -> bool:
        """Claim up to ``capacity`` jobs and dispatch them. Return false if none were waiting."""
        leased_at = time.monotonic()
        try:
            # If a claim's reply is lost, its jobs are stuck until their leases expire. After a lost reply, therefore,
            # claim one job at a time until a claim succeeds.
            size = 1 if self._claim_reply_lost else capacity
            # The server fills one batch at a time. A claim of less than a batch has nothing to wait for.
            fill_ms = self._fill_ms if size >= self._options.batch else 0
            self._claiming = start_task(
                self._jobs.claim_any_and_look(
                    self._options.batch if fill_ms else size,
                    lease_ms=self._options.lease_ms,
                    first=next(self._first_sources),
                    max_bytes=self._dispatcher.prefetch.claim_bytes,
                    marks=True,
                    ranks=self._workload.ranks,
                    _generation=self._declarer.generation,
                    _fill_ms=fill_ms,
                )
            )
            # Shield the claim, so that an interrupted worker can still read the reply and release the claimed jobs.
            claims, wait_ms = await asyncio.shield(self._claiming)
            own_claims = await self._ownership.own_among(claims)
            self._claiming = None
        except Closed:
            raise
        except WrongState:
            self._declarer.note_loss()
            self._ownership.note_loss()
            return True
        except Exception as error:  # an error here must not stop the worker
            self._claim_reply_lost |= isinstance(error, Uncertain)
            await self._retries.pause(self._retries.failed("claiming", error))
            return True
        self._claim_wait_s = None if wait_ms is None else wait_ms / 1000
        self._claim_reply_lost = False
        self._has_asked.set()
        self._waiting.answered_at = time.monotonic()
        self._dispatcher.prefetch.record_round_trip(self._waiting.answered_at - leased_at)
        self._retries.succeeded("claiming")
        self._dispatch(own_claims, leased_at)
        if len(own_claims) < len(claims):
            # The jobs that were left take no slot, so nothing else would slow down the claims.
            await self._completer.drained(max_flushes=2)
        return bool(claims)

    def _dispatch(self, claims: Sequence[Claim], leased_at: float) -> None:
        if claims:
            self._claimed_count += len(claims)
            self._dispatcher.dispatch(claims, leased_at, start=not self._stopping.is_set())
            self._has_claimed.set()
            deputy = cast(Deputy, self._deputy)
            deputy.guard.wake(deputy)

    async def _wait_for_work(self, max_s: float | None = None) -> bool:
        """Wait for a wake token, a few ticks, ``max_s`` or ``stop()``. Return whether a token arrived."""
        return not self._stopping.is_set() and await self._waiting.wait(
            self._maintenance.tick_interval_s(), max_s
        )

    async def _wait_for_settlement(self) -> None:
        """Wait until a held job is settled, or for about one tick."""
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(self._maintenance.tick_interval_s()):
                await self._dispatcher.changed.wait()

    async def _release_remaining(self) -> None:
        """Interrupt the jobs that are still running, and give the server a moment to confirm their settlement."""
        self._stopping.set()
        await self._dispatcher.interrupt()
        if self._helper_error is None:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(RELEASE_TIMEOUT_S):
                    await self._release_interrupted_claim()
                    await self._completer.drained()
                    await self._death_reporter.drained()
                    await self._publisher.finish(SHORT_WAIT_S)
        if unsettled_count := len(self._completer):
            log.warning(
                "%d jobs were left unsettled; they return to the queue when their leases expire",
                unsettled_count,
                extra={"event_key": "emq.worker.left_unsettled"},
            )
        if self._claiming is not None and not self._claiming.done():
            log.warning(
                "the last claim got no reply; any jobs that it took return to the queue when their leases expire",
                extra={"event_key": "emq.worker.claim_unanswered"},
            )

    async def _release_interrupted_claim(self) -> None:
        if self._claiming is not None:
            with contextlib.suppress(Exception):  # `_claim` has reported a failure, or nothing was claimed
                claims, _ = await asyncio.shield(self._claiming)
                self._dispatch(claims, time.monotonic())

    async def _stop_helpers(self, helpers: Sequence[asyncio.Task[object]]) -> None:
        """Stop the background tasks and the lease keeper.

        All are told to stop before any is awaited, so that none keeps running if this coroutine is cancelled too.
        """
        for helper in helpers:
            helper.cancel()
        self._keeper.signal()
        await asyncio.gather(*helpers, return_exceptions=True)
        await self._keeper.stopped(KEEPER_STOP_TIMEOUT_S)

    # `emq.testing` overrides the next three methods.

    def _read_workload(self, handler: object) -> Workload:
        return Workload.of(handler)

    def _decide(self, work: Work) -> Work:
        """Return the function that decides the outcomes, given the one that calls the handler."""
        return work

    def _make_heartbeat(self) -> Heartbeat:
        return Heartbeat(
            self._dispatcher, self._declarer, self._options.beat_ms, self._health, self._ownership.note_loss
        )

    def _health(self) -> dict[str, Any]:
        outbox = {"outbox": self._outbox_relay.problem} if self._outbox_relay else {}
        is_serial = self._workload.turn is not None
        state = {"stuck": self.stuck, "stopping": self._stopping.is_set(), "serial": is_serial, **outbox}
        if self._workload.run is not None and (eviction := self._conn.link.eviction.refusal()):
            state["eviction"] = eviction  # only the producers of tasks refuse such a server
        failing = [*self._retries.steps.current(), *self._keeper._steps.current()]
        return state | {"failing": failing} if failing else state

    def _on_repeats(self, stored: Iterable[Repeat]) -> None:
        self._declarer.on_repeats(stored)
        self._watch_repeats(stored)

    def _watch_repeats(self, stored: Iterable[Repeat]) -> None:
        schedules = self._declarations.schedules if self._declarations else ()
        declared = [(each.name, each.payload.encode(), each.lane) for each in schedules]
        self._dispatcher.tally.watch([*declared, *((each.name, each.payload, each.group) for each in stored)])

    def _on_settled(self, leases: Sequence[Lease]) -> None:
        self._keeper.untrack(*leases)
        if self._outbox_relay is not None:
            self._outbox_relay.note_settled([lease.id for lease in leases])
        self._dispatcher.changed.set()

    def _on_helper_done(self, helper: asyncio.Task[None]) -> None:
        if not helper.cancelled() and helper.exception() is not None:
            self._helper_error = helper.exception()
            self.stop(grace_ms=self._options.grace_ms)
