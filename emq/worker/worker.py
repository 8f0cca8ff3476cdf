"""`Worker`: connects the parts of a worker, starts them and shuts them down."""

from __future__ import annotations

import asyncio
import contextlib
import logging
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Any, cast

from ..app.lease import Lease
from ..durations import Milliseconds
from ..errors import EmqError, MalformedArgument
from ..integration import integrations
from ..monitoring.stats import WorkerStats
from ..queue.queue import Queue
from ..queue.validation import non_negative_ms
from ..results import Claim
from ..scripts import read_all
from ..support.background import cancel_and_wait, start_task
from ..support.loggers import enable_loggers
from . import handlers
from .batching import Batching
from .carrying import carrying, using_reader
from .claim_loop import ClaimLoop
from .claimer import Claimer
from .claiming import isolation
from .claiming.starter import Starter
from .grace_period import GracePeriod
from .handlers import BatchHandler, EachHandler, Work
from .helper import Connect, Helper
from .leasing.lease_keeper import WorkerKeeper
from .leasing.monkey_patches import require_unpatched
from .leasing.records import ServerRecords
from .options import CONCURRENCY, WorkerOptions
from .policy import Policies
from .retries import Retries
from .running import job_log
from .running.cancellations import CancellationWatcher
from .running.dispatcher import Dispatcher
from .running.finishing import Finishing
from .running.health import Stuck
from .running.loop_guard import Deputy
from .settling.announcer import Announcer
from .settling.completer import Completer
from .settling.death_reporter import DeathReporter
from .upkeep.heartbeat import Heartbeat
from .upkeep.upkeep import Upkeep
from .workload import Workload

