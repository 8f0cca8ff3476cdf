"""Native commands on clusters and behind sentinels: detection, failover and slot migration."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

import emq
from emq.connection import native
from emq.errors import NoNative
from emq.keys import Keyspace
from emq.keys import slot as slot_of
from tests.emq.core.makers import Maker, exercise_job_methods
from tests.support.servers import REAL_KINDS, Kind, require_server
from tests.support.topologies import ClusterNode, SentinelGroup, TestCluster, queues_by_node, until_retried
from tests.support.waiting import eventually

MAY_LOAD = ("--enable-module-command", "yes")


@pytest.fixture(scope="module", params=REAL_KINDS, ids=str)
def cluster(request: pytest.FixtureRequest, module: Path) -> Iterator[TestCluster]:
    """Three primaries that have the module and a spare node that has not, of each kind in turn."""
    with _native(Kind(request.param), module) as cluster:
        yield cluster


@pytest.fixture(params=REAL_KINDS, ids=str)
def disposable_cluster(request: pytest.FixtureRequest, module: Path) -> Iterator[TestCluster]:
    """A cluster for one test only, which may fail over."""
    with _native(Kind(request.param), module) as cluster:
        yield cluster


@contextlib.contextmanager
def _native(kind: Kind, module: Path) -> Iterator[TestCluster]:
    require_server(kind)
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    cluster = TestCluster(kind, folder, *MAY_LOAD)
    try:
        cluster.start()
        for node in cluster.primaries:
            assert node.command("MODULE", "LOAD", str(module)) == b"+OK\r\n"
        yield cluster
    finally:
        cluster.stop()
        shutil.rmtree(folder, ignore_errors=True)


async def test_every_primary_runs_its_own_queues_natively(cluster: TestCluster) -> None:
    before = [node.calls().get("emq.extends", 0) for node in cluster.primaries]
    for queue in queues_by_node(cluster, "life"):
        await exercise_job_methods(cluster.url, queue)

    after = [node.calls().get("emq.extends", 0) for node in cluster.primaries]
    assert [now - then for now, then in zip(after, before, strict=True)] == [1, 1, 1]


def test_commands_are_routed_by_their_two_keys(cluster: TestCluster) -> None:
    queue = queues_by_node(cluster, "route")[1]
    k = Keyspace(queue)
    words = ("EMQ.EXTENDS", "2", k.active, k.base, "5000")

    assert cluster.primaries[1].command(*words) == b"*0\r\n"
    assert cluster.primaries[0].command(*words).startswith(b"-MOVED ")
    other = Keyspace(queues_by_node(cluster, "route")[2])
    assert (
        cluster.primaries[1]
        .command("EMQ.EXTENDS", "2", k.active, other.base, "5000")
        .startswith(b"-CROSSSLOT")
    )


def test_base_key_without_a_hash_tag_is_refused(cluster: TestCluster) -> None:
    # These bases have no valid hash tag, and share a slot with their active set only by chance.
    for start in ("emq:q", "emq:{q", "emq:{}q"):
        base = next(
            base
            for number in itertools.count()
            if slot_of(base := f"{start}{number}:") == slot_of(base + "active")
        )
        node = cluster.owner(slot_of(base))

        assert node.command("EMQ.EXTENDS", "2", base + "active", base, "5000", "x", "1").startswith(
            b"-EMQARG "
        )

    # A valid tag anywhere in the base is enough.
    base = "some{q}:"
    node = cluster.owner(slot_of(base))
    assert node.command("EMQ.EXTENDS", "2", base + "active", base, "5000", "x", "1") == b"*1\r\n$1\r\nx\r\n"


async def test_all_nodes_use_scripts_if_one_primary_lacks_the_module(
    cluster: TestCluster, module: Path
) -> None:
    bare = cluster.primaries[2]
    bare.command("MODULE", "UNLOAD", "emq")
    before = [node.calls().get("emq.extends", 0) for node in cluster.primaries[:2]]
    try:
        for queue in queues_by_node(cluster, "bare"):
            async with await emq.connect(cluster.url) as conn:
                claim = await Maker(conn, queue).active()
                await emq.Queue(conn, queue).extend_locks([(claim.id, 1)], 5_000)
                assert conn.executor == "scripts"
        with pytest.raises(NoNative, match=str(bare.port)):
            await emq.connect(cluster.url, wire=6)
    finally:
        bare.command("MODULE", "LOAD", str(module))
    assert [node.calls().get("emq.extends", 0) for node in cluster.primaries[:2]] == before


async def test_unresponsive_primary_delays_one_call_and_causes_a_fallback_to_scripts(
    cluster: TestCluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(native, "_PROBE_TIMEOUT_S", 4.0)
    monkeypatch.setattr(native, "_PROBE_RETRY_DELAY_S", 600.0)
    # The primary that hangs does not own this queue.
    queue = queues_by_node(cluster, "hang")[0]
    async with await emq.connect(cluster.url) as conn:
        jobs, claim = emq.Queue(conn, queue), await Maker(conn, queue).active()
        cluster.primaries[1].pause()
        try:
            # Only the first call waits for the probe.
            await asyncio.wait_for(jobs.extend_lock(claim.id, 1, 60_000), 60)
            await asyncio.wait_for(jobs.extend_lock(claim.id, 1, 60_000), 3.5)
            assert conn.executor == "scripts"
        finally:
            cluster.primaries[1].resume()
    eventually(lambda: all("cluster_state:ok" in node.text("CLUSTER", "INFO") for node in cluster.primaries))


async def test_lease_extension_waits_for_a_slot_migration(cluster: TestCluster) -> None:
    queue = queues_by_node(cluster, "move")[0]
    k = Keyspace(queue)
    slot = slot_of(k.active)
    source, target = cluster.primaries[0], cluster.primaries[1]
    async with await emq.connect(cluster.url) as conn:
        jobs, make = emq.Queue(conn, queue), Maker(conn, queue)
        claim = await make.active()
        assert await jobs.extend_locks([(claim.id, 1)], 60_000) == []
        target.command("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
        source.command("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)
        _move(source, target, k.job(claim.id))
        reply = source.command("EMQ.EXTENDS", "2", k.active, k.base, "5000", claim.id, "1")
        assert reply.startswith(b"-TRYAGAIN")

        before = cluster.error_count("TRYAGAIN")
        extending = asyncio.create_task(jobs.extend_locks([(claim.id, 1)], 600_000))
        await until_retried(cluster, extending, "TRYAGAIN", before)
        assert not extending.done()
        for key in (k.active, k.metric("dropped"), k.own_wake):
            _move(source, target, key)
        for node in cluster.primaries:
            node.command("CLUSTER", "SETSLOT", slot, "NODE", target.id)

        assert await extending == []
        assert (await make.score(k.active, claim.id) or 0) > await make.server_ms() + 500_000
        assert conn.executor == "native"


async def test_single_node_connection_retries_on_tryagain(cluster: TestCluster) -> None:
    queue = queues_by_node(cluster, "back")[0]
    k = Keyspace(queue)
    slot = slot_of(k.active)
    source, target = cluster.primaries[0], cluster.primaries[1]
    async with await emq.connect(f"redis://127.0.0.1:{source.port}") as conn:
        jobs, claim = emq.Queue(conn, queue), await Maker(conn, queue).active()
        target.command("CLUSTER", "SETSLOT", slot, "IMPORTING", source.id)
        source.command("CLUSTER", "SETSLOT", slot, "MIGRATING", target.id)
        await jobs.extend_lock(claim.id, 1, 60_000)  # both keys are still there
        source.command("DEL", k.job(claim.id))

        before = cluster.error_count("TRYAGAIN")
        extending = asyncio.create_task(jobs.extend_lock(claim.id, 1, 60_000))
        await until_retried(cluster, extending, "TRYAGAIN", before)
        assert not extending.done()
        target.command("CLUSTER", "SETSLOT", slot, "STABLE")
        source.command("CLUSTER", "SETSLOT", slot, "STABLE")
        source.command("HSET", k.job(claim.id), "attempts", "1")

        await extending


def _move(source: ClusterNode, target: ClusterNode, key: str) -> None:
    assert source.command("MIGRATE", "127.0.0.1", target.port, key, 0, 5_000)[:3] in (b"+OK", b"+NO")


def test_module_allows_atomic_slot_migration(cluster: TestCluster) -> None:
    # Valkey refuses atomic migration unless every loaded module declares support for it.
    if cluster.primaries[0].kind is not Kind.VALKEY:
        pytest.skip("this server moves slots key by key only")
    k = Keyspace(queues_by_node(cluster, "whole")[2])
    source, target = cluster.primaries[2], cluster.primaries[0]
    source.command("HSET", k.job("JOB0KHTOWnGLuA"), "attempts", "1")
    source.command("ZADD", k.active, "5", "JOB0KHTOWnGLuA")
    extend = ("EMQ.EXTENDS", "2", k.active, k.base, "5000", "JOB0KHTOWnGLuA", "1")
    assert source.command(*extend) == b"*0\r\n"

    slot = slot_of(k.active)
    assert (
        source.command("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target.id) == b"+OK\r\n"
    )

    eventually(lambda: target.command(*extend) == b"*0\r\n")


async def test_failover_to_a_replica_without_the_module_falls_back_to_scripts(
    disposable_cluster: TestCluster, module: Path
) -> None:
    cluster = disposable_cluster
    queue = queues_by_node(cluster, "failover")[1]
    cluster.follow(cluster.spare, cluster.primaries[1])
    async with await emq.connect(cluster.url) as conn:
        jobs, claim = emq.Queue(conn, queue), await Maker(conn, queue).active()
        assert await jobs.extend_locks([(claim.id, 1)], 60_000) == []
        assert conn.executor == "native"

        # Wait for the replica to catch up before promoting it.
        written = _offset(cluster.primaries[1], "master_repl_offset")
        eventually(lambda: _offset(cluster.spare, "slave_repl_offset") >= written)
        eventually(lambda: len({_epoch(node) for node in cluster.nodes}) == 1)
        cluster.promote(cluster.spare)
        active = Keyspace(queue).active
        eventually(lambda: _demoted(cluster.primaries[1], active))

        assert await jobs.extend_locks([(claim.id, 1), (claim.id, 2)], 60_000) == [claim.id]
        assert conn.executor == "scripts"

    # Once every primary has the module again, a new connector uses it.
    cluster.spare.command("MODULE", "LOAD", str(module))
    async with await emq.connect(cluster.url) as conn:
        assert await emq.Queue(conn, queue).extend_locks([(claim.id, 1)], 60_000) == []
        assert conn.executor == "native"


def _epoch(node: ClusterNode) -> str:
    """Return the node's current epoch. A takeover by a node with an outdated epoch would be overruled."""
    (line,) = (
        line for line in node.text("CLUSTER", "INFO").splitlines() if line.startswith("cluster_current_epoch")
    )
    return line


