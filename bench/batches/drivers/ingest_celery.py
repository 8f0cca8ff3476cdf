"""Stores events with celery-batches."""

from __future__ import annotations

import os
from collections.abc import Iterable
from typing import Any

from celery import Celery
from celery_batches import Batches, SimpleRequest
from events import BATCH_SIZE, store

app = Celery("bench", broker=os.environ["REDIS_URL"])
# A batch can fill only if the worker may prefetch at least that many messages. 0 means no limit.
app.conf.update(task_ignore_result=True, worker_prefetch_multiplier=0)


@app.task(base=Batches, flush_every=BATCH_SIZE, flush_interval=1, acks_late=True)
def record(requests: list[SimpleRequest]) -> None:
    store([request.args[0] for request in requests])


def send(events: Iterable[dict[str, Any]]) -> None:
    with app.producer_or_acquire() as producer:
        for event in events:
            record.apply_async((event,), producer=producer)
