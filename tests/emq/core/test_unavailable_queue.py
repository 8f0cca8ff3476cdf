"""An unavailable queue stalls no other queue, and the tools report it without waiting."""

from __future__ import annotations

import asyncio
import os
import signal
from collections.abc import AsyncIterator, Iterator

import pytest

import emq
from emq import console
from emq.keys import Keyspace, slot
from tests.emq.control.command import run_here
from tests.emq.control.console import get
from tests.emq.core.migrations import Migration, migration_of, working
from tests.emq.flows import job
from tests.support.servers import Kind
from tests.support.topologies import TestCluster, clustered

pytestmark = pytest.mark.slow


TIMEOUT_S = 30


@pytest.fixture(scope="module")
def cluster() -> Iterator[TestCluster]:
    with clustered(Kind.VALKEY) as cluster:
        yield cluster


@pytest.fixture
async def conn(cluster: TestCluster) -> AsyncIterator[emq.Connector]:
    """A connector whose timeouts are longer than any test waits."""
    timeouts = ("migration_timeout", "socket_timeout", "socket_connect_timeout")
    options = "&".join(f"{name}={2 * TIMEOUT_S}" for name in timeouts)
    async with emq.connect(f"{cluster.url}?{options}") as conn:
        yield conn


@pytest.fixture
def stuck(conn: emq.Connector, request: pytest.FixtureRequest) -> emq.Queue:
    """A queue in a slot of its own."""
    return conn.queue(f"stuck.{slot(request.node.name)}")


@pytest.fixture
def migration(cluster: TestCluster, stuck: emq.Queue) -> Iterator[Migration]:
    with migration_of(cluster, Keyspace(stuck.name).base) as migration:
        yield migration


async def succeed(job: emq.HeldJob) -> emq.Result:
    return emq.Result(b"done")


@pytest.mark.parametrize(("fault", "backlog"), [("migrating", 1_100), ("frozen", 2)])
async def test_an_unavailable_parent_stalls_neither_jobs_nor_other_parents_nor_shutdown(
    cluster: TestCluster,
    stuck: emq.Queue,
    migration: Migration,
    monkeypatch: pytest.MonkeyPatch,
    fault: str,
    backlog: int,
) -> None:
    # A worker's own connections give up on the frozen node after these times.
    for timeout in (
        "connection.eviction.TIMEOUT_S",
        "connection.native._PROBE_TIMEOUT_S",
        "connection.nodes.RELEASE_TIMEOUT_S",
    ):
        monkeypatch.setattr(f"emq.{timeout}", 0.2)
    names = (f"{fault}.{at}" for at in range(100))
    elsewhere = (name for name in names if cluster.owner(slot(name)) is not cluster.owner(migration.slot))
    children, healthy = stuck.conn.queue(next(elsewhere)), stuck.conn.queue(next(elsewhere))
    blocked, free, scheduled = job(), job(), job()
    for queue, parent, count in ((stuck, blocked, backlog), (healthy, free, 1)):
        await queue.flows.enqueue(
            emq.Flow(parent, [emq.Child(job(), queue=children.name) for _ in range(count)])
        )
    pid = migration.source.info("server")["process_id"]
    for node in (*cluster.primaries, cluster.spare):
        node.command("CONFIG", "SET", "cluster-node-timeout", "600000")  # no failover

    async with asyncio.timeout(TIMEOUT_S):
        try:
            if fault == "frozen":
                os.kill(pid, signal.SIGSTOP)
            else:
                migration.begin()
            async with working(children, succeed, grace_ms=2_000 * TIMEOUT_S), working(healthy, succeed):
                assert await healthy.result(free[0]) == b"done"
                await children.enqueue_in(*scheduled, delay_ms=10)
                assert await children.result(scheduled[0]) == b"done"
        finally:
            os.kill(pid, signal.SIGCONT)

        if fault == "migrating":
            migration.finish()
        async with working(children, succeed), working(stuck, succeed):
            assert await stuck.result(blocked[0]) == b"done"


async def test_the_console_lists_a_migrating_queue_once(stuck: emq.Queue, migration: Migration) -> None:
    site = console.Site(stuck.conn, [stuck.name, "healthy"])
    await site.known.sample_all()
    (first_sample,) = site.known.samples["healthy"]
    migration.begin()

    async with asyncio.timeout(TIMEOUT_S):
        await site.known.sample_all()
        index, page = await get(site, "queue"), await get(site, f"queue/{stuck.name}")

    assert site.known.samples["healthy"][-1].at > first_sample.at
    assert index.body.count(f"<h2>{stuck.name}") == 1
    assert "is migrating" in index.body
    assert "is migrating" in page.body


async def test_inspection_commands_do_not_wait_for_a_migration(
    stuck: emq.Queue, migration: Migration
) -> None:
    id, payload = job()
    await stuck.enqueue(id, payload)
    migration.begin()

    async with asyncio.timeout(TIMEOUT_S):
        for *words, code in (("queues", 0), ("browse", stuck.name, 1), ("job", stuck.name, id, 1)):
            done = await asyncio.to_thread(run_here, (*words, "--url", stuck.conn.url), "", code)
            assert f"slot {migration.slot} is migrating" in done.stdout + done.stderr


async def test_tryagain_error_names_the_slot_and_the_fix(
    cluster: TestCluster, stuck: emq.Queue, migration: Migration
) -> None:
    migration.begin()
    async with emq.connect(f"{cluster.url}?migration_timeout=0.01") as conn:
        with pytest.raises(emq.ServerRefused, match=rf"slot {migration.slot} .*resharding\.md") as refused:
            await conn.queue(stuck.name).counts()

    assert refused.value.code == "TRYAGAIN"


def test_a_plain_url_to_a_cluster_node_suggests_the_cluster_scheme(cluster: TestCluster) -> None:
    done = run_here(("stats", "mail", "--url", f"redis://127.0.0.1:{cluster.spare.port}"), "", 1)

    assert "MOVED" in done.stderr
    assert "redis+cluster://" in done.stderr
