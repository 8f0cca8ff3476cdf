"""A Django task knows when it was due, and has the context variables of the request that enqueued it."""

from __future__ import annotations

import asyncio
from datetime import UTC, datetime, timedelta

import pytest
from django.conf import settings
from django.test import override_settings
from sqlalchemy import make_url

import emq
import emq.django
from emq.errors import MalformedArgument
from emq.queue.repeats import Repeats
from emq.testing import run_until_empty
from tests.emq.django.in_process import django_handler, django_project, django_task, in_view
from tests.emq.tasks.carry_tasks import in_request, request_id
from tests.support.steps import age_calls
from tests.support.waiting import running, until

pytestmark = pytest.mark.slow

CARRY = {"CARRY": ["tests.emq.tasks.carry_tasks.request_id"]}


@pytest.mark.parametrize("use_tz", [True, False])
async def test_scheduled_at_is_in_the_project_s_zone(valkey_url, jobs, use_tz):
    def due_report() -> None:
        times.append(emq.django.scheduled_at())
        if len(times) == 1:
            raise OSError

    times, stopped = [], datetime(2026, 1, 8, 12, tzinfo=UTC)
    with (
        django_project(valkey_url, [jobs.name], None),
        override_settings(TIME_ZONE="Asia/Tokyo", USE_TZ=use_tz),
    ):
        from django.utils import timezone

        from emq.django import options
        from emq.django.schedules import schedules_of

        task = django_task(options(cron="55 23 * * *", attempts=2)(due_report), queue_name=jobs.name)
        (schedule,), clock = schedules_of(jobs, "default").schedules, [int(stopped.timestamp() * 1_000)]
        repeats = Repeats(jobs.conn, jobs.name, clock=lambda: clock[0])
        await repeats.cron(schedule.name, schedule.cron, schedule.payload, tz=schedule.tz)
        clock[0] += 4 * 3_600_000
        await repeats.fire()
        await repeats.cancel(schedule.name)  # the worker would fire it by the real clock
        await run_until_empty(jobs, django_handler())

        run_after = timezone.now() + timedelta(days=2)
        in_view(task.using(run_after=run_after).enqueue)
        result = in_view(task.enqueue)
        await run_until_empty(jobs, django_handler(), skip_delays=True)
        before = timezone.now()
        task.call()

        occurrence = "2026-01-08T23:55:00" + "+09:00" * use_tz
        assert [time.isoformat() for time in times[:2]] == [occurrence] * 2
        assert times[2:4] == [result.enqueued_at, run_after]
        assert before <= times[4] <= timezone.now()
        assert {time.utcoffset() for time in times} == {timedelta(hours=9) if use_tz else None}


async def test_a_receiver_has_the_time_of_a_task_that_timed_out(valkey_url, jobs):
    async def hanging_report() -> None:
        started.set()
        await asyncio.Event().wait()

    def on_finished(**_) -> None:
        times.append(emq.django.scheduled_at())

    times, started, run_after = [], asyncio.Event(), datetime(2026, 1, 8, 12, tzinfo=UTC)
    with django_project(valkey_url, [jobs.name], None):
        from emq.django import options
        from emq.django.framework import signals

        task = django_task(options(attempts=1, timeout=3_600)(hanging_report), queue_name=jobs.name)
        in_view(task.using(run_after=run_after).enqueue)
        signals.task_finished.connect(on_finished)
        try:
            async with running(emq.Worker(jobs, django_handler())) as worker:
                await until(started.is_set)
                age_calls(worker, 3_601)
                await until(lambda: times)
        finally:
            signals.task_finished.disconnect(on_finished)

    assert times == [run_after]


@pytest.mark.parametrize("has_outbox", [True, False], ids=["outbox", "direct"])
async def test_an_id_reaches_its_task_follow_up_and_signals(valkey_url, jobs, tmp_path, has_outbox):
    def carried_job(label: str) -> None:
        seen.append(("job", label, request_id.get()))
        follow_up.enqueue(label)

    async def carried_follow_up(label: str) -> None:
        seen.append(("follow-up", label, request_id.get()))
        await asyncio.Event().wait()

    def on_finished(task_result, **_) -> None:
        seen.append((task_result.status.value, *task_result.args, request_id.get()))

    seen, database = [], make_url(f"sqlite:///{tmp_path}/db") if has_outbox else None
    with django_project(valkey_url, [jobs.name], database, options=CARRY):
        from emq.django import options
        from emq.django.framework import signals

        task = django_task(carried_job, queue_name=jobs.name)
        follow_up = django_task(options(attempts=1, timeout=3_600)(carried_follow_up), queue_name=jobs.name)
        for label in "a-b":
            in_view(in_request, label, task.enqueue, label)
        signals.task_finished.connect(on_finished)
        try:
            async with running(emq.Worker(jobs, django_handler())) as worker:
                await until(lambda: len(seen) == 9 and worker.stats.completed == 3)
                age_calls(worker, 3_601)
                await until(lambda: len(seen) == 12)
        finally:
            signals.task_finished.disconnect(on_finished)

    steps = ("job", "SUCCESSFUL", "follow-up", "FAILED")
    assert sorted(seen) == sorted((step, label, label) for step in steps for label in "a-b")


@pytest.mark.parametrize("carry", ["os.sep", [request_id], ["os.sep"], ["os.missing"], ["missing"]])
def test_an_invalid_carry_option_fails_the_check_and_the_worker(valkey_url, carry):
    with django_project(valkey_url, ["default"], None, options=CARRY):
        from emq.django import EmqBackend
        from emq.django.project_workload import ProjectWorkload

        assert EmqBackend("default", settings.TASKS["default"]).check() == []
        backend = EmqBackend("default", {"OPTIONS": {"URL": valkey_url, "OUTBOX": False, "CARRY": carry}})

        assert [error.id for error in backend.check()] == ["emq.E012"]
        with pytest.raises(MalformedArgument, match="CARRY must"):
            ProjectWorkload([backend])
