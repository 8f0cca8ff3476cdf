"""The everyday benchmark's task for huey."""

from __future__ import annotations

import os

from huey import RedisHuey
from probe import count_job

huey = RedisHuey(url=os.environ["REDIS_URL"], results=False)


@huey.task()
def noop(payload: str) -> None:
    count_job()


enqueue = noop
