"""A batch costs the server only a few commands per job, and causes no errors in the server's statistics."""

from __future__ import annotations

from collections.abc import Awaitable

import pytest

import emq
from tests.emq.core.makers import ids, load_scripts, pairs
from tests.emq.lanes.consistency import groups
from tests.support.servers import ServerProcess

JOBS, OVERHEAD = 100, 20


@pytest.mark.slow
async def test_a_batch_takes_one_command_per_job_to_enqueue_and_two_to_complete(
    own_real_server: ServerProcess, queue: str
) -> None:
    async def commands_of(call: Awaitable[object]) -> int:
        before = sum(own_real_server.calls().values())
        await call
        return sum(own_real_server.calls().values()) - before

    await load_scripts(own_real_server.url)
    async with await emq.connect(own_real_server.url) as conn:
        jobs = conn.queue(queue)
        own_real_server.command("CONFIG", "RESETSTAT")

        assert await commands_of(jobs.enqueue_many(pairs(JOBS))) <= JOBS + OVERHEAD
        assert await commands_of(jobs.complete_many(await jobs.claim_batch(JOBS))) <= 2 * JOBS + OVERHEAD

        # The first two jobs leave their lanes with a job in flight, and the other jobs leave theirs empty.
        await jobs.lanes.enqueue_many(zip(groups(JOBS // 2) * 2, ids(JOBS), [b""] * JOBS, strict=True))
        claims = await jobs.lanes.claim_batch(JOBS)
        await jobs.complete_many(claims[:2])
        assert await commands_of(jobs.complete_many(claims[2:])) <= 2 * JOBS + OVERHEAD

        await jobs.enqueue_many(pairs(1))
        await jobs.complete_many(await jobs.claim_batch(1))
        assert b"errorstat_" not in own_real_server.command("INFO", "errorstats")


@pytest.mark.slow
async def test_a_claim_that_leaves_jobs_in_a_lane_causes_no_server_error(
    own_real_server: ServerProcess, queue: str
) -> None:
    await load_scripts(own_real_server.url)
    async with await emq.connect(own_real_server.url) as conn:
        lanes = conn.queue(queue).lanes
        await lanes.enqueue_many([(emq.group("PRI", -1), id, b"") for id in ids(2)])
        own_real_server.command("CONFIG", "RESETSTAT")

        # A low priority first lets its turn pass, and is then served.
        claims, _ = await lanes.claim_any_and_look(1, first="priority")

        assert len(claims) == 1
        assert b"errorstat_" not in own_real_server.command("INFO", "errorstats")
