"""The handler that the workers run. A payload is ``KIND SECONDS SERIAL``."""

from __future__ import annotations

import asyncio
import os
import time
from enum import StrEnum

import emq
from emq.clock import now
from emq.worker.policy import JobPolicy
from tests.faults.workers.journal import Run, record

LEASE_VARIABLE = "EMQ_TEST_LEASE_S"
CRASH_CODE = 70


class Kind(StrEnum):
    INSTANT = "instant"
    SLOW = "slow"
    THREAD = "thread"  # sleeps in a thread
    BLOCKING = "blocking"  # sleeps on the event loop
    FLAKY = "flaky"  # succeeds only in its last attempt
    POSTPONED = "postponed"  # returns Later from its first claim
    ENDLESS = "endless"  # runs until it is cancelled
    FAILING = "failing"
    HANGING = "hanging"  # times out
    CRASHING = "crashing"


DOOMED = {Kind.FAILING, Kind.HANGING, Kind.CRASHING}


class Handler:
    def job_policy(self, claim: emq.Claim) -> JobPolicy | None:
        # Healthy jobs have no timeout, because a loaded machine could exceed any.
        return JobPolicy(timeout_ms=100) if claim.payload.startswith(Kind.HANGING.encode()) else None

    async def __call__(self, job: emq.HeldJob) -> None:
        cancelled, started_at = job.lease.cancelled, now()
        kind, seconds, serial = job.payload.decode().split()
        run = Run(
            id=job.id,
            token=job.token,
            attempt=job.attempt,
            serial=int(serial),
            queue=job.queue,
            pid=os.getpid(),
            started_at=started_at,
            confirmed_at=job.lease.until - float(os.environ[LEASE_VARIABLE]),
            held_at_start=job.lease.held,
            cancelled_at_start=cancelled,
        )
        record(run)
        run.outcome = "interrupted"
        try:
            await _perform(job, Kind(kind), float(seconds))
            run.outcome = "done"
        except emq.Again:
            run.outcome = "failed"
            raise
        except emq.Later:
            run.outcome = "postponed"
            raise
        finally:
            run.ended_at, run.held_at_end = now(), job.lease.held
            record(run)


async def _perform(job: emq.HeldJob, kind: Kind, seconds: float) -> None:
    match kind:
        case Kind.SLOW:
            await asyncio.sleep(seconds)
        case Kind.THREAD:
            await asyncio.to_thread(time.sleep, seconds)
        case Kind.BLOCKING:
            time.sleep(seconds)
        case Kind.FLAKY if job.attempt < job.max_attempts:
            raise emq.Again
        case Kind.POSTPONED if job.token == 1:
            raise emq.Later(round(seconds * 1_000))
        case Kind.ENDLESS | Kind.HANGING:
            await asyncio.Event().wait()
        case Kind.FAILING:
            raise emq.Again
        case Kind.CRASHING:
            os._exit(CRASH_CODE)


handler = Handler()
