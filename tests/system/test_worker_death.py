"""If a worker dies or stalls with guesses in flight, another finishes them, and each guess is scored once."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from sqlalchemy import select, text
from sqlalchemy.util import await_

import emq
from codemojex.store import schema
from codemojex.store.engine import open_store
from tests.support.statements import rows
from tests.support.waiting import until
from tests.system.deployment import GUESSES, Deployment, SimulatedUser, all_delivered

PEOPLE, EACH = 8, 5


@pytest.fixture
async def queued_players(deployment: Deployment) -> list[SimulatedUser]:
    """The players, with forty guesses in the queue and no worker running."""
    deployment.settings |= {"WORKER_LEASE_MS": "3000", "GUESSES_PER_SECOND": "0", "SWEEP_AFTER_SECONDS": "60"}
    deployment.start("bot")
    people = [await deployment.person(f"P{n}") for n in range(PEOPLE)]
    for person in people:
        await person.send("/new hard classic")
        for guess in GUESSES[:EACH]:
            await person.send(guess)

    async def queued() -> bool:
        return (await deployment.audit()).counts["queued"] == PEOPLE * EACH

    await until(queued, "every guess is in the queue")
    return people


@asynccontextmanager
async def scores_blocked(deployment: Deployment) -> AsyncIterator[None]:
    """Block all score writes, so that a worker that claims guesses stalls in mid-batch."""
    store = open_store(deployment.database_url)
    held, done = asyncio.Event(), asyncio.Event()

    def hold(tx):
        if deployment.database_url.startswith("postgresql"):
            # This transaction idles for as long as a worker takes to start, which exceeds the store's timeout.
            tx.execute(text("SET LOCAL idle_in_transaction_session_timeout = 0"))
        tx.execute(select(schema.guesses.c.id).with_for_update())
        held.set()
        await_(done.wait())

    holding = asyncio.create_task(store.transact(hold))
    await held.wait()
    try:
        yield
    finally:
        done.set()
        await holding
        await store.aclose()


async def active_jobs(deployment: Deployment) -> int:
    async with await emq.connect(deployment.redis_url) as conn:
        return (await conn.queue(deployment.settings["GUESS_QUEUE"]).admin.counts()).active


async def test_another_worker_scores_the_guesses_of_a_killed_one(deployment, queued_players):
    # The first worker claims guesses but cannot write their scores.
    async with scores_blocked(deployment):
        first = deployment.start("worker")
        await until(lambda: _has_active_jobs(deployment), "the first worker has claimed guesses")

        first.kill()
    deployment.start("worker")

    await until(lambda: all_delivered(deployment, PEOPLE * EACH), "every guess is scored and delivered")
    report = await deployment.audit()
    assert report.counts["scored"] == PEOPLE * EACH
    assert not report.violations


async def test_worker_resumed_after_its_lease_expired_changes_no_score(deployment, queued_players):
    # Suspend a worker in mid-batch.
    async with scores_blocked(deployment):
        sleeper = deployment.start("worker")
        await until(lambda: _has_active_jobs(deployment), "the first worker has claimed guesses")
        sleeper.pause()
    deployment.start("worker")
    await until(lambda: all_delivered(deployment, PEOPLE * EACH), "the other worker has scored every guess")
    before = await _scores(deployment)

    sleeper.resume()
    assert sleeper.stop() == 0, sleeper.output

    assert await _scores(deployment) == before
    assert not (await deployment.audit()).violations


async def _has_active_jobs(deployment: Deployment) -> bool:
    return await active_jobs(deployment) > 0


async def _scores(deployment: Deployment) -> list[object]:
    store = open_store(deployment.database_url)
    try:
        return [(row.id, row.points, row.scored_at, row.told_at) for row in await rows(store, schema.guesses)]
    finally:
        await store.aclose()
