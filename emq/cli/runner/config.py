"""The settings of a worker process."""

from __future__ import annotations

import logging
from dataclasses import dataclass, field

from ...backoff import exponential, fixed
from ...connection.transport import REMEMBER_MS
from ...support.loggers import enable_loggers
from ...support.output import LOG_LAYOUT, LOG_LAYOUT_WITH_PID
from ...worker.options import BEAT_MS, WorkerOptions
from ...worker.running.health import STUCK_AFTER_LEASES
from ..shell import start_logging

CLEANUP_TIMEOUT_S = 2.0
"""The time allowed after the grace period for cancelling handlers and releasing their jobs."""

LIFESPAN_TIMEOUT_S = 5.0
"""The extra shutdown time allowed for the application's lifespan context manager to exit."""

STUCK_WAIT_LEASES = 10
"""How many lease durations a stuck process waits for its other jobs, if no replacement can start beside it. Without a
limit, one endless job would halt the queue."""

MIN_FROZEN_S = 5.0
"""With very short leases, a supervisor still allows this much silence, because a busy machine can cause it."""


@dataclass(frozen=True, slots=True)
class Config:
    """The arguments of `emq work`. User code appears only as import paths, so a supervisor never imports it."""

    handler: str
    queues: tuple[str, ...]  # empty for all the queues of an app
    url: str = field(repr=False)
    until_empty: bool
    concurrency: int | None
    batch: int | None
    prefetch: int | None
    lease_ms: int
    timeout_ms: int | None
    grace_ms: int
    attempts: int
    backoff_ms: tuple[int, int | None]
    middleware: tuple[str, ...]
    lifespan: str | None
    metrics: tuple[str, int] | None
    log_level: str | None
    supervised: bool
    # After an upgrade in place, a running supervisor starts processes of the new release. So give each new field a
    # default, and accept each field that the previous release sends.
    rerun_interrupted: bool = False
    remember_ms: int = REMEMBER_MS
    max_jobs: int | None = None
    max_memory_mib: int | None = None
    liveness: tuple[str, int] | None = None
    overlap: bool = False  # whether the supervisor can start a replacement while the process is still running
    keep_dead_ms: int | None = None
    has_url_flag: bool = True  # if not, an app's own URL applies
    has_grace_flag: bool = True  # if not, the workload says which jobs a shutdown waits for
    shows_jobs: bool = False  # whether to log each job, whatever the log level
    beat_ms: int = BEAT_MS
    script: tuple[str, ...] = ()  # only for the supervisor; see `emq.cli.runner.script`

    @property
    def heartbeat_s(self) -> float:
        """The interval at which a process checks its workers and reports to its supervisor."""
        return min(self.lease_ms / 3_000, 1.0)

    @property
    def frozen_after_s(self) -> float:
        """How long a process may send no report before its supervisor kills it."""
        return max(STUCK_AFTER_LEASES * self.lease_ms / 1_000, MIN_FROZEN_S)

    @property
    def stuck_wait_s(self) -> float | None:
        """How long a stuck process waits for its other jobs before it shuts down, or ``None`` for no limit."""
        return None if self.overlap else STUCK_WAIT_LEASES * self.lease_ms / 1_000

    @property
    def shutdown_s(self) -> float:
        """The longest time from a stop signal until the process exits."""
        return self.grace_ms / 1_000 + CLEANUP_TIMEOUT_S + (LIFESPAN_TIMEOUT_S if self.lifespan else 0)

    def options(self) -> WorkerOptions:
        """Return the options of each queue's worker, without middleware and lifespan."""
        first_ms, cap_ms = self.backoff_ms
        return WorkerOptions(
            lease_ms=self.lease_ms,
            beat_ms=self.beat_ms,
            batch=self.batch or WorkerOptions().batch,
            concurrency=self.concurrency,
            prefetch=self.prefetch,
            max_attempts=self.attempts,
            backoff=fixed(ms=first_ms) if cap_ms is None else exponential(first_ms=first_ms, cap_ms=cap_ms),
            timeout_ms=self.timeout_ms,
            grace_ms=max(1, self.grace_ms),
            rerun_interrupted=self.rerun_interrupted,
            keep_dead_ms=self.keep_dead_ms,
        )


def start_worker_logging(level: str | None, *, supervised: bool) -> None:
    """Log to stderr unless the application has configured logging. ``level`` applies in both cases."""
    start_logging(logging.INFO, LOG_LAYOUT_WITH_PID if supervised else LOG_LAYOUT)
    enable_loggers()
    if level is not None:
        logging.getLogger().setLevel(level.upper())
        # Django logs each task at INFO, which this logger inherits from "django" instead of from the root.
        tasks_log = logging.getLogger("django.tasks")
        tasks_log.setLevel(tasks_log.level or level.upper())
