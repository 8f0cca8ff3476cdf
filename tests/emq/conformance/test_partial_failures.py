"""A script that fails halfway must not lose a job or report a partial write as a success."""

from __future__ import annotations

import contextlib
from collections.abc import Awaitable, Callable

import pytest

import emq
from emq.keys import Keyspace
from emq.queue.views import State
from emq.scripts import script
from tests.emq.conformance.steps import login
from tests.emq.core.makers import Maker, ids
from tests.emq.flows import job, process_all
from tests.support.servers import ServerProcess

GROUP = "PRT0KHTxoFhxxo"
OTHER = "PRT0KHTxoFhxxp"


@pytest.mark.slow
async def test_enqueue_interrupted_by_an_acl_error_succeeds_on_resend(
    own_real_server: ServerProcess, queue: str
) -> None:
    (id,) = ids(1)
    async with await login(own_real_server, "-zadd") as restricted:
        with pytest.raises(emq.ServerRefused) as refusal:
            await emq.Queue(restricted, queue).enqueue(id, b"x")
        assert refusal.value.code == "NOPERM"

    async with await emq.connect(own_real_server.url) as conn:
        jobs = emq.Queue(conn, queue)
        verdict = await jobs.enqueue(id, b"x")

        # A "duplicate" verdict here would mean a lost job.
        assert (str(verdict), await jobs.pending_size()) == ("enqueued", 1)


