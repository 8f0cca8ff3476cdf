"""How a worker works, and what it did."""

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
"""A delay as far as the wire carries one, some three thousand years."""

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
    """How a worker works.

    Attributes:
        lease_ms: the length of a lease, kept alive for as long as a handler runs.
        batch: the most jobs in one call of a batch handler, and in one claim, unless handlers are so quick that they
            would wait for claims: then jobs are taken ahead, as many as are worked off in 20 ms, 400 at most.
        concurrency: how many handler calls run at once; by default 16, and 1 of a ``batch`` handler.
        beat_ms: about how often lapsed leases are reaped, due jobs of which nobody was told are looked for, and how
            long an idle worker is parked at most.
        max_attempts: after this many attempts, lapsed leases included, a job is dead; a number for all, or a
            function that tells it of a claimed job (by its payload, its group ...). The row keeps no cap: EchoMQ
            has none there, and whoever works on a job decides.
        timeout_ms: a call of the handler that takes longer is cancelled, and its jobs are taken from it if it does not
            end then. That is a failed attempt, whatever it still answers. A number for all, or a function that tells
            it of a claimed job, ``None`` for one without a limit, as all are by default. A batch may take as long
            as any of its jobs.
        middleware: ``async (job, call_next) -> answer`` functions around the handler, the first outermost: each awaits
            ``call_next(job)``, and sees what the handler answers and raises. Around a batch handler they are given its
            jobs. What they answer and raise counts, and a timeout ends them as well.
        backoff: attempts so far -> milliseconds until the next.
        events: publish what jobs came to on the queue's events channel, when somebody listens.
        grace_ms: after ``stop()``, how long handlers may still run and jobs be settled.
        lifespan: a function without arguments that returns an async context manager. The worker enters it before the
            first claim and exits it after the last job. Handlers read the value that it yields as ``job.state``.

    Raises:
        MalformedArgument: one of them cannot be; the sentence says which.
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

    def __post_init__(self) -> None:
        for name in ("lease_ms", "batch", "concurrency", "beat_ms", "max_attempts", "grace_ms", "timeout_ms"):
            value = getattr(self, name)
            if name in ("max_attempts", "timeout_ms") and callable(value):
                continue
            if value is not None:
                require_count(name, value)
        require_backoff(self.backoff)
        if self.lifespan is not None:
            _require_lifespan(self.lifespan)

    def delay_of(self, attempt: int) -> int:
        """Milliseconds until the attempt after ``attempt``; a backoff that fails is told to the log and means 1 s."""
        try:
            return min(max(0, round(self.backoff(attempt))), LONGEST_MS)
        except Exception:
            log.exception("the backoff failed for attempt %d; the next one is in %d ms", attempt, SAFE_MS)
            return SAFE_MS

    def attempts_of(self, claim: Claim) -> int:
        """How many attempts this job has; a function that fails is told to the log and means 20."""
        return self._ask("max_attempts", claim) or MAX_ATTEMPTS

    def timeout_of(self, claims: Sequence[Claim]) -> float:
        """How many seconds a call with these jobs may take; a function that fails is told and means any."""
        longest = 0.0
        for claim in claims:
            longest = max(longest, (self._ask("timeout_ms", claim) or math.inf) / 1000)
        return longest

    def _ask(self, name: str, claim: Claim) -> int | None:
        """What an option says of a job, ``None`` where it fails."""
        option: int | Callable[[Claim], int | None] | None = getattr(self, name)
        if not callable(option):
            return option
        try:
            said = option(claim)
            if (type(said) is not int or said <= 0) and (said is not None or name == "max_attempts"):
                raise ValueError(f"{name} said {said!r:.40}: a whole number above 0 is what it must say")
        except Exception:
            log.exception("%s failed for %s, which has what it has by default", name, claim.id)
            return None
        return said


@dataclass(frozen=True, slots=True)
class LeaseStats:
    """What a lease keeper did since it was made.

    Attributes:
        tracked: leases that it keeps now.
        native, scripts: beats that the server answered, by the executor that ran them.
        failed: beats that it did not answer.
        extended: leases moved forward, counted each time.
        lost: leases lost while they were tracked.
    """

    tracked: int = 0
    native: int = 0
    scripts: int = 0
    failed: int = 0
    extended: int = 0
    lost: int = 0


@dataclass(frozen=True, slots=True)
class WorkerStats:
    """What a worker did since it was made, and what it holds now.

    Attributes:
        held: jobs in its hands now.
        claimed_at: when a claim was last answered, with jobs or without, in seconds of ``time.monotonic()``;
            ``None`` before the first.
        delayed: jobs that were given back for a while, an attempt that does not count.
        lost: jobs whose lease was lost in its hands; nothing was settled for them.
        cancelled: jobs that were cancelled in its hands.
        gone: jobs that had no row any more when they were settled.
        stale: jobs that were somebody else's when they were settled.
        refused: jobs that the server would not settle; their leases lapse.
        executor: what ran the last extension of leases, ``native`` or ``scripts``; all else runs as scripts.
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
