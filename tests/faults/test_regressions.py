"""Regression tests for bugs that fault injection has found."""

from __future__ import annotations

import asyncio
import time

import pytest

import emq
from codemojex.bot.admins import groups_needing_admins
from codemojex.bot.raw_updates import parse_plain_message
from codemojex.scoring.bursts import BurstLimits, Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import schema
from codemojex.store.engine import Store, StoreDown
from emq.testing import LocalRecords
from emq.worker.leasing.lease import Lease
from emq.worker.policy import Policies
from emq.worker.running.dispatcher import Dispatcher
from emq.worker.workload import Workload
from tests.play.makers import open_table
from tests.scoring.parts import admit_guesses
from tests.support.intake import ADA, IntakeHarness
from tests.support.statements import rows
from tests.support.waiting import running, until

QUICK = BurstLimits(first_wait_s=0.01, longest_wait_s=0.05)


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
        bursts = Bursts(GuessLanes(conn, queue), UnavailableStore(store, times=2), QUICK)

        async def queued() -> bool:
            return all(row.enqueued_at for row in await rows(store, schema.guesses))

        async with running(bursts):
            await until(queued, f"{len(items)} guesses are in the queue", within_s=5)


@pytest.mark.parametrize("odd", [{"id": {}}, [[]], None, 7], ids=str)
@pytest.mark.parametrize("text", ["🍌🍎🍇🍓🍒🍍", "/giveup"])
async def test_malformed_chat_type_does_not_affect_other_updates_in_the_batch(store, odd, text):
    harness = IntakeHarness(store)
    await harness.private(ADA, "/new")
    malformed, guess = harness.message(ADA, text), harness.message(ADA, "🍌🍎🍇🍓🍒🍍")
    malformed["message"]["chat"] = {"id": -5, "type": odd, "title": "Fruit"}

    await harness.take(malformed, guess)

    assert len(await harness.guesses()) == 1
    assert groups_needing_admins([malformed]) == []
    assert parse_plain_message(malformed) is None


class _ExpiredKeeper:
    """A lease keeper whose leases have already expired when the claim is read, and which reports that at once."""

    def track_many(self, held, leased_at):
        past, held = leased_at - 1, list(held)
        leases = [Lease(id, token, until=past, renew_at=past, on_lost=None) for id, token, _ in held]
        for lease, (_, _, on_lost) in zip(leases, held, strict=True):
            asyncio.get_running_loop().call_soon(on_lost, lease)
        return leases

    def untrack(self, *leases):
        pass


class _IdleCompleter(list):
    """A completer with nothing to do."""

    releasing = False

    def settle(self, endings):
        self += endings


async def test_dispatcher_frees_capacity_when_leases_expire_before_dispatch():
    """Simulates a process frozen between a claim and its reply, so the handler is cancelled before it starts."""

    async def work(jobs):
        raise AssertionError("nothing may be worked on")

    options = emq.WorkerOptions(concurrency=1)
    records, policies = LocalRecords(None, None), Policies(options, work, Workload())
    dispatcher = Dispatcher(
        work, 10, _ExpiredKeeper(), None, None, _IdleCompleter(), options, records, policies
    )
    claims = [emq.Claim(emq.mint("JOB"), b"{}", 1, None, 0) for _ in range(3)]

    dispatcher.dispatch(claims, time.monotonic())
    await asyncio.wait_for(dispatcher.idle(), 60)

    assert dispatcher.capacity > 0
    assert dispatcher.settler.lost == 3
