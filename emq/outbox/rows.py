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
"""The value of ``error`` in a kept row, which is one whose job the queue has accepted and given a receipt.

If the server later loses the job, the row's ``sent_ms`` is cleared, but its ``error`` keeps this value. The ``error``
column is reused for this purpose because emq cannot add a column: the table's migrations belong to the user's
application.
"""

BATCH_ROWS = 1_000

RESEND_AFTER_MS = 30_000
"""The time from sending a row until a relay first checks it. If the row has no receipt, the relay then sends it a
second time.
"""

RESEND_UNTIL_MS = 240_000
"""If a row has no receipt, and was sent longer ago than this, it is deleted instead of being sent again. Its job may
have finished and the server may have forgotten its id, so a resend could run the job twice.
"""

KEPT_ID_MS = 300_000
"""Workers with an outbox make the server remember a completed job's id for at least this long, so that a resent row is
recognized as a duplicate. The time is a minute longer than `RESEND_UNTIL_MS`, to allow for slow requests and for
differences between the workers' clocks.
"""

LARGE_BYTES = 8_192
"""If a row's payload and options together exceed this size, they are not read with the batch, but in a separate query.
This bounds the memory that a batch of rows needs.
"""

_NO_OPTIONS = SendOptions()


class Row(NamedTuple):
    """A row that has been read from the outbox table. Times are in Unix milliseconds.

    Attributes:
        sent_ms: when the successful send of the row began. It is ``None`` if the row has not been sent, or if the
            server has lost its job since.
        error: why the row could not be sent, or `KEPT`.
        payload, options: the job's payload and options, or ``None`` if they have not been read. ``options`` is JSON,
            or empty if there are none.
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
        """Return the row's job, ready to be sent.

        A job's delay counts from the call of ``enqueue``, so the row's age is subtracted from the delay. If the job is
        being sent again because the server lost it, the time since it became due is subtracted from its ``ttl``.
        """
        if not self.options:
            return Outgoing(self.queue, self.job_id, self.payload or "", _NO_OPTIONS)
        fields = json.loads(self.options)
        children, options = _nest(fields.pop("children", [])), SendOptions(**fields)
        age_ms = max(0, now_ms - self.created_ms)
        due_ms = max(self.created_ms + (options.delay_ms or 0), options.at_ms or 0)
        if options.delay_ms:
            options = replace(options, delay_ms=max(0, options.delay_ms - age_ms))
        if options.ttl_ms and self.is_restored and now_ms > due_ms:
            options = _with_key_aged(options, options.ttl_ms, now_ms - due_ms)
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
    """Return the options with ``ttl`` reduced by ``age_ms``. If no time is left, remove the deduplication key.

    The remaining time is rounded down to a multiple of a fiftieth of the ``ttl``. Jobs can share a request only if
    their ``ttl`` is equal, so without rounding, almost every job would need a request of its own.
    """
    left_ms = ttl_ms - age_ms
    left_ms -= left_ms % max(1, ttl_ms // 50)
    return replace(options, ttl_ms=left_ms) if left_ms > 0 else replace(options, key=None, ttl_ms=None)


def _flatten(children: Sequence[Any]) -> list[list[Any]]:
    """List a flow's descendants, each with the index of its parent.

    The list is flat because a flow can be deeper than Python's JSON encoder allows objects to be nested.
    """
    entries = [(child, -1) for child in children]
    # The tree is walked breadth first, because the loop also visits the entries that it appends.
    for index, (child, _) in enumerate(entries):
        entries += [(grandchild, index) for grandchild in child.children]
    return [[parent, *child.job, child.queue, child.on_death, child.group] for child, parent in entries]


def _nest(entries: Sequence[Sequence[Any]]) -> list[Child]:
    # Each entry gets a list for its children. The extra list at the end holds the children of the flow's root, because
    # their entries have -1 as the parent's index.
    children: list[list[Child]] = [[] for _ in range(len(entries) + 1)]
    for index, (parent, id, payload, queue, on_death, lane) in enumerate(entries):
        children[parent].append(Child((id, payload), children[index], queue, on_death, group=lane))
    return children[-1]
