"""Retry delays grow exponentially, have jitter, and end early on a stop."""

from __future__ import annotations

import asyncio
import time

from codemojex.concurrency.retry import Retry


def test_delay_doubles_up_to_the_maximum_and_resets_after_a_success():
    retry = Retry(0.5, 3.0, rng=lambda: 1.0)

    assert [retry.next_s() for _ in range(5)] == [0.5, 1.0, 2.0, 3.0, 3.0]
    assert retry.failures == 5
    retry.succeeded()
    assert (retry.failures, retry.next_s()) == (0, 0.5)


def test_delays_have_jitter():
    pauses = {Retry(1.0, 60.0).next_s() for _ in range(100)}
    assert len(pauses) > 90
    assert all(0.5 <= pause <= 1.0 for pause in pauses)


def test_delay_does_not_overflow_after_many_failures():
    retry = Retry(0.1, 5.0, rng=lambda: 0.0)
    assert [retry.next_s() for _ in range(5_000)][-1] == 2.5


async def test_pause_returns_when_stop_is_set():
    stop, started_at = asyncio.Event(), time.monotonic()
    pause = asyncio.create_task(Retry(600.0, 600.0).pause(stop))

    await asyncio.sleep(0)
    stop.set()
    await pause

    assert time.monotonic() - started_at < 60
