"""Each task option has its effect for every kind of task and every way to send it, or is refused.

To cover a new option, add a function of its name. By default, the workers here give a job one attempt and no timeout.
"""

from __future__ import annotations

import asyncio
import dataclasses
import inspect
import os
import typing
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest

import emq
from emq.app.options import TaskOptions
from tests.emq.tasks.option_cases import AppCase, Case, DjangoCase
from tests.emq.tasks.option_tasks import FOLDER_VARIABLE, coroutine, plain

KINDS = {
    "def": partial(AppCase, function=plain),
    "async def": partial(AppCase, function=coroutine),
    "process": partial(AppCase, function=plain, process=True),
    "django def": partial(DjangoCase, function=plain),
    "django async def": partial(DjangoCase, function=coroutine),
}
WAYS = ["single", "batch", "flow parent", "flow child", "transaction"]

DJANGO_WAYS = ["single", "transaction"]  # its Tasks framework has no batches or flows
DJANGO_OPTIONS = {
    "name",
    "queue",
    "priority",
    "attempts",
    "timeout",
    "backoff",
    "cron",
    "overlap",
    "remember",
    "history",
    "history_bytes",
}

HOUR = timedelta(hours=1)
EFFECTS = {}


def effect(check):
    EFFECTS[check.__name__] = check


@effect
async def queue(case: Case):
    await case.send(case.task(queue=case.elsewhere.name), "there")
    await case.send(case.task(), "here")
    await case.work()
    assert case.started == ["here"]
    await case.work(case.elsewhere)
    assert case.started == ["here", "there"]


@effect
async def name(case: Case):
    async def note_name(job, call_next):
        names.append(job.task_name)
        return await call_next(job)

    names = []
    await case.send(case.task(name="mail.send"), "call")
    await case.work(middleware=[note_name])
    assert (names, case.started) == (["mail.send"], ["call"])


@effect
async def attempts(case: Case):
    ids = await case.send(case.task(attempts=3), "fail")
    async with case.working():
        await case.until_states(ids, "dead")
    assert case.started == ["fail"] * 3


@effect
async def timeout(case: Case):
    ids = await case.send(case.task(timeout=0.025), "hold")
    async with case.working():
        await case.until_states(ids, "dead")
    assert "25 ms" in (await case.jobs.dead_letters.browse())[0].reason


