"""Tasks of 50 ms that use the server in different ways. They run unchanged on emq 0.3.0 and later."""

from __future__ import annotations

import os
import time

from probe import count_job

import emq
from emq.sync import Producer

WORK_S, STEPS = 0.05, 5

later = Producer(os.environ["REDIS_URL"]).queue("later")


@emq.task(name="wait")
def wait() -> None:
    count_job()
    time.sleep(WORK_S)


@emq.task(name="fan_out")
def fan_out() -> None:
    wait()
    for _ in range(STEPS):
        wait.enqueue(later)


@emq.task(name="report")
def report(job: emq.HeldJob) -> None:
    count_job()
    for step in range(STEPS):
        time.sleep(WORK_S / STEPS)
        emq.from_thread(job.progress(step))


handler = emq.tasks(wait, fan_out, report)
