"""A natural key has one job at a time. The first enqueue wins, or the last one if it is debounced."""

from __future__ import annotations

from collections.abc import Awaitable, Callable

import pytest

import emq
from emq.errors import MalformedArgument
from emq.results import KeyVerdict
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B, find_inconsistencies

KEY = "invoice:42"
HOUR_MS = 3_600_000


async def _end(make: Maker, how: str) -> None:
    """End the queue's only pending job in the given way."""
    admin = make.conn.queue(make.jobs.name).admin
    if how == "drained":
        await admin.drain(scheduled=True)
        return
    claim = await make.jobs.claim()
    assert claim is not None
    ends: dict[str, Callable[[], Awaitable[object]]] = {
        "completed": lambda: make.jobs.complete(claim.id, claim.token),
        "buried": lambda: make.jobs.retry(claim.id, claim.token, max_attempts=1),
        "removed": lambda: admin.remove(claim.id),
        "completed by a client that knows no keys": lambda: make.conn.command("DEL", make.keys.job(claim.id)),
    }
    await ends[how]()


@pytest.mark.parametrize(
    "how", ["completed", "buried", "removed", "drained", "completed by a client that knows no keys"]
)
async def test_natural_key_is_reserved_until_its_job_ends(jobs: emq.Queue, make: Maker, how: str) -> None:
    verdict, holder = await jobs.enqueue(emq.mint("JOB"), "first", key=KEY)
    assert verdict is emq.ENQUEUED

    assert await jobs.enqueue(emq.mint("JOB"), "second", key=KEY) == (emq.DUPLICATE, holder)

    # The key is free once its job has ended.
    await _end(make, how)
    if "knows no keys" not in how:
        assert await jobs.admin.dedup_owner(KEY) is None
    assert (await jobs.enqueue(emq.mint("JOB"), "third", key=KEY)).verdict is emq.ENQUEUED


async def test_complete_many_frees_natural_keys(jobs: emq.Queue) -> None:
    keys = [f"invoice:{number}" for number in range(3)]
    for key in keys:
        await jobs.enqueue(emq.mint("JOB"), "x", key=key)
    await jobs.enqueue(emq.mint("JOB"), "without one")

    assert set(await jobs.complete_many(await jobs.claim_batch(4))) == {emq.Settlement.COMPLETED}

    assert [await jobs.admin.dedup_owner(key) for key in keys] == [None] * 3


async def test_enqueue_many_accepts_a_natural_key_per_job_also_in_lanes(jobs: emq.Queue, make: Maker) -> None:
    one, two, three = ids(3)

    burst = await jobs.enqueue_many(
        [(one, "1"), (two, "2"), ("JOB-what", "3")], keys=[KEY, KEY, "invoice:43"]
    )
    in_lanes = await jobs.lanes.enqueue_many(
        [(A, two, "2"), (B, three, "3"), ("", two, "")], keys=[KEY, "x", "y"]
    )

    # Each result names the key's holder. Keys are shared across lanes.
    assert [(str(verdict), holder) for verdict, holder in burst + in_lanes] == [
        ("enqueued", one),
        ("duplicate", one),
        ("refused:kind", ""),
        ("duplicate", one),
        ("enqueued", three),
        ("refused:kind", ""),
    ]
    assert await jobs.lanes.depths() == {B: 1}
    assert await find_inconsistencies(jobs.conn, jobs.name) == []

    # A debounced job enters its lane when it is due.
    assert (await jobs.lanes.enqueue(A, two, "2", key="z", debounce_ms=HOUR_MS)).verdict is emq.ENQUEUED
    await make.conn.command("ZADD", make.keys.schedule, 1, two)
    assert await jobs.promote() == 1
    assert await jobs.lanes.depths() == {A: 1, B: 1}


async def test_a_job_in_a_lane_takes_a_key_without_other_options(lanes: emq.Lanes) -> None:
    one, two = ids(2)

    assert await lanes.enqueue(A, one, "1", key=KEY) == (emq.ENQUEUED, one)
    assert await lanes.enqueue(B, two, "2", key=KEY) == (emq.DUPLICATE, one)


async def test_requeued_dead_job_regains_its_key_if_the_key_is_free(jobs: emq.Queue, make: Maker) -> None:
    _, id = await jobs.enqueue(emq.mint("JOB"), "1", key=KEY)
    await _end(make, "buried")
    await jobs.dead_letters.requeue(id)
    assert await jobs.enqueue(emq.mint("JOB"), "2", key=KEY) == (emq.DUPLICATE, id)

    await _end(make, "buried")
    _, other = await jobs.enqueue(emq.mint("JOB"), "3", key=KEY)
    await jobs.dead_letters.requeue(id)
    assert await jobs.enqueue(emq.mint("JOB"), "4", key=KEY) == (emq.DUPLICATE, other)