KEEPER_STOP_TIMEOUT_S = 0.5
RELEASE_TIMEOUT_S = 1.0
"""How long a stopping worker waits for the server to confirm its last releases."""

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

    _claimer_class = Claimer

    def __init__(
        self,
        queue: Queue,
        handler: EachHandler | Workload | None = None,
        *,
        batch: BatchHandler | None = None,
        options: WorkerOptions | None = None,
    ) -> None:
        options = WorkerOptions() if options is None else options
        _check_arguments(queue, handler, batch, options)
        self._queue = queue
        self._workload = workload = self._read_workload(handler)
        self._options = options = _with_slots(
            options, workload.batching(queue.name), takes_batches=not handler
        )
        self._retries = retries = Retries(queue.name, asyncio.Event(), options.lease_ms)
        self._keeper = WorkerKeeper(queue.conn.url, queue.name, options.lease_ms, wire=queue.conn.wire)
        announcer, deaths = Announcer(queue.events, options.events), DeathReporter(queue, workload)
        self._completer = completer = Completer(queue.lanes, retries, self._on_settled, announcer, deaths.add)
        self._records = ServerRecords(queue, options.lease_ms)
        self._records.zones = workload.zones
        self._dispatcher = dispatcher = self._make_dispatcher(handler, batch)
        self._upkeep = upkeep = Upkeep(queue, workload, options, retries, dispatcher, deaths)
        self._claimer = self._claimer_class(
            queue, workload, options, retries, dispatcher, completer, upkeep, self._dispatch
        )
        self._claim_loop = ClaimLoop(queue, retries, dispatcher, completer, upkeep, self._claimer)
        self._deputy = Deputy(queue, options.lease_ms, dispatcher, completer)
        ownership = self._claimer.ownership
        # Each helper can leave work for the later ones, so they are drained in this order.
        self._helpers: list[Helper] = [
            self._deputy,
            self._claim_loop.gate,
            ownership,
            CancellationWatcher(queue, dispatcher, options.lease_ms),
            completer,
            *upkeep.helpers,
            announcer,
            Heartbeat(queue, dispatcher, upkeep.declarer, options.beat_ms, self._health, ownership.note_loss),
        ]
        self._grace_period = GracePeriod()
        self._finishing = Finishing(
            dispatcher.count_finishing, self.stop_claiming, lambda: self.stop(grace_ms=options.grace_ms)
        )
        self._has_started = self._ended_stuck = False
        self._ended = asyncio.Event()

    def __repr__(self) -> str:
        return f"<Worker of {self._queue.name}, {self._dispatcher.held} jobs held>"

    @property
    def stats(self) -> WorkerStats:
        """The counters since the worker was created."""
        dispatcher, maintenance = self._dispatcher, self._upkeep.maintenance
        task_runs, task_seconds = dispatcher.tally.totals()
        return WorkerStats(
            claimed=dispatcher.claimed,
            lost=dispatcher.settler.lost,
            cancelled=dispatcher.settler.cancelled,
            reaped=maintenance.reaped,
            promoted=maintenance.promoted,
            executor=self._keeper.executor,
            held=dispatcher.held,
            claimed_at=self._upkeep.waiting.answered_at,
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
        if self._deputy.is_stuck:
            return Stuck.LOOP
        return Stuck.HANDLER if self._ended_stuck or self._dispatcher.has_stuck_handler else None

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
        if (batching := self._workload.batching(self._queue.name)) and not until_empty:
            self._claimer.fill_ms = batching.wait_ms
        async with contextlib.AsyncExitStack() as stack:
            stack.callback(self._ended.set)
            read_all()
            lifespan = self._options.lifespan or self._workload.lifespan or contextlib.nullcontext
            self._records.state = await stack.enter_async_context(lifespan())
            require_unpatched()  # only now, because the lifespan may import a module that applies a patch
            stack.push_async_callback(self._workload.close)
            stack.callback(self._records.close)
            stack.enter_context(using_reader(self._workload.read_carried))
            stack.enter_context(self._dispatcher.slots.serving())
            stack.enter_context(isolation.registered(self._dispatcher.count_unfinished))
            await stack.enter_async_context(self._upkeep.relaying())
            await self._serve(until_empty)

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
        grace_s = non_negative_ms(grace_ms, "grace_ms") / 1000
        self.stop_claiming()
        self._grace_period.start(grace_s)

    def stop_claiming(self) -> None:
        """Shut down like :meth:`stop`, but let the running jobs finish however long they take."""
        self._retries.stopping.set()
        self._dispatcher.stop_starting()
        self._upkeep.interrupt()

    async def stopped(self) -> None:
        """Wait until ``run()`` has ended."""
        await self._ended.wait()

    async def _serve(self, until_empty: bool) -> None:
        """Run the helpers and the claim loop, until every job is settled after a stop or the grace period ends."""
        enable_loggers()
        self._keeper.start_shared(self._deputy, self._watch)
        tasks = [start_task(helper.run()) for helper in self._helpers]
        errors: list[BaseException] = []
        for task in tasks:
            task.add_done_callback(partial(self._on_helper_done, errors))
        try:
            async with (
                self._grace_period.limiting()
            ):  # this also ends a claim that the server does not answer
                if not await self._claim_loop.run(until_empty):
                    self.stop(grace_ms=0)
                await self._dispatcher.idle()
                await self._drain_helpers()
        finally:
            try:
                self._ended_stuck = self._dispatcher.has_stuck_handler
                await self._release_remaining(can_settle=not errors)
            finally:
                await self._stop_helpers(tasks)
        if errors:
            raise errors[-1]

    async def _watch(self, connect: Connect) -> None:
        await asyncio.gather(*(helper.watch(connect) for helper in self._helpers), return_exceptions=True)

    async def _drain_helpers(self) -> None:
        for helper in self._helpers:
            await helper.drain()

    async def _release_remaining(self, *, can_settle: bool) -> None:
        """Interrupt the jobs that are still running, and give the server a moment to confirm their settlement."""
        self._retries.stopping.set()
        await self._dispatcher.interrupt()
        if can_settle:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(RELEASE_TIMEOUT_S):
                    await self._claimer.dispatch_interrupted()
                    await self._drain_helpers()
        if unsettled_count := len(self._completer):
            log.warning(
                "%d jobs were left unsettled; they return to the queue when their leases expire",
                unsettled_count,
                extra={"event_key": "emq.worker.left_unsettled"},
            )
        if (request := self._claimer.request) is not None and not request.done():
            log.warning(
                "the last claim got no reply; any jobs that it took return to the queue when their leases expire",
                extra={"event_key": "emq.worker.claim_unanswered"},
            )

    async def _stop_helpers(self, helper_tasks: Sequence[asyncio.Task[object]]) -> None:
        """Stop the helpers, an unanswered claim and the lease keeper.

        All are told to stop before any is awaited, so that none keeps running if this coroutine is cancelled too.
        """
        self._keeper.signal()
        await cancel_and_wait(*helper_tasks, *filter(None, [self._claimer.request]))
        await self._keeper.stopped(KEEPER_STOP_TIMEOUT_S)
        for helper in self._helpers:
            await helper.finish()

    def _make_dispatcher(
        self, handler: EachHandler | Workload | None, batch: BatchHandler | None
    ) -> Dispatcher:
        queue, options, policies = self._queue, self._options, Policies(self._options, self._workload)
        outermost = [layer for integration in integrations() for layer in integration.middleware()]
        middleware = [*outermost, *job_log.middleware(), *options.middleware]
        batching = self._workload.batching(queue.name)
        if batch is not None:
            work = handlers.batch(batch, middleware, policies.delay_of)
        else:
            run = handler.run if isinstance(handler, Workload) else cast(EachHandler, handler)
            work = carrying(handlers.each(run, middleware, policies.delay_of), self._workload.read_carried)
            if batching is not None:
                work = batching.work(work, middleware, policies.delay_of)
        return Dispatcher(
            self._decide(work),
            options.batch if batch or batching else 1,
            self._keeper,
            Starter(queue.lanes, self._retries),
            isolation.Isolator(queue, self._completer, options.lease_ms),
            self._completer,
            options,
            self._records,
            policies,
            may_drive=not any(map(handlers.needs_loop, middleware)),
        )

    # `emq.testing` overrides the next three methods.

    def _read_workload(self, handler: object) -> Workload:
        return Workload.of(handler)

    def _decide(self, work: Work) -> Work:
        """Return the function that decides the outcomes, given the one that calls the handler."""
        return work

    def _dispatch(self, claims: Sequence[Claim], leased_at: float) -> None:
        if claims:
            self._dispatcher.dispatch(claims, leased_at, start=not self._retries.stopping.is_set())
            for helper in self._helpers:
                helper.on_claim()

    def _health(self) -> dict[str, Any]:
        relay, is_serial = self._upkeep.relay, self._workload.turn is not None
        state: dict[str, Any] = {
            "stuck": self.stuck,
            "stopping": self._retries.stopping.is_set(),
            "serial": is_serial,
        }
        if relay is not None:
            state["outbox"] = relay.problem
        if self._workload.queues and (eviction := self._queue.conn.link.eviction.refusal()):
            state["eviction"] = eviction  # only the producers of tasks refuse such a server
        failing = [*self._retries.steps.current(), *self._keeper.failing_steps()]
        return state | {"failing": failing} if failing else state

    def _on_settled(self, leases: Sequence[Lease]) -> None:
        self._keeper.untrack(*leases)
        if self._upkeep.relay is not None:
            self._upkeep.relay.note_settled([lease.id for lease in leases])
        self._dispatcher.changed.set()

    def _on_helper_done(self, errors: list[BaseException], task: asyncio.Task[None]) -> None:
        if not task.cancelled() and (error := task.exception()) is not None:
            errors.append(error)
            self.stop(grace_ms=self._options.grace_ms)


class GroupedWorker(Worker):
    """A worker that runs in a group, as under ``emq work`` or in a test. It shows what the group must know of it."""

    @property
    def has_progressed(self) -> bool:
        """Whether the worker has done anything that may add jobs to a queue that another worker has found empty."""
        return bool(self._dispatcher.claimed) or self._upkeep.delivery.has_delivered

    @property
    def answered(self) -> asyncio.Event:
        """An event that is set once the server has answered a claim."""
        return self._claimer.answered

    @property
    def workload(self) -> Workload:
        """What the worker runs."""
        return self._workload

    def count_finishing(self) -> int:
        """Return the number of running jobs that a shutdown waits for. Thread-safe."""
        return self._dispatcher.count_finishing()


def _check_arguments(queue: object, handler: object, batch: object, options: object) -> None:
    if not isinstance(queue, Queue):
        raise MalformedArgument(f"queue must be a Queue from conn.queue(name), not {type(queue).__name__}")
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


def _with_slots(options: WorkerOptions, batching: Batching | None, *, takes_batches: bool) -> WorkerOptions:
    """Return the options with their concurrency decided, and with the batch size of a batch task."""
    if batching is None:
        return replace(options, concurrency=options.concurrency or (1 if takes_batches else CONCURRENCY))
    concurrency = min(batching.concurrency, options.concurrency or batching.concurrency)
    return replace(options, batch=batching.size, concurrency=concurrency)
