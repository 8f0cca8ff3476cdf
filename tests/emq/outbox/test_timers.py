"""Each of the relay's background steps starts by itself. The other tests call the steps."""

from __future__ import annotations

from unittest.mock import AsyncMock

import pytest

from tests.support.waiting import until

pytestmark = pytest.mark.parametrize("empty_database_url", ["sqlite"], indirect=True)


@pytest.fixture(params=["short", pytest.param("production", marks=[pytest.mark.realtime, pytest.mark.slow])])
def intervals(request) -> None:
    if request.param == "short":
        request.getfixturevalue("short_intervals")


@pytest.fixture
async def relay(shop, conn, intervals):
    """A running relay that has found its table empty. No commit wakes it, because it listens for another queue."""
    async with shop.relay(conn) as relay:
        relay._wake_keys = [relay._wake_keys[0] + ".other"]
        async with relay.running():
            await relay._is_idle.wait()
            yield relay


async def test_a_poll_sends_a_row_that_no_wake_announced(shop, jobs, relay):
    shop.commit("order")

    await until(jobs.pending_size)


async def test_a_patrol_finds_a_loss_before_the_row_is_due(shop, jobs, relay):
    shop.commit("order")
    row = await until(lambda: shop.rows()[0], holds=lambda row: row.sent_ms)
    shop.edit(row, due_ms=2**62)

    await shop.lose_everything(jobs.conn)

    await until(lambda: relay._watcher.lost == 1)
    await until(jobs.pending_size)


async def test_the_row_of_a_settled_job_is_deleted_without_a_patrol(shop, jobs, relay):
    shop.commit("order")
    row = await until(lambda: shop.rows()[0], holds=lambda row: row.sent_ms)
    shop.edit(row, due_ms=2**62)

    async with relay._patrolling:
        await jobs.cancel(row.job_id)
        relay.note_settled([row.job_id])

        await until(lambda: not shop.rows())


async def test_the_sweep_of_old_receipts_is_repeated(shop, conn, monkeypatch):
    monkeypatch.setattr("emq.outbox.relay.SWEEP_INTERVAL_S", 0.01)
    async with shop.relay(conn) as relay:
        monkeypatch.setattr(relay._watcher, "sweep", sweep := AsyncMock(return_value=None))
        async with relay.running():
            await until(lambda: sweep.await_count >= 2)
