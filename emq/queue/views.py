"""What an operator sees of a queue: states, ages, rates, dead letters. Values only."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from ..ids import is_valid, parse


class State(StrEnum):
    """Where a job is, by the set that holds it; a job that waits in a lane is pending as well."""

    PENDING = "pending"
    ACTIVE = "active"
    SCHEDULED = "scheduled"
    DEAD = "dead"
    AWAITING_CHILDREN = "awaiting_children"
    COMPLETED = "completed"
    """It was completed, and its id is still taken."""
    CANCELLED = "cancelled"
    """The same for a job that was cancelled."""
    UNKNOWN = "unknown"
    """It has a row and is in no set."""
    ABSENT = "absent"
    """It has no row: it was completed and is forgotten, or never was."""


@dataclass(frozen=True, slots=True)
class Ages:
    """How old the oldest job of each state is, milliseconds since its id was minted; ``None`` without one.

    Of jobs in flight and scheduled ones the first thousand are looked at, in the order of lease and due time;
    of lanes the first thousand of the rota, and of those that their rates hold back.

    Attributes:
        overdue: how long ago the first scheduled job was due; ``None`` when none is due.
        lapsed: how long ago the first lease in flight lapsed; ``None`` when all hold.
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
    """Jobs a second, between two looks at the counters."""

    completed: float
    failed: float
    seconds: float


@dataclass(frozen=True, slots=True)
class Rate:
    """No period of ``per_ms`` milliseconds sees more than ``jobs`` jobs handed out."""

    jobs: int
    per_ms: int


def rate_of(kept: bytes | None) -> Rate | None:
    """A rate as the queue keeps it, 'jobs ms'."""
    jobs, _, per_ms = (kept or b"").partition(b" ")
    return Rate(int(jobs), int(per_ms)) if jobs.isdigit() and per_ms.isdigit() else None


@dataclass(frozen=True, slots=True)
class LaneRow:
    """A lane that has work or is held back.

    Attributes:
        group: whose lane it is.
        depth: jobs that wait in it.
        in_flight: its jobs in the hands of workers.
        limit: how many of them there may be; ``None`` where there is no limit.
        weight: how many jobs it has a turn.
        ordered: whether later jobs wait for an earlier job's retries.
    """

    group: str
    depth: int
    in_flight: int
    limit: int | None
    rate: Rate | None
    weight: int
    paused: bool
    ordered: bool = False


@dataclass(frozen=True, slots=True)
class Failure:
    """One line of a job's history.

    Attributes:
        at_ms: when it failed, unix milliseconds by the server's clock.
        token: the claim that failed.
        reason: the first 200 bytes of what it said.
    """

    at_ms: int
    token: int
    reason: str


@dataclass(frozen=True, slots=True)
class JobRow:
    """A job on a page of those in one state.

    Attributes:
        id: the JOB id.
        payload: the bytes it was enqueued with; empty when the job went while it was looked at.
        group: its lane, if it has one.
        claims: how often it was claimed.
        minted_ms: when its id was minted, unix milliseconds.
        due_ms: when it is due, if it is scheduled; when its lease ends, if it is in flight.
        reason: what its last failure said; empty without one.
    """

    id: str
    payload: bytes = field(repr=False)
    group: str | None
    claims: int
    minted_ms: int
    due_ms: int | None
    reason: str


def job_row(id: str, fields: Sequence[bytes | None], due_ms: int | None) -> JobRow:
    """A job of the values of ``FIELDS``."""
    payload, group, claims, reason = fields
    return JobRow(
        id=id,
        payload=payload or b"",
        group=_text(group or b"") or None,
        claims=_number(claims) or 0,
        minted_ms=parse(id).unix_ms,
        due_ms=due_ms,
        reason=_text(reason or b""),
    )


FIELDS = ("payload", "group", "attempts", "last_error")
"""What :class:`JobRow` shows of a row."""


@dataclass(frozen=True, slots=True)
class DeadLetter:
    """A job that was set aside.

    Attributes:
        id: the JOB id.
        payload: the bytes it was enqueued with.
        group: the lane it came from, if any.
        reason: what its last failure said.
        claims: how often it was claimed.
        stalled: how many of its leases lapsed.
        minted_ms: when its id was minted, unix milliseconds.
        died_ms: when it died; ``None`` for a job that a foreign client buried.
        history: its last failures, oldest first, at most ten.
        traceback: where its last failure happened, up to 4,000 characters; empty where nothing told.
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


DEAD_FIELDS = (*FIELDS, "spent", "lapses", "stalled", "dead_at", "history", "traceback")
"""The fields of a row that :func:`dead_letter` reads."""


def dead_letter(id: str, row: Mapping[str, bytes]) -> DeadLetter:
    """A dead letter of its row."""
    group = _text(row.get("group", b""))
    # A foreign client that buries a job leaves the traceback of a failure before.
    told_last = row.get("spent") == row.get("attempts")
    return DeadLetter(
        id=id,
        payload=row.get("payload", b""),
        group=group or None,
        reason=_text(row.get("last_error", b"")),
        claims=_number(row.get("attempts")) or 0,
        # EchoMQ's sweep counts in a field of its own, as emq did before.
        stalled=(_number(row.get("lapses")) or 0) + (_number(row.get("stalled")) or 0),
        minted_ms=parse(id).unix_ms if is_valid(id) else 0,
        # Of another death, where EchoMQ let the job live again since.
        died_ms=_number(row.get("dead_at")) if row.get("spent") == row.get("attempts") else None,
        history=history(row.get("history", b"")),
        traceback=_text(row.get("traceback", b"")) if told_last else "",
    )


def history(lines: bytes) -> tuple[Failure, ...]:
    """The failures that a row remembers."""
    found = []
    for line in _text(lines).split("\n"):
        at, _, rest = line.partition(" ")
        token, _, reason = rest.partition(" ")
        if at.isdigit() and token.isdigit():
            found.append(Failure(int(at), int(token), reason))
    return tuple(found)


def _text(value: bytes) -> str:
    return value.decode(errors="replace")


def _number(value: bytes | None) -> int | None:
    return int(value) if value is not None and value.isdigit() else None
