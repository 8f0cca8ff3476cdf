"""`emq work`: its arguments and output. The processes that it starts are in `emq.cli.runner`."""

from __future__ import annotations

import asyncio
import math
import os
from dataclasses import replace
from enum import StrEnum
from typing import Annotated

import typer

from ..connection.transport import REMEMBER_MS
from ..connection.urls import parse_url
from ..durations import optional_ms, to_ms
from ..keys import Keyspace
from ..worker.claiming.prefetch import MAX_PREFETCHED
from ..worker.options import (
    BACKOFF_MS,
    BEAT_MS,
    COMMAND_GRACE_MS,
    CONCURRENCY,
    LEASE_MS,
    MAX_ATTEMPTS,
    MAX_DELAY_MS,
)
from .reloader import reload_on_changes
from .runner.config import Config, start_worker_logging
from .runner.group import Totals
from .runner.liveness import serving_liveness
from .runner.loading import LoadError
from .runner.process import run_process
from .runner.supervisor import Supervisor
from .shell import DEFAULT_URL, Json, Url, is_given, parse_host_and_port, print_json

MAX_PROCESSES = 1_024
"""Each process must lease its own node id, and only this many node ids exist."""

_DEFAULT_BACKOFF = ":".join(str(ms // 1_000) for ms in BACKOFF_MS)


class LogLevel(StrEnum):
    """The values of ``--log-level``."""

    DEBUG = "debug"
    INFO = "info"
    WARNING = "warning"
    ERROR = "error"


def _reject_overflow(value: float | None) -> float | None:
    """Reject an option value that is too large. Typer's ``max`` is not used, because it shows the limit in the help."""
    max_seconds = MAX_DELAY_MS // 1_000
    if value is not None and (value > max_seconds or math.isnan(value)):
        raise typer.BadParameter(f"must be at most {max_seconds:,}, not {value}")
    return value


def work(
    context: typer.Context,
    handler: Annotated[
        str,
        typer.Argument(
            metavar="MODULE:HANDLER",
            help="An emq.App, a task, the result of emq.tasks(), or an async function.",
            show_default=False,
        ),
    ],
    queues: Annotated[
        list[str] | None,
        typer.Argument(
            metavar="QUEUE",
            help="Queue names. Each gets its own worker. The default is all the queues of an app.",
            show_default=False,
        ),
    ] = None,
    url: Url = DEFAULT_URL,
    until_empty: Annotated[
        bool,
        typer.Option(
            "--until-empty",
            help="Exit when no job can be claimed. Do not wait for jobs that are due later or held by other workers.",
        ),
    ] = False,
    processes: Annotated[
        int | None,
        typer.Option(
            min=1,
            max=MAX_PROCESSES,
            help="Run N worker processes under a supervisor that restarts them. If one crashes during a shutdown or "
            "with --until-empty, the exit code is 1. The counts of --json omit the jobs of a process that crashed.",
        ),
    ] = None,
    concurrency: Annotated[
        int | None,
        typer.Option(
            min=1,
            help="Maximum concurrent handler calls per queue in each process. It can only lower a batch task's own.",
            show_default=f"{CONCURRENCY}, or 1 with --batch",
        ),
    ] = None,
    batch: Annotated[
        int | None,
        typer.Option(
            min=1,
            callback=_reject_overflow,
            help="Call the handler with a list of up to N jobs. Tasks use @app.batch instead.",
        ),
    ] = None,
    prefetch: Annotated[
        int | None,
        typer.Option(
            min=0,
            help="Maximum number of jobs to claim in advance; 0 turns prefetching off.",
            show_default=str(MAX_PREFETCHED),
        ),
    ] = None,
    lease: Annotated[
        float,
        typer.Option(
            min=0.1, callback=_reject_overflow, help="Seconds until a crashed worker's jobs are requeued."
        ),
    ] = LEASE_MS // 1_000,
    timeout: Annotated[
        float | None,
        typer.Option(
            min=0.001,
            callback=_reject_overflow,
            help="Seconds after which a handler call is cancelled and counts as failed.",
        ),
    ] = None,
    grace: Annotated[
        float,
        typer.Option(
            min=0,
            callback=_reject_overflow,
            help="Seconds that running jobs may continue during a shutdown. "
            "Without this option, jobs with a single attempt and tasks with finish=True have no limit.",
        ),
    ] = COMMAND_GRACE_MS // 1_000,
    attempts: Annotated[
        int,
        typer.Option(
            min=1, help="Failed attempts before a job is dead-lettered. With 1, a job runs at most once."
        ),
    ] = MAX_ATTEMPTS,
    rerun_interrupted: Annotated[
        bool,
        typer.Option(
            "--rerun-interrupted",
            help="Run a job with a single attempt again after a crash or shutdown, instead of dead-lettering it.",
        ),
    ] = False,
    backoff: Annotated[
        str,
        typer.Option(
            metavar="FIRST[:MOST]",
            help="Seconds before a retry. With MOST, the delay doubles after each attempt, up to MOST seconds.",
        ),
    ] = _DEFAULT_BACKOFF,
    middleware: Annotated[
        list[str] | None,
        typer.Option(
            metavar="MODULE:NAME",
            help="An async function that wraps the handler. Repeat the option to add more, outermost first.",
        ),
    ] = None,
    lifespan: Annotated[
        str | None,
        typer.Option(
            metavar="MODULE:NAME",
            help="An async context manager function, entered once per process. The yielded value becomes job.state.",
        ),
    ] = None,
    metrics: Annotated[
        str,
        typer.Option(
            metavar="[HOST:]PORT",
            help="Serve Prometheus metrics. With several processes, each uses the next port number.",
            show_default=False,
        ),
    ] = "",
    log_level: Annotated[
        LogLevel | None,
        typer.Option(
            case_sensitive=False,
            help="The lowest level to log. Each job is logged at debug, and by default in a terminal.",
            show_default="info",
        ),
    ] = None,
    as_json: Json = False,
    remember: Annotated[
        float,
        typer.Option(
            min=0,
            callback=_reject_overflow,
            help="Seconds for which the result and the id of a completed job are kept.",
        ),
    ] = REMEMBER_MS // 1_000,
    max_jobs: Annotated[
        int | None,
        typer.Option(
            min=1,
            help="Replace a process after N jobs, without interrupting them. Implies --processes 1 by default.",
        ),
    ] = None,
    max_memory: Annotated[
        int | None,
        typer.Option(
            min=1,
            metavar="MIB",
            help="Replace a process whose resident memory is above this many MiB when a job ends, without interrupting "
            "its other jobs. Each child of a task with process=True has the same limit. "
            "Implies --processes 1 by default; needs psutil.",
        ),
    ] = None,
    liveness: Annotated[
        str,
        typer.Option(
            metavar="[HOST:]PORT",
            help="Serve /live for a liveness probe. It fails if the workers are stuck, but not during a server outage.",
            show_default=False,
        ),
    ] = "",
    keep_dead: Annotated[
        float | None,
        typer.Option(
            min=0.001,
            callback=_reject_overflow,
            help="Seconds after which a dead letter is deleted. By default, dead letters are kept.",
        ),
    ] = None,
    reload: Annotated[
        bool,
        typer.Option(
            "--reload", help="Restart when a Python file changes. For development; needs watchfiles."
        ),
    ] = False,
    poll: Annotated[
        float,
        typer.Option(
            min=0.01,
            max=3_600,
            callback=_reject_overflow,
            help="Seconds between checks for expired leases and for jobs that woke no worker. "
            "Raise it if the server bills by the command.",
        ),
    ] = BEAT_MS // 1_000,
) -> None:
    """Run an app's tasks, or a handler, on the jobs of one or more queues.

    SIGTERM or Ctrl-C starts a graceful shutdown. A second signal exits at once.
    SIGHUP starts a shutdown too, but never counts as one of those two signals.
    The worker exits at most 2 seconds after the grace period, or 7 seconds after it if the app has a lifespan.

    The exit code is 0 after a shutdown, 1 after an error or a hung task, and 2 for a usage error or a failed import.
    """
    for queue in queues or ():
        Keyspace(queue)  # reject an invalid name before waiting for the server
    parse_url(url)
    if max_jobs or max_memory:
        processes = processes or 1  # only a supervisor can replace a process
    config = Config(
        handler=handler,
        queues=tuple(dict.fromkeys(queues or ())),
        url=url,
        until_empty=until_empty,
        concurrency=concurrency,
        batch=batch,
        prefetch=prefetch,
        lease_ms=round(lease * 1_000),
        timeout_ms=None if timeout is None else round(timeout * 1_000),
        grace_ms=round(grace * 1_000),
        attempts=attempts,
        backoff_ms=_parse_backoff_ms(backoff),
        middleware=tuple(middleware or ()),
        lifespan=lifespan,
        metrics=_metrics_address(metrics, processes or 1) if metrics else None,
        log_level=log_level and log_level.value,
        supervised=processes is not None,
        rerun_interrupted=rerun_interrupted,
        remember_ms=to_ms(remember, "--remember"),
        max_jobs=max_jobs,
        max_memory_mib=max_memory,
        liveness=parse_host_and_port(liveness, "--liveness") if liveness else None,
        keep_dead_ms=optional_ms(keep_dead, "--keep-dead"),
        beat_ms=round(poll * 1_000),
        has_url_flag=is_given(context, "url"),
        has_grace_flag=is_given(context, "grace"),
        shows_jobs=log_level is None and os.isatty(2),
    )
    config = replace(config, **(context.obj or {}))  # the settings of `manage.py emq_worker`
    if reload:
        reload_on_changes([os.getcwd()])
    try:
        totals, has_failed = (
            (run_process(config), False) if processes is None else _supervise(config, processes)
        )
    except LoadError as error:
        raise typer.BadParameter(str(error)) from error
    if as_json:
        for queue, counts in (totals or {}).items():
            outcomes = {name: counts[name] for name in ("completed", "retried", "dead")}
            print_json({"queue": queue, "lane": None, "outcome": "ended", **outcomes})
    if has_failed:
        raise typer.Exit(1)


def _supervise(config: Config, processes: int) -> tuple[Totals, bool]:
    if os.name != "posix":
        limit_flag = "--max-jobs" if config.max_jobs else "--max-memory" if config.max_memory_mib else None
        raise typer.BadParameter(
            "needs Linux, macOS or another Unix; start separate workers without it",
            param_hint=limit_flag or "--processes",
        )
    if processes > 1 and os.environ.get("EMQ_NODE"):
        raise typer.BadParameter(
            "must be 1 while EMQ_NODE is set, because processes with one node id mint the same job ids",
            param_hint="--processes",
        )
    start_worker_logging(config.log_level, supervised=True)
    supervisor = Supervisor(config, processes)
    with serving_liveness(config.liveness, supervisor.stuck):
        asyncio.run(supervisor.run())
    return supervisor.totals, supervisor.failed


def _parse_backoff_ms(text: str) -> tuple[int, int | None]:
    """Parse ``FIRST[:MOST]``, in seconds."""
    first, colon, maximum = text.partition(":")
    try:
        first_ms = round(float(first) * 1_000)
        max_ms = round(float(maximum) * 1_000) if colon else None
        if first_ms >= 0 and (max_ms is None or max_ms >= first_ms):
            return first_ms, max_ms
    except (ValueError, OverflowError):
        pass
    raise typer.BadParameter(f"must be in seconds, like 5 or 1:60, not {text!r:.60}", param_hint="--backoff")


def _metrics_address(text: str, processes: int) -> tuple[str, int]:
    host, port = parse_host_and_port(text, "--metrics")
    if port + processes - 1 > 65_535:
        raise typer.BadParameter(
            f"the port must be at most {65_536 - processes} for {processes} processes, not {port}",
            param_hint="--metrics",
        )
    return host, port
