"""The outbox with a hosted server, and with a cluster that is partly down."""

from __future__ import annotations

import pytest

import emq
from emq.keys import Keyspace, slot, wake_key
from emq.outbox import relay as outbox_relay
from tests.support.relay import distant
from tests.support.servers import Kind
from tests.support.topologies import clustered, queues_by_node, tls_server
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow


@pytest.fixture
def empty_database_url(tmp_path) -> str:
    return f"sqlite:///{tmp_path / 'shop.sqlite3'}"


@pytest.fixture(params=["hosted", "cluster"])
def remote_url(request):
    if request.param == "cluster":
        yield request.getfixturevalue("cluster_url")
        return
    with tls_server("--maxclients", "20") as (_, _, tls_url), distant(tls_url, 2) as url:
        yield url


async def test_a_commit_wakes_the_relay_and_its_job_runs_once(remote_url, make_shop, monkeypatch):
    monkeypatch.setattr(outbox_relay, "POLL_INTERVAL_S", 600)  # so that only a wake can start the job
    shop = make_shop(remote_url)
    async with emq.connect(remote_url) as conn:
        async with running(emq.Worker(conn.queue(shop.note.queue_name), emq.tasks(shop.app))):
            for label in ("first", "second"):
                assert await shop.note.async_handle(shop.commit(label).id).result(60) == label
        shop.pass_time(31)
        await shop.work(conn)

    assert (shop.ran, shop.rows()) == (["first", "second"], [])


async def test_rows_for_a_dead_node_of_a_cluster_hold_up_no_others(make_shop, monkeypatch):
    monkeypatch.setattr("emq.outbox.sender.BATCH_ROWS", 2)
    with clustered(Kind.REDIS7, "--cluster-require-full-coverage", "no") as cluster:
        shop = make_shop(cluster.url)
        healthy = cluster.owner(slot(Keyspace(shop.note.queue_name).pending))
        needed = (healthy, cluster.owner(slot(wake_key(shop.note.queue_name))))
        nodes_and_queues = zip(cluster.primaries, queues_by_node(cluster, "stuck"), strict=True)
        dead, stuck_queue = next((node, queue) for node, queue in nodes_and_queues if node not in needed)

        @shop.app.task(queue=stuck_queue)
        def stuck() -> None: ...

        async with emq.connect(cluster.url) as conn:
            dead.kill()
            with shop.engine.begin() as connection:
                shop.app.enqueue_many([stuck.using(transaction=connection).prepare() for _ in range(3)])
            shop.commit("healthy")

            async with running(emq.Worker(conn.queue(shop.note.queue_name), emq.tasks(shop.app))):
                await until(lambda: shop.ran)
                assert [row.sent_ms for row in shop.rows()[:3]] == [None] * 3
                dead.start()
                await until(lambda: all(row.sent_ms for row in shop.rows()))

            assert (shop.ran, stuck.queue.counts().pending) == (["healthy"], 3)


async def test_a_node_of_a_cluster_that_restarts_empty_gets_its_jobs_back(
    make_shop, short_intervals, monkeypatch
):
    monkeypatch.setattr("emq.outbox.watcher.PATROL_ROWS", 5)
    with clustered(Kind.REDIS7, "--cluster-require-full-coverage", "no") as cluster:
        shop = make_shop(cluster.url)
        names = queues_by_node(cluster, "orders")
        first, lost, last = (shop.app.task(queue=name, name=name)(lambda: None) for name in names)
        with shop.engine.begin() as connection:
            for task in (first, lost, last):
                shop.app.enqueue_many([task.using(transaction=connection).prepare() for _ in range(20)])
            flow = last.using(transaction=connection).prepare().after(lost.prepare()).enqueue()

        async with emq.connect(cluster.url) as conn:
            await shop.relay_once(conn)
            cluster.primaries[1].kill()
            shop.pass_time(600)
            assert not await shop.relay_once(conn)
            assert [row.error for row in shop.rows()] == [""] * 61  # an outage is no loss

            cluster.primaries[1].restart(forget=True)
            handler = shop.handler()
            workers = [emq.Worker(conn.queue(name), handler) for name in names]
            async with running(workers[0]), running(workers[1]), running(workers[2]):
                await until(lambda: not shop.rows(), within_s=90)

        assert ([worker.stats.completed for worker in workers], flow.status()) == ([20, 21, 21], "completed")
