"""The everyday benchmark's tasks for cauli."""

from __future__ import annotations

import os

from cauli import Cauli
from probe import be_busy, count_job

app = Cauli(redis_url=os.environ["REDIS_URL"])


@app.task(store_result=False)
def noop(payload: str) -> None:
    count_job()


@app.task(queue="later", store_result=False)
def follow_up(payload: str) -> None:
    pass


@app.task(store_result=False)
def busy(payload: str) -> None:
    be_busy(follow_up.delay, payload)


enqueue, enqueue_busy = noop.delay, busy.delay
