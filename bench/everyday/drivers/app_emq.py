"""The everyday benchmark's tasks for emq."""

from __future__ import annotations

from probe import be_busy, count_job

import emq

app = emq.App()


@app.task
def noop(payload: str) -> None:
    count_job()


@app.task(queue="later")
def follow_up(payload: str) -> None:
    pass


@app.task
def busy(payload: str) -> None:
    be_busy(follow_up.enqueue, payload)


enqueue, enqueue_busy = noop.enqueue, busy.enqueue