@effect
async def backoff(case: Case):
    (id,) = await case.send(case.task(backoff=HOUR), "fail")
    before = datetime.now(UTC).replace(microsecond=0)
    async with case.working(max_attempts=2):
        await case.until_states([id], "scheduled")
    due_ms = await case.jobs.conn.command("ZSCORE", emq.Keyspace(case.jobs.name).schedule, id)
    assert before <= datetime.fromtimestamp(float(due_ms) // 1_000, UTC) - HOUR <= datetime.now(UTC)


@effect
async def process(case: Case):
    task = case.task(process=True)
    (id,) = await case.send(task, "call")
    await case.work()
    assert task.handle(id).result() != os.getpid()


@effect
async def strict(case: Case):
    task = case.task(strict=True)
    with pytest.raises(ValueError, match="numbers"):
        await case.send(task, "refused", numbers=(1, 2))
    await case.send(task, "exact", numbers=[1, 2])
    await case.send(case.task(), "converted", numbers=(1, 2))
    await case.work(concurrency=1)
    assert case.started == ["exact", "converted"]


@effect
async def finish(case: Case):
    ids = await case.send(case.task(finish=True, attempts=2), "hold")
    ids += await case.send(case.task(attempts=2), "hold another")
    async with case.working(grace_ms=1) as worker:
        await case.until_started("hold", "hold another")
        worker.stop()
        await asyncio.sleep(0.1)  # far beyond the grace period
        case.release("hold")
        await case.until_states(ids, "completed", "pending")


@effect
async def cron(case: Case):
    due = await run_periodic(case, cron="30 9 29 2 *")
    assert f"{due:%m-%d %H:%M}" == "02-29 09:30"


@effect
async def tz(case: Case):
    due = await run_periodic(case, cron="30 9 29 2 *", tz="Asia/Tokyo")
    assert f"{due:%m-%d %H:%M}" == "02-29 00:30"


@effect
async def every(case: Case):
    before = datetime.now(UTC).replace(microsecond=0)
    due = await run_periodic(case, every=HOUR)
    assert before <= due - HOUR <= datetime.now(UTC)


@effect
async def overlap(case: Case):
    await case.send(case.task(cron="30 9 29 2 *", overlap=False), "hold")
    async with case.working():
        await case.until_started("hold")  # a call that was sent is not a run of the schedule
        for _ in range(2):
            await case.make_due()
            await case.jobs.repeats.fire()
            await case.until_started("hold periodic")
        counts = await case.jobs.counts()
        assert (counts.active, counts.waiting) == (2, 0)


@effect
async def priority(case: Case):
    for value in (-1, 0, 1, 2):
        await case.send(case.task(priority=value), str(value))
    await case.work(concurrency=1)
    assert case.started == ["2", "1", "0", "-1"]


@effect
async def limit(case: Case):
    ids = await case.send(case.task(limit=1), "hold", "hold")
    async with case.working():
        await case.until_started("hold")
        assert not await case.can_claim()
        assert sorted(await case.jobs.admin.states(ids)) == ["active", "pending"]
        case.release("hold")
        await case.until_states(ids, "completed", "completed")


@effect
async def rate(case: Case):
    ids = await case.send(case.task(rate=(2, HOUR)), "first", "second", "third")
    async with case.working(concurrency=1):
        await case.until_states(ids[:2], "completed", "completed")
        assert not await case.can_claim()
        assert await case.jobs.admin.state(ids[2]) == "pending"


@effect
async def on_dead(case: Case):
    await case.send(case.task(on_dead=case.task(queue=case.elsewhere.name)), "fail", "succeed")
    await case.work(concurrency=1)
    await case.work(case.elsewhere)
    assert case.started == ["fail", "succeed", "fail"]


@effect
async def remember(case: Case):
    ids = await case.send(case.task(remember=HOUR), "long") + await case.send(case.task(remember=0), "short")
    await case.work()
    long_ms, short_ms = [
        await case.jobs.conn.command("PTTL", emq.Keyspace(case.jobs.name).job(id)) for id in ids
    ]
    assert (round(long_ms / 300_000), round(short_ms / 300_000)) == (12, 1)
    assert await case.jobs.admin.states(ids) == ["completed", "absent"]


@effect
async def history(case: Case):
    (recorded,) = await case.send(case.task(history=HOUR), "recorded")
    await case.send(case.task(), "forgotten")
    await case.work()
    assert [(job.id, "recorded" in str(job.arguments)) for job in await case.jobs.admin.completed()] == [
        (recorded, True)
    ]


@effect
async def history_bytes(case: Case):
    await case.send(case.task(history=HOUR, history_bytes=20_000), *["x" * 3_500] * 6)
    await case.work()
    assert len(await case.jobs.admin.completed()) == 4


async def run_periodic(case: Case, **options) -> datetime:
    """Check that a periodic task runs both when it is sent and when it is due. Return its first due time."""
    ids = await case.send(case.task(**options), "sent")
    async with case.working():
        await case.until_states(ids, "completed")
        (repeat,) = await case.jobs.repeats.browse()
        assert case.started == ["sent"]
        await case.make_due()
        await case.until_started("hold periodic")
    return datetime.fromtimestamp(repeat.next_ms // 1_000, UTC)


@pytest.mark.slow
@pytest.mark.sampled(24)
@pytest.mark.parametrize(
    ("kind", "way"),
    [(kind, way) for kind in KINDS for way in (DJANGO_WAYS if "django" in kind else WAYS)],
)
@pytest.mark.parametrize("option", EFFECTS)
async def test_an_option_has_its_effect_or_is_refused(option, kind, way, jobs, tmp_path, monkeypatch):
    monkeypatch.setenv(FOLDER_VARIABLE, str(tmp_path))
    with KINDS[kind](jobs, tmp_path, way) as case:
        if "django" in kind and option not in DJANGO_OPTIONS:
            with pytest.raises(TypeError, match=f"'{option}'"):
                await EFFECTS[option](case)
        else:
            await EFFECTS[option](case)


def test_every_option_is_covered():
    options = {field.name for field in dataclasses.fields(TaskOptions)}

    assert not options - set(EFFECTS), (
        f"No test shows the effect of {sorted(options - set(EFFECTS))}. In tests/emq/tasks/test_task_options.py, add "
        "an @effect function with the option's name. If Django's tasks accept it, add it to DJANGO_OPTIONS too."
    )
    assert not set(EFFECTS) - options, "Name each @effect function after a field of TaskOptions."


def test_the_typed_overload_and_the_docstring_have_every_option_with_its_default():
    parameters = inspect.signature(typing.get_overloads(emq.App.task)[-1]).parameters
    defaults = {field.name: field.default for field in dataclasses.fields(TaskOptions)} | {"name": None}

    assert {name: each.default for name, each in parameters.items() if name != "self"} == defaults, (
        "In emq/app/application.py, give the last overload of App.task one parameter for each field of "
        "TaskOptions, with the same default."
    )
    undocumented = [name for name in defaults if f" {name}: " not in emq.App.task.__doc__]
    assert not undocumented, (
        f"In emq/app/application.py, add {undocumented} to the Args of App.task's docstring."
    )
