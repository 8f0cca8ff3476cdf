"""The everyday benchmark's task for mayu, which stores no results by default."""

from __future__ import annotations

import os

from mayu import App
from probe import count_job

app = App(broker=os.environ["REDIS_URL"])


@app.task
def noop(payload: str) -> None:
    count_job()


enqueue = noop.delay
