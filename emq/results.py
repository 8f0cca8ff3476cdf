"""Result types: per-item results of batch methods, and the outcomes that a handler returns.

An enqueue returns verdicts and a completion returns settlements. A handler's outcome is ``DONE``, ``Result``,
``Again``, ``Later`` or ``Dead``.
"""

from __future__ import annotations

import traceback
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import timedelta
from enum import Enum
from typing import Final, Literal, NamedTuple, Protocol, TypeAlias, overload

from .durations import Milliseconds, Span, as_ms, one_duration, remaining
from .errors import LeaseLost, MalformedPayload, Picklable
from .limits import VALUE_BYTES, ellipsize

# Errors that a retry may fix: the server is full, starting, failing over or busy.
_TRANSIENT_CODES = frozenset(
    [
        "OOM",
        "LOADING",
        "READONLY",
        "MASTERDOWN",
        "CLUSTERDOWN",
        "TRYAGAIN",
        "BUSY",
        "NOREPLICAS",
        "MISCONF",
        "MOVED",
        "ASK",
        "UNBLOCKED",
        "NOSCRIPT",
    ]
)


class _Word(Enum):
    """An enum that prints as its value."""

    def __str__(self) -> str:
        return str(self.value)


class Admission(_Word):
    """The result of a successful enqueue. Both values mean that the queue has accepted the job."""

    ENQUEUED = "enqueued"
    DUPLICATE = "duplicate"


class Settlement(_Word):
    """The result of completing or releasing a job.

    ``GONE`` means that the job no longer exists, and ``STALE`` that the fencing token is out of date.
    """

    COMPLETED = "completed"
    RELEASED = "released"
    GONE = "gone"
    STALE = "stale"


class Requeued(_Word):
    """The result of requeuing one dead letter."""

    REQUEUED = "requeued"
    GONE = "gone"
    NOT_DEAD = "not dead"


class Claim(NamedTuple):
    """A job that a worker has claimed under a lease.

    Attributes:
        id: the JOB id.
        payload: the enqueued bytes.
        token: the fencing token, which is the number of this claim (1 for the first).
        group: the job's lane, if any.
        uncounted: the number of the job's claims that do not count as attempts. These are claims that ended in a delay,
            a release or a lease expiry that was not blamed on the job, and claims made before a requeue.
    """

    id: str
    payload: bytes
    token: int
    group: str | None = None
    uncounted: int = 0

    def __repr__(self) -> str:
        return f"<Claim of {self.id}, token {self.token}: {len(self.payload):,} bytes>"

    @property
    def attempt(self) -> int:
        """The attempt number, starting at 1. It is compared with ``max_attempts``."""
        return self.token - self.uncounted


class Suspect(Claim):
    """The claim of a job that may be crashing workers.

    Attributes:
        strikes: the number of its leases that expired.
        excused: the number of expired leases that did not count as attempts, since the job was enqueued or requeued.
        may_have_run: whether the job may have started under one of those leases. This is certain only for a job that
            is marked before it starts; see :meth:`emq.Queue.mark_started`.
    """

    strikes: int = 0
    excused: int = 0
    may_have_run: bool = False


class Held(Protocol):
    """A claimed job: either a :class:`Claim` or a :class:`emq.HeldJob`."""

    @property
    def id(self) -> str: ...

    @property
    def token(self) -> int: ...


@dataclass(frozen=True, slots=True)
class Children:
    """The results of a job's children, ordered by id.

    Attributes:
        results: maps each child's id to the :class:`emq.Result` value it returned, or to empty bytes.
        failures: maps each failed child's id to its error, for children whose failure the parent tolerates.
    """

    results: Mapping[str, bytes]
    failures: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Death:
    """The job whose death an ``on_dead`` task is running for.

    Attributes:
        id, queue: where its dead letter is, unless that has been requeued or deleted since.
        error: why it died, such as ``OSError: the disk is full``. The dead letter also has the traceback.
    """

    id: str
    queue: str
    error: str


@dataclass(frozen=True, slots=True)
class Counts:
    """The number of jobs in each state, and totals of finished jobs.

    Attributes:
        pending: waiting jobs that are not in a lane.
        dropped: ids that a claim, promotion or reap discarded because the job's data was missing.
        in_lanes: jobs waiting in lanes.
        parents: jobs waiting for their children.
    """

    pending: int
    active: int
    scheduled: int
    dead: int
    completed: int = 0
    failed: int = 0
    dropped: int = 0
    in_lanes: int = 0
    parents: int = 0

    @property
    def waiting(self) -> int:
        """The number of jobs that can be claimed now, or as soon as their lane allows."""
        return self.pending + self.in_lanes


