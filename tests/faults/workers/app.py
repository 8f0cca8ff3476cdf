"""The handler that the workers run. A payload is ``KIND SECONDS SERIAL PADDING``, or a task call with that body.

The previous release imports this module too. What only the current release can import is in `workload.py`.
"""

from __future__ import annotations

import asyncio
import ctypes
import os
import time
from enum import StrEnum

import emq
from emq.support.background import current_loop
from emq.support.clock import now
from tests.faults.workers import hooks
from tests.faults.workers.journal import Run, is_first_time, record

LEASE_VARIABLE = "EMQ_TEST_LEASE_S"
SERVICE_VARIABLE = "EMQ_TEST_SERVICE"
HOOKS_VARIABLE = "EMQ_TEST_HOOKS"
CRASH_CODE = 70
TOO_OLD = "this release is too old for a job"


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
    HUNG_THREAD = "hung_thread"  # in its first attempt, times out and never returns
    BLOCKED_LOOP = "blocked_loop"  # in its first attempt, never returns to the event loop
    HELD_LOCK = "held_lock"  # on its first run, never releases the interpreter lock


STUCK = {Kind.HUNG_THREAD, Kind.BLOCKED_LOOP, Kind.HELD_LOCK}
DOOMED = {Kind.FAILING, Kind.HANGING, Kind.CRASHING}


async def handler(job: emq.HeldJob) -> None:
    """Run a raw payload or a marked call. This is enough for a healthy load, whose jobs need no options."""
    await run_body(job, hooks.unwrap(job.payload).decode())


async def run_body(job: emq.HeldJob, body: str) -> None:
    """Do what a body says, and record the run in the journal."""
    await finish_run(begin_run(job, body), job, body)


def begin_run(job: emq.HeldJob, body: str) -> Run:
    cancelled, started_at = job.lease.cancelled, now()
    _, _, serial, padding = body.split(" ")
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
        service=os.environ[SERVICE_VARIABLE],
        padding=len(padding),
    )
    record(run)
    return run


async def finish_run(run: Run, job: emq.HeldJob, body: str) -> None:
    kind, seconds, _ = body.split(" ", 2)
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


async def _sleep_in_thread(seconds: float) -> None:
    if current_loop() is None:  # a def task is running this coroutine
        time.sleep(seconds)
    else:
        await asyncio.to_thread(time.sleep, seconds)


async def _perform(job: emq.HeldJob, kind: Kind, seconds: float) -> None:
    match kind:
        case Kind.SLOW:
            await asyncio.sleep(seconds)
        case Kind.THREAD:
            await _sleep_in_thread(seconds)
        case Kind.BLOCKING:
            time.sleep(seconds)
        case Kind.FLAKY if job.attempt < job.max_attempts:
            raise emq.Again
        case Kind.POSTPONED if job.token == 1:
            raise emq.Later(delay_ms=round(seconds * 1_000))
        case Kind.ENDLESS | Kind.HANGING:
            await asyncio.Event().wait()
        case Kind.FAILING:
            raise emq.Again
        case Kind.CRASHING:
            os._exit(CRASH_CODE)
        case Kind.HUNG_THREAD if job.attempt == 1:
            await _sleep_in_thread(3_600)
        case Kind.BLOCKED_LOOP if job.attempt == 1:
            time.sleep(3_600)
        case Kind.HELD_LOCK if is_first_time(job.id):
            while True:  # a signal ends one sleep
                ctypes.PyDLL(None).sleep(3_600)
