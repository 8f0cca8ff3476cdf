"""The everyday benchmark's tasks for Django."""

from __future__ import annotations

from django.tasks import task
from probe import be_busy, count_job


@task
def noop(payload: str) -> None:
    count_job()


@task(queue_name="later")
def follow_up(payload: str) -> None:
    pass


@task
def busy(payload: str) -> None:
    be_busy(follow_up.enqueue, payload)
