"""`Bursts` loses no guess when the database fails."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.scoring.bursts import Bursts
from codemojex.store.engine import StoreDown
from tests.play.makers import open_table
from tests.scoring.parts import (
    FAST_RETRIES,
    NO_RETRIES,
    FakeQueue,
    admit_guesses,
    all_enqueued,
    fail_calls,
    let_tasks_run,
)
from tests.support.timers import PATIENT_S
from tests.support.waiting import running, until

pytestmark = pytest.mark.core

# `Bursts` loads the unqueued guesses with `read`, and marks them as enqueued with `transact`.
each_step = pytest.mark.parametrize("method", ["read", "transact"])


@each_step
async def test_a_step_is_retried_after_an_outage_without_a_new_guess(store, monkeypatch, method):
    await admit_guesses(await open_table(store), 3)
    jobs = FakeQueue()
    calls = fail_calls(monkeypatch, store, method, StoreDown("away"), times=2)

    async with running(Bursts(jobs, store, FAST_RETRIES)):
        await until(lambda: len(calls) > 2, "the step is tried a third time")
        await until(lambda: all_enqueued(store), "every guess is marked as queued")

    assert [len(burst) for burst in jobs.sent] == [3]


@each_step
async def test_a_step_pauses_during_an_outage_and_does_not_delay_a_stop(store, monkeypatch, method):
    await admit_guesses(await open_table(store), 1)
    calls = fail_calls(monkeypatch, store, method, StoreDown("away"), times=1_000)

    async with running(Bursts(FakeQueue(), store, NO_RETRIES)):
        await until(lambda: calls, "the step has failed")
        await let_tasks_run()
        assert len(calls) == 1

    assert len(calls) <= 2


async def test_failure_to_mark_guesses_as_enqueued_is_not_silent(store, monkeypatch):
    await admit_guesses(await open_table(store), 3)
    fail_calls(monkeypatch, store, "transact", RuntimeError("a statement was cancelled"), times=1)

    with pytest.raises(RuntimeError):
        await asyncio.wait_for(Bursts(FakeQueue(), store, FAST_RETRIES).run(), PATIENT_S)
