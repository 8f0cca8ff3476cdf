"""`emq.App`: one spelling of ``enqueue`` works in every kind of caller."""

from __future__ import annotations

import asyncio
import copy
import multiprocessing
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from unittest import mock

import pytest

import emq
from emq.errors import Cancelled
from emq.scripts import script
from emq.testing import held_job, run_until_empty
from tests.emq.core.makers import load_scripts
from tests.support.proxy import FaultProxy

app = emq.App("redis://queue.example")  # the fixture redirects it


@app.task(queue="mail", attempts=2)
def send(to: str) -> str:
    if "@" not in to:
        raise ValueError(to)
    return f"sent to {to}"


@app.task
def sign_up(to: str) -> str:
    return send.enqueue(to).id


@app.task(queue="signups")
async def sign_up_async(job: emq.HeldJob, to: str) -> str:
    return (await sign_up.aenqueue(to)).id


def test_tasks_enqueue_each_other_across_queues(emq_worker) -> None:
    first = sign_up_async.enqueue("ada@example.org")

    assert emq_worker(app).completed == 3
    assert send.handle(sign_up.handle(first.result()).result()).result() == "sent to ada@example.org"
    assert app.queue_names == ["default", "mail", "signups"]


@pytest.mark.slow
def test_the_options_of_tasks_and_of_using_apply(emq_worker) -> None:
    send.enqueue("Ada")
    later = send.using(delay=timedelta(hours=1)).enqueue("bert@example.org")
    first, second = (send.using(key="cleo").enqueue("cleo@example.org") for _ in range(2))

    stats = emq_worker(app)

    assert (stats.completed, stats.retried, stats.dead, later.status()) == (1, 1, 1, "scheduled")
    assert (first.duplicate, second.duplicate, second.id) == (False, True, first.id)
    assert emq_worker(app, skip_delays=True).completed == 1


def test_a_task_builds_jobs_for_a_low_level_batch(emq_worker) -> None:
    jobs = [send.job("ada@example.org") for _ in range(2)]

    assert send.queue.send_until_landed(jobs) == [emq.ENQUEUED] * 2
    assert {payload for _, payload in jobs} == {
        f'{{"task":"send","arguments":{{"to":"ada@example.org"}},"project":"{__name__}"}}'
    }
    assert emq_worker("mail", emq.tasks(app)).completed == 2


@pytest.mark.slow
def test_threads_and_event_loops_share_an_app(emq_worker) -> None:
    async def on_a_loop() -> None:
        send.enqueue("blocking@example.org")
        assert await (await send.aenqueue("async@example.org")).status() == "pending"

    with ThreadPoolExecutor(4) as threads:
        list(threads.map(lambda _: asyncio.run(on_a_loop()), range(8)))

    assert emq_worker(app).completed == 16


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_a_connected_app_survives_a_fork(emq_worker) -> None:
    send.enqueue("before@example.org")
    child = multiprocessing.get_context("fork").Process(target=send.enqueue, args=["child@example.org"])
    child.start()
    child.join(60)
    send.enqueue("after@example.org")

    assert emq_worker(app).completed == 3


async def test_an_async_handle_waits_without_blocking_the_loop(emq_worker, emq_conn) -> None:
    handle, doomed = await send.aenqueue("ada@example.org"), await send.aenqueue("bert@example.org")
    await send.async_handle(doomed.id).cancel()
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(handle.result(), 0.01)

    result, _ = await asyncio.gather(handle.result(), run_until_empty(emq_conn.queue("mail"), emq.tasks(app)))

    assert result == "sent to ada@example.org"
    with pytest.raises(Cancelled):
        await doomed.result()


async def test_a_lost_reply_is_resent_and_creates_one_job(valkey_url: str, jobs: emq.Queue) -> None:
    await load_scripts(valkey_url)
    async with FaultProxy(valkey_url) as proxy:
        task = emq.App(proxy.url).task(queue=jobs.name)(send.function)
        proxy.cut_after_commands(1, match=script("enqueue").sha)

        handle = await task.aenqueue("ada@example.org")

    assert (proxy.counts.cuts, handle.duplicate, (await jobs.counts()).pending) == (1, False, 1)


def test_an_app_reads_its_url_at_first_use_and_reports_an_outage(monkeypatch: pytest.MonkeyPatch) -> None:
    task = emq.App().task(send.function)
    monkeypatch.setenv("REDIS_URL", "unix:///missing.sock")

    with pytest.raises(emq.NotSent, match="missing"):
        task.enqueue("ada@example.org")
    with pytest.raises(emq.NotSent):
        asyncio.run(task.aenqueue("ada@example.org"))


def test_a_blocking_call_on_the_apps_own_loop_raises_instead_of_hanging(emq_worker) -> None:
    async def enqueue(queue: emq.Queue) -> None:
        send.enqueue("ada@example.org")

    with pytest.raises(emq.EmqError, match="wait for itself"):
        send.queue.call(enqueue)


def test_mistakes_raise_at_once() -> None:
    with pytest.raises(emq.MalformedUrl):
        emq.App("letters")
    with pytest.raises(emq.MalformedQueue):
        app.task(queue="a b")
    with pytest.raises(emq.MalformedArgument, match="both named 'send'"):
        app.task(name="send")(lambda: None)
    with pytest.raises(TypeError):
        send.enqueue(recipient="Ada")


@pytest.mark.parametrize(
    "name", ["attempts", "timeout_ms", "backoff", "process", "strict", "must_finish", "queue_name"]
)
def test_an_attribute_can_be_patched_and_changed_in_a_copy(name):
    task = emq.App().task(name="work")(lambda: None)
    before = getattr(task, name)

    with mock.patch.object(task, name, "patched"):
        assert getattr(task, name) == "patched"
    setattr(copy.copy(task), name, "changed")

    assert getattr(task, name) == before


async def test_a_stop_iteration_fails_a_task_in_any_thread_pool():
    task = emq.App().task(name="exhausted")(lambda: next(iter([])))

    with pytest.raises(RuntimeError, match="StopIteration"):
        await asyncio.wait_for(emq.tasks(task).run(held_job(task.payload())), 20)


@pytest.mark.parametrize(
    ("name", "advice"), [("task", r"@app\.task"), ("Task", r"emq\.AppTask"), ("from_thread", r"emq\.SyncJob")]
)
def test_a_removed_name_raises_an_error_that_names_its_replacement(name, advice):
    with pytest.raises(AttributeError, match=advice):
        getattr(emq, name)
    assert name not in emq.__all__
