"""`Bursts` loses no guess when the database fails."""

from __future__ import annotations

import asyncio

import pytest

import emq
from codemojex.scoring.bursts import BurstLimits, Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import schema
from codemojex.store.engine import Store, StoreDown
from tests.play.makers import open_table
from tests.scoring.parts import admit_guesses
from tests.support.statements import rows
from tests.support.waiting import running, until

pytestmark = pytest.mark.core

FAST_RETRIES = BurstLimits(first_wait_s=0.01, longest_wait_s=0.05, mark_after_s=0.01)


class UnavailableStore:
    """A store whose first ``times`` reads fail."""

    def __init__(self, store: Store, times: int) -> None:
        self._left = times
        self._store = store
        self.transact = store.transact

    async def read(self, fn, **options):
        if self._left:
            self._left -= 1
            raise StoreDown("away")
        return await self._store.read(fn, **options)


async def test_bursts_retry_reading_unqueued_guesses_without_a_new_guess(store, valkey_url, queue):
    # Guesses are left from an earlier run, and the database is unavailable for the first reads.
    table = await open_table(store)
    items = await admit_guesses(table, 3)

    async with await emq.connect(valkey_url) as conn:
        bursts = Bursts(GuessLanes(conn, queue), UnavailableStore(store, times=2), FAST_RETRIES)

        async def queued() -> bool:
            return all(row.enqueued_at for row in await rows(store, schema.guesses))

        async with running(bursts):
            await until(queued, f"{len(items)} guesses are in the queue")


async def test_failure_to_mark_guesses_as_enqueued_is_not_silent(store):
    class Jobs:
        async def enqueue_many(self, items):
            return [emq.ENQUEUED for _ in items]

    table = await open_table(store)
    items = await admit_guesses(table, 3)
    transact, failures = store.transact, iter([RuntimeError("a statement was cancelled")])

    async def fail_once(fn, **options):
        for failure in failures:
            raise failure
        return await transact(fn, **options)

    store.transact = fail_once
    bursts = Bursts(Jobs(), store, FAST_RETRIES)
    running = asyncio.create_task(bursts.run())

    bursts.add(items)

    # The guesses must be marked, or the task must fail; it must not drop them silently.
    async def marked() -> bool:
        return running.done() or all(row.enqueued_at for row in await rows(store, schema.guesses))

    try:
        await until(marked, "the guesses are marked as queued")
    finally:
        running.cancel()
        await asyncio.gather(running, return_exceptions=True)
