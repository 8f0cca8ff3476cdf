"""A worker's options and statistics."""

from __future__ import annotations

import inspect
import logging
import math
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, field
from datetime import timedelta
from typing import TYPE_CHECKING, Any, TypeAlias

from ..backoff import Backoff, exponential, fixed
from ..durations import as_ms
from ..errors import MalformedArgument
from ..results import Claim
from ..support.digits import short_repr
from ..support.signatures import signature
from .handlers import Middleware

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


Lifespan: TypeAlias = Callable[[], AbstractAsyncContextManager[object]]


def require_count(name: str, value: object, minimum: int = 1) -> None:
    """Raise ``MalformedArgument`` unless ``value`` is an integer of at least ``minimum``."""
    if type(value) is not int or value < minimum:
        raise MalformedArgument(f"{name} must be an integer of at least {minimum}, not {short_repr(value)}")


def require_backoff(backoff: object) -> None:
    """Raise ``MalformedArgument`` unless ``backoff`` is callable."""
    if not callable(backoff):
        raise MalformedArgument(
            f"backoff must be a function from attempts to ms, such as emq.backoff.fixed(ms), not {backoff!r:.40}"
        )


def require_lifespan(lifespan: Any) -> None:
    """Raise ``MalformedArgument`` unless a worker can enter ``lifespan()``."""
    if (
        not callable(lifespan)
        or inspect.isasyncgenfunction(lifespan)
        or inspect.iscoroutinefunction(lifespan)
        or (isinstance(lifespan, AbstractAsyncContextManager) and not isinstance(lifespan, type))
    ):
        raise MalformedArgument(
            f"lifespan must be a function that returns an async context manager, not {lifespan!r:.80}: "
            "decorate it with @contextlib.asynccontextmanager and pass it without calling it"
        )
    try:
        signature(lifespan).bind()
    except TypeError as error:
        raise MalformedArgument(f"lifespan must be callable without arguments: {error}") from None
    except ValueError:  # a built-in without a signature
        pass


@dataclass(frozen=True, slots=True)
class WorkerOptions:
    """The options of a :class:`emq.Worker`.

    Pass each duration as a ``timedelta`` or as a number of milliseconds. The attributes are always in milliseconds.

    Attributes:
        lease_ms: the lease duration. The worker extends a job's lease for as long as the handler runs.
        batch: the maximum number of jobs per call of a batch handler. It also limits each claim, unless the worker is
            prefetching.
        concurrency: the maximum number of concurrent handler calls. Each call has a thread available for
            ``asyncio.to_thread``. The default is 16, or 1 for a batch handler.
        beat_ms: the approximate interval at which the worker reaps expired leases and polls for jobs in case it missed
            a wake-up.
        max_attempts: a job is dead-lettered after this many attempts. Pass a number, or a function that takes the claim
            and returns one. A job with a single attempt runs at most once: once it has started, it is dead-lettered
            if its lease expires or a shutdown interrupts it. With more attempts, an expired lease counts as an attempt
            only once the job has crashed a worker while running alone.
        backoff: a function that takes the number of attempts so far and returns the retry delay. A ``timedelta`` is a
            fixed delay.
        grace_ms: how long running jobs may continue after ``stop()`` before they are cancelled.
        events: publish job outcomes on the queue's events channel when it has a subscriber.
        timeout_ms: a handler call that takes longer than this is cancelled and counts as a failed attempt. Pass a
            duration, or a function that takes the claim and returns one; ``None`` means no limit. A batch uses the
            longest timeout among its jobs.
        middleware: ``async (job, call_next)`` functions that wrap the handler, outermost first. With a batch handler,
            they receive the list of jobs. Their return value becomes the outcome, and the time they take counts toward
            the timeout.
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
    backoff: Backoff = field(default_factory=lambda: exponential(*BACKOFF_MS))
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
            backoff: timedelta | Callable[[int], int | timedelta] = ...,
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
                object.__setattr__(self, name, fixed(value) if name == "backoff" else ms)
        for name in (*durations, "batch", "concurrency", "max_attempts"):
            value = getattr(self, name)
            if name in ("max_attempts", "timeout_ms") and callable(value):
                continue
            if value is not None:
                require_count(name, value)
        if self.prefetch is not None:
            require_count("prefetch", self.prefetch, minimum=0)
        if type(self.rerun_interrupted) is not bool:
            raise MalformedArgument(
                f"rerun_interrupted must be True or False, not {short_repr(self.rerun_interrupted)}"
            )
        require_backoff(self.backoff)
        if self.lifespan is not None:
            require_lifespan(self.lifespan)

    def delay_of(self, attempt: int) -> int:
        """Return the retry delay after ``attempt`` in milliseconds, or 1,000 if the backoff function raises."""
        try:
            return min(max(0, round(as_ms(self.backoff(attempt), "backoff"))), MAX_DELAY_MS)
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
class LeaseStats:
    """The counters of a lease keeper.

    Attributes:
        tracked: leases that the keeper is currently extending.
        native, scripts: successful extension calls, by executor.
        failed: failed extension calls.
        extended: individual lease extensions, summed over all calls.
        lost: leases that were lost while tracked.
    """

    tracked: int = 0
    native: int = 0
    scripts: int = 0
    failed: int = 0
    extended: int = 0
    lost: int = 0


@dataclass(frozen=True, slots=True)
class WorkerStats:
    """The counters of a worker.

    Attributes:
        held: jobs that are running or prefetched now.
        claimed_at: when the server last replied to a claim, even with no jobs, as a ``time.monotonic()`` value. It is
            ``None`` until the first reply. While the worker waits, a poll that finds no job counts as a claim.
        delayed: jobs postponed with :class:`emq.Later`.
        released: unstarted or interrupted jobs that were returned to the queue without using up an attempt.
        lost: jobs whose lease was lost. The worker recorded no outcome for them.
        cancelled: jobs that were cancelled while the worker held them.
        gone: jobs that no longer existed when the worker tried to settle them.
        stale: jobs whose fencing token was out of date when the worker tried to settle them.
        refused: jobs that the server refused to settle. Their leases are left to expire.
        executor: how leases were last extended: ``native`` or ``scripts``.
        running: handler calls that are running now, and have not timed out or been cancelled.
        overdue: handlers that are still running after a timeout or cancellation, usually in a thread.
        stuck: whether the worker is stuck; see :attr:`emq.Worker.stuck`.
        task_failures: the failed attempts of tasks, by the task's name.
        task_runs, task_seconds: the number of attempts of each task, and their total duration in seconds.
    """

    claimed: int = 0
    completed: int = 0
    retried: int = 0
    delayed: int = 0
    dead: int = 0
    lost: int = 0
    cancelled: int = 0
    gone: int = 0
    stale: int = 0
    refused: int = 0
    reaped: int = 0
    promoted: int = 0
    executor: str = "scripts"
    held: int = 0
    claimed_at: float | None = None
    leases: LeaseStats = field(default_factory=LeaseStats)
    released: int = 0
    running: int = 0
    overdue: int = 0
    stuck: bool = False
    task_failures: Mapping[str, int] = field(default_factory=dict, compare=False, repr=False)
    task_runs: Mapping[str, int] = field(default_factory=dict, compare=False, repr=False)
    task_seconds: Mapping[str, float] = field(default_factory=dict, compare=False, repr=False)
