"""The module that `emq work` loads: the shop's app, with a crash step around each action of the relay."""

from __future__ import annotations

import emq
from emq.outbox import relay as outbox_relay
from tests.faults.outbox.crashes import reach
from tests.faults.outbox.shop import app, journal

__all__ = ["app"]

_take, _send_batch, _record = outbox_relay._take, outbox_relay.send_batch, outbox_relay._Changes.record
_sent_before: set[str] = set()  # the jobs in the current batch whose first send has been recorded


def take(table, now_ms):
    if rows := _take(table, now_ms):
        reach("after taking rows")
    _sent_before.clear()
    _sent_before.update(row.job_id for row in rows if row.sent_ms is not None)
    return rows


async def send_batch(conn, batch, remember_ms):
    is_second = [id in _sent_before for id in batch.ids]
    if any(is_second):
        reach("before the second send")
    answers = await _send_batch(conn, batch, remember_ms)
    for id, verdict in zip(batch.ids, answers[0], strict=True):
        if id in _sent_before and verdict is emq.ENQUEUED:
            journal.record("restored", id=id)
    if any(is_second):
        reach("after the second send")
    if not all(is_second):
        reach("after the first send")
    return answers


def record(changes, table):
    commit, deletes = table.commit, bool(changes.finished and _sent_before)

    def commit_between_steps():
        if changes.sent:
            reach("before the record's commit")
        if deletes:
            reach("before the deletion's commit")
        commit()
        if deletes:
            reach("after the deletion's commit")

    table.commit = commit_between_steps  # each batch has its own table object
    _record(changes, table)


outbox_relay._take, outbox_relay.send_batch, outbox_relay._Changes.record = take, send_batch, record
