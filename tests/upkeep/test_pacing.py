"""The pauses between the batches of a long task."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest

from codemojex.upkeep import pacing


@pytest.mark.parametrize(
    ("busy_shares", "pause_count"), [([0.1], 1), ([1.0, 0.9, 0.5], 3), ([1.0] * 100, pacing._MAX_PAUSES)]
)
async def test_a_pause_repeats_while_the_loop_is_busy_but_not_forever(monkeypatch, busy_shares, pause_count):
    clocks, pauses = SimpleNamespace(wall=0.0, cpu=0.0), []

    async def transact(batch, durable):
        clocks.wall += 0.01

    async def sleep(stop, seconds):
        clocks.cpu += seconds * busy_shares[len(pauses)]
        pauses.append(seconds)

    time = SimpleNamespace(monotonic=lambda: clocks.wall, thread_time=lambda: clocks.cpu)
    monkeypatch.setattr(pacing, "time", time)
    monkeypatch.setattr(pacing, "sleep_unless_stopped", sleep)

    await pacing.Pacer(SimpleNamespace(kind="SQLite", transact=transact), asyncio.Event()).transact(print)

    assert pauses == [0.01 * pacing.PACES["SQLite"].pause_factor] * pause_count
