"""The everyday benchmark's task for dramatiq, with its default middleware."""

from __future__ import annotations

import os

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from probe import count_job

dramatiq.set_broker(RedisBroker(url=os.environ["REDIS_URL"]))


@dramatiq.actor
def noop(payload: str) -> None:
    count_job()


enqueue = noop.send
