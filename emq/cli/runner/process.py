"""A worker process: it imports the application, connects, and serves its queues until it is stopped."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import os
from collections import Counter
from collections.abc import AsyncIterator, Callable, Coroutine
from dataclasses import replace
from typing import Any, cast

from ...app.lifespan import Lifespan
from ...client import connect
from ...connection.urls import parse_url
from ...errors import EmqError
from ...integration import integrations
from ...monitoring.metrics import Metric
from ...queue.queue import Queue
from ...results import described
from ...support.background import start_task
from ...support.open_files import allow_open_files
from ...support.output import escape_unencodable, outlive_terminal, print_promptly
from ...support.standard_input import withholding_input
from ...sync.direct import one_line_per_producer
from ...worker import interruptions
from ...worker.leasing.monkey_patches import require_unpatched
from ...worker.memory_limit import MemoryLimit
from ...worker.options import CONCURRENCY, WorkerOptions
from ...worker.running.finishing import Finishing
from ...worker.slots import has_busy_threads
from ...worker.upkeep.permissions import require_permissions
from ...worker.worker import GroupedWorker
from ...worker.workload import Workload
from .config import LIFESPAN_TIMEOUT_S, Config, start_worker_logging
from .group import Totals, WorkerGroup
from .handler_checks import check_batch_flag
from .liveness import serving_liveness
from .loading import LoadError, apply_workload, check_queues, load_handler, load_options
from .retirement import Retirement
from .shutdown import Shutdown, exit_now, restore_default_signals
from .watchdog import Watchdog

_CONNECTIONS_PER_QUEUE = 2
_OTHER_FILES = 32

log: logging.Logger = logging.getLogger("emq.worker")


@one_line_per_producer()
@withholding_input()
def run_process(config: Config, report: Callable[..., object] = lambda **_: None) -> Totals | None:
    """Serve the queues in this process. Return the job counts, or ``None`` if it was stopped during startup.

    A stuck process does not return: it exits with status 1.

    Args:
        report: sends its keyword arguments to the supervisor, from any thread; see `emq.cli.runner.child`.

    Raises:
        LoadError: the handler, a middleware or the lifespan cannot be imported, or applies a monkey patch.
        EmqError: the server refused the connection, a port is in use, or the lifespan failed.
    """
    restore_default_signals()  # no job has been claimed yet, so a signal can safely kill the process
    print_promptly()
    outlive_terminal()
    escape_unencodable()
    has_url_variable = bool(os.environ.get("REDIS_URL"))  # the application may set it later, from a file
    handler = load_handler(config.handler, has_middleware=bool(config.middleware))
    options = load_options(config, handler)
    require_unpatched(LoadError)
    start_worker_logging(config.log_level, supervised=config.supervised)
    check_batch_flag(config, handler)
    config = apply_workload(config, Workload.of(handler), has_url_variable)
    Workload.of(handler).log_setup()
    if config.max_memory_mib:
        Workload.of(handler).limit_children(MemoryLimit(config.max_memory_mib))
    _allow_files(len(config.queues), options.concurrency or CONCURRENCY)
    if config.shows_jobs and not (jobs_log := logging.getLogger("emq.jobs")).level:
        jobs_log.setLevel(logging.DEBUG)
    shutdown = Shutdown(
        config.shutdown_s + _extra_shutdown_s(config, options), escalate=not config.supervised
    )
    watchdog = Watchdog(config, report)

    async def main() -> Totals | None:
        try:
            totals = await _serve(config, handler, options, shutdown, watchdog, report)
        except asyncio.CancelledError:
            return None
        except BaseException:
            shutdown.exit_code = 1
            raise
        finally:
            if _has_abandoned_work():
                shutdown.start_deadline()
        if watchdog.stuck is not None:
            report(totals=totals)
            exit_now(1)  # the stuck handler's job is back in the queue, so its thread must not run any longer
        return totals

    with (
        serving_liveness(config.liveness, lambda: watchdog.stuck),
        interruptions.recognizing(reruns_single_attempts=config.rerun_interrupted),
    ):
        return asyncio.run(main())


def _allow_files(queues: int, concurrency: int) -> None:
    """Raise the limit on open files, so that it covers each queue's connections, and a few files for each job."""
    needed = _OTHER_FILES + _CONNECTIONS_PER_QUEUE * queues
    if (allowed := allow_open_files(needed + 4 * concurrency * queues)) < needed:
        raise EmqError(
            f"a worker of {queues:,} queues needs {needed:,} open files, but the system allows {allowed:,}; "
            "raise the hard limit (ulimit -Hn, or LimitNOFILE under systemd), or divide the queues among more workers"
        )


def _extra_shutdown_s(config: Config, options: WorkerOptions) -> float:
    """Return the time for an app's own lifespan, which ``config`` does not know of."""
    return LIFESPAN_TIMEOUT_S if options.lifespan and not config.lifespan else 0


def _may_wait_for_jobs(config: Config, workload: Workload) -> bool:
    """Return whether a shutdown may have to wait for a job, so that it has no fixed deadline."""
    if not config.has_grace_flag:
        has_single_attempts = workload.has_single_attempts or config.attempts == 1
        return bool(workload.finishing) or (has_single_attempts and not config.rerun_interrupted)
    if workload.finishing:
        log.warning(
            "with --grace, a shutdown interrupts even the tasks with finish=True after %g s; omit it to wait for them",
            config.grace_ms / 1_000,
            extra={"event_key": "emq.work.grace_limits_finish"},
        )
    return False


def _has_abandoned_work() -> bool:
    """Return whether the thread or task of a job is still alive. Python would wait for it at exit, perhaps forever."""
    return has_busy_threads() or any(task.get_name().startswith("emq-JOB") for task in asyncio.all_tasks())


