"""Listing queues, and paging through a queue's jobs in each state, newest first."""

from __future__ import annotations

import pytest

import emq
from emq.errors import Gone, MalformedArgument, MalformedId
from emq.queue.admin import Admin
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B


async def test_queues_lists_each_queue_with_jobs_or_counters_once(make: Maker, queue: str) -> None:
    flat, laned, counted, empty = (f"{queue}.{name}" for name in ("flat", "laned", "counted", "empty"))
    await make.conn.queue(flat).enqueue_many([(id, b"") for id in ids(20)])
    await make.conn.queue(laned).lanes.enqueue(A, emq.mint("JOB"), b"")
    await Maker(make.conn, counted).gone()

    named = [name async for name in make.conn.queues() if name.startswith(queue)]

    assert sorted(named) == sorted([flat, laned, counted])
    assert empty not in named


async def test_browse_merges_pending_and_lanes_newest_first(
    admin: Admin, make: Maker, lanes: emq.Lanes
) -> None:
    minted = ids(12)
    for at, id in enumerate(minted):
        if at % 3:
            await lanes.enqueue(A if at % 3 == 1 else B, id, f"{at}")
        else:
            await make.jobs.enqueue(id, f"{at}")
    await lanes.pause(B)

    pages = [await admin.browse(limit=5)]
    while len(pages[-1]) == 5:
        pages.append(await admin.browse(limit=5, before=pages[-1][-1].id))

    seen = [job for page in pages for job in page]
    assert [job.id for job in seen] == minted[::-1]
    assert [job.payload for job in seen] == [f"{at}".encode() for at in range(11, -1, -1)]
    assert [job.group for job in seen[:3]] == [B, A, None]


async def test_browse_paginates_scheduled_active_and_dead_jobs_with_their_details(
    admin: Admin, make: Maker
) -> None:
    now = await make.server_ms()
    first, second, third = ids(3)
    for id, after_ms in ((first, 90_000), (second, 30_000), (third, 60_000)):
        await make.jobs.enqueue_at(id, b"", now + after_ms)
    dead = [(await make.dead()).id for _ in range(2)]

    page = await admin.browse("scheduled", 2)

    assert [(job.id, job.due_ms) for job in page] == [(first, now + 90_000), (third, now + 60_000)]
    assert [job.id for job in await admin.browse("scheduled", 2, before=third)] == [second]
    held = [await make.active(lease_ms) for lease_ms in (30_000, 60_000)]
    assert [(job.id, (job.due_ms or 0) > now) for job in await admin.browse("active")] == [
        (claim.id, True) for claim in held[::-1]
    ]
    assert [(job.id, job.claims) for job in await admin.browse("dead")] == [(dead[1], 1), (dead[0], 1)]
    assert [job.id for job in await admin.browse("dead", before=dead[1])] == [dead[0]]


async def test_waiting_parents_are_counted_and_browsable(admin: Admin, make: Maker) -> None:
    parents, children = ids(2), ids(2)
    for parent, child in zip(parents, children, strict=True):
        await make.jobs.flows.enqueue(emq.Flow((parent, b"p"), [(child, b"")]))
    assert [job.id for job in await admin.browse("parents")] == parents[::-1]
    claim = await make.jobs.claim()
    assert claim is not None
    await make.jobs.retry(claim.id, claim.token, max_attempts=1)

    assert [job.id for job in await admin.browse("parents")] == [parents[1]]
    await make.jobs.dead_letters.requeue(parents[0])
    assert (await admin.counts()).parents == 2

    # A parent is no longer counted once it is removed or its children finish.
    await admin.remove(parents[0])
    claim = await make.jobs.claim()
    assert claim is not None
    await make.jobs.complete(claim.id, claim.token)
    assert (await admin.counts()).parents == 0


async def test_browse_rejects_invalid_arguments(admin: Admin, make: Maker) -> None:
    with pytest.raises(MalformedArgument, match="at most"):
        await admin.browse(limit=1_001)
    with pytest.raises(MalformedArgument, match="'dead'"):
        await admin.browse("awaiting")  # type: ignore[arg-type]
    with pytest.raises(MalformedId):
        await admin.browse(before="nobody")
    with pytest.raises(Gone, match="first page"):
        await admin.browse("scheduled", before=await make.waiting())
