"""What is stored about a Django task's attempts.

No extra keys are needed. Until the job completes, the record is its checkpoint, which only the current lease holder
can write. Completing the job deletes its row, so the record, the call and the return value then become its result.
"""

from __future__ import annotations

import json
import traceback
from dataclasses import dataclass, field
from typing import Any

from ..app.arguments import parse_payload
from ..keys import Keyspace
from ..limits import ellipsize
from ..queue.queue import Queue
from ..queue.settling import is_lingering
from ..queue.views import history
from ..results import Dead
from ..support.digits import read_number
from .calls import Call

TRACEBACK_CHARS = 20_000
TRACEBACKS_KEPT = 10
"""Earlier attempts keep only their exception class, so that many retries cannot grow a record without limit."""

_TIMEOUT_PATH = "builtins.TimeoutError"

_ROW_FIELDS = (
    "state",
    "attempts",
    "payload",
    "checkpoint",
    "progress",
    "result",
    "linger",
    "history",
    "last_error",
    "dead_at",
)


@dataclass(frozen=True, slots=True)
class Error:
    """The fields of Django's ``TaskError``."""

    exception_class_path: str
    traceback: str

    @classmethod
    def raised(cls, error: BaseException) -> Error:
        """Describe an exception that the task raised."""
        text = ellipsize("".join(traceback.format_exception(error, limit=-20)), TRACEBACK_CHARS)
        return cls(f"{type(error).__module__}.{type(error).__qualname__}", text)

    @classmethod
    def from_reason(cls, reason: str) -> Error:
        """Describe a failure that only the queue recorded, such as a timeout or a crashed worker."""
        is_timeout = reason.startswith("the handler took longer than")
        return cls(_TIMEOUT_PATH if is_timeout else "emq.errors.Died", reason)

    @property
    def is_timeout(self) -> bool:
        """Whether the exception is a ``TimeoutError``."""
        return self.exception_class_path == _TIMEOUT_PATH


@dataclass(slots=True)
class Attempt:
    """One run of a task. ``token`` is the fencing token of its claim."""

    token: int
    worker_id: str
    started_ms: int
    error: Error | None = None


@dataclass(slots=True)
class Record:
    """A call of a task and what has happened to it so far.

    Attributes:
        task: the task's module path.
        status: the name of a ``TaskResultStatus``.
        progress: the last value passed to `report_progress`, as JSON.
        queue_error: why the job became a dead letter, if that was not the error of its last attempt.
    """

    task: str
    call: Call
    status: str = "READY"
    attempts: list[Attempt] = field(default_factory=list)
    finished_ms: int | None = None
    return_value: Any = None
    progress: str | None = None
    queue_error: Error | None = None

    @property
    def errors(self) -> list[Error]:
        """The errors of all attempts, oldest first."""
        errors = [attempt.error for attempt in self.attempts if attempt.error is not None]
        return errors if self.queue_error is None else [*errors, self.queue_error]

    def add_attempt(self, attempt: Attempt) -> None:
        """Record that an attempt has started."""
        self.status = "RUNNING"
        self.attempts.append(attempt)
        for earlier in self.attempts[:-TRACEBACKS_KEPT]:
            earlier.error = earlier.error and Error(earlier.error.exception_class_path, "")

    def to_checkpoint(self) -> str:
        """Encode what the job's row does not already hold."""
        return _dumps({"attempts": self.attempts})

    def to_result(self) -> str:
        """Encode the whole record of a task that has succeeded."""
        return _dumps(self)


async def load(queue: Queue, job_id: str) -> Record | None:
    """Return a job's record, or ``None`` if the job does not exist or is not a call of a Django task."""
    key = Keyspace(queue.name).job(job_id)
    values = await queue.conn.command("HMGET", key, *_ROW_FIELDS)
    row = {name: value for name, value in zip(_ROW_FIELDS, values, strict=True) if value is not None}
    if await is_lingering(queue.conn, key, row.get("linger")):
        return None
    try:
        return _from_result(row["result"]) if "result" in row else _from_row(row)
    except (Dead, LookupError, TypeError, ValueError):
        return None


def of_unsent(payload: str) -> Record | None:
    """Return the record of a job that is still in the outbox, or ``None`` if it is not a call of a Django task."""
    try:
        return _from_row({"payload": payload.encode(), "state": b"pending"})
    except (Dead, LookupError, TypeError, ValueError):
        return None


def _from_result(result: bytes) -> Record:
    fields = json.loads(result)
    return Record(**{**fields, "call": Call(**fields["call"]), "attempts": _read_attempts(fields)})


def _from_row(row: dict[str, bytes]) -> Record:
    task, arguments, _ = parse_payload(row["payload"])
    call: Any = arguments["call"]
    record = Record(task, Call(**call))
    if "checkpoint" in row:
        record.attempts = _read_attempts(json.loads(row["checkpoint"]))
    if "progress" in row:
        record.progress = row["progress"].decode()
    reasons = {failure.token: failure.reason for failure in history(row.get("history", b""))}
    for attempt in record.attempts:
        if attempt.error is None and attempt.token in reasons:
            attempt.error = Error.from_reason(reasons[attempt.token])
    # A claim alone does not start a task: the job may be prefetched, or the worker may not know the task.
    has_started = bool(record.attempts) and record.attempts[-1].token == read_number(row.get("attempts"))
    if row["state"] == b"active" and has_started:
        record.status = "RUNNING"
    elif row["state"] == b"dead":
        record.status, record.finished_ms = "FAILED", read_number(row.get("dead_at"))
        if not (has_started and record.attempts[-1].error):
            record.queue_error = Error.from_reason(row.get("last_error", b"").decode(errors="replace"))
    return record


def _read_attempts(fields: dict[str, Any]) -> list[Attempt]:
    return [
        Attempt(**{**attempt, "error": attempt["error"] and Error(**attempt["error"])})
        for attempt in fields["attempts"]
    ]


def _fields_of(record: Any) -> dict[str, Any]:
    """Like ``dataclasses.asdict``, which is slow because it copies every value."""
    return {name: getattr(record, name) for name in record.__slots__}


_dumps = json.JSONEncoder(separators=(",", ":"), default=_fields_of).encode
