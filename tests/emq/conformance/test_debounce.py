"""A debounced job does not start while the previous job with its key is unfinished."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.keys import Keyspace
from tests.emq.core.makers import Maker
from tests.emq.lanes.consistency import A, find_inconsistencies

KEY = "index:42"


async def ready(jobs: emq.Queue) -> list[emq.Claim]:
    await jobs.promote()
    return await jobs.lanes.claim_any(9)


@pytest.fixture
async def old(jobs: emq.Queue) -> emq.Claim:
    """A running job that has the key."""
    await jobs.enqueue(emq.mint("JOB"), "old", key=KEY, debounce_ms=0)
    (claim,) = await ready(jobs)
    return claim


@pytest.mark.slow
@pytest.mark.parametrize("in_lane", [False, True])
@pytest.mark.parametrize("ending", ["complete", "die", "cancel", "remove"])
async def test_debounced_job_starts_as_soon_as_its_predecessor_ends(
    jobs: emq.Queue, make: Maker, old: emq.Claim, ending: str, in_lane: bool
) -> None:
    for payload in ("new", "newest"):
        if in_lane:
            await jobs.lanes.enqueue(A, emq.mint("JOB"), payload, key=KEY, debounce_ms=0)
        else:
            await jobs.enqueue(emq.mint("JOB"), payload, key=KEY, debounce_ms=0)
        assert await ready(jobs) == []
    await make.clear_wake_tokens()

    await {
        "complete": lambda: jobs.complete(old.id, old.token),
        "die": lambda: jobs.retry(old.id, old.token, max_attempts=1),
        "cancel": lambda: jobs.cancel(old.id),
        "remove": lambda: jobs.admin.remove(old.id),
    }[ending]()

    assert await make.wakes() == 1
    assert [claim.payload for claim in await jobs.lanes.claim_any(9)] == [b"newest"]
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


async def test_debounced_job_needs_no_promotion_however_its_predecessor_ends(
    jobs: emq.Queue, make: Maker
) -> None:
    lanes = jobs.lanes
    endings = [
        lambda old: jobs.complete(old.id, old.token),
        lambda old: jobs.retry(old.id, old.token, max_attempts=1),
        lambda old: jobs.cancel(old.id),
    ]
    for limit in (1, 2):
        await lanes.limit(A, limit)
        for end, reaped, enqueues in zip(endings * 2, [False] * 3 + [True] * 3, [1, 2] * 3, strict=True):
            await lanes.enqueue(A, emq.mint("JOB"), "old", key=KEY)
            old = await lanes.claim()
            for _ in range(enqueues):
                _, id = await lanes.enqueue(A, emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
            if reaped:
                await make.expire_lease(old.id)
                await jobs.reap()

            await end(old)

            assert (await make.ring(), await make.members(make.keys.schedule)) == ([A], [])
            assert await make.field(id, "state") == b"pending"
            assert await lanes.claim() == emq.Claim(id, b"new", 1, A)
            await jobs.complete(id, 1)
    assert await find_inconsistencies(jobs.conn, jobs.name) == []


async def test_drain_removes_both_the_debounced_job_and_its_predecessor(
    jobs: emq.Queue, make: Maker, old: emq.Claim
) -> None:
    await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
    await jobs.retry(old.id, old.token, delay_ms=0)
    await jobs.conn.command("ZADD", make.keys.schedule, 1, old.id)

    await jobs.admin.drain(scheduled=True)

    assert await make.members(make.keys.pending) == await make.members(make.keys.schedule) == []


async def test_debounced_job_is_due_at_once_when_its_predecessor_is_drained(
    jobs: emq.Queue, make: Maker, old: emq.Claim
) -> None:
    _, new = await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
    await jobs.retry(old.id, old.token, delay_ms=0)
    assert await jobs.promote() == 1
    await make.clear_wake_tokens()

    await jobs.admin.drain()

    assert await make.wakes() == 1
    assert [claim.id for claim in await ready(jobs)] == [new]


async def test_debounced_job_waits_for_the_retries_of_its_predecessor(
    jobs: emq.Queue, make: Maker, old: emq.Claim
) -> None:
    await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)

    await jobs.retry(old.id, old.token, delay_ms=0)
    assert [claim.id for claim in await ready(jobs)] == [old.id]
    await make.expire_lease(old.id)
    await jobs.reap()
    assert [claim.id for claim in await ready(jobs)] == [old.id]


async def test_finishing_the_predecessor_does_not_shorten_the_debounce_period(
    jobs: emq.Queue, old: emq.Claim
) -> None:
    await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
    assert await ready(jobs) == []
    await jobs.enqueue(emq.mint("JOB"), "newest", key=KEY, debounce_ms=600_000)

    await jobs.complete(old.id, old.token)

    assert await ready(jobs) == []


@pytest.mark.parametrize("how", ["cancel", "drain"])
async def test_predecessor_regains_its_key_when_the_debounced_job_is_deleted(
    jobs: emq.Queue, old: emq.Claim, how: str
) -> None:
    _, new = await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
    await (jobs.cancel(new) if how == "cancel" else jobs.admin.drain(scheduled=True))

    await jobs.enqueue(emq.mint("JOB"), "third", key=KEY, debounce_ms=0)

    assert await ready(jobs) == []
    await jobs.complete(old.id, old.token)
    assert [claim.payload for claim in await ready(jobs)] == [b"third"]


async def test_debounced_job_is_rechecked_in_case_another_client_ends_its_predecessor(
    jobs: emq.Queue, make: Maker, old: emq.Claim
) -> None:
    keys = Keyspace(jobs.name)
    _, new = await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
    _, next_in_ms = await jobs.lanes.promote_and_look()
    assert next_in_ms == 5_000

    await jobs.conn.command("DEL", keys.job(old.id), keys.active)
    await jobs.conn.command("ZADD", keys.schedule, 1, new)

    assert [claim.id for claim in await ready(jobs)] == [new]


async def test_debounced_job_that_another_client_promoted_early_runs_once(
    jobs: emq.Queue, make: Maker, old: emq.Claim
) -> None:
    _, new = await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
    await jobs.conn.command("ZREM", make.keys.schedule, new)
    await jobs.conn.command("ZADD", make.keys.pending, 0, new)
    assert [claim.id for claim in await ready(jobs)] == [new]

    await jobs.complete(old.id, old.token)

    assert await ready(jobs) == []


async def test_a_requeued_predecessor_does_not_shorten_the_retry_delay_of_a_debounced_job(
    jobs: emq.Queue, old: emq.Claim
) -> None:
    await jobs.enqueue(emq.mint("JOB"), "new", key=KEY, debounce_ms=0)
    await jobs.retry(old.id, old.token, max_attempts=1)
    (new,) = await ready(jobs)
    await jobs.retry(new.id, new.token, delay_ms=600_000)
    await jobs.dead_letters.requeue(old.id)

    await jobs.complete_many(await ready(jobs))

    assert await ready(jobs) == []


async def test_a_folded_id_follows_the_job_that_runs_its_payload(jobs: emq.Queue) -> None:
    holder, folded = emq.mint_many("JOB", 2)
    await jobs.enqueue(holder, "old", key=KEY, debounce_ms=0)
    assert await jobs.enqueue(folded, "new", key=KEY, debounce_ms=0) == (emq.DUPLICATE, holder)
    assert await jobs.admin.state(folded) is emq.State.PENDING
    result = asyncio.create_task(jobs.result(folded, within_s=60))

    (claim,) = await ready(jobs)
    assert await jobs.admin.state(folded) is emq.State.ACTIVE
    await jobs.complete(claim.id, claim.token, claim.payload.upper())
    await jobs.events.publish("completed", holder)

    assert (await result, await jobs.admin.state(folded)) == (b"NEW", emq.State.COMPLETED)
    await jobs.enqueue(emq.mint("JOB"), "later", key=KEY, debounce_ms=0)
    assert await jobs.enqueue(folded, "new", key=KEY, debounce_ms=0) == (emq.DUPLICATE, holder)


async def test_cancelling_a_folded_id_names_the_job_with_its_payload_and_cancels_nothing(
    jobs: emq.Queue,
) -> None:
    holder, folded = emq.mint_many("JOB", 2)
    for id in (holder, folded):
        await jobs.enqueue(id, "", key=KEY, debounce_ms=0)

    with pytest.raises(emq.Gone, match=holder):
        await jobs.cancel(folded)
    assert await jobs.admin.states([holder, folded]) == [emq.State.PENDING] * 2

    await jobs.cancel(holder)
    assert await jobs.admin.states([holder, folded]) == [emq.State.CANCELLED] * 2
