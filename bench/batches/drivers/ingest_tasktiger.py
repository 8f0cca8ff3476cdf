"""Stores events with a batch queue of TaskTiger. Running this module starts a worker."""

from __future__ import annotations

import logging
import os
import sys
from collections.abc import Iterable
from typing import Any

import redis
import tasktiger
from events import BATCH_SIZE, store

connection = redis.Redis.from_url(os.environ["REDIS_URL"], decode_responses=True)
tiger = tasktiger.TaskTiger(connection, {"BATCH_QUEUES": {"events": BATCH_SIZE}}, setup_structlog=True)
tiger.log.setLevel(logging.WARNING)


@tiger.task(queue="events", batch=True, retry=True)
def record(calls: list[dict[str, Any]]) -> None:
    store([call["args"][0] for call in calls])


def send(events: Iterable[dict[str, Any]]) -> None:
    for event in events:
        record.delay(event)


if __name__ == "__main__":
    tiger.run_worker_with_args(sys.argv[1:])