async def _serve(
    config: Config,
    handler: Any,
    options: WorkerOptions,
    shutdown: Shutdown,
    watchdog: Watchdog,
    report: Callable[..., object],
) -> Totals:
    def make_worker(queue: Queue) -> GroupedWorker:
        middleware = [*retirement.middleware, *options.middleware]
        worker_options = replace(
            options, middleware=middleware, lifespan=lambda: contextlib.nullcontext(state)
        )
        if config.batch:
            return GroupedWorker(queue, batch=handler, options=worker_options)
        return GroupedWorker(queue, handler, options=worker_options)

    def stop() -> None:
        shutdown.start_deadline()
        if group is not None:
            if group.has_running_jobs and not group.is_stopping:
                log.info(
                    "stopping; jobs that still run in %g s are interrupted",
                    options.grace_ms / 1_000,
                    extra={"event_key": "emq.work.stopping"},
                )
            group.stop(grace_ms=options.grace_ms)
        if not has_started and not startup.cancelling():
            startup.cancel()

    async def read_metrics() -> list[Metric]:
        relay = workload.relay(conn)
        return (await group.metrics() if group else []) + (await relay.metrics() if relay else [])

    def on_stuck() -> None:
        shutdown.exit_code = 1
        loop.call_soon_threadsafe(retirement.on_stuck)

    loop, startup = asyncio.get_running_loop(), cast("asyncio.Task[None]", asyncio.current_task())
    workload, has_started = Workload.of(handler), False
    group: WorkerGroup | None = None
    shutdown.on_signal(stop)
    async with (
        connect(config.url, within_s=None, remember_ms=config.remember_ms) as conn,
        contextlib.AsyncExitStack() as ports,
    ):
        for name in config.queues:
            await require_permissions(conn.queue(name))
        await check_queues(config, workload, conn)
        for integration in integrations():
            await integration.check_queue(conn.queue(config.queues[0]))
        group = WorkerGroup([conn.queue(name) for name in config.queues], make_worker)
        retirement = Retirement(config, group, report, stop)
        await ports.enter_async_context(_metrics_server(config.metrics, read_metrics))
        async with _enter_lifespan(options.lifespan) as state:
            if may_wait := _may_wait_for_jobs(config, workload):
                finishing = Finishing(group.count_finishing, group.stop_claiming, stop)
                shutdown.on_signal(finishing.stop, wait_while=group.count_finishing)
            shutdown.stop_on_hangup()  # only now, because the lifespan may have set its own handler
            has_started = True
            report(ready=True, extra_shutdown_s=math.inf if may_wait else _extra_shutdown_s(config, options))
            queues, server = ", ".join(config.queues), parse_url(config.url).display_url
            outbox = "with" if workload.outbox() else "without"
            log.info(
                "working on %s at %s, %s an outbox",
                queues,
                server,
                outbox,
                extra={"event_key": "emq.work.started"},
            )
            retiring = start_task(retirement.run(ports.aclose))
            try:
                with watchdog.watching(group.stuck, on_stuck):
                    await group.run(until_empty=config.until_empty)
                if not group.is_stopping:  # it has ended because of --until-empty
                    await asyncio.gather(*[_log_unfinished(conn.queue(name)) for name in config.queues])
            finally:
                retiring.cancel()
                report(finishing=True)
                if retirement.has_begun:
                    shutdown.start_deadline()  # a lifespan that never exits must not prevent the replacement
    total = sum(group.totals.values(), Counter[str]())
    log.info(
        "jobs done: %d, retried: %d, dead: %d",
        total["completed"],
        total["retried"],
        total["dead"],
        extra={"event_key": "emq.work.finished"},
    )
    return group.totals


async def _log_unfinished(queue: Queue) -> None:
    """Say what ``--until-empty`` has not waited for, so that its exit is not taken for the end of the work."""
    with contextlib.suppress(EmqError, OSError):
        if (counts := await queue.counts()).active or counts.scheduled:
            log.info(
                "queue %s still has unfinished jobs: %d held by other workers, and %d delayed or awaiting a retry",
                queue.name,
                counts.active,
                counts.scheduled,
                extra={"event_key": "emq.work.jobs_remain"},
            )


@contextlib.asynccontextmanager
async def _enter_lifespan(lifespan: Lifespan | None) -> AsyncIterator[object]:
    """Enter the lifespan. Its shutdown code always runs, and its exceptions are reported as lifespan failures."""
    stack, state = contextlib.AsyncExitStack(), None
    if lifespan is not None:
        try:
            state = await stack.enter_async_context(lifespan())
        except Exception as error:
            raise _lifespan_error("startup", error) from error
    try:
        yield state
    finally:
        try:
            await stack.aclose()
        except Exception as error:
            raise _lifespan_error("shutdown", error) from error


def _lifespan_error(phase: str, error: Exception) -> EmqError:
    log.error(
        "the lifespan failed during %s",
        phase,
        exc_info=error,
        extra={"event_key": "emq.work.lifespan_failed"},
    )
    return EmqError(f"the lifespan failed during {phase}: {described(error)}")


@contextlib.asynccontextmanager
async def _metrics_server(
    address: tuple[str, int] | None, read_metrics: Callable[[], Coroutine[Any, Any, list[Metric]]]
) -> AsyncIterator[None]:
    if address is None:
        yield
        return
    try:
        from ...monitoring.prometheus import serving
    except ModuleNotFoundError as error:
        raise EmqError("--metrics needs prometheus-client: pip install prometheus-client") from error
    async with serving(address[1], read_metrics, host=address[0]) as port:
        log.info(
            "serving Prometheus metrics on port %d", port, extra={"event_key": "emq.work.metrics_listening"}
        )
        yield
