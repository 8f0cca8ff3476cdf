"""How long calls wait for a `Batcher` or for the event loop. Only a backlog counts: not an outage, and not a pause."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from types import SimpleNamespace

import pytest

from codemojex.concurrency import batcher, loop_delay
from codemojex.concurrency.batcher import Batcher
from codemojex.concurrency.loop_delay import LoopDelay


@pytest.fixture
def clock(monkeypatch) -> SimpleNamespace:
    clock = SimpleNamespace(now_s=0.0, monotonic=lambda: clock.now_s)
    for module in (batcher, loop_delay):
        monkeypatch.setattr(module, "time", clock)
    return clock


async def turn_loop(clock: SimpleNamespace, turn_s: float = 0.0) -> None:
    for _ in range(loop_delay.TURNS + 2):
        clock.now_s += turn_s
        await asyncio.sleep(0)


class Backlog:
    """Four calls that were made together, and are served one at a time when the test says so."""

    def __init__(self, clock: SimpleNamespace) -> None:
        self._clock = clock
        self._outcomes: asyncio.Queue[Exception | None] = asyncio.Queue()
        self.batcher = Batcher(self._serve, 1)
        self.calls = asyncio.gather(*map(self.batcher.submit, range(4)), return_exceptions=True)

    async def finish_batch(self, after_s: float, error: Exception | None = None) -> None:
        self._clock.now_s += after_s
        self._outcomes.put_nowait(error)
        await turn_loop(self._clock)

    async def _serve(self, items: Sequence[int]) -> Sequence[int]:
        if error := await self._outcomes.get():
            raise error
        return items


@pytest.fixture
async def backlog(clock, monkeypatch) -> AsyncIterator[Backlog]:
    monkeypatch.setattr(batcher, "_CLOSE_TIMEOUT_S", 0)
    backlog = Backlog(clock)
    await turn_loop(clock)
    yield backlog
    await backlog.batcher.close()
    await backlog.calls


async def test_a_batcher_reports_its_wait_until_the_backlog_has_drained(backlog):
    waits = []
    for _ in range(4):
        await backlog.finish_batch(after_s=1)
        waits.append(backlog.batcher.waited_s)
    assert waits == [0, 1, 0, 0]


async def test_a_call_that_has_just_arrived_does_not_inherit_the_wait_of_earlier_ones(backlog, clock):
    for _ in range(3):
        await backlog.finish_batch(after_s=1)
    call = asyncio.create_task(backlog.batcher.submit(5))
    await turn_loop(clock)
    assert backlog.batcher.waited_s == 0
    call.cancel()


async def test_calls_that_wait_for_a_batch_that_hangs_are_not_a_backlog(backlog, clock):
    clock.now_s += 2
    assert backlog.batcher.waited_s == 0
    for _ in range(2):
        await backlog.finish_batch(after_s=1)
    assert backlog.batcher.waited_s == 3
    clock.now_s += 5
    assert backlog.batcher.waited_s == 0


async def test_calls_that_wait_for_batches_that_fail_are_not_a_backlog(backlog, clock):
    later_call = asyncio.create_task(backlog.batcher.submit(5))
    await turn_loop(clock)
    for _ in range(2):
        await backlog.finish_batch(after_s=1)
    await backlog.finish_batch(after_s=1, error=ConnectionError())
    assert backlog.batcher.waited_s == 0
    later_call.cancel()


async def test_the_loop_reports_a_delay_only_while_it_lasts(clock):
    delay, waits = LoopDelay(), []
    for turn_s in (1, 0, 1, 1, 1, 0, 1, 1, 1):
        clock.now_s += 1
        for _ in range(5):  # concurrent requests share a measurement
            delay.measure()
        await turn_loop(clock, turn_s / loop_delay.TURNS)
        waits.append(round(delay.waited_s))
    assert waits == [0, 0, 0, 0, 1, 0, 0, 0, 1]

    clock.now_s += 5
    assert delay.waited_s == 0
