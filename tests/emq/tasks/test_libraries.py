"""Tasks together with FastAPI and freezegun, which are slow to import."""

from __future__ import annotations

import threading
from datetime import timedelta

import pytest
from fastapi import BackgroundTasks, FastAPI
from freezegun import freeze_time
from httpx import ASGITransport, AsyncClient

import emq

pytestmark = pytest.mark.slow

app = emq.App("redis://queue.example")  # the fixture redirects it


@app.task(queue="mail")
def send(to: str) -> None: ...


async def test_every_kind_of_fastapi_caller_enqueues(emq_worker) -> None:
    web = FastAPI()

    @web.post("/async")
    async def in_async_route(background: BackgroundTasks) -> None:
        await send.aenqueue("async@example.org")
        background.add_task(send.enqueue, "background@example.org")
        background.add_task(send.aenqueue, "async.background@example.org")
        background.add_task(send.using(key="k").aenqueue, "using@example.org")

    @web.post("/def")
    def in_def_route() -> None:
        send.enqueue("def@example.org")

    async with AsyncClient(transport=ASGITransport(web), base_url="http://web.example") as client:
        for path in ("/async", "/def"):
            (await client.post(path)).raise_for_status()

    assert emq_worker(app).completed == 5


@pytest.mark.parametrize("moment", ["2020-01-01", "2026-01-01"])
def test_a_frozen_clock_stops_neither_the_producer_nor_the_worker(emq_worker, moment: str) -> None:
    clocks = emq.App()

    @clocks.task(attempts=1)
    def tick() -> None:
        threading.Event().wait(0.15)
        frozen.tick(timedelta(days=1))
        threading.Event().wait(0.15)

    with freeze_time(moment) as frozen:
        handles = [tick.enqueue(), tick.using(delay=timedelta(hours=1)).enqueue()]
        with pytest.raises(TimeoutError):
            handles[0].result(0.01)

        assert emq_worker(clocks, skip_delays=True).completed == 2
