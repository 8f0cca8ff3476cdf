"""Claims with ``first="priority"`` serve the lanes ``PRI:n`` in strict order."""

from __future__ import annotations

import random

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.lanes.consistency import A, fill, find_inconsistencies, groups


async def enqueue(jobs: emq.Queue, priority: int, size: int = 1) -> str:
    id, lane, payload = emq.mint("JOB"), emq.group("PRI", priority), "x" * size
    await (jobs.lanes.enqueue(lane, id, payload) if priority else jobs.enqueue(id, payload))
    return id


async def claim(jobs: emq.Queue, size: int, max_bytes: int | None = None) -> list[str]:
    claims, _ = await jobs.lanes.claim_any_and_look(size, first="priority", max_bytes=max_bytes)
    return [each.id for each in claims]


@pytest.mark.parametrize(
    ("size", "max_bytes"),
    [(7, None), *(pytest.param(*case, marks=pytest.mark.slow) for case in [(1, None), (7, 3), (200, None)])],
)
async def test_jobs_are_claimed_by_priority_and_then_in_order(
    jobs: emq.Queue, size: int, max_bytes: int | None
) -> None:
    priorities = random.Random(1).choices([-100, -31, -1, 0, 1, 5, 18, 30, 31, 100], k=40)
    ranked = sorted([(-priority, await enqueue(jobs, priority)) for priority in priorities])
    claimed: list[str] = []

    while ids := await claim(jobs, size, max_bytes):
        claimed += ids
        assert await find_inconsistencies(jobs.conn, jobs.name) == []

    assert claimed == [id for _, id in ranked]


async def test_a_small_job_does_not_overtake_a_higher_one_that_does_not_fit(jobs: emq.Queue) -> None:
    ids = [await enqueue(jobs, priority, size) for priority, size in ((3, 5), (2, 9), (1, 1))]

    assert [await claim(jobs, 9, max_bytes=10) for _ in range(2)] == [ids[:1], ids[1:]]


async def test_a_lower_priority_waits_for_an_ordinary_lane_behind_it(jobs: emq.Queue) -> None:
    low = await enqueue(jobs, -1)
    ordinary = await fill(jobs.lanes, A, 2)

    assert [id for _ in range(3) for id in await claim(jobs, 1)] == [*ordinary, low]


async def test_a_paused_or_limited_lane_lets_lower_priorities_run(jobs: emq.Queue) -> None:
    plain, _, limited, _, low = [await enqueue(jobs, priority) for priority in (0, 9, 5, 5, -5)]
    await jobs.lanes.pause(emq.group("PRI", 9))
    await jobs.lanes.limit(emq.group("PRI", 5), 1)

    assert await claim(jobs, 1) == [limited]
    assert await claim(jobs, 10) == [plain, low]
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


@pytest.mark.parametrize("lane_count", [3, 250], ids=["short ring", "long ring"])
async def test_priority_lanes_are_found_among_any_number_of_others(jobs: emq.Queue, lane_count: int) -> None:
    low = await enqueue(jobs, -1)
    unranked = [emq.group("PRI", -101), emq.group("PRI", 101), *groups(lane_count)]
    others = [(group, emq.mint("JOB"), "x") for group in unranked]
    await jobs.lanes.enqueue_many(others)
    _, *high = [await enqueue(jobs, priority) for priority in (7, 1, 62, 93, 100)]
    await jobs.lanes.pause(emq.group("PRI", 7))

    claimed = await claim(jobs, 3)
    while ids := await claim(jobs, 200):
        claimed += ids

    assert claimed == [*reversed(high), *(id for _, id, _ in others), low]
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


async def test_a_short_ring_ranks_lanes_that_echomq_has_not_indexed(jobs: emq.Queue, keys: Keyspace) -> None:
    low, high = [await enqueue(jobs, priority) for priority in (1, 2)]
    await jobs.conn.command("DEL", keys.groups)

    assert await claim(jobs, 2) == [high, low]


async def test_a_lane_of_priority_0_does_not_wait_behind_newer_plain_jobs(jobs: emq.Queue) -> None:
    await jobs.lanes.enqueue(emq.group("CUS", 1), in_lane := emq.mint("JOB"), "x")
    await jobs.enqueue_many([(id, "x") for id in emq.mint_many("JOB", 20)])

    assert in_lane in await claim(jobs, 2)
