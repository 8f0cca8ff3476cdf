"""A handle finds the jobs that were enqueued before its task moved to another queue."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
from collections.abc import Callable, Iterator
from typing import Any

import pytest

import emq
from emq.queue.job_lookup import NotInQueue
from emq.support.clock import now
from emq.testing import run_until_empty
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind
from tests.support.topologies import clustered, queues_by_node

HOUR = 3_600


async def remind(job: emq.HeldJob, ending: str = "done") -> str:
    await job.progress("half")
    if ending == "retry":
        raise emq.Again(HOUR * 1_000)
    if ending == "death":
        raise emq.Dead("no address")
    return ending


@pytest.fixture
def deploy(valkey_url: str) -> Iterator[Callable[..., Any]]:
    """Return a function that declares the task in a new app, which also names some queues."""
    with contextlib.ExitStack() as apps:

        def deploy(queue: str, *named: str, url: str = valkey_url) -> Any:
            app = emq.App(url)
            apps.callback(app._producer.close)
            for name in named:
                app.queue(name)
            return app.task(queue=queue)(remind)

        yield deploy


@pytest.fixture
def old(deploy, queue):
    return deploy(queue)


@pytest.fixture
def moved(deploy, queue):
    return deploy(f"{queue}.new", f"{queue}.idle", queue)


@pytest.fixture(params=["handle", "async_handle"])
def ask(request):
    """Return a function that calls a method of a new handle, which either blocks or is awaited."""

    async def ask(task: Any, id: str, method: str, *args: object) -> Any:
        call = getattr(getattr(task, request.param)(id), method)
        answer = await asyncio.to_thread(call, *args)
        return await answer if inspect.isawaitable(answer) else answer

    return ask


@pytest.mark.parametrize("known_as", ["named", "the queue of another task"])
async def test_cancel_stops_a_job_in_the_old_queue(deploy, old, jobs, ask, known_as):
    id = old.using(delay=HOUR).enqueue().id
    moved = deploy(f"{jobs.name}.new", *[jobs.name] * (known_as == "named"))
    if known_as != "named":
        moved.app.task(queue=jobs.name, name="other")(remind)

    assert await ask(moved, id, "status") == "scheduled"
    await ask(moved, id, "cancel")

    assert await ask(moved, id, "status") == "cancelled"
    assert (await run_until_empty(jobs, emq.tasks(moved.app), skip_delays=True)).completed == 0
    with pytest.raises(emq.Cancelled):
        await ask(moved, id, "result")


async def test_every_method_reports_a_job_in_the_old_queue(old, moved, jobs, ask):
    done, retrying, dead = (old.enqueue(ending).id for ending in ("done", "retry", "death"))
    await emq.Worker(jobs, emq.tasks(moved.app)).run(until_empty=True)

    assert await ask(moved, done, "result") == "done"
    assert await ask(moved, retrying, "progress") == "half"
    for id, method, error in [
        (dead, "result", emq.Died),
        (dead, "cancel", emq.WrongState),
        (done, "cancel", emq.Gone),
    ]:
        with pytest.raises(error):
            await ask(moved, id, method)
    with pytest.raises(TimeoutError, match=rf"queue {jobs.name} did not finish within 0\.2 s"):
        await ask(moved, retrying, "result", 0.2)


async def test_a_debounced_call_leads_to_its_job_in_the_old_queue(old, moved):
    calls = [old.using(key="k", debounce=HOUR).prepare() for _ in range(2)]
    old.app.enqueue_many(calls)

    assert [moved.handle(call.id).status() for call in calls] == ["scheduled"] * 2


async def test_gone_names_the_queues_that_were_searched_and_the_remedy(moved, queue, ask):
    for method in ("cancel", "result"):
        with pytest.raises(emq.Gone, match=rf"{queue}, {queue}\.idle.*app\.queue\(") as raised:
            await ask(moved, emq.mint("JOB"), method)
        assert type(raised.value) is emq.Gone


def test_other_queues_reveal_neither_raw_jobs_nor_the_jobs_of_other_tasks(old, moved):
    old.queue.enqueue(raw := emq.mint("JOB"), "secret")
    foreign = old.app.task(queue=old.queue_name, name="other")(remind).enqueue().id

    for id in (raw, foreign):
        assert moved.handle(id).status() == "absent"
        with pytest.raises(emq.Gone):
            moved.handle(id).cancel()
        assert old.queue.status(id) == "pending"


def test_a_handle_that_is_given_a_queue_looks_only_there(old, moved):
    id = old.enqueue().id

    assert moved.handle(id, queue=moved.queue_name).status() == "absent"


def test_the_tasks_own_queue_comes_first(old, moved):
    id = old.enqueue().id
    moved.using(id=id, delay=HOUR).enqueue()

    assert moved.handle(id).status() == "scheduled"


async def test_only_an_absent_job_costs_more_requests_in_an_app_with_more_queues(deploy, valkey_url, jobs):
    async with FaultProxy(valkey_url) as proxy:
        task = deploy(jobs.name, f"{jobs.name}.a", f"{jobs.name}.b", url=proxy.url)
        for customer in range(5):  # a process must not search every queue that it has ever sent to
            await task.using(queue=f"{jobs.name}.{customer}").aenqueue()
            await task.using(queue=f"{jobs.name}.{customer}.batch").prepare().aenqueue()
        done = (await task.aenqueue()).id
        await run_until_empty(jobs, emq.tasks(task.app))
        calls = [task.using(key="k", debounce=HOUR).prepare() for _ in range(2)]
        await task.app.aenqueue_many(calls)
        waiting, folded = (call.id for call in calls)

        async def cost(id: str, method: str, **options: str) -> int:
            for _ in range(2):  # the first call may load a script
                before = proxy.counts.commands
                with contextlib.suppress(emq.Gone):
                    await getattr(task.async_handle(id, **options), method)()
            return proxy.counts.commands - before

        for id, methods in [
            (done, ["status", "progress", "result", "cancel"]),
            (folded, ["status", "progress", "cancel"]),
            (waiting, ["status", "progress", "cancel", "result"]),
        ]:
            for method in methods:
                assert await cost(id, method) == await cost(id, method, queue=jobs.name), method
        assert await cost(emq.mint("JOB"), "status") == 3


async def test_the_timeout_of_result_covers_the_search(deploy, queue, monkeypatch):
    async def hang(*_: object) -> None:
        await asyncio.Event().wait()

    async def use_up_an_hour(*_: object) -> None:
        monkeypatch.setattr("emq.outbox.tracking.now", lambda: now() + HOUR)
        raise NotInQueue

    monkeypatch.setattr("emq.outbox.tracking.wait_for_result", use_up_an_hour)
    monkeypatch.setattr("emq.outbox.tracking.find_queue", hang)
    handle = deploy(queue, f"{queue}.old").async_handle(emq.mint("JOB"))

    with pytest.raises(TimeoutError, match="was not found within 3600"):
        await asyncio.wait_for(handle.result(HOUR), 30)


def test_a_queue_that_the_account_may_not_read_is_skipped(deploy, own_real_server):
    id = deploy("old", url=own_real_server.url).enqueue().id
    keys = ("~emq:{old}:*", "~emq:{new}:*", "~{emq}:*")
    own_real_server.command("ACL", "SETUSER", "default", "resetkeys", *keys)
    moved = deploy("new", "forbidden", "old", url=own_real_server.url)

    assert [moved.handle(each).status() for each in (id, emq.mint("JOB"))] == ["pending", "absent"]


def test_a_queue_that_fails_hides_no_job_and_is_not_taken_for_empty(old, moved, queue):
    id, unknown = old.enqueue().id, emq.mint("JOB")
    for each in (id, unknown):
        old.queue.call(lambda q, each=each: q.conn.command("SET", f"emq:{{{queue}.idle}}:job:{each}", ""))

    assert moved.handle(id).status() == "pending"
    with pytest.raises(emq.ServerRefused):
        moved.handle(unknown).cancel()


@pytest.mark.slow
def test_the_old_queue_may_be_on_another_node_of_a_cluster(deploy):
    with clustered(Kind.REDIS7) as cluster:
        new, idle, first = queues_by_node(cluster, "moved")
        handle = deploy(first, url=cluster.url).enqueue()

        deploy(new, idle, first, url=cluster.url).handle(handle.id).cancel()

        assert handle.status() == "cancelled"
