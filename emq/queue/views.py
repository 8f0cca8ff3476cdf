"""Values returned when inspecting a queue: states, ages, rates, lanes and dead letters."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Any

from ..ids import is_valid, parse
from ..support.digits import read_number
from .calls import read_arguments
from .dead_letter_log import task_name
from .lane_names import read_name


class State(StrEnum):
    """The state of a job, based on which of the queue's sets contains the job.

    A job waiting in a lane is ``PENDING``.
    """

    PENDING = "pending"
    ACTIVE = "active"
    SCHEDULED = "scheduled"
    DEAD = "dead"
    AWAITING_CHILDREN = "awaiting_children"
    COMPLETED = "completed"
    """The job was completed, and its id is still reserved."""
    CANCELLED = "cancelled"
    """The job was cancelled, and its id is still reserved."""
    UNKNOWN = "unknown"
    """The job is orphaned: it is stored, but is not in any state's set."""
    ABSENT = "absent"
    """The job never existed, was removed, or ended more than ``remember_ms`` ago."""


@dataclass(frozen=True, slots=True)
class Ages:
    """The age of the oldest job in each state, in milliseconds since its id was minted.

    The age is ``None`` for a state that has no jobs.

    Only the first 1,000 active jobs by deadline and the first 1,000 scheduled jobs by due time are examined. Likewise,
    only the first 1,000 lanes in the round-robin ring and the first 1,000 rate-limited lanes are examined.

    Attributes:
        overdue: how long ago the earliest scheduled job was due; ``None`` if no job is due.
        lapsed: how long ago the earliest lease expired; ``None`` if no lease has expired.
    """

    pending: int | None
    in_lanes: int | None
    active: int | None
    scheduled: int | None
    dead: int | None
    overdue: int | None
    lapsed: int | None
    parents: int | None = None


@dataclass(frozen=True, slots=True)
class Throughput:
    """Jobs completed and dead-lettered per second, measured over ``seconds``."""

    completed: float
    failed: float
    seconds: float


@dataclass(frozen=True, slots=True)
class Rate:
    """A rate limit: at most ``jobs`` claims in any ``per_ms`` milliseconds."""

    jobs: int
    per_ms: int


def rate_of(kept: bytes | None) -> Rate | None:
    """Parse a stored rate limit, which has the form 'jobs ms'."""
    jobs, _, per_ms = map(read_number, (kept or b"").partition(b" "))
    return None if jobs is None or per_ms is None else Rate(jobs, per_ms)


@dataclass(frozen=True, slots=True)
class LaneRow:
    """A lane that has jobs, has a limit or is paused.

    Attributes:
        group: the lane's group id.
        depth: the number of waiting jobs.
        in_flight: the number of active jobs.
        limit: the maximum number of active jobs, or ``None``.
        weight: the number of jobs per turn.
        ordered: whether later jobs wait for an earlier job's retries.
        name: the lane's name, or ``None`` if no job with that name was found.
    """

    group: str
    depth: int
    in_flight: int
    limit: int | None
    rate: Rate | None
    weight: int
    paused: bool
    ordered: bool = False
    name: str | None = None


@dataclass(frozen=True, slots=True)
class Failure:
    """One failed attempt in a job's history.

    Attributes:
        at_ms: when it failed, in Unix milliseconds by the server's clock.
        token: the fencing token of that attempt.
        reason: the first 200 bytes of its error.
    """

    at_ms: int
    token: int
    reason: str


@dataclass(frozen=True, slots=True)
class JobRow:
    """A job, as listed by :meth:`emq.Admin.browse`.

    Attributes:
        id: the JOB id.
        payload: its payload; empty if the job was deleted while the page was being read.
        group: its lane, if it has one.
        claims: the number of times the job was claimed.
        minted_ms: when its id was minted, in Unix milliseconds.
        due_ms: the due time of a scheduled job, or the lease deadline of an active one.
        reason: the error of its last failure, if any.
    """

    id: str
    payload: bytes = field(repr=False)
    group: str | None
    claims: int
    minted_ms: int
    due_ms: int | None
    reason: str


