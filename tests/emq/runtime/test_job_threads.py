"""A worker's threads share their wake-ups, but no call and no result waits for a slow call."""

from __future__ import annotations

import asyncio
import random
import threading
from collections.abc import Iterator
from functools import partial

import pytest

from emq.worker.threads import JobThreads

SIZE = 8


@pytest.fixture
def threads() -> Iterator[JobThreads]:
    threads = JobThreads(SIZE)
    yield threads
    threads.close()


async def test_as_many_calls_as_slots_run_at_once(threads: JobThreads) -> None:
    barrier = threading.Barrier(SIZE, timeout=10)

    calls = [threads.submit(barrier.wait, lambda: None, is_extra=False) for _ in range(SIZE)]

    assert sorted(await asyncio.gather(*calls)) == list(range(SIZE))


async def test_fast_calls_return_while_slow_calls_block(threads: JobThreads) -> None:
    rng = random.Random(1)
    for _ in range(200):
        go = threading.Event()
        functions = [rng.choice([partial(go.wait, 10), go.is_set]) for _ in range(rng.randint(1, SIZE))]
        calls = [threads.submit(function, lambda: None, is_extra=False) for function in functions]
        fast_calls = [call for call, function in zip(calls, functions, strict=True) if function == go.is_set]

        await asyncio.wait_for(asyncio.gather(*fast_calls), 5)

        assert {call for call in calls if call.done()} == set(fast_calls)
        go.set()
        await asyncio.gather(*calls)


async def test_a_cancelled_call_reports_its_end_only_when_its_thread_returns(threads: JobThreads) -> None:
    started, go, ended = threading.Event(), threading.Event(), asyncio.Event()
    call = threads.submit(lambda: (started.set(), go.wait(10)), ended.set, is_extra=False)
    await threads.submit(partial(started.wait, 10), lambda: None, is_extra=False)

    call.cancel()
    await threads.submit(lambda: None, lambda: None, is_extra=False)
    assert not ended.is_set()

    go.set()
    await asyncio.wait_for(ended.wait(), 10)


async def test_calls_start_while_the_loop_is_blocked(threads: JobThreads) -> None:
    barrier = threading.Barrier(SIZE + 1, timeout=10)

    calls = [threads.submit(barrier.wait, lambda: None, is_extra=False) for _ in range(SIZE)]

    assert sorted([barrier.wait(), *await asyncio.gather(*calls)]) == list(range(SIZE + 1))


async def test_a_call_fails_if_no_thread_can_be_started(threads: JobThreads) -> None:
    threads.close()

    with pytest.raises(RuntimeError):
        await asyncio.wait_for(threads.submit(lambda: None, lambda: None, is_extra=False), 10)
