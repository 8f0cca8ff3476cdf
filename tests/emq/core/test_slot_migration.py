"""Nothing acts on a half-migrated slot, and clients resume when the migration ends."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
from collections.abc import AsyncIterator, Iterator, Sequence
from typing import Any

import pytest
import redis

import emq
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.outbound.limits.shared_rate_limits import SharedBudgets
from codemojex.play.outbox.priority import Priority
from emq.client import open_connector
from emq.connection import delivery, subscription
from emq.errors import VersionMismatch
from emq.keys import PROTOCOL_VERSION, VERSION_KEY, Keyspace
from emq.queue import admin
from emq.scripts import Script
from tests.emq.core.makers import ids
from tests.emq.core.migrations import Migration, Workload, migration_of, working
from tests.emq.core.script_calls import COROUTINES, VERBS, Recorder, header
from tests.support.servers import REAL_KINDS, Kind
from tests.support.topologies import TestCluster, clustered
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module", params=REAL_KINDS, ids=str)
def cluster(request: pytest.FixtureRequest) -> Iterator[TestCluster]:
    with clustered(Kind(request.param)) as cluster:
        yield cluster


@pytest.fixture
async def conn(cluster: TestCluster) -> AsyncIterator[emq.Connector]:
    async with emq.connect(cluster.url) as conn:
        yield conn


_numbers = itertools.count()


@pytest.fixture
def keys() -> Keyspace:
    """A queue in a slot that no other test has moved."""
    return Keyspace(f"moving.{next(_numbers)}")


@pytest.fixture
def migration(cluster: TestCluster, keys: Keyspace) -> Iterator[Migration]:
    with migration_of(cluster, keys.base) as migration:
        yield migration


async def declared_keys() -> set[tuple[str, tuple[str, ...]]]:
    """Return each script with the keys that its callers declare, without the base prefix."""
    recorder: Any = Recorder([0, 0, -2, 0, 0])
    budgets = SharedBudgets(recorder, 1, Budgets())
    await budgets.request([(7, Priority.REPLY)])
    await budgets.close()
    for _, _, reply, call in COROUTINES:
        recorder.reply = reply
        queue = emq.Queue(recorder, "cm")
        await call(queue, queue.admin)
    return {(name, tuple(key.partition("}:")[2] for key in keys)) for name, keys, _ in recorder.sent}


def starts_on(node: redis.Redis, keys: Sequence[str]) -> bool:
    _, reply = asking(node, "EVAL", "return 1", len(keys), *keys)
    is_redirected = isinstance(reply, redis.exceptions.TryAgainError | redis.exceptions.AskError)
    assert reply == 1 or is_redirected or str(reply).startswith(("TRYAGAIN", "ASK"))  # as in redis-py 5
    return reply == 1


def asking(node: redis.Redis, *command: str | int) -> list[Any]:
    pipeline = node.pipeline(transaction=False)
    return pipeline.execute_command("ASKING").execute_command(*command).execute(raise_on_error=False)


async def test_no_script_starts_on_a_migrating_slot_wherever_its_keys_are(
    keys: Keyspace, migration: Migration
) -> None:
    calls = await declared_keys()
    assert {name for name, _ in calls} == {*VERBS, "permits"}
    # Each key has three copies: one stays, one migrates, and one does not exist. The base is never written.
    suffixes = {suffix for _, declared in calls for suffix in declared if suffix}
    migration.source.mset(
        {f"{keys.base}{suffix}@{place}": 1 for suffix in suffixes for place in ("source", "target")}
    )
    migration.begin()
    migration.move(*(f"{keys.base}{suffix}@target" for suffix in suffixes))

    started = set()
    for name, declared in calls:
        copies = [
            [f"{suffix}@{place}" for place in ("source", "target", "absent")] if suffix else [""]
            for suffix in declared
        ]
        for placement in itertools.product(*copies):
            for place, node in (("source", migration.source), ("target", migration.target)):
                if starts_on(node, [keys.base + key for key in placement]):
                    started.add((name, all(key.endswith(place) for key in placement)))

    # The one exception touches only its declared keys, and starts only on a node that has them all.
    assert started == {("extend_lock", True)}
    assert not header("extend_lock").built


ORDERS = {
    "sets first": lambda key: ":job:" in key,
    "rows first": lambda key: ":job:" not in key,
    "shuffled": None,
}


@pytest.mark.parametrize("order", ORDERS)
async def test_every_job_runs_once_regardless_of_key_migration_order(
    conn: emq.Connector, keys: Keyspace, migration: Migration, order: str
) -> None:
    workload = Workload(conn, keys.queue, f"{keys.queue}.other")
    await workload.send(plain=20, mixed=5)
    migration.begin()
    coin = random.Random(1)
    stays = ORDERS[order] or (lambda _: coin.random() < 0.5)
    migration.move(*(key for key in migration.remaining() if not stays(key)))

    async with workload.working():
        queue = workload.queue
        calls = asyncio.gather(workload.send(plain=5, mixed=2), queue.promote(), queue.reap())
        await migration.refuses(20)
        migration.finish()
        await calls
        await workload.verify()

    assert not migration.target.exists(keys.base)


@pytest.mark.realtime
async def test_a_job_whose_lease_expires_during_a_migration_runs_again(
    conn: emq.Connector, keys: Keyspace, migration: Migration
) -> None:
    queue, (id,), interrupted = conn.queue(keys.queue), ids(1), asyncio.Event()
    await queue.enqueue(id, b"")

    async def handle(job: emq.HeldJob) -> emq.Result:
        if not interrupted.is_set():
            migration.begin()
            migration.move(keys.active)
            try:
                await asyncio.Future()
            finally:
                interrupted.set()
        return emq.Result(b"done")

    async with asyncio.timeout(90), working(queue, handle, lease_ms=300, max_attempts=1_000):
        await interrupted.wait()
        migration.finish()
        assert await queue.result(id) == b"done"


async def test_burst_survives_more_redirects_than_the_limit_without_blocking_other_queues(
    cluster: TestCluster, keys: Keyspace, migration: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(delivery, "_MAX_PAUSE_S", 0.001)
    async with emq.connect(f"{cluster.url}?max_connections=1") as conn:
        migration.begin()
        burst = asyncio.create_task(conn.queue(keys.queue).enqueue_many([(id, b"") for id in ids(500)]))
        await migration.refuses(2 * delivery._MAX_RESENDS)

        assert await conn.queue("bystander").enqueue(emq.mint("JOB"), b"") is emq.ENQUEUED
        migration.finish()
        assert await burst == [emq.ENQUEUED] * 500


async def test_calls_are_refused_after_the_migration_timeout(
    cluster: TestCluster, keys: Keyspace, migration: Migration
) -> None:
    migration.begin()
    async with emq.connect(f"{cluster.url}?migration_timeout=0.1") as conn:
        verdicts = await conn.queue(keys.queue).enqueue_many([(id, b"") for id in ids(250)])

    assert list(map(str, verdicts)) == ["refused:TRYAGAIN"] * 250


async def test_claim_stops_waiting_for_a_migration_before_its_lease_would_expire(
    cluster: TestCluster, keys: Keyspace, migration: Migration
) -> None:
    migration.begin()
    async with asyncio.timeout(60), emq.connect(f"{cluster.url}?migration_timeout=3600") as conn:
        with pytest.raises(emq.ServerRefused) as refusal:
            await conn.queue(keys.queue).claim(lease_ms=100)
        assert refusal.value.code == "TRYAGAIN"
        assert await conn.block_pop(keys.own_wake, 0.01, keys.wake) is None


async def test_closing_the_connector_stops_waiting_for_a_migration(
    conn: emq.Connector, keys: Keyspace, migration: Migration
) -> None:
    migration.begin()
    counting = asyncio.create_task(conn.queue(keys.queue).counts())
    await migration.refuses(3)
    await conn.close()

    with pytest.raises(emq.Uncertain):
        await counting


async def test_plain_reads_and_custom_scripts_are_redirected_to_migrated_keys(
    conn: emq.Connector, keys: Keyspace, migration: Migration
) -> None:
    queue, (moved, stayed) = conn.queue(keys.queue), ids(2)
    await queue.enqueue_many([(moved, b"moved"), (stayed, b"stayed")])
    migration.begin()
    migration.move(keys.pending, keys.job(moved))
    custom = Script.of("custom", "return {#KEYS, redis.call('HGET', KEYS[1], ARGV[1])}")

    assert [job.payload for job in await queue.admin.browse()] == [b"stayed", b"moved"]
    assert await conn.run(custom, [keys.job(moved)], ["payload"]) == [1, b"moved"]


async def test_obliterate_restarts_its_scan_on_the_new_node(
    conn: emq.Connector, keys: Keyspace, migration: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(admin, "_SCAN_COUNT", 20)
    queue = conn.queue(keys.queue)
    await queue.enqueue_many([(id, b"") for id in ids(400)])
    await queue.admin.pause()

    def migrate_halfway(removed: int) -> None:
        if removed > 200 and migration.remaining():
            migration.begin()
            migration.finish()

    assert await queue.admin.obliterate(progress=migrate_halfway)
    assert migration.target.keys(f"{keys.base}*") == []


async def test_a_listener_follows_its_queue_to_the_new_node(
    conn: emq.Connector, keys: Keyspace, migration: Migration, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(subscription, "OWNER_CHECK_INTERVAL_S", 0.02)
    queue, (id,), ready = conn.queue(keys.queue), ids(1), asyncio.Event()

    async def handle(job: emq.HeldJob) -> None:
        return None

    async with asyncio.timeout(90), contextlib.aclosing(queue.events.listen(ready=ready)) as events:
        event = asyncio.ensure_future(anext(events))
        await ready.wait()
        migration.begin()
        migration.finish()
        await until(lambda: migration.target.pubsub_channels(keys.events))
        await queue.enqueue(id, b"")
        async with working(queue, handle):
            assert (await event).job == id


async def test_connect_verifies_the_version_while_its_key_migrates(cluster: TestCluster) -> None:
    with migration_of(cluster, VERSION_KEY) as migration:
        migration.source.set(VERSION_KEY, "echomq:9.0.0")
        migration.begin()
        migration.move(VERSION_KEY)
        try:
            with pytest.raises(VersionMismatch):
                await emq.connect(cluster.url)

            asking(migration.target, "DEL", VERSION_KEY)
            await (await open_connector(cluster.url)).close()
            assert asking(migration.target, "GET", VERSION_KEY)[1] == PROTOCOL_VERSION
        finally:
            migration.finish()