@pytest.mark.slow
async def test_repeat_refused_by_an_acl_creates_no_job_and_stays_due(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        jobs, keys = conn.queue(queue), Keyspace(queue)
        await jobs.repeats.every("sweep", every_ms=3_600_000, payload=b"x")
        await conn.command("ZADD", keys.repeat, 1, "sweep")

        for without in ("-zadd", "-hset", "-hmget"):
            async with await login(own_real_server, without) as restricted:
                for _ in range(2):
                    assert await restricted.queue(queue).repeats.fire() == 0

        assert await jobs.repeats.fire() == 1

        assert len(await jobs.claim_batch(10)) == 1


@pytest.mark.slow
@pytest.mark.parametrize("without", ["-zadd", "-hset", "-hmget"])
async def test_claim_refused_by_an_acl_loses_no_job(
    own_real_server: ServerProcess, queue: str, without: str
) -> None:
    async with (
        await emq.connect(own_real_server.url) as conn,
        await login(own_real_server, without) as restricted,
    ):
        jobs = emq.Queue(conn, queue)
        await jobs.enqueue_many([(id, b"x") for id in ids(5)])

        with pytest.raises(emq.ServerRefused):
            await emq.Queue(restricted, queue).claim_batch(3)

        counts = await jobs.counts()
        assert counts.pending + counts.active == 5


@pytest.mark.slow
async def test_extend_scripts_report_an_acl_error_as_noperm(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        claim, k = await Maker(conn, queue).active(), Keyspace(queue)
    own_real_server.command("ACL", "SETUSER", "default", "-zadd")

    for verb, *words in (
        ("extend_lock", k.job(claim.id), claim.id, claim.token, 5_000),
        ("extend_locks", k.base, 5_000, claim.id, claim.token),
    ):
        reply = own_real_server.command("EVAL", script(verb).text, 2, k.active, *words)
        assert reply.startswith(b"-NOPERM ")


@pytest.mark.slow
async def test_completion_leaves_no_record_that_it_may_not_expire(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await login(own_real_server, "-pexpire") as restricted:
        jobs = restricted.queue(queue)
        await jobs.flows.enqueue(emq.Flow(job(), [job()]))

        assert len(await process_all(jobs)) == 2

        assert await restricted.command("KEYS", Keyspace(queue).base + "job:*") == []


async def test_corrupt_lane_limit_loses_no_job(conn: emq.Connector, jobs: emq.Queue, keys: Keyspace) -> None:
    # EchoMQ's reprocess leaves a grouped job in pending instead of its lane.
    five = ids(5)
    await jobs.enqueue_many([(id, b"x") for id in five])
    await conn.command("HSET", keys.job(five[2]), "group", GROUP)
    await conn.command("HSET", keys.glimit, GROUP, "many")

    with contextlib.suppress(emq.ServerRefused):
        await jobs.claim_batch(5)

    counts = await jobs.counts()
    assert counts.pending + counts.active == 5


async def test_completion_result_matches_its_effect_despite_a_corrupt_lane_limit(
    conn: emq.Connector, jobs: emq.Queue, make: Maker
) -> None:
    claim = await make.lane_active(GROUP)
    await make.in_lane(GROUP, ring=False)
    await conn.command("HSET", make.keys.glimit, GROUP, "many")

    (settlement,) = await jobs.complete_many([(claim.id, claim.token)])

    job_is_there = await conn.command("HEXISTS", make.keys.job(claim.id), "payload") == 1
    assert (settlement is emq.Settlement.COMPLETED) == (not job_is_there)


@pytest.mark.parametrize("verb", ["promote", "reap"])
async def test_corrupt_lane_does_not_block_promote_or_reap_for_other_jobs(
    conn: emq.Connector, jobs: emq.Queue, make: Maker, verb: str
) -> None:
    held = [await make.active() for _ in range(3)]
    source = make.keys.active
    if verb == "promote":
        source = make.keys.schedule
        for claim in held:
            await jobs.retry(claim.id, claim.token, delay_ms=60_000)
    for due, claim in enumerate(held, start=1):
        await conn.command("ZADD", source, due, claim.id)
    await conn.command("HSET", make.keys.job(held[0].id), "group", GROUP)
    await conn.command("SET", make.keys.lane(GROUP), "no zset")

    for _ in range(3):
        with contextlib.suppress(emq.ServerRefused):
            await getattr(jobs, verb)()

    assert await make.members(make.keys.pending) == [held[1].id, held[2].id]


@pytest.mark.slow
async def test_queue_can_be_paused_when_the_server_is_out_of_memory(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        own_real_server.command("CONFIG", "SET", "maxmemory", "1")

        await conn.queue(queue).admin.pause()

        assert await conn.queue(queue).admin.paused()


async def test_undecodable_group_does_not_affect_the_other_jobs_in_a_claim(
    conn: emq.Connector, jobs: emq.Queue, keys: Keyspace
) -> None:
    five = ids(5)
    await jobs.enqueue_many([(id, b"x") for id in five])
    await conn.command("HSET", keys.job(five[2]), "group", b"\xff\xfe")

    claimed = {claim.id for claim in await jobs.claim_batch(5)}

    assert claimed >= set(five) - {five[2]}


Step = Callable[[emq.Queue, emq.Claim], Awaitable[object]]

STEPS: dict[str, Step] = {
    "complete": lambda jobs, claim: jobs.complete(claim.id, claim.token),
    "retry": lambda jobs, claim: jobs.retry(claim.id, claim.token),
    "bury": lambda jobs, claim: jobs.retry(claim.id, claim.token, max_attempts=1),
    "delay": lambda jobs, claim: jobs.delay(claim.id, claim.token, delay_ms=1),
    "reap": lambda jobs, claim: jobs.reap(),
    "reap_group": lambda jobs, claim: emq.Lanes(jobs._conn, jobs.name).reap_group(GROUP),
    "promote": lambda jobs, claim: jobs.promote(),
    "reassign": lambda jobs, claim: emq.Lanes(jobs._conn, jobs.name).reassign(claim.id, OTHER),
}


async def arrange_job(conn: emq.Connector, make: Maker, step: str) -> emq.Claim:
    """Return the claim of a lane job in the state that ``step`` acts on."""
    claim = await make.lane_active(GROUP)
    if step in ("reap", "reap_group", "reassign"):
        await make.expire_lease(claim.id)
    if step == "promote":
        await make.jobs.retry(claim.id, claim.token, delay_ms=0)
    if step == "reassign":
        assert await make.jobs.reap() == 1
    return claim


@pytest.mark.sampled(8)
@pytest.mark.slow
@pytest.mark.parametrize("without", ["-zadd", "-zrem", "-hset", "-del", "-hincrby", "-lpush", "-rpush"])
@pytest.mark.parametrize("step", STEPS)
async def test_no_operation_interrupted_by_an_acl_error_orphans_a_job(
    own_real_server: ServerProcess, queue: str, step: str, without: str
) -> None:
    async with (
        await emq.connect(own_real_server.url) as conn,
        await login(own_real_server, without) as restricted,
    ):
        make = Maker(conn, queue)
        claim = await arrange_job(conn, make, step)

        with contextlib.suppress(emq.EmqError):
            await STEPS[step](emq.Queue(restricted, queue), claim)

        # A job that has a row must be in some set.
        k = make.keys
        places = [k.pending, k.active, k.schedule, k.dead, k.lane(GROUP), k.lane(OTHER)]
        scores = await conn.pipeline([("ZSCORE", place, claim.id) for place in places])
        there = await conn.command("HEXISTS", k.job(claim.id), "payload") == 1
        assert any(score is not None for score in scores) or not there

        # An unrestricted user can still process it, unless it is completed or dead.
        if there and scores[3] is None:
            for place in (k.active, k.schedule):
                await conn.command("ZADD", place, "XX", 1, claim.id)
            await make.jobs.reap()
            await make.jobs.promote()
            again = await make.jobs.claim() or await emq.Lanes(conn, queue).claim()
            assert again is not None
            await make.jobs.complete(again.id, again.token)


@pytest.mark.parametrize(
    ("field", "value"),
    [("attempts", "9" * 400), ("attempts", "9" * 16), ("uncounted", "x"), ("uncounted", "9" * 400)],
)
async def test_corrupt_counter_does_not_affect_the_other_jobs_in_a_claim(
    conn: emq.Connector, jobs: emq.Queue, keys: Keyspace, field: str, value: str
) -> None:
    five = ids(5)
    await jobs.enqueue_many([(id, b"x") for id in five])
    await conn.command("HSET", keys.job(five[2]), field, value)

    claimed = {claim.id for claim in await jobs.claim_batch(5)}

    assert claimed >= set(five) - {five[2]}


@pytest.mark.parametrize("broken", ["gactive", "ring", "glimit", "paused"])
async def test_completion_succeeds_despite_corrupt_lane_bookkeeping(
    conn: emq.Connector, jobs: emq.Queue, make: Maker, broken: str
) -> None:
    claim = await make.lane_active(GROUP)
    await make.in_lane(GROUP, ring=False)
    await conn.command("HSET", make.keys.glimit, GROUP, 1)
    await conn.command("DEL", getattr(make.keys, broken))
    await conn.command("SET", getattr(make.keys, broken), "something else")

    (settlement,) = await jobs.complete_many([(claim.id, claim.token)])

    assert settlement is emq.Settlement.COMPLETED
    assert await conn.queue(jobs.name).admin.state(claim.id) is State.COMPLETED
