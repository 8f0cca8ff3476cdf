"""A worker's options and statistics."""

from __future__ import annotations

import inspect
import logging
import math
from collections.abc import Callable, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, field
from typing import Any, TypeAlias

from ..backoff import Backoff, exponential
from ..errors import MalformedArgument
from ..results import Claim
from .handlers import Middleware

MAX_ATTEMPTS = 20
SAFE_MS = 1_000
LONGEST_MS = 10**14
"""The longest delay that the protocol accepts, about 3,000 years."""

log: logging.Logger = logging.getLogger("emq.worker")


Lifespan: TypeAlias = Callable[[], AbstractAsyncContextManager[object]]


def require_count(name: str, value: object, least: int = 1) -> None:
    """Raise ``MalformedArgument`` unless ``value`` is an integer of at least ``least``."""
    if type(value) is not int or value < least:
        raise MalformedArgument(f"{name} must be an integer of at least {least}, not {value!r:.40}")


def require_backoff(backoff: object) -> None:
    """Raise ``MalformedArgument`` unless ``backoff`` is callable."""
    if not callable(backoff):
        raise MalformedArgument(
            f"backoff must be a function from attempts to ms, such as emq.backoff.fixed(ms), not {backoff!r:.40}"
        )


def _require_lifespan(lifespan: Any) -> None:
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
        inspect.signature(lifespan).bind()
    except TypeError as error:
        raise MalformedArgument(f"lifespan must be callable without arguments: {error}") from None
    except ValueError:  # a built-in without a signature
        pass


@dataclass(frozen=True, slots=True)
class WorkerOptions:
    """The options of a :class:`emq.Worker`.

    Attributes:
        lease_ms: the length of a lease. The worker extends it for as long as the handler runs.
        batch: the most jobs in one call of a batch handler, and in one claim unless the worker is prefetching.
        concurrency: the number of handler calls at once, each with a thread for ``asyncio.to_thread``. The default is
            16, or 1 for a batch handler.
        beat_ms: about how often the worker reaps expired leases and checks for jobs that it was not woken for.
        max_attempts: a job is dead after this many attempts. A number, or a function of the claim. An expired lease
            counts only once the job has crashed a worker while running alone.
        backoff: a function from the number of attempts to the milliseconds until the next.
        grace_ms: how long running jobs may continue after ``stop()`` before they are cancelled and released.
        events: publish job outcomes on the queue's events channel when it has a subscriber.
        timeout_ms: a call that takes longer is cancelled and counts as a failed attempt. A number, or a function of the
            claim; ``None`` means no limit. A batch has the longest timeout of its jobs.
        middleware: ``async (job, call_next)`` functions around the handler, outermost first. Around a batch handler
            they receive the list of jobs. Their result is the outcome, and the timeout includes them.
        lifespan: a function without arguments that returns an async context manager. The worker enters it before the
            first claim and exits it after the last job. Handlers read the value that it yields as ``job.state``.
        prefetch: the most jobs that may wait for a free slot, rounded down to whole batches; 0 turns prefetching off.
            The default is 400, or one batch if that is larger. The worker prefetches only as many as it expects to
            start in 20 ms, and releases them after 200 ms.

    Raises:
        MalformedArgument: an option is invalid.
    """

    lease_ms: int = 30_000
    batch: int = 100
    concurrency: int | None = None
    beat_ms: int = 1_000
    max_attempts: int | Callable[[Claim], int] = MAX_ATTEMPTS
    backoff: Backoff = field(default_factory=lambda: exponential(1_000, 60_000))
    grace_ms: int = 8_000
    events: bool = True
    timeout_ms: int | Callable[[Claim], int | None] | None = None
    middleware: Sequence[Middleware] = ()
    lifespan: Lifespan | None = None
    prefetch: int | None = None

    def __post_init__(self) -> None:
        for name in ("lease_ms", "batch", "concurrency", "beat_ms", "max_attempts", "grace_ms", "timeout_ms"):
            value = getattr(self, name)
            if name in ("max_attempts", "timeout_ms") and callable(value):
                continue
            if value is not None:
                require_count(name, value)
        if self.prefetch is not None:
            require_count("prefetch", self.prefetch, least=0)
        require_backoff(self.backoff)
        if self.lifespan is not None:
            _require_lifespan(self.lifespan)

    def delay_of(self, attempt: int) -> int:
        """Return the milliseconds until the attempt after ``attempt``, or 1 s if the backoff raises."""
        try:
            return min(max(0, round(self.backoff(attempt))), LONGEST_MS)
        except Exception:
            log.exception(
                "the backoff failed for attempt %d; the next one is in %d ms",
                attempt,
                SAFE_MS,
                extra={"event_key": "emq.worker.backoff_failed"},
            )
            return SAFE_MS

    def attempts_of(self, claim: Claim) -> int:
        """Return a job's attempt limit, or 20 if the function fails."""
        return self._ask("max_attempts", claim) or MAX_ATTEMPTS

    def timeout_of(self, claims: Sequence[Claim]) -> float:
        """Return the timeout in seconds of a call with these jobs, or ``inf`` if the function fails."""
        longest = 0.0
        for claim in claims:
            longest = max(longest, (self._ask("timeout_ms", claim) or math.inf) / 1000)
        return longest

    def _ask(self, name: str, claim: Claim) -> int | None:
        """Return an option's value for a job. If its function fails, log that and return ``None``."""
        option: int | Callable[[Claim], int | None] | None = getattr(self, name)
        if not callable(option):
            return option
        try:
            said = option(claim)
            if (type(said) is not int or said <= 0) and (said is not None or name == "max_attempts"):
                raise ValueError(f"{name} must return an integer of at least 1, not {said!r:.40}")
        except Exception:
            log.exception(
                "%s failed for %s; using the default",
                name,
                claim.id,
                extra={"event_key": "emq.worker.option_failed"},
            )
            return None
        return said


@dataclass(frozen=True, slots=True)
class LeaseStats:
    """The counters of a lease keeper.

    Attributes:
        tracked: leases that it is extending now.
        native, scripts: successful extension calls, by executor.
        failed: failed extension calls.
        extended: extensions of single leases.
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
        claimed_at: ``time.monotonic()`` of the last reply to a claim, even an empty one; ``None`` before the first.
        delayed: jobs postponed with :class:`emq.Later`.
        released: jobs returned to the queue unstarted or interrupted, without losing an attempt.
        lost: jobs whose lease was lost. Nothing was settled for them.
        cancelled: jobs that were cancelled while held.
        gone: jobs that no longer had a row when they were settled.
        stale: jobs that had another holder when they were settled.
        refused: jobs that the server refused to settle. Their leases expire.
        executor: what ran the last lease extension, ``native`` or ``scripts``.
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