async def test_key_with_a_ttl_outlives_its_job(jobs: emq.Queue, make: Maker) -> None:
    _, first = await jobs.enqueue(emq.mint("JOB"), "x", key=KEY, ttl_ms=HOUR_MS)
    await _end(make, "completed")

    assert await jobs.enqueue(emq.mint("JOB"), "y", key=KEY) == (emq.DUPLICATE, first)
    await make.conn.command("DEL", make.keys.dedup(KEY))  # simulate expiry
    assert (await jobs.enqueue(emq.mint("JOB"), "y", key=KEY, ttl_ms=HOUR_MS)).verdict is emq.ENQUEUED


async def test_debounce_keeps_the_last_payload_and_postpones_the_job(jobs: emq.Queue, make: Maker) -> None:
    one, two, three = ids(3)
    assert await jobs.enqueue(one, "1", key=KEY, debounce_ms=HOUR_MS) == (emq.ENQUEUED, one)
    await make.conn.command("ZADD", make.keys.schedule, 1, one)

    # The last two are resends after lost replies and must not overwrite the newest payload.
    for id, payload in ((two, "2"), (three, "3"), (two, "2"), (one, "1")):
        answer = await jobs.enqueue(id, payload, key=KEY, debounce_ms=HOUR_MS)
        assert answer == KeyVerdict(emq.DUPLICATE, one)

    due_ms = await make.score(make.keys.schedule, one)
    assert due_ms is not None
    assert due_ms > await make.server_ms() + HOUR_MS / 2
    assert await make.field(one, "payload") == b"3"


async def test_debounce_creates_a_new_job_if_the_previous_one_has_started(
    jobs: emq.Queue, make: Maker
) -> None:
    # The lease has expired, but its holder may still settle the job.
    _, one = await jobs.enqueue(emq.mint("JOB"), "1", key=KEY)
    claim = await jobs.claim()
    assert claim is not None
    await make.expire_lease(one)
    await jobs.reap()

    verdict, two = await jobs.enqueue(emq.mint("JOB"), "2", key=KEY, debounce_ms=0)

    assert verdict is emq.ENQUEUED
    await jobs.complete(one, claim.token)
    assert await jobs.admin.dedup_owner(KEY) == two
    await jobs.promote()
    assert [claim.payload for claim in await jobs.claim_batch(2)] == [b"2"]


async def test_debouncing_a_failed_job_replaces_its_payload_and_clears_its_checkpoint(
    jobs: emq.Queue,
) -> None:
    _, id = await jobs.enqueue(emq.mint("JOB"), "1", key=KEY)
    claim = await jobs.claim()
    assert claim is not None
    await jobs.checkpoint(id, claim.token, "half of 1", 60_000)
    await jobs.retry(id, claim.token, delay_ms=HOUR_MS)

    assert await jobs.enqueue(emq.mint("JOB"), "2", key=KEY, debounce_ms=0) == (emq.DUPLICATE, id)

    await jobs.promote()
    assert await jobs.claim() == emq.Claim(id, b"2", 2)
    assert await jobs.restore(id) is None


async def test_resending_a_keyed_job_is_a_duplicate_even_after_completion(
    jobs: emq.Queue, make: Maker
) -> None:
    (id,) = ids(1)
    assert await jobs.enqueue(id, "x", key=KEY) == (emq.ENQUEUED, id)
    assert await jobs.enqueue(id, "x", key=KEY) == (emq.DUPLICATE, id)
    await _end(make, "completed")

    assert await jobs.enqueue(id, "x", key=KEY) == (emq.DUPLICATE, id)


async def test_invalid_keyed_enqueues_are_refused_before_anything_is_sent(jobs: emq.Queue) -> None:
    with pytest.raises(MalformedArgument, match=r"keys? must .* string"):
        await jobs.enqueue(emq.mint("JOB"), "x", key="")
    with pytest.raises(MalformedArgument, match="cannot be combined"):
        await jobs.enqueue(emq.mint("JOB"), "x", key=KEY, ttl_ms=5, debounce_ms=5)
    with pytest.raises(MalformedArgument, match="one string for each of the 1 jobs"):
        await jobs.enqueue_many([(ids(1)[0], "x")], keys=KEY)
    with pytest.raises(MalformedArgument, match="ttl_ms"):
        await jobs.enqueue(emq.mint("JOB"), "x", key=KEY, ttl_ms=0)
    with pytest.raises(emq.ServerRefused) as refusal:
        await jobs.enqueue("JOB-what", "x", key=KEY)
    assert refusal.value.code == "kind"
    with pytest.raises(emq.ServerRefused) as refusal:
        await jobs.enqueue(emq.mint("JOB"), 5, key=KEY)  # type: ignore[call-overload]
    assert refusal.value.code == "payload"
    with pytest.raises(emq.ServerRefused) as refusal:
        await jobs.lanes.enqueue(A, "JOB-what", "x", key=KEY)
    assert refusal.value.code == "kind"
    with pytest.raises(MalformedArgument, match="triple"):
        await jobs.lanes.enqueue_many([(ids(1)[0], "x")], keys=[KEY])
    assert await jobs.admin.dedup_owner(KEY) is None
