"""The application that the producers and the workers import. Its tasks record their runs in the journal."""

from __future__ import annotations

import asyncio
import contextlib
import os
import time
import uuid

import sqlalchemy as sa

import emq
from tests.faults.outbox import database
from tests.faults.outbox.checks import CRON_INTERVAL_S, RATE
from tests.faults.outbox.crashes import reach
from tests.faults.outbox.journal import VARIABLE, Journal

journal = Journal(os.environ[VARIABLE])
engine = sa.create_engine(os.environ[database.VARIABLE])
app = emq.App(os.environ["REDIS_URL"], outbox=emq.sqlalchemy.Outbox(engine, database.metadata))


def _start(label: str) -> str:
    run = uuid.uuid4().hex
    journal.record("start", label=label, run=run)
    return run


def _look_for_order(label: str) -> None:
    with contextlib.suppress(sa.exc.DBAPIError), engine.connect() as connection:
        found = connection.scalar(database.orders.select().where(database.orders.c.label == label))
        journal.record("lookup", label=label, is_visible=found is not None)
    reach("inside a job")


@app.task(queue="mail", attempts=20, backoff=0.2)
async def notify(label: str, seconds: float) -> None:
    run = _start(label)
    await asyncio.to_thread(_look_for_order, label)
    await asyncio.sleep(seconds)
    journal.record("end", label=label, run=run)


def _take_effect(job_id: str, label: str) -> None:
    with engine.connect() as connection:
        try:
            connection.execute(database.done.insert().values(id=job_id))
        except sa.exc.IntegrityError:
            return
        connection.execute(database.effects.insert().values(label=label))
        connection.commit()


def _work(label: str, seconds: float, job_id: str | None = None) -> None:
    run = _start(label)
    if job_id:
        _take_effect(job_id, label)
    _look_for_order(label)
    time.sleep(seconds)
    journal.record("end", label=label, run=run)


@app.task(queue="billing", attempts=50, backoff=1)
def invoice(job: emq.SyncJob, label: str, seconds: float) -> None:
    _work(label, seconds, job.id)


@app.task(queue="billing", attempts=1)
def charge(label: str, seconds: float) -> None:
    _work(label, seconds)


@app.task(queue="billing", attempts=20, backoff=0.2, rate=RATE)
async def meter(label: str, seconds: float) -> None:
    journal.record("end", label=label, run=_start(label))


@app.task(queue="billing", attempts=20, cron=f"*/{CRON_INTERVAL_S} * * * * *")
async def report(job: emq.HeldJob) -> None:
    journal.record("occurrence", id=job.id)
