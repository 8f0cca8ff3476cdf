"""Tasks that take their job in a child process."""

import os
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import emq

app = emq.App()

earlier_jobs: list[emq.SyncJob] = []


@app.task(process=True)
async def export_failed(job: emq.HeldJob, report: Path = Path()) -> None:
    await job.log("reporting")
    report.write_text(f"{job.death.id} {job.death.error}")


@app.task(process=True, attempts=2, cron="55 23 * * *", tz="Europe/Berlin", on_dead=export_failed)
def export(job: emq.SyncJob, report: Path = Path()) -> None:
    if (saved := job.restore()) is None:
        job.checkpoint(b"\xff\n")
        with ThreadPoolExecutor(4) as threads:
            list(threads.map(job.log, [f"é\n{number}" for number in range(20)]))
        job.progress(50)
        raise emq.Again
    job.lease.check()
    raise emq.Dead(repr([saved, job.scheduled_at.isoformat(), job.queue, job.lane, job.is_last_attempt]))


@app.task
def double(number: int) -> int:
    return 2 * number


@app.task(process=True, attempts=1)
def total(job: emq.SyncJob) -> list[object]:
    """Return the children's sum, and what an earlier job of this process, and this one, can no longer or never do."""
    uses = [lambda: job.state, lambda: job.source, lambda: job.checkpoint(7)]
    uses += [use for each in earlier_jobs for use in (each.restore, each.lease.check)]
    earlier_jobs.append(job)
    errors = []
    for use in uses:
        try:
            use()
        except emq.EmqError as error:
            errors.append(type(error).__name__)
    return [sum(job.results(double)), os.getpid(), *errors]


@app.task(process=True, attempts=1)
def outlast(job: emq.SyncJob) -> list[bool]:
    """Let the deadline of the child's copy of the lease pass, while the worker still holds the job."""
    first_deadline = job.lease.until
    job.lease._until = 0.0
    return [job.lease.held, job.lease.until >= first_deadline]


@app.task(process=True, attempts=1, timeout=0.3)
def chatter(job: emq.SyncJob) -> None:
    while True:
        job.progress(time.time())
