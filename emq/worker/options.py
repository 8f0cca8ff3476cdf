"""A worker's options."""

from __future__ import annotations

import logging
import math
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from datetime import timedelta
from typing import TYPE_CHECKING, Any, TypeAlias

from ..app.lifespan import Lifespan, require_lifespan
from ..backoff import Backoff, CheckedBackoff, check_backoff, exponential, fixed
from ..durations import as_ms
from ..errors import MalformedArgument
from ..queue.validation import require_bool
from ..results import Claim
from ..support.digits import short_repr

Middleware: TypeAlias = Callable[[Any, Callable[[Any], Awaitable[object]]], Awaitable[object]]
"""An ``async (job, call_next)`` function that wraps a handler. With batches, it receives the list of jobs."""

LEASE_MS = 30_000
BEAT_MS = 1_000
MAX_ATTEMPTS = 20
BACKOFF_MS = (1_000, 60_000)
"""The first and the longest delay of the default backoff."""

GRACE_MS = 8_000
COMMAND_GRACE_MS = 7_000
"""The grace period of `emq work`. With its cleanup, the process exits within the 10 s that Docker allows."""

CONCURRENCY = 16
FALLBACK_DELAY_MS = 1_000
MAX_DELAY_MS = 10**14
"""The longest delay that the protocol accepts, about 3,000 years."""

log: logging.Logger = logging.getLogger("emq.worker")


def require_count(name: str, value: object, minimum: int = 1) -> None:
    """Raise ``MalformedArgument`` unless ``value`` is an integer of at least ``minimum``."""
    if type(value) is not int or value < minimum:
        raise MalformedArgument(f"{name} must be an integer of at least {minimum}, not {short_repr(value)}")


