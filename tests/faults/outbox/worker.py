"""The module that `emq work` loads: the shop's app, with a crash step around each action of the relay."""

from __future__ import annotations

import re

from emq.outbox import receipts, relay, sender
from emq.outbox.changes import Changes
from emq.outbox.rows import KEPT
from tests.faults.outbox.crashes import reach
from tests.faults.outbox.shop import app, journal

__all__ = ["app"]

_take, _send_batch, _check, _record = (
    sender.Sender._take,
    sender.send_batch,
    receipts.Receipts.check,
    Changes.record,
)
_recorded_deaths = set()
_keyed_jobs = {}  # by row


def take(self, table):
    if rows := _take(self, table):
        _keyed_jobs.update((row.id, row.job_id) for row in rows if '"key"' in (row.options or ""))
        reach("after taking rows")
    return rows


async def send_batch(*args):
    answers = await _send_batch(*args)
    reach("after the send")
    return answers


async def check(self, rows):
    fates = await _check(self, rows)
    if receipts.Fate.ENDED in fates:
        for name in app.queue_names:
            await record_deaths(self._conn.queue(name))
        reach("after a check")
    return fates


async def record_deaths(queue):
    """Copy the dead letters to the journal before their rows are deleted, because a loss does not restore them."""
    after = ""
    while page := await queue.dead_letters.browse(after=after):
        after = page[-1].id
        for letter in page:
            if letter.id not in _recorded_deaths:
                _recorded_deaths.add(letter.id)
                # Debouncing moves a payload to another job, so the id would not do.
                label = re.search(r'"label":\s*"(.*?)"', letter.payload.decode())[1]
                journal.record("dead", label=label, reason=letter.reason, died_ms=letter.died_ms)


def record(changes, table, now_ms):
    def commit():
        if changes.sent:
            reach("before the record's commit")
        if changes.ended:
            reach("before the deletion's commit")
        type(table).commit(table)
        for row in _keyed_jobs.keys() & changes.sent.get(KEPT, ()):
            journal.record("accepted", id=_keyed_jobs[row])
        if changes.ended:
            reach("after the deletion's commit")

    table.commit = commit
    if losses := _record(changes, table, now_ms):
        journal.record("restored", count=sum(losses.values()))
        reach("while restoring")
    return losses


sender.Sender._take, sender.send_batch, receipts.Receipts.check, Changes.record = (
    take,
    send_batch,
    check,
    record,
)
# A kill between the two deletions leaks receipts, and the soak cannot wait a day for the sweep.
receipts.LEAKED_AFTER_HOURS, relay.SWEEP_INTERVAL_S = 0, 10
