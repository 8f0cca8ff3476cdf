"""A Django task that fails because of its worker's stop signal has not finished."""

from __future__ import annotations

import pytest

import emq
from emq.worker import interruptions
from tests.emq.django.in_process import django_handler, django_project, django_task, in_view

pytestmark = pytest.mark.slow


async def test_a_last_attempt_that_fails_after_the_signal_is_neither_recorded_nor_used(valkey_url, jobs):
    def convert() -> None:
        runs.append(None)
        if len(runs) == 2:
            interruptions.note_stop_signal()
        if len(runs) < 3:
            raise ChildProcessError

    def on_finished(task_result, **_) -> None:
        finished.append((task_result.status, task_result.attempts, len(task_result.errors)))

    runs, finished = [], []
    with (
        django_project(valkey_url, [jobs.name], None),
        interruptions.recognizing(reruns_single_attempts=False),
    ):
        from emq.django import options
        from emq.django.framework import signals

        in_view(
            django_task(options(attempts=2, backoff=emq.fixed(ms=0))(convert), queue_name=jobs.name).enqueue
        )
        signals.task_finished.connect(on_finished)
        try:
            await emq.Worker(jobs, django_handler()).run(until_empty=True)
        finally:
            signals.task_finished.disconnect(on_finished)

    assert finished == [("SUCCESSFUL", 2, 1)]
