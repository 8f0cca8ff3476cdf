"""Claiming from lanes: round-robin order, weights, limits and pauses."""

from __future__ import annotations

import asyncio
import random
from collections import Counter
from typing import Any, Literal

import pytest

import emq
from emq.errors import MalformedArgument
from emq.scripts import script
from tests.emq.conformance import sends_nothing
from tests.emq.core.makers import Maker, ids
from tests.emq.lanes.consistency import A, B, C, fill, find_inconsistencies


async def run_claim_script(make: Maker, source: str) -> Any:
    k = make.keys
    args = (60_000, 5, source, 0, 0, 0, 0, "PRI")
    return await make.conn.run(script("claim"), (k.pending, k.ring, k.active, k.base), args)


@pytest.mark.parametrize("batch", [1, 2, 4, 10])
async def test_lanes_are_served_round_robin_oldest_job_first(lanes: emq.Lanes, batch: int) -> None:
    of_a, of_b = await fill(lanes, A, 2), await fill(lanes, B, 2)

    claims = [claim for _ in range(4 // min(batch, 4)) for claim in await lanes.claim_batch(batch)]

    assert [(claim.group, claim.id) for claim in claims] == [
        (A, of_a[0]), (B, of_b[0]), (A, of_a[1]), (B, of_b[1])
    ]  # fmt: skip
    assert {claim.token for claim in claims} == {1}
    assert await lanes.claim() is None


async def test_lane_claim_takes_a_lease_and_counts_the_job_as_in_flight(
    lanes: emq.Lanes, make: Maker
) -> None:
    (id,) = await fill(lanes, A, 1)
    before = await make.server_ms()

    claim = await lanes.claim(lease_ms=5_000)
    after = await make.server_ms()

    assert claim == emq.Claim(id, b"x", 1, A)
    assert before + 5_000 <= (await make.score(make.keys.active, id) or 0) <= after + 5_000
    assert await make.in_flight(A) == 1
    assert await make.ring() == []
    await lanes.complete(id, 1)
    assert await make.in_flight(A) is None


async def test_a_batch_serves_many_lanes_under_one_deadline(lanes: emq.Lanes, make: Maker) -> None:
    for group, count in ((A, 100), (B, 3), (C, 1)):
        await fill(lanes, group, count)

    claims = await lanes.claim_batch(20)

    assert Counter(claim.group for claim in claims) == {A: 16, B: 3, C: 1}
    assert [claim.group for claim in claims[:3]] == [A, B, C]
    assert len({await make.score(make.keys.active, claim.id) for claim in claims}) == 1
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_batch_larger_than_one_script_call_is_claimed_in_full(lanes: emq.Lanes) -> None:
    many = await fill(lanes, A, 250)

    claims = [*await lanes.claim_batch(110), *await lanes.claim_any(140)]

    assert [claim.id for claim in claims] == many


async def test_concurrent_lane_claims_never_return_the_same_job(lanes: emq.Lanes, make: Maker) -> None:
    groups = [emq.group("PLR", number) for number in range(7)]
    expected = sorted([id for group in groups for id in await fill(lanes, group, 50)])

    batches = await asyncio.gather(*(lanes.claim_batch(40) for _ in range(10)))

    assert sorted(claim.id for batch in batches for claim in batch) == expected
    assert await find_inconsistencies(make.conn, lanes.name) == []


@pytest.mark.slow
@pytest.mark.parametrize("verb", ["claim_batch", "claim_any"])
@pytest.mark.parametrize("size", [1, 2, 7, 100])
async def test_weights_apply_for_any_claim_size(lanes: emq.Lanes, make: Maker, verb: str, size: int) -> None:
    await fill(lanes, A, 200)
    await fill(lanes, B, 200)
    await lanes.weight(A, 3)

    served: list[str | None] = []
    while len(served) < 200:
        served += [claim.group for claim in await getattr(lanes, verb)(min(size, 200 - len(served)))]

    assert Counter(served) == {A: 150, B: 50}
    assert abs(served[:100].count(A) - 75) <= 3
    assert await find_inconsistencies(make.conn, lanes.name) == []


@pytest.mark.parametrize("seed", range(3))
async def test_turns_keep_their_length_however_claims_are_cut_short(
    lanes: emq.Lanes, make: Maker, seed: int
) -> None:
    rng, one_round = random.Random(seed), [A] * 5 + [B] + [C] * 2
    await make.jobs.enqueue_many([(id, b"x") for id in ids(20)])
    for group in (A, B, C):
        await lanes.weight(group, one_round.count(group))
        await fill(lanes, group, 5 * one_round.count(group))

    served: list[str] = []
    while len(served) < 5 * len(one_round):
        claims, _ = await lanes.claim_any_and_look(
            rng.randint(1, 4),
            first=rng.choice(["lanes", "pending", "priority"]),
            max_bytes=rng.choice([1, 2, None]),
        )
        assert claims
        served += [claim.group for claim in claims if claim.group]

    assert served == one_round * 5


async def test_a_lane_supplies_only_what_its_limit_leaves_free(lanes: emq.Lanes) -> None:
    await lanes.limit(A, 3)
    await fill(lanes, A, 9)

    assert [len(await lanes.claim_batch(2)) for _ in range(3)] == [2, 1, 0]


async def test_claim_turn_returns_up_to_weight_jobs_from_one_lane(lanes: emq.Lanes) -> None:
    of_a, of_b = await fill(lanes, A, 10), await fill(lanes, B, 2)
    await lanes.weight(A, 3)

    turns = [[claim.id for claim in await lanes.claim_turn()] for _ in range(7)]

    assert turns == [of_a[:3], of_b[:1], of_a[3:6], of_b[1:], of_a[6:9], of_a[9:], []]


async def test_partly_used_turn_continues_unless_its_lane_is_paused(lanes: emq.Lanes, make: Maker) -> None:
    await fill(lanes, A, 9)
    await fill(lanes, B, 9)
    await lanes.weight(A, 3)
    assert [claim.group for claim in await lanes.claim_batch(2)] == [A, A]
    assert await make.conn.command("GET", make.keys.turn) == b"1 " + A.encode()

    # Pausing the lane ends its turn. It gets a full one after resuming.
    await lanes.pause(A)
    assert [claim.group for claim in await lanes.claim_batch(2)] == [B, B]
    assert await make.conn.command("GET", make.keys.turn) is None
    await lanes.resume(A)
    assert [claim.group for claim in await lanes.claim_batch(5)] == [B, A, A, A, B]


async def test_partly_used_turn_loses_no_job_if_the_weight_is_lowered(lanes: emq.Lanes) -> None:
    of_a = await fill(lanes, A, 6)
    await lanes.weight(A, 5)
    first = await lanes.claim_batch(2)

    await lanes.weight(A, 1)

    assert [claim.id for claim in [*first, *await lanes.claim_batch(9)]] == of_a


async def test_partly_used_turn_expires(lanes: emq.Lanes, make: Maker) -> None:
    await fill(lanes, A, 9)
    await lanes.weight(A, 3)
    await lanes.claim()

    assert 0 < await make.conn.command("PTTL", make.keys.turn) <= 60_000


async def test_claim_any_splits_evenly_between_lanes_and_pending_and_fills_any_shortfall(
    lanes: emq.Lanes, jobs: emq.Queue, make: Maker
) -> None:
    flat = ids(10)
    await jobs.enqueue_many([(id, b"x") for id in flat])
    of_a = await fill(lanes, A, 4)

    first = await lanes.claim_any(4)
    assert [claim.id for claim in first] == [*of_a[:2], *flat[:2]]

    assert [c.group for c in await lanes.claim_any(1, first="pending")] == [None]
    assert [c.group for c in await lanes.claim_any(1, first="lanes")] == [A]

    # The lanes have too few jobs.
    assert [c.group for c in await lanes.claim_any(6)] == [A, None, None, None, None, None]

    # Pending has too few jobs.
    of_b = await fill(lanes, B, 5)
    assert [claim.id for claim in await lanes.claim_any(7)] == [*of_b[:4], *flat[8:], of_b[4]]
    assert await lanes.claim_any(3) == []
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_paused_queue_refuses_lane_claims(lanes: emq.Lanes, make: Maker, queue: str) -> None:
    await fill(lanes, A, 2)
    admin = make.conn.queue(queue).admin
    await admin.pause()

    assert await lanes.claim() is None
    assert await lanes.claim_batch(5) == []
    assert await lanes.claim_turn() == []
    assert await lanes.claim_any(5) == []
    assert await lanes.depth(A) == 2

    await admin.resume()
    assert len(await lanes.claim_batch(5)) == 2


async def test_lane_claim_drops_and_counts_ids_without_a_row(
    lanes: emq.Lanes, make: Maker, jobs: emq.Queue
) -> None:
    ghosts = ids(30)
    for group in (A, B):
        await make.conn.command("ZADD", make.keys.lane(group), *(word for id in ghosts for word in ("0", id)))
        await make.conn.command("RPUSH", make.keys.ring, group)
    real = await make.in_lane(A)

    claims = [claim for _ in range(3) for claim in await lanes.claim_batch(40)]

    assert [claim.id for claim in claims] == [real]
    assert (await jobs.counts()).dropped == 60
    assert await make.ring() == []
    assert await make.conn.command("EXISTS", make.keys.job(ghosts[0])) == 0


@pytest.mark.parametrize(("group", "turns"), [(A, 1), (emq.group("PRI", 1), 1), (emq.group("PRI", -1), 2)])
async def test_the_script_replies_with_its_misses(
    make: Maker, jobs: emq.Queue, group: str, turns: int
) -> None:
    """Each id without a row is a miss, and so is each turn without a job. A low priority passes its first turn."""
    await make.conn.command("ZADD", make.keys.lane(group), *(word for id in ids(3) for word in ("0", id)))
    await make.conn.command("RPUSH", make.keys.ring, group)

    assert await run_claim_script(make, "pending+lanes") == 3 + turns
    assert await run_claim_script(make, "lanes") == 0
    assert (await jobs.counts()).dropped == 3


@pytest.mark.slow
@pytest.mark.parametrize("first", ["lanes", "priority"])
async def test_one_claim_clears_thousands_of_empty_lanes_in_several_script_calls(
    lanes: emq.Lanes, make: Maker, first: Literal["lanes", "priority"]
) -> None:
    groups = [emq.group("PLR", number) for number in range(4_500)]
    await make.conn.command("RPUSH", make.keys.ring, *groups)
    (id,) = await fill(lanes, emq.group("PLR", 9_999), 1)

    assert await run_claim_script(make, "lanes") >= 1_000
    claims, _ = await lanes.claim_any_and_look(1, first=first)

    assert [claim.id for claim in claims] == [id]
    assert await make.ring() == []


async def test_paused_lane_left_in_the_ring_by_another_client_is_not_served(
    lanes: emq.Lanes, make: Maker
) -> None:
    await fill(lanes, A, 1)
    await make.conn.command("SADD", make.keys.paused, A)

    assert await lanes.claim() is None
    assert await lanes.depth(A) == 1


async def test_a_lane_that_is_listed_twice_supplies_each_job_once(lanes: emq.Lanes, make: Maker) -> None:
    of_a = await fill(lanes, A, 3)
    await make.conn.command("RPUSH", make.keys.ring, A)

    assert [claim.id for claim in await lanes.claim_batch(5)] == of_a
    assert await find_inconsistencies(make.conn, lanes.name) == []


async def test_corrupt_lane_does_not_affect_the_other_lanes(lanes: emq.Lanes, make: Maker) -> None:
    await make.conn.command("SET", make.keys.lane(A), "no lane")
    await make.conn.command("RPUSH", make.keys.ring, A, "no group at all")
    of_b = await fill(lanes, B, 2)
    await make.conn.command("HSET", make.keys.gactive, A, "no count")

    assert [claim.id for claim in await lanes.claim_batch(5)] == of_b
    assert await make.ring() == []


async def test_a_limit_that_is_not_a_number_stops_no_lane(lanes: emq.Lanes, make: Maker) -> None:
    waiting = [*await fill(lanes, A, 1), *await fill(lanes, B, 1)]
    await make.conn.command("HSET", make.keys.glimit, A, "many")

    assert [claim.id for claim in await lanes.claim_batch(9)] == waiting


async def test_a_job_in_the_wrong_lane_counts_against_its_own_group(lanes: emq.Lanes, make: Maker) -> None:
    (id,) = await fill(lanes, A, 1)
    await make.conn.command("HSET", make.keys.job(id), "group", B)

    await lanes.claim()

    assert (await make.in_flight(A), await make.in_flight(B)) == (None, 1)


@pytest.mark.slow
@pytest.mark.parametrize("broken", ["active", "ring", "paused", "glimit", "gactive", "gweight", "turn"])
async def test_a_key_of_the_wrong_type_is_refused_before_a_job_is_taken(
    lanes: emq.Lanes, make: Maker, broken: str
) -> None:
    await fill(lanes, A, 1)
    key = getattr(make.keys, broken)
    await make.conn.command("DEL", key)
    await make.conn.command("SET" if broken != "turn" else "SADD", key, "x")

    for claiming in (lanes.claim_batch(5), lanes.claim_turn(), lanes.claim_any(5)):
        with pytest.raises(emq.ServerRefused) as refused:
            await claiming
        assert refused.value.code == "WRONGTYPE"

    assert await lanes.depth(A) == 1


@pytest.mark.slow
@pytest.mark.parametrize("text", ["0", "1e3", " 5", "05", "-1", "5.0", "", "0x10", "9999999999999999"])
async def test_lane_scripts_reject_malformed_arguments(lanes: emq.Lanes, make: Maker, text: str) -> None:
    (id,) = await fill(lanes, A, 1)
    k = make.keys

    for verb, keys, args in (
        *(
            ("claim", (k.pending, k.ring, k.active, k.base), (*numbers, source, 0, 0, 0))
            for source in ("lanes", "turn", "lanes+pending", "pending+lanes")
            for numbers in ((text, "5"), ("5", text))
        ),
        ("claim", (k.pending, k.ring, k.active, k.base), ("5", "5", text, 0, 0, 0)),
        ("lane_limit", (k.glimit, k.ring, k.base), (A, text)),
        ("lane_weight", (k.gweight,), (A, text)),
        ("schedule", (k.job(id), k.schedule), (id, "x", A, text, "5")),
    ):
        with pytest.raises(emq.ServerRefused) as refused:
            await make.conn.run(script(verb), keys, args)
        assert refused.value.code == "EMQARG"

    assert await make.field(id, "attempts") == b"0"


@sends_nothing
@pytest.mark.parametrize("number", [0, -1, 1.5, True, "5", 10**15])
async def test_numbers_out_of_range_are_refused_before_anything_is_sent(
    lanes: emq.Lanes, number: int
) -> None:
    await fill(lanes, A, 1)

    for call in (
        lanes.claim(lease_ms=number),
        lanes.claim_batch(number),
        lanes.claim_batch(5, lease_ms=number),
        lanes.claim_turn(lease_ms=number),
        lanes.claim_any(number),
        lanes.claim_any(5, lease_ms=number),
        lanes.limit(A, number),
        lanes.weight(A, number),
        lanes.reap_group(A, number),
    ):
        with pytest.raises(MalformedArgument):
            await call

    assert await lanes.depth(A) == 1


@pytest.mark.parametrize("rate", [0, 2], ids=["no rate limit", "the last job uses up the rate"])
async def test_lane_claim_leaves_a_wake_token_only_if_jobs_remain(
    lanes: emq.Lanes, make: Maker, rate: int
) -> None:
    await lanes.rate(A, rate, per_ms=600_000)
    await fill(lanes, A, 2)
    await make.clear_wake_tokens()

    await lanes.claim()
    assert await make.wakes() == 1
    await make.clear_wake_tokens()

    await lanes.claim()
    assert await make.wakes() == 0