@dataclass(frozen=True, slots=True)
class Refused:
    """The item was rejected and changed nothing. Other items in the batch are unaffected.

    Attributes:
        code: ``kind`` for an invalid JOB id, ``payload`` for a payload that is not text or bytes, ``size`` for a
            payload that is too large, ``children`` for a flow with invalid children, or the server's code, such as
            ``OOM``.
        message: an explanation, or the server's error text.
    """

    code: str
    message: str = ""

    @property
    def transient(self) -> bool:
        """Whether retrying the same item may succeed."""
        return self.code in _TRANSIENT_CODES

    def __str__(self) -> str:
        return f"refused:{self.code}"


ENQUEUED: Final = Admission.ENQUEUED
"""The job was added to the queue."""

DUPLICATE: Final = Admission.DUPLICATE
"""A job with this id already exists, in any state. Nothing was written."""

Verdict: TypeAlias = Admission | Refused


class KeyVerdict(NamedTuple):
    """The result of enqueueing with a deduplication key: ``verdict, holder = await queue.enqueue(…)``.

    Attributes:
        verdict: ``ENQUEUED``, or ``DUPLICATE`` if another job holds the key or this job was already enqueued.
            In a batch it can also be ``Refused``.
        holder: the id of the job that holds the key; empty if the item was refused.
    """

    verdict: Verdict
    holder: str


ERROR_CHARS = 1_000

_NO_ERROR_GIVEN = "asked to try again"


class Done(_Word):
    """The type of :data:`DONE`."""

    DONE = "done"


DONE: Literal[Done.DONE] = Done.DONE
"""The job is finished and leaves the queue."""


class Result:
    """Complete the job with a return value, which callers can read with :meth:`emq.Queue.result`.

    Args:
        value: text or bytes.

    Raises:
        MalformedPayload: the value is not text or bytes, or is too large.
    """

    __slots__ = ("value",)

    def __init__(self, value: str | bytes) -> None:
        if not isinstance(value, str | bytes):
            raise MalformedPayload(f"a result must be text or bytes, not {type(value).__name__}")
        if (
            len(value) > VALUE_BYTES
            or len(body := value.encode() if isinstance(value, str) else value) > VALUE_BYTES
        ):
            raise MalformedPayload(
                f"a result must be at most {VALUE_BYTES >> 20} MiB: store larger data elsewhere"
            )
        self.value: bytes = body

    def __repr__(self) -> str:
        return f"<Result of {len(self.value):,} bytes>"


class _DetailedBytes(bytes):
    details: bytes


def with_details(result: bytes, details: bytes | None = None) -> bytes:
    """Return the bytes of a result with its details attached, if it has any; see `emq.app.details`.

    The server stores the details in a field of their own, so a reader that does not know them gets only the result.
    """
    if not details:
        return result
    detailed = _DetailedBytes(result)
    detailed.details = details
    return detailed


def details_in(result: bytes) -> bytes:
    """Return the details that `with_details` attached to a result, or empty bytes."""
    return result.details if type(result) is _DetailedBytes else b""


def _require_valid_delay(delay_ms: int | timedelta) -> int:
    """Validate ``delay_ms`` early: a value that the server rejects would leave the job unsettled."""
    delay_ms = as_ms(delay_ms, "delay_ms")
    if type(delay_ms) is not int or not 0 <= delay_ms < 10**15:
        raise ValueError(f"delay_ms must be an integer of at least 0 and below 10**15, not {delay_ms!r:.40}")
    return delay_ms


class Again(Picklable):
    """Retry the job later. A handler raises this exception; a ``batch`` handler returns it for individual jobs.

    Args:
        delay: the time until the retry, as a ``timedelta`` or 0. A negative one counts as 0. The default is the
            job's backoff.
        delay_ms: the same in milliseconds, instead of ``delay``.
        error: stored on the job as ``last_error``. The default also names the exception that caused this one, if any.
        traceback: stored with the error. If another exception caused this one, the default is that exception's
            traceback.

    The worker's ``max_attempts`` still applies: after the last attempt, the job becomes a dead letter.

    Raises:
        MalformedArgument: ``delay`` is a number other than 0.
    """

    def __init__(
        self,
        delay: Span | None = None,
        *,
        delay_ms: Milliseconds | None = None,
        error: str = _NO_ERROR_GIVEN,
        traceback: str = "",
    ) -> None:
        super().__init__(error)
        self.delay_ms: int | None = None
        if delay is not None or delay_ms is not None:
            self.delay_ms = _require_valid_delay(
                remaining(one_duration(delay, delay_ms, "Again", "delay_ms"))
            )
        self.error = error
        self.traceback = traceback


