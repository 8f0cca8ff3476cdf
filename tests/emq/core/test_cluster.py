"""Queues on a cluster, including slot migration, failover and unassigned slots."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator

import pytest

import emq
from emq.errors import Unreachable, VersionMismatch
from emq.keys import Keyspace
from emq.keys import slot as slot_of
from tests.emq.core.makers import Maker, exercise_admin_methods, exercise_job_methods, ids
from tests.support.servers import REAL_KINDS, Kind
from tests.support.topologies import ClusterNode, TestCluster, clustered, queues_by_node, until_retried
from tests.support.waiting import eventually

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module", params=REAL_KINDS, ids=str)
def cluster(request: pytest.FixtureRequest) -> Iterator[TestCluster]:
    """Three primaries and a spare node, of each kind in turn; each test has queues of its own."""
    with clustered(Kind(request.param)) as cluster:
        yield cluster


@pytest.fixture(params=REAL_KINDS, ids=str)
def disposable_cluster(request: pytest.FixtureRequest) -> Iterator[TestCluster]:
    """A cluster for one test only, which may fail over or kill its nodes."""
    with clustered(Kind(request.param)) as cluster:
        yield cluster


async def test_job_methods_work_on_every_node_and_the_version_key_is_stored_once(
    cluster: TestCluster,
) -> None:
    for queue in queues_by_node(cluster, "life"):
        await exercise_job_methods(cluster.url, queue)
        await exercise_job_methods(f"{cluster.url}?protocol=2", queue + ".2")

    holders = [node for node in cluster.primaries if "echomq" in node.text("GET", "{emq}:version")]
    assert len(holders) == 1


async def test_lanes_and_the_control_plane_work_on_every_node(cluster: TestCluster) -> None:
    for queue in queues_by_node(cluster, "lanes"):
        await exercise_admin_methods(cluster.url, queue)
        await exercise_admin_methods(f"{cluster.url}?protocol=2", queue + ".2")


async def test_the_queues_of_all_nodes_are_listed(cluster: TestCluster) -> None:
    names = queues_by_node(cluster, "listed")
    async with await emq.connect(cluster.url) as conn:
        for name in names:
            await conn.queue(name).enqueue(emq.mint("JOB"), b"")

        found = [name async for name in conn.queues() if name.startswith("listed")]

    assert sorted(found) == sorted(names)


async def test_connect_refuses_a_cluster_with_another_version(cluster: TestCluster) -> None:
    owner = cluster.owner(slot_of("{emq}:version"))
    owner.command("SET", "{emq}:version", "echomq:9.0.0")
    try:
        with pytest.raises(VersionMismatch):
            await emq.connect(cluster.url)
    finally:
        owner.command("SET", "{emq}:version", "echomq:3.0.0")


async def test_burst_waits_for_a_slot_migration_and_reaches_the_new_node(cluster: TestCluster) -> None:
    queue = queues_by_node(cluster, "move")[0]
    slot = slot_of(Keyspace(queue).pending)
    source, target = cluster.primaries[0], cluster.primaries[1]
    async with await emq.connect(cluster.url) as conn:
        jobs, make = emq.Queue(conn, queue), Maker(conn, queue)
        old = ids(5)
        await jobs.enqueue_many([(id, b"x") for id in old])
        claim = await jobs.claim()
        assert claim is not None
        target.command("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
        source.command("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)

        new = ids(5)
        before = cluster.error_count("TRYAGAIN")
        burst = asyncio.create_task(jobs.enqueue_many([(id, b"y") for id in [*old, *new]]))
        await until_retried(cluster, burst, "TRYAGAIN", before)
        assert not burst.done()
        _move_keys(source, target, slot)
        await until_retried(cluster, burst, "TRYAGAIN", cluster.error_count("TRYAGAIN"))
        for node in cluster.primaries:
            node.command("CLUSTER", "SETSLOT", slot, "NODE", target.id)

        assert await burst == [emq.DUPLICATE] * 5 + [emq.ENQUEUED] * 5
        assert await make.members(make.keys.pending) == [*old[1:], *new]
        await jobs.complete(claim.id, claim.token)
        assert len(await jobs.claim_batch(20)) == 9
        assert target.text("ZCARD", make.keys.active) == ":9"


def _move_keys(source: ClusterNode, target: ClusterNode, slot: int) -> None:
    reply = source.command("CLUSTER", "GETKEYSINSLOT", slot, 1_000).decode()
    keys = [line for line in reply.split("\r\n") if line.startswith("emq:")]
    assert keys
    moved = source.command("MIGRATE", "127.0.0.1", target.port, "", 0, 5_000, "KEYS", *keys)
    assert moved.startswith(b"+OK")


async def test_connector_follows_a_queue_to_its_new_node(cluster: TestCluster) -> None:
    queue = queues_by_node(cluster, "moved")[2]
    slot = slot_of(Keyspace(queue).pending)
    source, target = cluster.primaries[2], cluster.primaries[0]
    async with await emq.connect(cluster.url) as conn:
        jobs = emq.Queue(conn, queue)
        await jobs.enqueue(emq.mint("JOB"), b"x")

        target.command("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
        source.command("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)
        _move_keys(source, target, slot)
        for node in (target, source, cluster.primaries[1]):
            node.command("CLUSTER", "SETSLOT", slot, "NODE", target.id)

        assert await jobs.enqueue(emq.mint("JOB"), b"y") is emq.ENQUEUED
        assert await conn.block_pop(Keyspace(queue).own_wake, 1) == b"1"
        assert len(await jobs.claim_batch(5)) == 2


async def test_unassigned_slot_refuses_items_as_transient_until_it_is_reassigned(
    cluster: TestCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    queue = queues_by_node(cluster, "none")[0]
    slot = slot_of(Keyspace(queue).pending)
    owner = cluster.primaries[0]
    async with await emq.connect(cluster.url) as conn:
        jobs = emq.Queue(conn, queue)
        await jobs.enqueue(emq.mint("JOB"), b"x")
        owner.command("CLUSTER", "DELSLOTS", slot)

        verdicts = await jobs.enqueue_many([(id, b"x") for id in ids(2)])
        assert [str(verdict) for verdict in verdicts] == ["refused:CLUSTERDOWN"] * 2
        assert all(isinstance(verdict, emq.Refused) and verdict.transient for verdict in verdicts)

        with pytest.raises(emq.NotSent, match="owns slot"):
            await jobs.enqueue(emq.mint("JOB"), b"x")

        owner.command("CLUSTER", "ADDSLOTS", slot)
        assert await jobs.enqueue_many([(id, b"x") for id in ids(2)]) == [emq.ENQUEUED] * 2
        # A burst that is already waiting succeeds when the slot is reassigned.
        owner.command("CLUSTER", "DELSLOTS", slot)
        monkeypatch.setattr("emq.connection.delivery._UNAVAILABLE_WAIT_S", 60.0)
        before = cluster.error_count("CLUSTERDOWN")
        burst = asyncio.create_task(jobs.enqueue_many([(id, b"x") for id in ids(2)]))
        await until_retried(cluster, burst, "CLUSTERDOWN", before)
        owner.command("CLUSTER", "ADDSLOTS", slot)
        assert await burst == [emq.ENQUEUED] * 2


async def test_unreachable_cluster_raises_a_clear_error(valkey_url: str, own_real_server: object) -> None:
    with pytest.raises(Unreachable, match="cannot get the slot map"):
        await emq.connect("redis+cluster://127.0.0.1:1,127.0.0.1:2")


async def test_connector_follows_a_failover(disposable_cluster: TestCluster) -> None:
    cluster = disposable_cluster
    queue = queues_by_node(cluster, "failover")[1]
    primary, spare = cluster.primaries[1], cluster.spare
    cluster.follow(spare, primary)
    async with await emq.connect(cluster.url) as conn:
        jobs = emq.Queue(conn, queue)
        one, two, three = ids(3)
        await jobs.enqueue(one, b"x")

        # Fail over while the primary is alive.
        cluster.catch_up(spare, primary)
        cluster.promote(spare)

        burst = [(one, b"x"), (two, b"y")]
        assert await jobs.enqueue_many(burst) == [emq.DUPLICATE, emq.ENQUEUED]

        # Kill the new primary and fail back.
        eventually(lambda: "master_link_status:up" in primary.text("INFO", "replication"))
        cluster.catch_up(primary, spare)
        eventually(lambda: primary.text("ZCARD", Keyspace(queue).pending).startswith("-MOVED"))
        spare.kill()
        cluster.promote(primary)

        assert await jobs.enqueue_many([*burst, (three, b"z")]) == [
            emq.DUPLICATE, emq.DUPLICATE, emq.ENQUEUED
        ]  # fmt: skip
        assert [claim.id for claim in await jobs.claim_batch(5)] == [one, two, three]
