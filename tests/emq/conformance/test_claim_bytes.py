"""A claim with ``max_bytes`` stops before the job that does not fit."""

from __future__ import annotations

import random

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.lanes.consistency import find_inconsistencies, groups


@pytest.mark.slow
async def test_each_source_stays_within_the_limit_and_serves_every_job_in_order(jobs: emq.Queue) -> None:
    rng, sources = random.Random(1), [None, *groups(3)]
    waiting = {source: emq.mint_many("JOB", 8) for source in sources}
    for source, ids in waiting.items():
        items = [(id, b"x" * rng.choice([0, 10, 60, 150])) for id in ids]
        await (
            jobs.lanes.enqueue_many([(source, *item) for item in items])
            if source
            else jobs.enqueue_many(items)
        )

    while any(waiting.values()):
        claims, _ = await jobs.lanes.claim_any_and_look(20, max_bytes=100)

        for in_lane in (False, True):
            sizes = [len(claim.payload) for claim in claims if bool(claim.group) == in_lane]
            assert bool(sizes) == any(ids for source, ids in waiting.items() if bool(source) == in_lane)
            assert sum(sizes) in (*range(101), 150)
        assert [claim.id for claim in claims] == [waiting[claim.group].pop(0) for claim in claims]
        assert await find_inconsistencies(jobs.conn, jobs.name) == []


@pytest.mark.parametrize(("sizes", "max_bytes", "fit"), [([40, 60, 1], 100, 2), ([1, 1], 1, 1)])
async def test_lanes_share_one_limit_and_may_fill_it_exactly(
    lanes: emq.Lanes, sizes: list[int], max_bytes: int, fit: int
) -> None:
    names = groups(len(sizes))
    await lanes.enqueue_many(
        [(name, emq.mint("JOB"), b"x" * size) for name, size in zip(names, sizes, strict=True)]
    )

    claims, _ = await lanes.claim_any_and_look(20, max_bytes=max_bytes)

    assert [claim.group for claim in claims] == names[:fit]


async def test_lanes_of_large_jobs_take_turns(lanes: emq.Lanes) -> None:
    names = groups(2)
    await lanes.enqueue_many([(name, emq.mint("JOB"), b"x" * 150) for name in names for _ in range(3)])

    served = [
        claim.group for _ in range(6) for claim in (await lanes.claim_any_and_look(20, max_bytes=100))[0]
    ]

    assert served == names * 3


async def test_a_job_that_does_not_fit_after_an_id_without_a_row_stays_pending(
    jobs: emq.Queue, keys: Keyspace
) -> None:
    first, ghost, second = emq.mint_many("JOB", 3)
    await jobs.enqueue_many([(first, b"x" * 60), (second, b"x" * 60)])
    await jobs.conn.command("ZADD", keys.pending, 0, ghost)

    for id in (first, second):
        claims, _ = await jobs.lanes.claim_any_and_look(2, max_bytes=100)
        assert [claim.id for claim in claims] == [id]


async def test_a_weighted_lane_of_large_jobs_does_not_starve_the_others(lanes: emq.Lanes) -> None:
    heavy, light = names = groups(2)
    await lanes.enqueue_many([(name, emq.mint("JOB"), b"x" * 150) for name in names for _ in range(8)])
    await lanes.weight(heavy, 3)

    served = [
        claim.group for _ in range(8) for claim in (await lanes.claim_any_and_look(20, max_bytes=100))[0]
    ]

    assert served == [heavy, heavy, heavy, light] * 2
