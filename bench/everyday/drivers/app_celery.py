"""The everyday benchmark's task for Celery."""

from __future__ import annotations

import os

from celery import Celery
from probe import count_job

app = Celery("bench", broker=os.environ["REDIS_URL"])
app.conf.task_ignore_result = True


@app.task
def noop(payload: str) -> None:
    count_job()


enqueue = noop.delay
