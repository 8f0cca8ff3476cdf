"""The everyday benchmark's tasks for huey."""

from __future__ import annotations

import os

from huey import RedisHuey
from probe import be_busy, count_job

huey = RedisHuey(url=os.environ["REDIS_URL"], results=False)
later = RedisHuey("later", url=os.environ["REDIS_URL"], results=False)


@huey.task()
def noop(payload: str) -> None:
    count_job()


@later.task()
def follow_up(payload: str) -> None:
    pass


@huey.task()
def busy(payload: str) -> None:
    be_busy(follow_up, payload)


enqueue, enqueue_busy = noop, busy
