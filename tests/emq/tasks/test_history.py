"""A task with the `history` option leaves a record of each completed job, and no other task leaves anything."""

from __future__ import annotations

import asyncio
import base64
import json
from datetime import timedelta

import pytest

import emq
from emq import console
from emq.errors import MalformedArgument
from tests.emq.control.command import lines, run_here
from tests.emq.control.console import HOSTILE, get, words
from tests.emq.django.in_process import django_handler, django_project, django_task, in_view
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

DAY = timedelta(days=1)


@pytest.fixture
def app(jobs):
    app = emq.App(jobs.conn.url)
    yield app
    app._producer.close()


@pytest.fixture
def command(jobs):
    async def run(verb, *more, code=0):
        return await asyncio.to_thread(run_here, (verb, jobs.name, *more, "--url", jobs.conn.url), "", code)

    return run


@pytest.fixture
def send(app, jobs):
    @app.task(queue=jobs.name, name="send", history=DAY, backoff=0)
    def send(job: emq.SyncJob, body: str, to: str) -> str:
        job.log(f"attempt {job.attempt} of {body[:60]}")
        if job.attempt == 1:
            raise emq.Again
        return f"sent to {to}"

    return send


async def work(app, jobs):
    await asyncio.wait_for(emq.Worker(jobs, emq.tasks(app)).run(until_empty=True), 60)


async def stored_bytes(jobs):
    """Return the contents of all of the queue's keys."""
    reads = {
        b"hash": ("HGETALL",),
        b"zset": ("ZRANGE", 0, -1),
        b"list": ("LRANGE", 0, -1),
        b"set": ("SMEMBERS",),
    }
    contents = []
    for key in await jobs.conn.command("KEYS", f"emq:{{{jobs.name}}}:*"):
        read, *args = reads.get(await jobs.conn.command("TYPE", key), ("GET",))
        contents.append(await jobs.conn.command(read, key, *args))
    return repr(contents)


async def test_a_record_has_what_support_needs(app, jobs, send):
    handle = await send.using(lane="acme").aenqueue("x" * 100_000, "Zoë@example.org")
    await send.aenqueue("hello", "bo@example.org")
    await work(app, jobs)

    (job,) = await asyncio.to_thread(send.queue.admin.completed, text="ZOË@")

    assert (job.id, job.task, job.lane, job.attempts) == (handle.id, "send", "acme", 2)
    assert job.arguments == {"body": "x" * 500 + "…", "to": "Zoë@example.org"}
    assert job.result == "sent to Zoë@example.org"
    assert job.log == [f"attempt {number} of {'x' * 60}" for number in (1, 2)]
    assert job.enqueued_ms - 5 <= job.started_ms <= job.started_ms + job.run_ms <= job.finished_ms + 5


async def test_without_the_option_no_argument_outlives_its_job(app, jobs, send):
    plain = app.task(queue=jobs.name, name="plain")(lambda to: None)
    failing = app.task(queue=jobs.name, name="failing", history=DAY, attempts=1)(lambda: 1 / 0)
    await app.aenqueue_many([plain.prepare("eve@example.org"), send.prepare("", "ada@"), failing.prepare()])

    await work(app, jobs)

    assert ("eve@" in await stored_bytes(jobs), "ada@" in await stored_bytes(jobs)) == (False, True)
    assert [job.task for job in await jobs.admin.completed()] == ["send"]


async def test_a_batch_task_leaves_one_record_for_each_item(app, jobs):
    @app.batch(queue=jobs.name, history=DAY, attempts=2, backoff=60)
    def double(numbers: list[int]) -> list[int]:
        return [12 // (number - 3) and 2 * number for number in numbers]  # the batch is split to find 3

    await app.aenqueue_many(double.prepare(number) for number in range(10))
    await work(app, jobs)

    records = sorted((job.arguments["item"], job.result) for job in await jobs.admin.completed())
    assert records == [(number, 2 * number) for number in range(10) if number != 3]


async def test_a_batch_without_results_leaves_one_record_for_each_item(app, jobs):
    @app.batch(queue=jobs.name, size=250, history=DAY)
    async def store(numbers: list[int]) -> None:
        pass

    await app.aenqueue_many(store.prepare(number) for number in range(500))
    await work(app, jobs)

    assert sorted(job.arguments["item"] for job in await jobs.admin.completed(limit=1_000)) == [*range(500)]


async def test_remember_0_keeps_the_result_out(app, jobs):
    await app.task(queue=jobs.name, name="token", history=DAY, remember=0)(lambda: "s3cret").aenqueue()
    await work(app, jobs)

    assert [job.result for job in await jobs.admin.completed()] == [None]
    assert "s3cret" not in await stored_bytes(jobs)


@pytest.mark.parametrize("is_whole", [False, True], ids=["the arguments", "the whole payload"])
async def test_a_record_has_the_stored_payload_and_not_a_decrypted_one(app, jobs, is_whole):
    received, secret = [], b'{"task":"send","arguments":{"to":"ada@"}}'
    sealed = base64.b64encode(secret).decode()

    async def decrypt(job, call_next):
        return await call_next(job._replace(payload=secret))

    app.task(queue=jobs.name, name="send", history=DAY)(lambda to: received.append(to))
    stored = sealed if is_whole else json.dumps({"task": "send", "arguments": {"to": sealed}})
    await jobs.enqueue(emq.mint("JOB"), stored)
    await emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(middleware=[decrypt])).run(
        until_empty=True
    )

    assert received == ["ada@"]
    assert [job.arguments for job in await jobs.admin.completed()] == [None if is_whole else {"to": sealed}]


