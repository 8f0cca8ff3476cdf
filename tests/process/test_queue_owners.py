"""On a shared server, each queue belongs to one bot."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime

import pytest
from structlog.testing import capture_logs

import emq
from codemojex.config.settings import Settings, read_settings
from codemojex.process.claimant import Claimant, read_claimant
from codemojex.process.connections import Connections
from codemojex.process.queue_guard import QueueGuard
from codemojex.process.queue_owners import ForeignQueue, QueueOwners
from codemojex.store import deployment, heartbeats
from codemojex.store.heartbeats import Heartbeat, ProcessState, Role
from tests.support.waiting import until
from tests.system.deployment import on_sqlite

LIVE, TEST = 7, 8
NEWCOMER = Claimant(TEST, is_new=True, is_stopped=True)


def named(queue: str, **more: object) -> Settings:
    names = {"guess_queue": queue, "notify_queue": f"{queue}.notify", "redis_url": "redis://127.0.0.1:1"}
    return read_settings(_env_file=None, **(names | more))


async def owners_of(conn: emq.Connector, settings: Settings) -> list[int | None]:
    keys = [f"emq:{{{name}}}:codemojex.owner" for name in QueueOwners(conn, settings).names]
    return [(owner := await conn.command("HGET", key, "bot")) and int(owner) for key in keys]


async def obliterate(conn: emq.Connector, settings: Settings) -> None:
    for name in QueueOwners(conn, settings).names:
        await conn.queue(name).admin.pause()
        await conn.queue(name).admin.obliterate()


@pytest.fixture
async def conn(valkey_url):
    async with await emq.connect(valkey_url) as opened:
        yield opened


async def assert_one_owner(url: str, queue: str) -> None:
    settings = named(queue, guess_shards=3)
    async with await emq.connect(url) as conn:
        await QueueOwners(conn, settings).check(NEWCOMER)
        claims = [QueueOwners(conn, settings).claim(bot_id) for bot_id in (LIVE, TEST, LIVE, TEST)]
        refusals = await asyncio.gather(*claims, return_exceptions=True)

        (owner,) = set(await owners_of(conn, settings))
        assert [refusal.owner for refusal in refusals if refusal is not None] == [owner, owner]


async def test_one_of_two_simultaneous_bots_gets_all_queues(server_url, queue):
    await assert_one_owner(server_url, queue)


@pytest.mark.matrix
async def test_one_of_two_simultaneous_bots_gets_all_queues_on_a_cluster(cluster_url, queue):
    await assert_one_owner(cluster_url, queue)


@pytest.mark.parametrize("shared", range(4), ids=["guess", "shard", "notify", "coach"])
async def test_conflict_on_one_queue_refuses_the_claim_and_releases_the_others(conn, queue, shared):
    live = QueueOwners(conn, named(queue, guess_shards=2))
    await live.claim(LIVE)
    settings = named(f"{queue}-test", notify_queue=live.names[shared])

    for attempt in (QueueOwners(conn, settings).check(NEWCOMER), QueueOwners(conn, settings).claim(TEST)):
        with pytest.raises(ForeignQueue, match=r"GUESS_QUEUE and NOTIFY_QUEUE.*REDIS_URL") as refusal:
            await attempt
        assert refusal.value.owner == LIVE
    assert await owners_of(conn, settings) == [None, LIVE, None]


async def test_interrupted_claim_is_completed_by_the_next_attempt(conn, queue):
    settings = named(queue)
    await conn.command("HSET", f"emq:{{{queue}}}:codemojex.owner", "bot", LIVE, "since", 1)

    await QueueOwners(conn, settings).claim(LIVE)

    assert await owners_of(conn, settings) == [LIVE] * 3


async def test_owner_can_reclaim_its_queues_with_a_new_database(conn, queue):
    owners = QueueOwners(conn, named(queue))
    await owners.claim(LIVE)
    await conn.queue(queue).enqueue(emq.mint("JOB"), b"")

    await owners.check(Claimant(LIVE, is_new=True, is_stopped=True))

    with pytest.raises(ForeignQueue):
        await owners.check(NEWCOMER)


async def test_running_bot_reclaims_its_queues_after_the_server_loses_its_data(conn, queue):
    settings = named(queue)
    live, test = QueueOwners(conn, settings), QueueOwners(conn, settings)
    for name in live.names:
        await conn.command("HSET", f"emq:{{{name}}}:codemojex.owner", "bot", LIVE, "since", 1)
    await live.claim(LIVE)
    await obliterate(conn, settings)
    await test.claim(TEST)

    await live.claim(LIVE)

    with pytest.raises(ForeignQueue):
        await test.claim(TEST)
    assert await owners_of(conn, settings) == [LIVE] * 3


async def test_an_unowned_queue_with_jobs_is_refused_only_to_a_new_database(conn, queue):
    owners = QueueOwners(conn, named(queue))
    await conn.queue(queue).lanes.enqueue(emq.group("PLR", 1), emq.mint("JOB"), b"")

    with pytest.raises(ForeignQueue, match="holds jobs"):
        await owners.check(NEWCOMER)
    await owners.check(Claimant(LIVE, is_stopped=True))

    assert (await conn.queue(queue).counts()).waiting == 1


async def test_read_claimant_detects_a_running_deployment_from_its_heartbeats(store):
    async def claimant_after(state: ProcessState | None, role: Role = Role.WORKER) -> Claimant:
        now = datetime.now(UTC)
        reports = [Heartbeat("p", role, "host", 1, "0.2.0", state, "", now, now)] if state else []
        await store.transact(lambda tx: heartbeats.record(tx, reports))
        return await store.read(lambda tx: read_claimant(tx, TEST))

    assert await claimant_after(None) == Claimant(TEST, has_database=True, is_new=True, is_stopped=True)
    await store.transact(lambda tx: deployment.claim_owner(tx, LIVE))
    assert await claimant_after(None) == Claimant(LIVE, has_database=True, is_stopped=True)
    assert await claimant_after(ProcessState.RUNNING) == Claimant(LIVE, has_database=True, is_stopped=False)
    assert await claimant_after(ProcessState.STOPPED) == Claimant(LIVE, has_database=True, is_stopped=True)
    assert (await claimant_after(ProcessState.STARTING, Role.BOT)).is_stopped


@on_sqlite
async def test_guard_claims_queues_for_the_bot_that_owns_the_database_and_restores_lost_claims(
    conn, store, queue
):
    settings = named(queue, sweep_seconds=0.01, telegram_token=f"{LIVE}:unconfirmed")
    guard = QueueGuard(settings, Connections(store, conn, None), simulated=False)
    await guard.claim()
    assert await owners_of(conn, settings) == [None] * 3

    async def is_claimed() -> bool:
        return await owners_of(conn, settings) == [LIVE] * 3

    running = asyncio.create_task(guard.run())
    await store.transact(lambda tx: deployment.claim_owner(tx, LIVE))
    await until(is_claimed, "the queues are claimed")
    await obliterate(conn, settings)
    await until(is_claimed, "the queues are claimed again")
    guard.stop()
    await running


@on_sqlite
@pytest.mark.parametrize("simulated", [False, True])
async def test_a_process_without_a_bot_stops_when_another_bot_claims_its_queue(conn, store, queue, simulated):
    settings = named(queue, sweep_seconds=0.01)
    guard = QueueGuard(settings, Connections(store, conn, None), simulated=simulated)
    await guard.check()

    await QueueOwners(conn, settings).claim(LIVE)

    with pytest.raises(ForeignQueue):
        await asyncio.wait_for(guard.run(), 30)


@pytest.mark.slow
@on_sqlite
async def test_out_of_memory_server_does_not_stop_the_queue_owner(own_real_server, store, queue):
    await store.transact(lambda tx: deployment.claim_owner(tx, LIVE))
    async with await emq.connect(own_real_server.url) as conn:
        guard = QueueGuard(named(queue), Connections(store, conn, None), simulated=False)
        own_real_server.command("CONFIG", "SET", "maxmemory", 1)
        with capture_logs() as logged:
            await guard.check()
            await guard.claim()
        own_real_server.command("CONFIG", "SET", "maxmemory", 0)
        await guard.claim()

        assert [line["event_key"] for line in logged] == ["queue.owner_unknown"]
        assert await owners_of(conn, named(queue)) == [LIVE] * 3
