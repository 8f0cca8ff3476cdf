"""`emq requeue` names the dead children that a requeued parent still waits for."""

from __future__ import annotations

import asyncio

import pytest

import emq
from tests.emq.control.command import run_here


@pytest.mark.parametrize("every", [False, True])
async def test_requeue_names_the_dead_children_that_block_a_parent(jobs: emq.Queue, every: bool) -> None:
    parent, near, far, ignored, alive = emq.mint_many("JOB", 5)
    other = jobs.conn.queue(f"{jobs.name}-other")
    children = [
        (near, ""),
        emq.Child((far, ""), queue=other.name),
        emq.Child((ignored, ""), queue=other.name, on_death="ignore"),
        (alive, ""),
    ]
    await jobs.flows.enqueue(emq.Flow((parent, ""), children))
    for queue in (jobs, other):
        for claim in await queue.claim_batch(9):
            if claim.id != alive:
                await queue.retry(claim.id, claim.token, max_attempts=1)
    await other.flows.deliver()

    words = ("requeue", jobs.name, "--all" if every else parent, "--url", jobs.conn.url)
    stderr = (await asyncio.to_thread(run_here, words, "", 0)).stderr

    commands = {line.rpartition(": ")[2] for line in stderr.splitlines() if parent in line}
    expected = {f"emq requeue {other.name} {far}", *([] if every else [f"emq requeue {jobs.name} {near}"])}
    assert commands == expected
    assert await jobs.admin.state(parent) is emq.State.AWAITING_CHILDREN
