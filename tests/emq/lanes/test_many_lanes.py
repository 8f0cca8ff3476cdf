"""With many lanes, a script call searches the ring only a few times, and empty lanes cost an operator nothing."""

from __future__ import annotations

import asyncio
from collections import Counter

import pytest

import emq
from emq.keys import Keyspace
from emq.monitoring.metrics import of_queue
from emq.monitoring.status import Status
from emq.queue import lane_index
from emq.scripts import script
from tests.emq.lanes.consistency import A, B, C, fill, groups, ids, ring_faults
from tests.emq.lanes.intercept import count_of, intercept_scripts, read_info
from tests.support.queue_scenes import Scenes
from tests.support.servers import Kind
from tests.support.waiting import running, until

pytestmark = [
    pytest.mark.slow,
    pytest.mark.parametrize("own_real_server", [Kind.VALKEY], indirect=True, ids=str),
]

LANES, MOST_SEARCHES = 100_000, 4


async def lengthen_ring(queue: emq.Queue, busy: int = 250) -> list[str]:
    """Give the ring 100,000 entries, and return those at its head. No claim reaches the rest, which have no jobs."""
    await queue.lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in groups(busy)])
    pad = "for i = 1, ARGV[1] do redis.call('RPUSH', KEYS[1], 'PAD' .. i) end"
    await queue.conn.command("EVAL", pad, 1, Keyspace(queue.name).ring, LANES - busy)
    return groups(busy)


async def do_nothing(job: emq.HeldJob) -> None: ...


async def count_calls(conn: emq.Connector, *commands: str) -> int:
    info = await read_info(conn, "commandstats")
    return sum(count_of(info, f"cmdstat_{command}") for command in commands)


async def count_searches(conn: emq.Connector) -> int:
    return await count_calls(conn, "lpos", "lrem")


@pytest.mark.sampled(len(Scenes.COSTLY))
@pytest.mark.parametrize("scene", Scenes.COSTLY)
async def test_no_call_searches_the_ring_for_each_of_its_lanes(real, queue, monkeypatch, scene):
    await lengthen_ring(real.queue(queue))
    scenes, searches = Scenes(real.queue(queue), 9), Counter()

    async def count(name, send):
        before = await count_searches(real)
        reply = await send()
        searches[name] = max(searches[name], await count_searches(real) - before)
        return reply

    intercept_scripts(monkeypatch, count)
    await getattr(scenes, scene)()

    assert max(searches.values()) <= MOST_SEARCHES, searches
    assert await ring_faults(real, queue, scenes.groups) == []


@pytest.mark.parametrize("scene", ["retries_of_empty_lanes", "expired_leases", "releases", "vacated_places"])
async def test_a_script_that_knows_whether_a_lane_is_in_the_ring_does_not_search(real, queue, scene):
    await lengthen_ring(real.queue(queue))

    await getattr(Scenes(real.queue(queue), 3), scene)()

    assert await count_searches(real) == 0


async def test_lanes_near_the_tail_of_a_long_ring_are_handled_in_one_call(real, queue):
    lanes, k, high = real.queue(queue).lanes, Keyspace(queue), [emq.group("PRI", n) for n in range(10, 0, -1)]
    await lengthen_ring(real.queue(queue))
    for group in high:
        await lanes.limit(group, 1, ordered=True)
        await fill(lanes, group, 2)
    await lanes.pause(high.pop(1))  # a search for this lane would pass the whole ring

    claims, _ = await lanes.claim_any_and_look(9, first="priority")
    assert [claim.group for claim in claims] == high

    for claim in claims:
        await lanes.retry(claim.id, claim.token, delay_ms=0)
    await real.run(script("promote"), (k.schedule, k.pending, k.base), (9,))
    assert not await real.command("EXISTS", k.schedule)


async def test_a_claim_that_may_search_no_further_does_not_skip_a_priority(real, queue):
    lanes, (*emptied, high) = real.queue(queue).lanes, (emq.group("PRI", n) for n in (3, 2, 1))
    for group in emptied:
        await fill(lanes, group, 1)
        await real.command("DEL", Keyspace(queue).lane(group))
    await lengthen_ring(real.queue(queue))
    await fill(lanes, high, 1)

    claims, _ = await lanes.claim_any_and_look(1, first="priority")

    assert [claim.group for claim in claims] == [high]


