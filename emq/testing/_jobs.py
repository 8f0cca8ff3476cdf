"""Jobs for calling a handler directly, without a server."""

from __future__ import annotations

import json
from collections.abc import Coroutine, Mapping, Sequence
from dataclasses import asdict
from datetime import datetime
from typing import Any, TypeVar
from zoneinfo import ZoneInfo

from .. import sync
from ..app.job import HeldJob, JobRecords
from ..app.lease import Lease
from ..errors import EmqError, MalformedArgument
from ..ids import mint
from ..queue.due_times import with_due_time
from ..queue.lane_names import Lane, resolve, with_name
from ..queue.queue import Queue
from ..queue.validation import encode_payload, to_unix_ms
from ..results import Children, Death, Result
from ..support.background import run_now
from ..support.clock import now
from ..support.facts import with_fact
from ..support.trace_context import TASK_PREFIX
from ..worker.options import MAX_ATTEMPTS

T = TypeVar("T")

LEASE_S = 3_600.0


class LocalRecords(JobRecords):
    """Records what a handler stores for its job, so that a test can inspect it.

    Attributes:
        progressed: the values passed to ``job.progress``.
        lines: the lines passed to ``job.log``.
        kept: the latest checkpoint.
    """

    def __init__(
        self,
        kept: bytes | None,
        children: Children,
        state: object = None,
        source: Queue | sync.Queue | None = None,
    ) -> None:
        self.progressed: list[str] = []
        self.lines: list[str] = []
        self.kept = kept
        self.state = state
        self._children = children
        self._source = source

    @property
    def queue(self) -> str:
        return "test" if self._source is None else self._source.name

    @property
    def source(self) -> Queue:
        if not isinstance(self._source, Queue):
            raise EmqError("an async task needs an async queue; pass held_job(source=emq_conn.queue(name))")
        return self._source

    @property
    def blocking_source(self) -> sync.Queue:
        if not isinstance(self._source, sync.Queue):
            raise EmqError("a def task needs a blocking queue; pass held_job(source=app.queue(name))")
        return self._source

    def run_blocking(self, coroutine: Coroutine[Any, Any, T]) -> T:
        return run_now(coroutine)

    async def progress(self, lease: Lease, value: str) -> None:
        lease.check()
        self.progressed.append(value)

    async def log(self, lease: Lease, line: str) -> None:
        lease.check()
        self.lines.append(line)

    async def checkpoint(self, lease: Lease, data: str | bytes) -> None:
        lease.check()
        self.kept = encode_payload(data)

    async def restore(self, lease: Lease) -> bytes | None:
        return self.kept

    async def children(self, lease: Lease) -> Children:
        return self._children


def held_job(
    payload: str | bytes = b"",
    *,
    id: str = "",
    attempt: int = 1,
    max_attempts: int = MAX_ATTEMPTS,
    group: Lane | None = None,
    checkpoint: bytes | None = None,
    children: Children | None = None,
    state: object = None,
    source: Queue | sync.Queue | None = None,
    results: Mapping[Any, Sequence[object]] | None = None,
    scheduled_at: datetime | None = None,
    death: Death | None = None,
) -> HeldJob:
    """Return a job for calling a handler directly, without a server.

    ``job.records`` is a `LocalRecords`, and ``job.lease.lose()`` simulates a lost lease.

    Args:
        group: the job's lane, by its name or its group id.
        checkpoint: what ``job.restore()`` returns.
        children: what ``job.children()`` returns.
        state: the value of ``job.state``.
        source: the value of ``job.source``, for a handler that enqueues follow-up jobs. A ``def`` task needs a
            blocking queue, such as ``app.queue(name)``.
        results: what ``job.results(task)`` returns for each task. This replaces ``payload`` and ``children``.
        scheduled_at: the value of ``job.scheduled_at``. It keeps its time zone if that is a ``ZoneInfo``.
        death: the value of ``job.death``, for an ``on_dead`` task.
    """
    if results is not None:
        payload, children = _children_with(results)
    if not isinstance(children, Children | None):
        raise MalformedArgument(
            "children must be an emq.results.Children; pass values as results={task: [...]}"
        )
    id = id or mint("JOB")
    lease = Lease(id, attempt, until=now() + LEASE_S, renew_at=now() + LEASE_S, on_lost=None)
    records = LocalRecords(checkpoint, children or Children({}, {}), state, source)
    group_id, name = (None, "") if group is None else resolve(group)
    # Only a task's payload can carry these, so an omitted payload becomes a call without arguments.
    if not payload and (name or scheduled_at or death):
        payload = '{"task":"","arguments":{}}'
    body = _with_facts(with_name(encode_payload(payload), name), scheduled_at, death)
    return HeldJob(id, body, attempt, attempt, group_id, lease, max_attempts, records)


def _with_facts(payload: bytes, scheduled_at: datetime | None, death: Death | None) -> bytes:
    if scheduled_at is None and death is None:
        return payload
    if not payload.startswith(TASK_PREFIX):
        raise MalformedArgument(
            "with scheduled_at or death, the payload must be omitted, or be a task's call"
        )
    call = payload.decode()
    if scheduled_at is not None:
        if not isinstance(scheduled_at, datetime):
            raise MalformedArgument(f"scheduled_at must be a datetime, not {scheduled_at!r:.60}")
        zone = scheduled_at.tzinfo.key if isinstance(scheduled_at.tzinfo, ZoneInfo) else ""
        call = with_due_time(call, to_unix_ms(scheduled_at), zone)
    return (call if death is None else with_fact(call, "death", asdict(death))).encode()


def _children_with(results: Mapping[Any, Sequence[object]]) -> tuple[str, Children]:
    """Return the payload and the children of a parent whose children have returned these values."""
    ids = {task.name: [mint("JOB") for _ in values] for task, values in results.items()}
    stored = {
        id: outcome.value if isinstance(outcome := task.returns.outcome(value), Result) else b""
        for task, values in results.items()
        for id, value in zip(ids[task.name], values, strict=True)
    }
    return json.dumps({"task": "", "arguments": {}, "children": ids}, separators=(",", ":")), Children(
        stored, {}
    )
