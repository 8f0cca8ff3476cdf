"""What batch verbs answer for each item, and what a handler answers for a job.

Verdicts belong to an enqueue, settlements to a completion; done, again, later and dead are a handler's.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum
from typing import Final, Literal, NamedTuple, Protocol, TypeAlias

from .errors import MalformedPayload, Picklable
from .limits import VALUE_BYTES, ellipsized

# Codes after which the very same command may succeed later: a server full, starting, failing over or busy.
_TRANSIENT = frozenset(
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


_BRIEF = 60


class Admission(Enum):
    """How an enqueue ended when the server did not refuse it; both mean that the job is in the queue."""

    ENQUEUED = "enqueued"
    DUPLICATE = "duplicate"

    def __str__(self) -> str:
        return self.value


class Settlement(Enum):
    """The result of completing or releasing a job. ``GONE``: it has no row. ``STALE``: the token is outdated."""

    COMPLETED = "completed"
    RELEASED = "released"
    GONE = "gone"
    STALE = "stale"

    def __str__(self) -> str:
        return self.value


class Requeued(Enum):
    """How the requeue of one dead job ended."""

    REQUEUED = "requeued"
    GONE = "gone"
    NOT_DEAD = "not dead"

    def __str__(self) -> str:
        return self.value


def brief(payload: bytes) -> str:
    """The beginning of a payload, as a repr shows it."""
    return (
        repr(payload)
        if len(payload) <= _BRIEF
        else f"{payload[:_BRIEF]!r} and {len(payload) - _BRIEF:,} bytes more"
    )


class Claim(NamedTuple):
    """A job handed out under a lease.

    Attributes:
        id: the JOB id.
        payload: the bytes it was enqueued with.
        token: its fencing token, the number of this claim (1 for the first).
        group: the lane it belongs to, if any.
        uncounted: how many of its claims do not count as attempts: delayed, released, excused, or before a requeue.
    """

    id: str
    payload: bytes
    token: int
    group: str | None = None
    uncounted: int = 0

    def __repr__(self) -> str:
        return f"<Claim of {self.id}, token {self.token}: {brief(self.payload)}>"

    @property
    def attempt(self) -> int:
        """Which attempt this is, from 1; what ``max_attempts`` is compared with."""
        return self.token - self.uncounted


class Suspect(Claim):
    """The claim of a job that may be crashing workers. ``strikes`` is the number of its leases that expired."""

    strikes: int = 0


class Held(Protocol):
    """A job in somebody's hands: :class:`Claim`, and :class:`emq.HeldJob`."""

    @property
    def id(self) -> str: ...

    @property
    def token(self) -> int: ...


@dataclass(frozen=True, slots=True)
class Children:
    """What the children of a job came to, in the order of their ids.

    Attributes:
        results: JOB id -> what its handler returned as :class:`emq.Result`, empty where it did not.
        failures: JOB id -> why it died, of those without which their parent goes on.
    """

    results: Mapping[str, bytes]
    failures: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Counts:
    """How many jobs of a queue are in each state, and what became of the others.

    Attributes:
        pending: that wait outside of lanes.
        dropped: members that claims, promotions and reaps found without a row, and took out.
        in_lanes: that wait in lanes.
        parents: that wait for their children.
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
        """That can be claimed now, or once their lane lets them."""
        return self.pending + self.in_lanes


@dataclass(frozen=True, slots=True)
class Refused:
    """This item was refused and changed nothing; the others of its batch are not touched by that.

    Attributes:
        code: ``kind`` for an id that is not a well-formed JOB id, ``payload`` for a payload that is no text or bytes,
            ``size`` for one that is too long, ``children`` for a flow whose children cannot be, else the server's code
            (``OOM`` ...).
        message: a sentence, or the server's own words.
    """

    code: str
    message: str = ""

    @property
    def transient(self) -> bool:
        """Whether sending the same item again may succeed; ``False`` means that it never will by itself."""
        return self.code in _TRANSIENT

    def __str__(self) -> str:
        return f"refused:{self.code}"


ENQUEUED: Final = Admission.ENQUEUED
"""The job's row was written and the job waits."""

DUPLICATE: Final = Admission.DUPLICATE
"""The row already existed, in whatever state; nothing was written."""