async def test_a_priority_does_not_wait_until_all_rested_lanes_have_returned(real, queue):
    lanes, k, high = real.queue(queue).lanes, Keyspace(queue), emq.group("PRI", 1)
    rested = await lengthen_ring(real.queue(queue), busy=9)
    await lanes.rate(rested[0], 1_000)
    await real.command("ZADD", k.resting, *(word for group in rested for word in (0, group)))
    await fill(lanes, high, 1)

    claims, _ = await lanes.claim_any_and_look(1, first="priority")

    assert [claim.group for claim in claims] == [high]
    assert await real.command("EXISTS", k.resting)


@pytest.mark.parametrize("is_paused", [False, True], ids=["open", "paused"])
async def test_a_batch_for_one_lane_does_not_check_the_lane_for_each_job(real, queue, is_paused):
    lanes = real.queue(queue).lanes
    if is_paused:
        await lanes.pause(A)

    await fill(lanes, A, 50)

    assert await count_calls(real, "sismember", "lpos") < 10


async def test_a_batch_from_few_lanes_does_not_read_them_for_each_job(real, queue):
    lanes = real.queue(queue).lanes
    await lanes.limit(B, 1)
    for group in (emq.group("PRI", -1), A, B):
        await fill(lanes, group, 60)
    await real.command("CONFIG", "RESETSTAT")

    claims, _ = await lanes.claim_any_and_look(60, first="priority")

    assert Counter(claim.group for claim in claims) == {A: 59, B: 1}
    assert await count_calls(real, "zrange") < 10


async def test_a_claim_of_one_job_does_not_read_the_lanes_behind_it(real, queue):
    lanes = real.queue(queue).lanes
    for group in groups(30):
        await lanes.rate(group, 1_000)
        await fill(lanes, group, 1)

    await lanes.claim()

    assert await count_calls(real, "get") < 10


async def test_setting_the_same_rate_again_does_not_search(real, queue):
    lanes = real.queue(queue).lanes
    group, *_ = await lengthen_ring(real.queue(queue))
    await lanes.rate(group, 5)
    searches = await count_searches(real)

    await lanes.rate(group, 5)

    assert await count_searches(real) == searches


async def test_setting_the_same_limit_again_does_not_search(real, queue):
    lanes = real.queue(queue).lanes
    group, *_ = await lengthen_ring(real.queue(queue))
    await lanes.limit(group, 1, ordered=True)
    searches = await count_searches(real)

    await lanes.limit(group, 1, ordered=True)
    assert await count_searches(real) == searches

    await lanes.limit(group, 1)
    assert not await real.command("HEXISTS", Keyspace(queue).gordered, group)


async def test_a_worker_promotes_all_due_retries_without_waiting_for_ticks(real, queue):
    await lengthen_ring(real.queue(queue))
    await Scenes(real.queue(queue), 9)._block(delay_ms=0)
    await real.queue(queue).admin.pause()
    options = emq.WorkerOptions(beat_ms=3_600_000)

    async with running(emq.Worker(real.queue(queue), do_nothing, options=options)) as worker:
        await until(lambda: worker.stats.promoted == 9)


async def test_rated_lanes_keep_their_turns_in_a_long_ring_and_their_limits(real, queue):
    lanes, many = real.queue(queue).lanes, groups(300)
    await lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in many * 2])
    for group in many[:50]:
        await lanes.rate(group, 1, per_ms=600_000)
    await lanes.limit(many[1], 1)
    searches = await count_searches(real)

    assert [claim.group for claim in await lanes.claim_batch(300)] == many
    assert await ring_faults(real, queue) == []
    assert not await real.command("EXISTS", Keyspace(queue).resting)
    await real.command("DEL", Keyspace(queue).base + "taken:" + many[0])  # its period has passed

    assert [claim.group for claim in await lanes.claim_batch(300)] == [many[0], *many[50:]]
    assert await count_searches(real) == searches
    assert await real.command("ZCARD", Keyspace(queue).resting) == 48


async def test_a_low_priority_lane_that_is_listed_twice_does_not_stall_claims(real, queue):
    lanes, low = real.queue(queue).lanes, emq.group("PRI", -1)
    (id,) = await fill(lanes, low, 1)
    await real.command("RPUSH", Keyspace(queue).ring, low)

    claims, _ = await lanes.claim_any_and_look(1, first="priority")

    assert [claim.id for claim in claims] == [id]


