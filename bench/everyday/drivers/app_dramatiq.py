"""The everyday benchmark's tasks for dramatiq, with its default middleware."""

from __future__ import annotations

import os

import dramatiq
from dramatiq.brokers.redis import RedisBroker
from probe import be_busy, count_job

dramatiq.set_broker(RedisBroker(url=os.environ["REDIS_URL"]))


@dramatiq.actor
def noop(payload: str) -> None:
    count_job()


@dramatiq.actor(queue_name="later")
def follow_up(payload: str) -> None:
    pass


@dramatiq.actor
def busy(payload: str) -> None:
    be_busy(follow_up.send, payload)


enqueue, enqueue_busy = noop.send, busy.send