def greet(to, *, warmly):
    return [to, warmly]


async def test_a_django_record_has_no_secret(jobs):
    with django_project(jobs.conn.url, [jobs.name], None):
        from emq.django import options

        task = django_task(options(history=DAY)(greet), queue_name=jobs.name)
        result = in_view(lambda: task.enqueue("ada@", warmly=True))
        await emq.Worker(jobs, django_handler()).run(until_empty=True)

    (job,) = await jobs.admin.completed()
    assert (job.arguments, job.result) == ({"args": ["ada@"], "kwargs": {"warmly": True}}, ["ada@", True])
    assert result.id.rpartition("-")[2] not in repr(
        await jobs.conn.command("ZRANGE", emq.Keyspace(jobs.name).history(job.task), 0, -1)
    )


async def test_any_worker_of_the_queue_deletes_expired_records(app, jobs, send, monkeypatch):
    monkeypatch.setattr("emq.worker.upkeep.maintenance.TRIM_INTERVAL_S", 0.01)
    k = emq.Keyspace(jobs.name)
    await send.aenqueue("", "ada@")
    await work(app, jobs)
    (record,) = await jobs.conn.command("ZRANGE", k.history("send"), 0, -1)

    async with running(emq.Worker(jobs, asyncio.sleep, options=emq.WorkerOptions(beat_ms=10))):
        await jobs.conn.command("ZADD", k.history("send"), 1, record)
        await until(
            lambda: jobs.conn.command("EXISTS", k.history("send"), k.completed), holds=lambda count: not count
        )


async def test_a_worker_never_trims_a_queue_without_a_history(app, jobs, monkeypatch):
    trims = []
    monkeypatch.setattr("emq.queue.completed.CompletedJobs.trim", lambda _: trims.append(1))
    await app.task(queue=jobs.name, name="plain")(lambda: None).using(delay=0.05).aenqueue()

    async with running(emq.Worker(jobs, emq.tasks(app), options=emq.WorkerOptions(beat_ms=10))):
        await until(jobs.admin.counts, holds=lambda counts: counts.completed)

    assert trims == []


@pytest.mark.parametrize(
    "options",
    [
        {"history": 0},
        {"history": True},
        {"history_bytes": 50_000},
        *({"history": DAY, "history_bytes": size} for size in (19_999, 1e6)),
    ],
    ids=["zero", "true", "bytes alone", "too small", "float"],
)
def test_invalid_options_are_refused(options):
    with pytest.raises(MalformedArgument, match="history"):
        emq.App().task(name="send", **options)(lambda: None)


async def test_the_commands_and_the_console_find_a_record_and_keep_its_text_as_text(app, jobs, send, command):
    id = (await send.using(lane="<b>").aenqueue(HOSTILE, HOSTILE + "ada@")).id
    await work(app, jobs)
    await jobs.admin.remove(id)  # as if its marker had expired
    site, other = console.Site(jobs.conn, [jobs.name, f"{jobs.name}.b"]), f"queue/{jobs.name}.b/job"

    pages = [await get(site, f"queue/{jobs.name}/{tab}", text="ADA@", id=id) for tab in ("completed", "job")]
    printed = [
        (await command("browse", "completed", "--text", "ada@")).stdout,
        (await command("job", id)).stdout,
    ]

    for shown in (*(page.body for page in pages), *printed):
        assert (id in shown, "\x1b" in shown, "\u202e" in shown) == (True, False, False)
    assert [("<script" in page.body, "ada@" in page.body, page.live) for page in pages] == [
        (False, True, False)
    ] * 2
    assert [(await get(site, path, id=id)).body for path in ("queue", other)] == [
        f"/queue/{jobs.name}/job?id={id}"
    ] * 2
    (listed,), (detailed,) = (
        lines(await command("browse", "completed", "--json")),
        lines(await command("job", id, "--json")),
    )
    assert listed["arguments"] == detailed["arguments"] == {"body": HOSTILE, "to": HOSTILE + "ada@"}
    assert (detailed["state"], detailed["lane_name"]) == ("completed", "<b>")
    await command("browse", "dead", "--text", "ada@", code=2)


async def test_an_empty_answer_says_what_the_history_covers(app, jobs, send, command):
    site, unknown = console.Site(jobs.conn, [jobs.name]), emq.mint("JOB")

    async def answers():
        return [
            words(await get(site, f"queue/{jobs.name}/completed", text="bo@")),
            words(await get(site, f"queue/{jobs.name}/job", id=unknown)),
            words(await get(site, "queue", id=unknown)),
            (await command("browse", "completed", "--text", "bo@")).stderr,
            (await command("job", unknown, code=1)).stderr,
        ]

    assert all("only if its task has the history option" in answer for answer in await answers())
    await send.aenqueue("", "ada@")
    await work(app, jobs)
    assert all("The history has only send since 20" in answer for answer in await answers())
