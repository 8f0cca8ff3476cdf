"""The job that a task receives in a child process. Its methods ask the worker, which holds the real job.

A request is `REQUEST_PREFIX` and the name of a method on one line, followed by its argument. The reply is a JSON
array of a value and an error. Bytes travel in it as text, with one character for each byte.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Coroutine
from typing import Any, NamedTuple, NoReturn, TypeVar

from ... import errors
from ...app.job import HeldJob, JobRecords
from ...app.lease import Lease
from ...errors import EmqError, LeaseLost, ServerRefused
from ...limits import note
from ...queue.validation import encode_payload
from ...results import Children, details_in, with_details
from ...support.background import run_now
from ...support.clock import now

T = TypeVar("T")

REQUEST_PREFIX = b"?"
"""No outcome starts with this, because an outcome starts with a JSON array."""

_BYTES = "latin-1"
_NO_SOURCE = "a task with process=True has no job.source; use app.queue(job.queue)"


class JobFields(NamedTuple):
    """What a child needs to know of a job besides its payload. JSON can hold it."""

    id: str
    token: int
    attempt: int
    group: str | None
    max_attempts: int
    queue: str
    zones: dict[str, str]
    lease_until: float

    @classmethod
    def of(cls, job: HeldJob) -> JobFields:
        """Describe a job that the worker holds."""
        zones = {name: zone} if (zone := job.records.zones.get(name := job.task_name or "")) else {}
        return cls(
            job.id, job.token, job.attempt, job.group, job.max_attempts, job.queue, zones, job.lease.until
        )


async def answer(job: HeldJob, request: bytes) -> bytes:
    """In the worker, carry out a child's request, and return the reply."""
    method, _, argument = request.removeprefix(REQUEST_PREFIX).partition(b"\n")
    value: object = None
    try:
        match method:
            case b"progress":
                await job.progress(argument.decode(errors="replace"))
            case b"log":
                await job.log(argument.decode(errors="replace"))
            case b"checkpoint":
                await job.checkpoint(argument)
            case b"restore":
                value = None if (data := await job.restore()) is None else data.decode(_BYTES)
            case b"children":
                children = await job.children()
                results = {
                    id: [result.decode(_BYTES), details_in(result).decode(_BYTES)]
                    for id, result in children.results.items()
                }
                value = [results, dict(children.failures)]
            case b"lease":
                value = job.lease.until if job.lease.held else 0.0
    except EmqError as error:
        arguments = [error.code, error.message] if isinstance(error, ServerRefused) else [str(error)]
        return json.dumps([None, [type(error).__name__, *arguments]]).encode()
    return json.dumps([value, None]).encode()


def read_answer(reply: bytes) -> Any:
    """In the child, return the value in a reply, or raise its error."""
    value, error = json.loads(reply)
    if error is not None:
        name, *arguments = error
        raise getattr(errors, name)(*arguments)
    return value


class WorkerRecords(JobRecords):
    """In the child, the records of one job.

    Args:
        exchange: sends a message to the worker, and returns its reply.
    """

    def __init__(self, fields: JobFields, exchange: Callable[[bytes], bytes]) -> None:
        self.zones = fields.zones
        self._fields = fields
        self._exchange = exchange
        self._lease = _ChildLease(fields, lambda: self._ask(b"lease"))
        self._lock = threading.Lock()
        self._is_closed = False

    def job(self, payload: bytes) -> HeldJob:
        """Return the job, given its payload."""
        id, token, attempt, group, max_attempts, *_ = self._fields
        return HeldJob(id, payload, token, attempt, group, self._lease, max_attempts, self)

    def close(self) -> None:
        """Refuse further requests. A thread that the task has left behind would otherwise disturb the next job."""
        with self._lock:
            self._is_closed = True
        self._lease.lose()

    @property
    def queue(self) -> str:
        return self._fields.queue

    @property
    def state(self) -> NoReturn:
        raise EmqError(
            "a task with process=True has no job.state, because the lifespan runs only in the worker"
        )

    @property
    def source(self) -> NoReturn:
        raise EmqError(_NO_SOURCE)

    @property
    def blocking_source(self) -> NoReturn:
        raise EmqError(_NO_SOURCE)

    def run_blocking(self, coroutine: Coroutine[Any, Any, T]) -> T:
        return run_now(coroutine)

    async def progress(self, lease: Lease, value: str) -> None:
        self._ask(b"progress", note(value))

    async def log(self, lease: Lease, line: str) -> None:
        self._ask(b"log", note(line))

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        self._ask(b"checkpoint", encode_payload(data))

    async def restore(self, lease: Lease) -> bytes | None:
        text: str | None = self._ask(b"restore")
        return None if text is None else text.encode(_BYTES)

    async def children(self, lease: Lease) -> Children:
        texts, failures = self._ask(b"children")
        results = {
            id: with_details(result.encode(_BYTES), details.encode(_BYTES))
            for id, (result, details) in texts.items()
        }
        return Children(results, failures)

    def _ask(self, method: bytes, argument: bytes = b"") -> Any:
        with self._lock:
            if self._is_closed:
                raise LeaseLost(f"the task of {self._fields.id} has ended; stop, and write nothing for it")
            return read_answer(self._exchange(REQUEST_PREFIX + method + b"\n" + argument))


class _ChildLease(Lease):
    """A copy of the worker's lease. Both processes have one clock, so it asks only once its deadline has passed."""

    __slots__ = ("_read_deadline",)

    def __init__(self, fields: JobFields, read_deadline: Callable[[], float]) -> None:
        super().__init__(fields.id, fields.token, fields.lease_until, fields.lease_until, on_lost=None)
        self._read_deadline = read_deadline

    @property
    def held(self) -> bool:
        if now() >= self._until and not self._is_lost:
            try:
                self._until = self._read_deadline()
            except LeaseLost:
                return False
        return not self._is_lost and now() < self._until
