"""emq's empty tasks, and the driver that enqueues them. Each operation returns the CPU time of all its threads."""

from __future__ import annotations

import itertools
import time
from typing import Any

from events import BATCH_SIZE, log_progress, new_event
from protocol import serve_blocking

import emq

app = emq.App()
_numbers = itertools.count(1)


@app.task(queue="task")
def task(event: dict[str, Any]) -> None:
    if next(_numbers) % BATCH_SIZE == 0:
        log_progress(BATCH_SIZE)


@app.batch(size=BATCH_SIZE)
def batch(events: list[dict[str, Any]]) -> None:
    log_progress(len(events))


def enqueue(count: int) -> float:
    started_at = time.process_time()
    for number in range(count):
        task.enqueue(new_event(number))
    return time.process_time() - started_at


def enqueue_many(count: int) -> float:
    started_at = time.process_time()
    for start in range(0, count, BATCH_SIZE):
        app.enqueue_many(task.prepare(new_event(number)) for number in range(start, start + BATCH_SIZE))
    return time.process_time() - started_at


def buffer(count: int) -> float:
    started_at = time.process_time()
    with app.buffer() as calls:
        for number in range(count):
            calls.add(batch.prepare(new_event(number)))
    return time.process_time() - started_at


if __name__ == "__main__":
    serve_blocking(enqueue, enqueue_many, buffer)
