"""`emq repair` is a dry run unless it is given --apply."""

from __future__ import annotations

import asyncio
import json

import pytest

import emq
from tests.emq.control.command import run_here
from tests.emq.core.makers import Maker, pairs


@pytest.mark.slow
async def test_repair_lists_orphans_and_restores_them_with_apply(
    make: Maker, valkey_url: str, queue: str
) -> None:
    async def repair(*flags: str) -> str:
        return (
            await asyncio.to_thread(run_here, ("repair", queue, "--url", valkey_url, *flags), "", 0)
        ).stdout

    burst = pairs(500)  # several steps
    await make.conn.queue(queue).enqueue_many(burst)
    await make.conn.command("DEL", make.keys.pending)

    assert "Found 500 orphaned jobs" in await repair()
    assert await make.members(make.keys.pending) == []

    lines = (await repair("--apply", "--json")).splitlines()
    fields = {"old_state": "pending", "new_state": "pending", "group": None, "outcome": "repaired"}
    assert list(map(json.loads, lines)) == [{"id": id, **fields} for id, _ in burst]
    assert await make.members(make.keys.pending) == [id for id, _ in burst]


async def test_repair_reports_the_same_lane_problems_with_and_without_apply(
    make: Maker, valkey_url: str, queue: str
) -> None:
    async def repair(*flags: str) -> str:
        return (
            await asyncio.to_thread(run_here, ("repair", queue, "--url", valkey_url, *flags), "", 0)
        ).stdout

    lanes, group = make.conn.queue(queue).lanes, emq.group("CUS", 1)
    await lanes.enqueue_many([(group, *job) for job in pairs(2)])
    await lanes.limit(group, 1)
    await make.conn.command("DEL", make.keys.ring)
    await make.conn.command("HSET", make.keys.gactive, group, 1)

    assert "Found 0 orphaned jobs and 2 lane problems" in await repair()
    report = {"queue": queue, "lane": None, "lane_problems": 2}
    assert json.loads(await repair("--json")) == {**report, "outcome": "found"}
    assert json.loads(await repair("--json", "--apply")) == {**report, "outcome": "repaired"}
    assert await repair("--json") == ""

    # A lane that waits for its rate limit is healthy, although it is not in the ring.
    await lanes.unlimit(group)
    await lanes.rate(group, 1, per_ms=3_600_000)
    assert await lanes.claim() is not None
    assert await lanes.claim() is None
    assert await repair("--json") == ""


def test_repair_refuses_an_unknown_queue(valkey_url: str, queue: str) -> None:
    assert f"no such queue: {queue}" in run_here(("repair", queue, "--url", valkey_url), "", 1).stderr
