"""The everyday benchmark's task for emq."""

from __future__ import annotations

from probe import count_job

import emq

app = emq.App()


@app.task
def noop(payload: str) -> None:
    count_job()


enqueue = noop.enqueue
