"""A failed job is seen, in the log and in Sentry, and fails alone."""

from __future__ import annotations

import asyncio
import json
import logging
import subprocess
import sys

import pytest

import emq
from emq.testing import run_until_empty
from tests.emq.core.makers import Maker

SENTRY = """
import asyncio, json, logging, sys, emq, sentry_sdk
from sentry_sdk.integrations.logging import LoggingIntegration
from sentry_sdk.transport import Transport
from emq.testing import run_until_empty

def show(event, hint):
    error = event.get("exception", {}).get("values", [{}])[-1]
    frames = error.get("stacktrace", {}).get("frames", [{}])
    task, user = event.get("tags", {}).get("emq.task"), event.get("user", {}).get("id")
    print(json.dumps([error.get("type"), frames[-1].get("function"), task, user]))

class Nowhere(Transport):
    def capture_envelope(self, envelope): ...

integrations = [LoggingIntegration(event_level=logging.ERROR)] if sys.argv[3] else []
sentry_sdk.init("http://key@sentry.example/1", before_send=show, transport=Nowhere, integrations=integrations)
task = emq.App(sys.argv[1]).task(queue=sys.argv[2], attempts=1)

@task
def sign_in():
    sentry_sdk.set_user({"id": "ada"})

@task
async def sign_in_async():
    sentry_sdk.set_user({"id": "bert"})

@task
def fail():
    raise KeyError

@task
async def fail_as_cleo():
    sentry_sdk.set_user({"id": "cleo"})
    raise emq.Dead("no address")

@task
def postpone():
    raise emq.Later(delay_ms=60_000)

@sign_in.app.task(queue=sys.argv[2], attempts=1, timeout=0.01)
async def hang():
    await asyncio.sleep(60)

@task
def log_and_fail():
    try:
        raise OSError
    except OSError:
        logging.exception("cannot send")
        raise

@sign_in.app.task(queue=sys.argv[2], backoff=0)
def fail_twenty_times():
    raise ValueError

@sign_in.app.task(queue=sys.argv[2], backoff=0)
def recover(job: emq.SyncJob):
    assert job.attempt == 3

for each in (sign_in, sign_in_async, fail, fail_as_cleo, postpone, hang, log_and_fail, fail_twenty_times, recover):
    each.enqueue()
options = emq.WorkerOptions(concurrency=1)
fail.queue.call(lambda queue: run_until_empty(queue, emq.tasks(fail.app), options=options))
"""


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("logs", ["", "with log events"])
def test_sentry_gets_one_event_for_each_dead_job_in_its_own_scope(
    valkey_url: str, queue: str, logs: str
) -> None:
    done = subprocess.run(
        [sys.executable, "-c", SENTRY, valkey_url, queue, logs], capture_output=True, timeout=100
    )

    assert [*map(json.loads, done.stdout.splitlines())] == [
        ["KeyError", "fail", "fail", None],
        ["Dead", "fail_as_cleo", "fail_as_cleo", "cleo"],
        [None, None, "hang", None],
        ["OSError", "log_and_fail", "log_and_fail", None],
        ["ValueError", "fail_twenty_times", "fail_twenty_times", None],
    ], done.stderr.decode()


async def test_a_failure_is_logged_although_existing_loggers_were_disabled(
    jobs: emq.Queue, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(logging.getLogger("emq.worker"), "disabled", True)  # as dictConfig does
    fail = emq.App().task(attempts=1, name="fail")(lambda: 1 / 0)
    await jobs.enqueue(*fail.job())

    await run_until_empty(jobs, emq.tasks(fail))

    assert "ZeroDivisionError" in caplog.text
    assert "Traceback" in caplog.text


async def test_a_task_that_raises_keyboard_interrupt_fails_alone(jobs: emq.Queue) -> None:
    @emq.App().task(attempts=1)
    def in_thread() -> None:
        raise KeyboardInterrupt

    @emq.App().task(attempts=1)
    async def on_loop(interrupt: bool) -> None:
        await asyncio.sleep(0 if interrupt else 0.02)
        if interrupt:
            raise KeyboardInterrupt

    await jobs.enqueue_many([on_loop.job(False), in_thread.job(), on_loop.job(True), on_loop.job(False)])

    stats = await run_until_empty(jobs, emq.tasks(in_thread, on_loop))

    assert (stats.completed, stats.dead) == (2, 2)


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("keep_dead_ms", [None, 60_000])
async def test_old_dead_letters_are_deleted_only_on_request(make: Maker, keep_dead_ms: int | None) -> None:
    old, recent = [(await make.dead()).id for _ in range(2)]
    await make.conn.command("HINCRBY", make.keys.job(old), "dead_at", -61_000)

    async def wait_for_a_sweep(job: emq.HeldJob) -> None:
        for _ in range(5_000 if keep_dead_ms else 5):
            if (await make.jobs.counts()).dead == 2:
                await asyncio.sleep(0.01)

    await make.waiting()
    await run_until_empty(
        make.jobs, wait_for_a_sweep, options=emq.WorkerOptions(beat_ms=5, keep_dead_ms=keep_dead_ms)
    )

    assert [letter.id for letter in await make.jobs.dead_letters.browse()] == [old, recent][
        bool(keep_dead_ms) :
    ]
