"""Django's signals and results agree with the worker on what becomes of a failed task."""

from __future__ import annotations

import pytest

import emq
from emq.results import Unrunnable
from tests.emq.django.in_process import django_handler, django_project, django_task, in_view

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("error", "attempts", "state", "used"),
    [
        (KeyError(), 1, "dead", 1),
        (KeyError(), 2, "scheduled", 1),
        (emq.Again(), 1, "dead", 1),
        (emq.Again(), 2, "scheduled", 1),
        (emq.Dead("no"), 2, "dead", 1),
        (emq.Later(600_000), 1, "scheduled", 0),
        (Unrunnable("needs a newer worker"), 1, "scheduled", 0),
    ],
    ids=repr,
)
async def test_a_task_finishes_exactly_when_its_job_dies(valkey_url, jobs, error, attempts, state, used):
    async def fail() -> None:
        worker.stop_claiming()
        raise error

    def on_finished(task_result, **_) -> None:
        finished.append((task_result.status, len(task_result.errors)))

    finished = []
    with django_project(valkey_url, [jobs.name], None):
        from emq.django import options
        from emq.django.framework import signals

        task = django_task(options(attempts=attempts, backoff=600)(fail), queue_name=jobs.name)
        result = in_view(task.enqueue)
        worker = emq.Worker(jobs, django_handler())
        signals.task_finished.connect(on_finished)
        try:
            await worker.run(until_empty=True)
        finally:
            signals.task_finished.disconnect(on_finished)

        in_view(result.refresh)

    assert (await jobs.admin.state(result.id.split("-")[-2]), result.attempts) == (state, used)
    assert finished == ([("FAILED", 1)] if state == "dead" else [])
    assert result.is_finished == (state == "dead")