WAIT_FOR_WORKER = timedelta(hours=1)


class Unrunnable(Again):
    """This worker cannot run the job, but another may be able to, as during a rolling deploy.

    The job is postponed without using up an attempt, for longer each time.

    Args:
        error: why this worker cannot run the job.
        wait_ms: the job becomes a dead letter once it has been postponed for this long in total.
    """

    def __init__(self, error: str, wait_ms: int | timedelta = WAIT_FOR_WORKER) -> None:
        super().__init__(error=error)
        self.wait_ms: int = _require_valid_delay(wait_ms)


class Later(Picklable):
    """Postpone the job without using up an attempt.

    The job's token becomes invalid, and its lane serves the next job immediately. A handler raises this exception; a
    ``batch`` handler returns it for individual jobs.

    Args:
        delay: the time until the job can be claimed again, as a ``timedelta`` or 0. A negative one counts as 0.
        delay_ms: the same in milliseconds, instead of ``delay``.

    Raises:
        MalformedArgument: the delay is missing, or ``delay`` is a number other than 0.
    """

    @overload
    def __init__(self, delay: Span) -> None: ...
    @overload
    def __init__(self, *, delay_ms: Milliseconds) -> None: ...
    def __init__(self, delay: Span | None = None, *, delay_ms: Milliseconds | None = None) -> None:
        self.delay_ms: int = _require_valid_delay(
            remaining(one_duration(delay, delay_ms, "Later", "delay_ms"))
        )
        super().__init__(f"asked to wait {self.delay_ms} ms")


class Dead(Picklable):
    """Fail the job permanently. The job becomes a dead letter, stored with ``error`` and ``traceback``."""

    def __init__(self, error: str, *, traceback: str = "") -> None:
        super().__init__(error)
        self.error = error
        self.traceback = traceback


Outcome: TypeAlias = Literal[Done.DONE] | Result | Again | Later | Dead


_STRONGEST_LAST = (Later, Again, Dead, LeaseLost)


def ungrouped(error: BaseException) -> BaseException:
    """Return what a handler meant by an exception, which ``asyncio.TaskGroup`` may have put in a group.

    A group that has only outcomes means the strongest of them, or among equals the one with the longest delay.
    """
    errors = [*_errors_in(error)]
    if not all(isinstance(each, _STRONGEST_LAST) for each in errors):
        return error
    return max(errors, key=_strength)


def _strength(outcome: BaseException) -> tuple[int, int]:
    rank = next(rank for rank, kind in enumerate(_STRONGEST_LAST) if isinstance(outcome, kind))
    return rank, (outcome.delay_ms or 0) if isinstance(outcome, Again | Later) else 0


def _errors_in(error: BaseException) -> Iterator[BaseException]:
    if isinstance(error, BaseExceptionGroup):
        for each in error.exceptions:
            yield from _errors_in(each)
    else:
        yield error


def cause_of(error: BaseException) -> BaseException | None:
    """Return the exception that a traceback shows before ``error``, if any."""
    return error.__cause__ if error.__suppress_context__ else error.__context__


def error_text(outcome: Again | Dead) -> str:
    """Return the error that a handler gave. If it gave none, name the exception that caused its outcome."""
    cause = cause_of(outcome) if outcome.error == _NO_ERROR_GIVEN else None
    return str(outcome.error) if cause is None else f"{outcome.error}: {described(cause)}"


def described(error: BaseException) -> str:
    """Describe ``error`` in one line that is short enough to store on a job. A group's errors come first."""
    if isinstance(error, BaseExceptionGroup):
        errors = "; ".join(dict.fromkeys(map(described, _errors_in(error))))
        return shortened(f"{errors} (in {type(error).__name__}: {' '.join(error.message.split())})")
    try:
        words = " ".join(str(error).split(maxsplit=ERROR_CHARS)[:ERROR_CHARS])
    except Exception:  # the exception's __str__ raised an error
        words = ""
    return shortened(f"{type(error).__name__}: {words}" if words else type(error).__name__)


def format_traceback(error: BaseException) -> str:
    """Format a traceback with at most 20 frames for each exception."""
    return "".join(traceback.format_exception(error, limit=-20))


def shortened(error: str) -> str:
    """Return ``error`` as valid UTF-8, cut to 1,000 characters with an ellipsis."""
    return ellipsize(str(error), ERROR_CHARS).encode("utf-8", "backslashreplace").decode("utf-8")
