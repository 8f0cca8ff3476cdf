"""The everyday benchmark's task for Django."""

from __future__ import annotations

from django.tasks import task
from probe import count_job


@task
def noop(payload: str) -> None:
    count_job()