Verdict: TypeAlias = Admission | Refused


class KeyVerdict(NamedTuple):
    """What became of a job with a natural key, and whose key it is: ``verdict, holder = await queue.enqueue(…)``.

    Attributes:
        verdict: ``ENQUEUED``, or ``DUPLICATE`` where another job has the key, or this one was enqueued before; in a
            burst also ``Refused``.
        holder: the JOB id of the job that has the key; empty where it was refused.
    """

    verdict: Verdict
    holder: str


ERROR_CHARS = 1_000


class Done(Enum):
    """The one value that says: the job is finished."""

    DONE = "done"

    def __str__(self) -> str:
        return self.value


DONE: Literal[Done.DONE] = Done.DONE
"""The job is finished and leaves the queue."""


class Result:
    """The job is finished, and this came of it: a handler returns it for whoever asks, see :meth:`emq.Queue.result`.

    Args:
        value: text or bytes.

    Raises:
        MalformedPayload: it is neither, or longer than a server takes.
    """

    __slots__ = ("value",)

    def __init__(self, value: str | bytes) -> None:
        if not isinstance(value, str | bytes):
            raise MalformedPayload(f"a result is text or bytes, not {type(value).__name__}")
        if (
            len(value) > VALUE_BYTES
            or len(body := value.encode() if isinstance(value, str) else value) > VALUE_BYTES
        ):
            raise MalformedPayload(
                f"a result must be at most {VALUE_BYTES >> 20} MiB: store larger data elsewhere"
            )
        self.value: bytes = body

    def __repr__(self) -> str:
        return f"<Result {brief(self.value)}>"


def _checked(delay_ms: int) -> int:
    """``delay_ms``, unless no server would take it: its job could not be settled."""
    if type(delay_ms) is not int or not 0 <= delay_ms < 10**15:
        raise ValueError(f"delay_ms is {delay_ms!r:.40}: give whole milliseconds, 0 or more")
    return delay_ms


class Again(Picklable):
    """Try the job again later: raised by a handler of one job, or a value in a ``batch`` handler's answer.

    Args:
        delay_ms: milliseconds until then, 0 or more; by default the worker's backoff decides.
        error: kept on the job as ``last_error``.
        traceback: kept beside it; what an exception says of itself if a handler raised this because of one.

    The worker's ``max_attempts`` holds all the same: the last attempt goes to the dead.
    """

    def __init__(
        self, delay_ms: int | None = None, *, error: str = "asked to try again", traceback: str = ""
    ) -> None:
        super().__init__(error)
        self.delay_ms: int | None = None if delay_ms is None else _checked(delay_ms)
        self.error = error
        self.traceback = traceback


class Later(Picklable):
    """Give the job back for a while: nothing failed, it only must wait, and this attempt does not count.

    Its token is spent and its lane serves the next job at once. Raised by a handler of one job, or a value in a
    ``batch`` handler's answer, as the other outcomes.

    Args:
        delay_ms: milliseconds until it can be claimed again, 0 or more.
    """

    def __init__(self, delay_ms: int) -> None:
        super().__init__(f"asked to wait {delay_ms} ms")
        self.delay_ms: int = _checked(delay_ms)


class Dead(Picklable):
    """Never try the job again: it goes to the dead, where an operator finds it with ``error`` and ``traceback``."""

    def __init__(self, error: str, *, traceback: str = "") -> None:
        super().__init__(error)
        self.error = error
        self.traceback = traceback


Outcome: TypeAlias = Literal[Done.DONE] | Result | Again | Later | Dead


def described(error: BaseException) -> str:
    """One line that tells ``error``, short enough to keep on a job."""
    try:
        words = " ".join(str(error).split(maxsplit=ERROR_CHARS)[:ERROR_CHARS])
    except Exception:  # its own __str__ fails
        words = ""
    return shortened(f"{type(error).__name__}: {words}" if words else type(error).__name__)


def shortened(error: str) -> str:
    """Return ``error`` as valid UTF-8, cut to 1,000 characters with an ellipsis."""
    return ellipsized(str(error), ERROR_CHARS).encode("utf-8", "backslashreplace").decode("utf-8")
