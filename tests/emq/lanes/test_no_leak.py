"""After any sequence of operations, counters match the queue's contents, and an emptied queue leaks no keys.

Set ``EMQ_STEPS=200000`` for a long run, and ``EMQ_SEED`` for a different sequence.
"""

from __future__ import annotations

import os

import pytest

import emq
from emq.keys import Keyspace
from emq.scripts import folder
from tests.emq.lanes.books import METRICS, keys_of, wrong
from tests.emq.lanes.echomq import ignored, misread
from tests.emq.lanes.strolling import Stroll

STEPS = int(os.environ.get("EMQ_STEPS", "4000"))
SEED = int(os.environ.get("EMQ_SEED", "6"))

OURS = {
    "metrics:dropped", "turn", "groups", "wake:emq", "grate", "resting", "taken", "taken:<group>", "parents",
    "gordered", "job:<id>:children", "flow:cancels", "row abandoned", "row told", "row after", "row due",
    "row dedup", "row untold", "row permit", "row lane_permit", "row strikes", "row excused", "row isolated",
    "row checkpoint", "row traceback", "row history", "row dead_at", "row uncounted", "row spent", "row lapses",
}  # fmt: skip


@pytest.mark.timeout(max(120, STEPS // 100))
async def test_random_operations_keep_the_queue_consistent_and_readable_by_echomq(
    real: emq.Connector, queue: str
) -> None:
    stroll = Stroll(real, queue, SEED)

    while stroll.steps < STEPS:
        await stroll.step()
        if stroll.steps % 100 == 0:
            assert await wrong(real, queue) == [], f"after {stroll.steps} steps of seed {SEED}"
        if stroll.steps % 500 == 0:
            assert await misread(real, queue) == []
            assert await ignored(real, queue) <= OURS

    counts = await real.queue(queue).admin.counts()
    assert counts.waiting + counts.active + counts.scheduled + counts.dead > 0
    assert counts.dropped == 0
    await stroll.wind_down()

    assert set(await keys_of(real, queue)) <= METRICS
    assert (await real.queue(queue).admin.counts()).completed > STEPS // 20


async def test_consistency_checkers_detect_injected_faults(real: emq.Connector, queue: str) -> None:
    keys, stroll = Keyspace(queue), Stroll(real, queue, 1)
    while stroll.steps < 200:
        await stroll.step()
    assert await wrong(real, queue) == await misread(real, queue) == []

    ghost, group = emq.mint("JOB"), emq.group("PLR", 99)
    for fault, undo in (
        (("ZADD", keys.pending, "0", ghost), ("ZREM", keys.pending, ghost)),
        (("HSET", keys.gactive, group, "1"), ("HDEL", keys.gactive, group)),
        (("RPUSH", keys.ring, group), ("LREM", keys.ring, "0", group)),
        (("HSET", keys.job(ghost), "state", "pending"), ("DEL", keys.job(ghost))),
    ):
        await real.command(*fault)
        assert await wrong(real, queue) != [], fault
        await real.command(*undo)
    for fault, undo in (
        (("ZADD", keys.dead, "5", ghost), ("ZREM", keys.dead, ghost)),
        (("HSET", keys.gactive, group, "0"), ("HDEL", keys.gactive, group)),
        (("HSET", keys.glimit, "nobody", "1"), ("HDEL", keys.glimit, "nobody")),
        (("RPUSH", keys.ring, "nobody"), ("LREM", keys.ring, "0", "nobody")),
        (("HSET", keys.job(ghost), "state", "lost"), ("DEL", keys.job(ghost))),
        (("SET", keys.base + "limiter:x", "1"), ("DEL", keys.base + "limiter:x")),
    ):
        await real.command(*fault)
        unread = await misread(real, queue) or await ignored(real, queue) - OURS
        assert unread, fault
        await real.command(*undo)
    assert await wrong(real, queue) == await misread(real, queue) == []


def test_echomq_doc_lists_every_key_and_field_that_echomq_ignores() -> None:
    page = (folder().parent / "docs/emq/internals/echomq.md").read_text()
    table = page.split("| Keys and row fields | Purpose |")[1].split("\n\n")[0]

    for ours in OURS:
        assert f"`{ours.removeprefix('row ')}`" in table