def _demoted(node: ClusterNode, key: str) -> bool:
    try:
        return node.text("ZCARD", key).startswith("-MOVED")
    except OSError:  # a server that becomes a replica disconnects its clients
        return False


def _offset(node: ClusterNode, name: str) -> int:
    (line,) = (line for line in node.text("INFO", "replication").splitlines() if line.startswith(name + ":"))
    return int(line.partition(":")[2])


async def test_native_support_is_probed_again_after_a_sentinel_failover(module: Path, queue: str) -> None:
    require_server(Kind.REDIS7)
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    watched = SentinelGroup(folder, *MAY_LOAD)
    try:
        watched.start()
        assert watched.replica.command("MODULE", "LOAD", str(module)) == b"+OK\r\n"
        async with await emq.connect(watched.url) as conn:
            jobs, claim = emq.Queue(conn, queue), await Maker(conn, queue).active()
            assert await jobs.extend_locks([(claim.id, 1)], 60_000) == []
            assert conn.executor == "scripts"
            row = Keyspace(queue).job(claim.id)
            eventually(lambda: b"active" in watched.replica.command("HGET", row, "state"))

            watched.fail_over()

            for _ in range(3):
                # A connection that is already open may reach the old master once, which refuses the call.
                with contextlib.suppress(emq.ServerRefused):
                    failed = await jobs.extend_locks([(claim.id, 1)], 60_000)
            assert failed == []
            assert conn.executor == "native"
    finally:
        watched.stop()
        shutil.rmtree(folder, ignore_errors=True)