def job_row(id: str, fields: Sequence[bytes | None], due_ms: int | None) -> JobRow:
    """Build a :class:`JobRow` from the values of ``JOB_ROW_FIELDS``."""
    payload, group, claims, reason = fields
    return JobRow(
        id=id,
        payload=payload or b"",
        group=_text(group or b"") or None,
        claims=read_number(claims) or 0,
        minted_ms=parse(id).unix_ms,
        due_ms=due_ms,
        reason=_text(reason or b""),
    )


JOB_ROW_FIELDS = ("payload", "group", "attempts", "last_error")
"""The fields of a job's hash that :func:`job_row` reads."""


@dataclass(frozen=True, slots=True)
class DeadLetter:
    """A job that failed permanently.

    Attributes:
        id: the JOB id.
        payload: the bytes it was enqueued with.
        group: the group id of the lane it came from, if any.
        reason: the error of its last failure.
        claims: the number of times the job was claimed.
        stalled: the number of times the job's lease expired.
        minted_ms: when its id was minted, in Unix milliseconds.
        died_ms: when the job was dead-lettered, in Unix milliseconds; ``None`` if another client, such as EchoMQ,
            dead-lettered it.
        history: the job's most recent failures (up to ten), oldest first.
        traceback: up to 4,000 characters of its last failure's traceback, if there was one.
    """

    id: str
    payload: bytes = field(repr=False)
    group: str | None
    reason: str
    claims: int
    stalled: int
    minted_ms: int
    died_ms: int | None
    history: tuple[Failure, ...]
    traceback: str = ""

    @property
    def lane(self) -> str | None:
        """The name of the job's lane, its group id if the name is unknown, or ``None`` if the job has no lane."""
        return read_name(self.group, self.payload) or self.group

    @property
    def task_name(self) -> str | None:
        """The name of the task that the job calls, or ``None`` if its payload is not a task call."""
        return task_name(self.payload)

    @property
    def arguments(self) -> dict[str, Any] | None:
        """The call's arguments by name, as JSON values, or ``None`` if the payload is not a task call.

        The call of a Django task has the two keys ``args`` and ``kwargs``.
        """
        return read_arguments(self.payload)


DEAD_FIELDS = (*JOB_ROW_FIELDS, "spent", "lapses", "stalled", "dead_at", "history", "traceback")
"""The fields of a job's hash that :func:`dead_letter` reads."""


def dead_letter(id: str, row: Mapping[str, bytes]) -> DeadLetter:
    """Build a :class:`DeadLetter` from the fields of a job's hash."""
    group = _text(row.get("group", b""))
    # emq sets `spent` to `attempts` when it records a failure, and other clients do not. If the two differ, another
    # client dead-lettered the job. The stored traceback is then from an earlier failure, so it is omitted.
    traceback_is_current = row.get("spent") == row.get("attempts")
    return DeadLetter(
        id=id,
        payload=row.get("payload", b""),
        group=group or None,
        reason=_text(row.get("last_error", b"")),
        claims=read_number(row.get("attempts")) or 0,
        # EchoMQ counts expired leases in `stalled`.
        stalled=(read_number(row.get("lapses")) or 0) + (read_number(row.get("stalled")) or 0),
        minted_ms=parse(id).unix_ms if is_valid(id) else 0,
        # Only emq writes `dead_at`. If another client dead-lettered the job, any stored value is from an earlier
        # failure, so it is omitted too.
        died_ms=read_number(row.get("dead_at")) if row.get("spent") == row.get("attempts") else None,
        history=history(row.get("history", b"")),
        traceback=_text(row.get("traceback", b"")) if traceback_is_current else "",
    )


def history(lines: bytes) -> tuple[Failure, ...]:
    """Parse the ``history`` field of a job's hash."""
    failures = []
    for line in _text(lines).split("\n"):
        timestamp, _, rest = line.partition(" ")
        token, _, reason = rest.partition(" ")
        if (at_ms := read_number(timestamp)) is not None and (claim := read_number(token)) is not None:
            failures.append(Failure(at_ms, claim, reason))
    return tuple(failures)


def _text(value: bytes) -> str:
    return value.decode(errors="replace")
