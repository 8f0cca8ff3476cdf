"""After any sequence of operations, counters match the queue's contents, and an emptied queue leaks no keys.

Set ``EMQ_STEPS=200000`` for a long run, and ``EMQ_SEED`` for a different sequence.
"""

from __future__ import annotations

import os
import shutil

import pytest

import emq
from emq.keys import Keyspace
from emq.scripts import folder, script
from tests.emq.lanes.consistency import METRICS, find_inconsistencies, keys_of, ring_faults
from tests.emq.lanes.echomq import find_incompatibilities, ignored_keys
from tests.emq.lanes.random_walk import RandomWalk
from tests.support import releases

STEPS = int(os.environ.get("EMQ_STEPS", "4000"))
SEED = int(os.environ.get("EMQ_SEED", "6"))

EMQ_ONLY = {
    "metrics:dropped", "turn", "groups", "wake:emq", "grate", "resting", "taken", "taken:<group>", "parents",
    "gordered", "job:<id>:children", "flow:cancels", "row abandoned", "row told", "row after", "row due",
    "row dedup", "row untold", "row permit", "row lane_permit", "row strikes", "row excused", "row isolated",
    "row checkpoint", "row traceback", "row history", "row dead_at", "row uncounted", "row spent", "row lapses",
    "deaths",
}  # fmt: skip


@pytest.mark.slow
@pytest.mark.timeout(max(120, STEPS // 100))
@pytest.mark.parametrize("steps", [500, pytest.param(STEPS, marks=pytest.mark.thorough)])
async def test_random_operations_keep_the_queue_consistent_and_readable_by_echomq(
    real: emq.Connector, queue: str, steps: int
) -> None:
    walk = RandomWalk(real, queue, SEED)

    while walk.steps < steps:
        await walk.step()
        assert await ring_faults(real, queue) == [], f"after {walk.steps} steps of seed {SEED}"
        if walk.steps % 100 == 0:
            assert await find_inconsistencies(real, queue) == [], f"after {walk.steps} steps of seed {SEED}"
        if walk.steps % 500 == 0:
            assert await find_incompatibilities(real, queue) == []
            assert await ignored_keys(real, queue) <= EMQ_ONLY

    counts = await real.queue(queue).admin.counts()
    assert counts.waiting + counts.active + counts.scheduled + counts.dead > 0
    assert counts.dropped == 0
    await walk.wind_down()

    assert set(await keys_of(real, queue)) <= METRICS
    assert (await real.queue(queue).admin.counts()).completed > steps // 20


@pytest.fixture
def long_rings(tmp_path, monkeypatch):
    """Make the scripts treat every ring as long, and stop after one search."""
    budget = shutil.copytree(folder(), tmp_path / "lua") / "shared/search_budget.lua"
    budget.write_text("local search_budget, SHORT_RING = 1, 0")
    monkeypatch.setattr("emq.scripts.folder", lambda: tmp_path / "lua")
    script.cache_clear()
    yield
    script.cache_clear()


@pytest.mark.slow
@pytest.mark.timeout(max(120, STEPS // 100))
@pytest.mark.parametrize("steps", [600, pytest.param(STEPS, marks=pytest.mark.thorough)])
async def test_a_long_ring_stays_exact_beside_the_previous_release(
    real: emq.Connector, own_real_server, queue: str, steps: int, long_rings
) -> None:
    releases.require()
    async with releases.import_emq(releases.OLD).connect(own_real_server.url) as old:
        walks = [RandomWalk(real, queue, SEED + 1), RandomWalk(old, queue, SEED + 2)]
        for step in range(steps):
            await walks[step % 3 == 0].step()
            assert await ring_faults(real, queue) == [], f"after {step} steps of seed {SEED}"

    assert await find_inconsistencies(real, queue) == []
    await walks[0].wind_down()
    assert set(await keys_of(real, queue)) <= METRICS


@pytest.mark.slow
async def test_consistency_checkers_detect_injected_faults(real: emq.Connector, queue: str) -> None:
    keys, walk = Keyspace(queue), RandomWalk(real, queue, 1)
    while walk.steps < 200:
        await walk.step()
    assert await find_inconsistencies(real, queue) == await find_incompatibilities(real, queue) == []

    ghost, group = emq.mint("JOB"), emq.group("PLR", 99)
    for fault, undo in (
        (("ZADD", keys.pending, "0", ghost), ("ZREM", keys.pending, ghost)),
        (("HSET", keys.gactive, group, "1"), ("HDEL", keys.gactive, group)),
        (("RPUSH", keys.ring, group), ("LREM", keys.ring, "0", group)),
        (("HSET", keys.job(ghost), "state", "pending"), ("DEL", keys.job(ghost))),
    ):
        await real.command(*fault)
        assert await find_inconsistencies(real, queue) != [], fault
        assert bool(await ring_faults(real, queue)) == (fault[0] == "RPUSH")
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
        unread = await find_incompatibilities(real, queue) or await ignored_keys(real, queue) - EMQ_ONLY
        assert unread, fault
        await real.command(*undo)
    assert await find_inconsistencies(real, queue) == await find_incompatibilities(real, queue) == []


def test_key_list_marks_every_key_and_field_that_echomq_ignores() -> None:
    page = (folder().parent / "docs/contributing/emq/keys.md").read_text()

    for ours in EMQ_ONLY:
        assert f"`{ours.removeprefix('row ')}`†" in page
