"""The death of a flow's parent is published, although no worker settles the parent."""

from __future__ import annotations

import asyncio
import contextlib

import emq


async def test_each_ancestor_that_dies_publishes_a_failed_event(jobs: emq.Queue) -> None:
    root, parent, child = emq.mint_many("JOB", 3)
    await jobs.flows.enqueue(emq.Flow((root, ""), [emq.Flow((parent, ""), [(child, "")])]))
    (claim,) = await jobs.claim_batch(9)
    ready = asyncio.Event()

    async with asyncio.timeout(60), contextlib.aclosing(jobs.events.listen(ready=ready)) as events:
        first = asyncio.ensure_future(anext(events))
        await ready.wait()
        await jobs.retry(claim.id, claim.token, max_attempts=1)
        received = [await first, await anext(events)]

    assert [(event.name, event.job, event.fields["outcome"]) for event in received] == [
        ("failed", parent, "dead"),
        ("failed", root, "dead"),
    ]