@dataclass(frozen=True, slots=True)
class WorkerOptions:
    """The options of a :class:`emq.Worker`.

    Pass each duration as a ``timedelta`` or as a number of milliseconds. The attributes are always in milliseconds.

    Attributes:
        lease_ms: the lease duration. The worker extends a job's lease for as long as the handler runs.
        batch: the maximum number of jobs per call of a batch handler. It also limits each claim, unless the worker is
            prefetching.
        concurrency: the maximum number of concurrent handler calls. Each call has a thread available for
            ``asyncio.to_thread``. The default is 16, or 1 for a batch handler. It can only lower a batch task's own.
        beat_ms: the approximate interval at which the worker reaps expired leases and polls for jobs in case it missed
            a wake-up.
        max_attempts: a job is dead-lettered after this many attempts. Pass a number, or a function that takes the claim
            and returns one. A job with a single attempt runs at most once: once it has started, it is dead-lettered
            if its lease expires or a shutdown interrupts it. With more attempts, an expired lease counts as an attempt
            only once the job has crashed a worker while running alone.
        backoff: a function that takes the number of attempts so far and returns the retry delay as a ``timedelta``,
            or one such as `emq.exponential`. A ``timedelta`` is a fixed delay.
        grace_ms: how long running jobs may continue after ``stop()`` before they are cancelled. The worker first waits
            for the jobs that run at most once.
        events: publish job outcomes on the queue's events channel when it has a subscriber.
        timeout_ms: a handler call that takes longer than this is cancelled and counts as a failed attempt. Pass a
            duration, or a function that takes the claim and returns one; ``None`` means no limit. A batch uses the
            longest timeout among its jobs.
        middleware: ``async (job, call_next)`` functions that wrap the handler, outermost first. With a batch handler
            or task, they receive the list of jobs. Their return value becomes the outcome, and the time they take
            counts toward the timeout.
        lifespan: a function without arguments that returns an async context manager. The worker enters the context
            before the first claim and exits it after the last job. Handlers can read the yielded value as
            ``job.state``.
        prefetch: the maximum number of claimed jobs that may wait for a free handler, rounded down to whole batches; 0
            turns prefetching off. The default is 400 jobs, or one batch if that is larger. The worker prefetches only
            as many jobs as it expects to start within 20 ms, and releases any that have not started after 200 ms.
        rerun_interrupted: treat jobs with a single attempt like all others, so that they run again after a crash, an
            expired lease or a shutdown.
        keep_dead_ms: delete the queue's dead letters this long after they died. By default, they are kept.

    Raises:
        MalformedArgument: an option is invalid.
    """

    lease_ms: int = LEASE_MS
    batch: int = 100
    concurrency: int | None = None
    beat_ms: int = BEAT_MS
    max_attempts: int | Callable[[Claim], int] = MAX_ATTEMPTS
    backoff: CheckedBackoff = field(
        default_factory=lambda: exponential(first_ms=BACKOFF_MS[0], cap_ms=BACKOFF_MS[1])
    )
    grace_ms: int = GRACE_MS
    events: bool = True
    timeout_ms: int | Callable[[Claim], int | timedelta | None] | None = None
    middleware: Sequence[Middleware] = ()
    lifespan: Lifespan | None = None
    prefetch: int | None = None
    rerun_interrupted: bool = False
    keep_dead_ms: int | None = None

    if TYPE_CHECKING:  # the arguments accept more types than the attributes hold

        def __init__(
            self,
            lease_ms: int | timedelta = ...,
            batch: int = ...,
            concurrency: int | None = ...,
            beat_ms: int | timedelta = ...,
            max_attempts: int | Callable[[Claim], int] = ...,
            backoff: timedelta | Backoff = ...,
            grace_ms: int | timedelta = ...,
            events: bool = ...,
            timeout_ms: int | timedelta | Callable[[Claim], int | timedelta | None] | None = ...,
            middleware: Sequence[Middleware] = ...,
            lifespan: Lifespan | None = ...,
            prefetch: int | None = ...,
            rerun_interrupted: bool = ...,
            keep_dead_ms: int | timedelta | None = ...,
        ) -> None: ...

    def __post_init__(self) -> None:
        durations = ("lease_ms", "beat_ms", "grace_ms", "timeout_ms", "keep_dead_ms")
        for name in (*durations, "backoff"):
            if isinstance(value := getattr(self, name), timedelta):
                ms = as_ms(value, name)
                object.__setattr__(self, name, fixed(ms=value) if name == "backoff" else ms)
        for name in (*durations, "batch", "concurrency", "max_attempts"):
            value = getattr(self, name)
            if name in ("max_attempts", "timeout_ms") and callable(value):
                continue
            if value is not None:
                require_count(name, value)
        if self.prefetch is not None:
            require_count("prefetch", self.prefetch, minimum=0)
        for name in ("events", "rerun_interrupted"):
            require_bool(getattr(self, name), name)
        object.__setattr__(self, "backoff", check_backoff(self.backoff))
        if self.lifespan is not None:
            require_lifespan(self.lifespan)

    def delay_of(self, attempt: int) -> int:
        """Return the retry delay after ``attempt`` in milliseconds, or 1,000 if the backoff function raises."""
        try:
            return min(max(0, round(self.backoff(attempt))), MAX_DELAY_MS)
        except Exception:
            log.exception(
                "the backoff failed for attempt %d; the next one is in %d ms",
                attempt,
                FALLBACK_DELAY_MS,
                extra={"event_key": "emq.worker.backoff_failed"},
            )
            return FALLBACK_DELAY_MS

    def attempts_of(self, claim: Claim) -> int:
        """Return a job's attempt limit, or 20 if the ``max_attempts`` function fails."""
        return self._option_for("max_attempts", claim) or MAX_ATTEMPTS

    def timeout_of(self, claims: Sequence[Claim]) -> float:
        """Return the timeout for a call with these jobs in seconds, or ``inf`` if the ``timeout_ms`` function fails."""
        longest_timeout = 0.0
        for claim in claims:
            longest_timeout = max(longest_timeout, (self._option_for("timeout_ms", claim) or math.inf) / 1000)
        return longest_timeout

    def _option_for(self, name: str, claim: Claim) -> int | None:
        """Return an option's value for a job. If its function fails, log that and return ``None``."""
        option: int | Callable[[Claim], Any] | None = getattr(self, name)
        if not callable(option):
            return option
        try:
            value: int | None = as_ms(option(claim), name) if name == "timeout_ms" else option(claim)
            if (type(value) is not int or value <= 0) and (value is not None or name == "max_attempts"):
                raise ValueError(f"{name} must return an integer of at least 1, not {value!r:.40}")
        except Exception:
            log.exception(
                "%s failed for %s; using the default",
                name,
                claim.id,
                extra={"event_key": "emq.worker.option_failed"},
            )
            return None
        return value


@dataclass(frozen=True, slots=True)
class JobPolicy:
    """The options of one job. A field that is ``None`` keeps the value from :class:`emq.WorkerOptions`.

    Raises:
        MalformedArgument: a number is not a positive integer, or ``backoff`` is invalid.
    """

    max_attempts: int | None = None
    timeout_ms: int | None = None
    backoff: Backoff | None = None

    def __post_init__(self) -> None:
        for name in ("max_attempts", "timeout_ms"):
            if (value := getattr(self, name)) is not None:
                require_count(name, value)
        if self.backoff is not None:
            object.__setattr__(self, "backoff", check_backoff(self.backoff))
