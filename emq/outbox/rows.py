"""The rows of an outbox table, and how a job is stored in one."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import asdict, replace
from typing import Any, NamedTuple

from ..errors import MalformedArgument
from ..ids import unix_ms
from ..queue.flows import Child, Flow, check_flow
from ..queue.outgoing import Outgoing
from ..queue.send_options import SendOptions
from ..queue.validation import encode_payload

TABLE_NAME = "emq_outbox"

KEPT = ""
"""The ``error`` of a row whose job the queue has accepted and given a receipt. It stays if the server loses the job.
The table's migration belongs to the user, so this has no column."""

BATCH_ROWS = 1_000

RESEND_AFTER_MS = 30_000
"""A sent row is first due after this time. If it has no receipt, or emq 0.5.0 takes it, it is then sent again."""

RESEND_UNTIL_MS = 240_000
"""After this time, such a row is only deleted, because its job may have finished and its id been forgotten."""

KEPT_ID_MS = 300_000
"""Workers with an outbox keep the ids of completed jobs for at least this long. The minute beyond `RESEND_UNTIL_MS`
allows for slow requests and for differences between the workers' clocks."""

LARGE_BYTES = 8_192
"""Rows above this size are read one by one, so that a batch of rows needs a bounded amount of memory."""

_NO_OPTIONS = SendOptions()


class Row(NamedTuple):
    """A row as it is read. Times are in Unix milliseconds.

    Attributes:
        sent_ms: when the send that succeeded began, unless the server has lost the job since.
        error: why the row could not be sent, or `KEPT`.
        payload, options: the job, if it has been read. ``options`` is JSON, or empty.
    """

    id: int
    job_id: str
    queue: str
    created_ms: int
    sent_ms: int | None
    error: str | None
    payload: str | None = None
    options: str | None = None

    @property
    def is_kept(self) -> bool:
        """Whether the row was sent and given a receipt."""
        return self.error == KEPT and self.sent_ms is not None

    @property
    def is_restored(self) -> bool:
        """Whether the row waits to be sent again, because the server has lost its job."""
        return self.error == KEPT and self.sent_ms is None

    def job(self, now_ms: int) -> Outgoing:
        """Return the row's job. A delay, and the ``ttl`` of a restored job, count from the call of ``enqueue``."""
        if not self.options:
            return Outgoing(self.queue, self.job_id, self.payload or "", _NO_OPTIONS)
        fields = json.loads(self.options)
        children, options = _nest(fields.pop("children", [])), SendOptions(**fields)
        age_ms = max(0, now_ms - self.created_ms)
        if options.delay_ms:
            options = replace(options, delay_ms=max(0, options.delay_ms - age_ms))
        if options.ttl_ms and self.is_restored:
            options = _with_key_aged(options, options.ttl_ms, age_ms)
        return Outgoing(self.queue, self.job_id, self.payload or "", options, children)


HEAD_COLUMNS = Row._fields[:-2]
JOB_COLUMNS = Row._fields[-2:]


def new_row(job: Outgoing) -> dict[str, Any]:
    """Return the values to insert for a job.

    Raises:
        MalformedArgument, MalformedPayload: the queue would refuse the job.
    """
    fields = {} if job.options == _NO_OPTIONS else asdict(replace(job.options, id=None))
    if job.children:
        if refusal := check_flow(Flow((job.id, job.payload), job.children), job.queue):
            raise MalformedArgument(refusal.message)
        fields["children"] = _flatten(job.children)
    fields = {name: value for name, value in fields.items() if value is not None}
    options = json.dumps(fields, separators=(",", ":")) if fields else ""
    return {
        "job_id": job.id,
        "queue": job.queue,
        "payload": job.payload,
        "options": options,
        "size": len(encode_payload(job.payload)) + len(options),
        "created_ms": unix_ms(),
        "due_ms": 0,
    }


def _with_key_aged(options: SendOptions, ttl_ms: int, age_ms: int) -> SendOptions:
    """Keep a key for the rest of its ``ttl``. That is rounded down, because only equal ones can share a request."""
    left_ms = ttl_ms - age_ms
    left_ms -= left_ms % max(1, ttl_ms // 50)
    return replace(options, ttl_ms=left_ms) if left_ms > 0 else replace(options, key=None, ttl_ms=None)


def _flatten(children: Sequence[Any]) -> list[list[Any]]:
    """List a flow's descendants, each with the index of its parent, because JSON cannot nest deeply enough."""
    entries = [(child, -1) for child in children]
    for index, (child, _) in enumerate(entries):  # the loop also visits the entries that it appends
        entries += [(grandchild, index) for grandchild in child.children]
    return [[parent, *child.job, child.queue, child.on_death, child.group] for child, parent in entries]


def _nest(entries: Sequence[Sequence[Any]]) -> list[Child]:
    children: list[list[Child]] = [[] for _ in range(len(entries) + 1)]  # the last is the root's
    for index, (parent, id, payload, queue, on_death, lane) in enumerate(entries):
        children[parent].append(Child((id, payload), children[index], queue, on_death, group=lane))
    return children[-1]
