"""The everyday benchmark's tasks for Celery."""

from __future__ import annotations

import os

from celery import Celery
from probe import be_busy, count_job

app = Celery("bench", broker=os.environ["REDIS_URL"])
app.conf.task_ignore_result = True


@app.task
def noop(payload: str) -> None:
    count_job()


@app.task(queue="later")
def follow_up(payload: str) -> None:
    pass


@app.task
def busy(payload: str) -> None:
    be_busy(follow_up.delay, payload)


enqueue, enqueue_busy = noop.delay, busy.delay
