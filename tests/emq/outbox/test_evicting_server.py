"""Apps and Django send no job to a server that may delete it, and resume once its policy is corrected."""

from __future__ import annotations

import asyncio

import pytest

import emq
from emq.connection import eviction
from emq.monitoring.status import Status
from emq.support.clock import now
from tests.emq.django.in_process import django_project, django_task
from tests.support.log_events import records
from tests.support.servers import Kind
from tests.support.topologies import clustered
from tests.support.waiting import eventually, running, until

pytestmark = pytest.mark.slow

REMEDY = "allkeys-lru.*Set maxmemory-policy to noeviction"


def configure(server, policy: str, limit: str = "1gb") -> None:
    assert server.command("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", policy) == b"+OK\r\n"


@pytest.fixture
def make_task(queue):
    apps = []

    def make(url: str):
        apps.append(app := emq.App(url))
        return app.task(queue=queue, name="double")(lambda number: 2 * number)

    yield make
    for app in apps:
        app._producer.close()


async def problems(jobs: emq.Queue) -> set[str]:
    return {problem.kind for problem in (await Status.read([jobs])).problems}


def test_an_app_refuses_every_kind_of_call_until_the_policy_is_corrected(own_real_server, make_task):
    configure(own_real_server, "allkeys-lru")
    task = make_task(own_real_server.url)
    sends = [
        lambda: task.enqueue(1),
        lambda: task.using(delay=60).enqueue(1),
        lambda: asyncio.run(task.aenqueue(1)),
        lambda: task.app.enqueue_many([task.prepare(1), task.prepare(2)]),
        lambda: task.prepare(1).after(task.prepare(2)).enqueue(),
    ]

    for send in sends:
        with pytest.raises(emq.NotSent, match=REMEDY):
            send()
    assert own_real_server.command("KEYS", "emq:*") == b"*0\r\n"

    configure(own_real_server, "noeviction")
    for send in sends:
        send()
    assert task.queue.counts().waiting == 5


@pytest.mark.parametrize(
    ("policy", "limit", "denied", "is_refused"),
    [
        ("allkeys-lfu", "1gb", ["-config"], True),
        ("allkeys-random", "1gb", ["-info"], True),
        ("allkeys-lru", "1gb", ["-info", "-config"], False),
        ("allkeys-lru", "0", ["-config"], False),
        ("allkeys-lru", "0", ["-info"], False),
        ("volatile-lru", "1gb", [], False),
        ("noeviction", "1gb", [], False),
    ],
)
def test_only_a_visible_policy_that_can_delete_jobs_is_refused(
    own_real_server, make_task, policy, limit, denied, is_refused
):
    configure(own_real_server, policy, limit)
    own_real_server.command("ACL", "SETUSER", "app", "on", ">secret", "~*", "&*", "+@all", *denied)
    task = make_task(f"{own_real_server.url}&username=app&password=secret")

    if is_refused:
        with pytest.raises(emq.NotSent, match=policy):
            task.enqueue(1)
    else:
        assert task.enqueue(1).status() == "pending"


def test_an_enqueue_does_not_ask_for_the_policy_but_a_change_is_noticed(
    own_real_server, make_task, monkeypatch
):
    monkeypatch.setattr(eviction, "MAX_AGE_S", 3_600)
    task = make_task(own_real_server.url)
    task.enqueue(0)
    configure(own_real_server, "allkeys-lru")
    own_real_server.command("CONFIG", "RESETSTAT")
    for number in range(5):
        task.enqueue(number)
    assert "info" not in own_real_server.calls()

    def is_refused() -> bool:
        try:
            task.enqueue(0)
        except emq.NotSent:
            return True
        return False

    monkeypatch.setattr(eviction, "now", lambda: now() + 3_600)
    eventually(is_refused)


async def test_a_server_that_stops_answering_is_still_refused(own_real_server):
    configure(own_real_server, "allkeys-lru")
    async with emq.connect(own_real_server.url) as conn:
        own_real_server.kill()
        with pytest.raises(emq.NotSent, match=REMEDY):
            await conn.link.require_no_eviction()


def test_django_refuses_to_send_until_the_policy_is_corrected(own_real_server, queue):
    def note() -> None:
        pass

    configure(own_real_server, "allkeys-lru")
    with django_project(own_real_server.url, [queue], None):
        task = django_task(note, queue_name=queue)
        with pytest.raises(emq.NotSent, match=REMEDY):
            task.enqueue()
        configure(own_real_server, "noeviction")
        assert task.get_result(task.enqueue().id).status == "READY"


@pytest.mark.parametrize("store", ["sqlalchemy", "django"])
async def test_a_worker_runs_the_jobs_already_there_and_relays_once_the_policy_is_corrected(
    own_real_server, make_shop, queue, caplog
):
    shop = make_shop(own_real_server.url)
    await asyncio.to_thread(shop.commit, "sent before")
    async with emq.connect(own_real_server.url) as conn:
        await shop.relay_once(conn)
    configure(own_real_server, "allkeys-lru")
    await asyncio.to_thread(shop.commit, "held back")

    async with emq.connect(own_real_server.url) as conn:
        await shop.work(conn)
        assert shop.ran == ["sent before"]
        assert shop.rows()[-1].sent_ms is None
        assert "noeviction" in records(caplog, "emq.outbox.failed")[0].getMessage()

        async with running(shop.worker(conn, beat_ms=20)):
            await until(lambda: problems(conn.queue(queue)), holds=lambda kinds: "refusing_server" in kinds)
            configure(own_real_server, "noeviction")
            await until(lambda: shop.ran == ["sent before", "held back"])


async def test_the_health_check_fails_for_an_app_s_worker_but_not_for_a_raw_one(
    own_real_server, make_task, queue, monkeypatch
):
    async def handle(job) -> None:
        pass

    monkeypatch.setattr(eviction, "REFUSAL_MAX_AGE_S", 0)
    configure(own_real_server, "allkeys-lru")
    app, options = make_task(own_real_server.url).app, emq.WorkerOptions(beat_ms=20)
    async with emq.connect(own_real_server.url) as conn:
        jobs, raw = conn.queue(queue), conn.queue("raw")
        await raw.enqueue(emq.mint("JOB"), b"")
        async with (
            running(emq.Worker(jobs, emq.tasks(app), options=options)),
            running(emq.Worker(raw, handle, options=options)) as raw_worker,
        ):
            status = await until(
                lambda: Status.read([jobs, raw]), holds=lambda s: all(f.alive for f in s.facts)
            )
            await until(lambda: raw_worker.stats.completed)
            assert [(each.queue, each.kind) for each in status.problems] == [(queue, "refusing_server")]
            assert "noeviction" in status.problems[0].message
            assert await problems(raw) == set()

            configure(own_real_server, "noeviction")
            await until(lambda: problems(jobs), holds=lambda kinds: not kinds)


@pytest.mark.thorough
def test_any_primary_of_a_cluster_causes_a_refusal(make_task):
    with clustered(Kind.VALKEY) as cluster:
        configure(node := cluster.primaries[-1], "allkeys-lru")
        task = make_task(cluster.url)
        with pytest.raises(emq.NotSent, match=f":{node.port} has maxmemory-policy"):
            task.enqueue(1)

        configure(node, "noeviction")
        assert task.enqueue(1).status() == "pending"
