"""A program that waits for one result after another keeps its connections."""

from __future__ import annotations

import asyncio

import pytest

import emq
from tests.support.waiting import running


@pytest.mark.parametrize("is_async", [False, True], ids=["sync", "async"])
async def test_forty_results_open_at_most_four_connections(proxy, direct_jobs, monkeypatch, is_async):
    monkeypatch.setattr("emq.connection.lingering.LINGER_S", 3_600)
    app = emq.App(proxy.url)

    @app.task(queue=direct_jobs.name)
    async def double(number: int) -> int:
        await asyncio.sleep(0.002)  # usually long enough for the caller to subscribe
        return 2 * number

    async def call(number):
        if is_async:
            return await (await double.aenqueue(number)).result()
        return await asyncio.to_thread(lambda: double.enqueue(number).result())

    async with running(emq.Worker(direct_jobs, emq.tasks(double))):
        results = [await call(number) for number in range(40)]

    await asyncio.to_thread(app._producer.close)

    assert results == list(range(0, 80, 2))
    assert proxy.counts.connections <= 4