async def test_a_priority_lane_that_a_long_ring_has_lost_is_served_without_dropping_another(real, queue):
    lanes, high, many = real.queue(queue).lanes, emq.group("PRI", 1), groups(250)
    await lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in (*many, high, high)])
    await real.command("LREM", Keyspace(queue).ring, 0, high)

    claims, _ = await lanes.claim_any_and_look(1, first="priority")

    assert [claim.group for claim in claims] == [high]
    assert await ring_faults(real, queue) == []


async def test_low_priority_lanes_wait_however_often_the_others_pass_them(real, queue):
    lanes = real.queue(queue).lanes
    for group, count in ((emq.group("PRI", -1), 1), (A, 18), (emq.group("PRI", -2), 1)):
        await fill(lanes, group, count)
    await lanes.weight(A, 11)  # the first round then leaves the lane in the ring, between the other two

    claims, _ = await lanes.claim_any_and_look(20, first="priority")

    assert [claim.group for claim in claims] == [A] * 18 + [emq.group("PRI", -1), emq.group("PRI", -2)]


async def test_a_repair_that_stops_early_on_its_first_page_goes_on(real, queue):
    await lengthen_ring(real.queue(queue), busy=1)

    await Scenes(real.queue(queue), 5).orphans()


async def test_until_empty_waits_for_due_retries_that_one_promotion_leaves(real, queue, monkeypatch):
    monkeypatch.setattr("emq.worker.upkeep.maintenance.Maintenance.run", lambda _: asyncio.Event().wait())
    monkeypatch.setattr("emq.queue.core.MOVE_SLICE", 1)
    jobs = real.queue(queue)
    await jobs.lanes.pause(A)
    for group in (A, A, B):
        await jobs.lanes.enqueue_in(group, emq.mint("JOB"), b"", 0)
    worker = emq.Worker(jobs, do_nothing, options=emq.WorkerOptions(beat_ms=10))

    await worker.run(until_empty=True)

    assert worker.stats.completed == 1


@pytest.mark.parametrize("busy", [0, 1_200], ids=["empty queue", "more busy lanes than one call counts"])
async def test_looking_at_a_queue_costs_the_same_whatever_its_empty_ordered_lanes(real, queue, busy):
    jobs, keys, costs = real.queue(queue), Keyspace(queue), []
    if busy:
        await jobs.lanes.enqueue_many([(group, emq.mint("JOB"), b"x") for group in groups(busy)])
    for empty in (1_500, 1_500, 6_000):  # the first round loads the scripts
        names = [emq.group("ACC", number) for number in range(empty)]
        await real.command("HSET", keys.glimit, *(word for name in names for word in (name, 1)))
        await real.command("HSET", keys.gordered, *(word for name in names for word in (name, "")))
        await real.command("CONFIG", "RESETSTAT")
        await Status.read([jobs])
        await of_queue(jobs)
        await jobs.admin.browse("pending")
        costs.append(count_of(await read_info(real, "stats"), "total_commands_processed"))
        assert (await jobs.counts()).in_lanes == busy

    assert costs[2] <= costs[1] + busy // 4  # the samples of the busy lanes vary
    assert costs[2] < 200 + 10 * busy


@pytest.mark.parametrize("busy", [0, 1_100])
async def test_lanes_that_only_another_client_wrote_are_counted_in_slices(real, queue, monkeypatch, busy):
    monkeypatch.setattr(lane_index, "NAMES_SLICE", 100)
    jobs, keys, others = real.queue(queue), Keyspace(queue), [emq.group("ACC", n) for n in range(busy)]
    lost = emq.group("PLR", 4)
    for group in (A, paused := emq.group("PLR", 5)):
        await jobs.lanes.pause(group)
    others.append(paused)
    for group in (B, lost):
        await jobs.lanes.limit(group, 1)
    await fill(jobs.lanes, B, 2)
    await jobs.lanes.claim()
    await jobs.lanes.enqueue_many(zip([A, C, lost, *others], ids(busy + 4), [b""] * (busy + 4), strict=True))
    await real.command("LREM", keys.ring, 0, lost)
    await real.command("DEL", keys.groups)

    assert (await jobs.counts()).in_lanes == busy + 5
    assert await jobs.lanes.depths() == dict.fromkeys([A, B, C, lost, *others], 1)
    assert (await jobs.lanes.groups())[: busy + 1] == [C, *others[:-1]]
