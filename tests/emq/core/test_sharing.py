"""Concurrent requests share a connection, and each keeps its own replies, errors and timeout."""

from __future__ import annotations

import asyncio
import random
from collections.abc import AsyncIterator

import pytest

import emq
from emq.connection.server import KEPT_IDLE
from emq.scripts import Script
from tests.emq.core.makers import load_scripts, pairs
from tests.support.proxy import FaultProxy
from tests.support.waiting import until

ECHO = Script.of("echo", "return ARGV[1]")


@pytest.fixture
async def proxy(valkey_url: str) -> AsyncIterator[FaultProxy]:
    await load_scripts(valkey_url)
    async with emq.connect(valkey_url) as conn:
        await conn.command("SCRIPT", "LOAD", ECHO.text)
    async with FaultProxy(valkey_url) as proxy:
        yield proxy


def echoes(conn: emq.Connector, count: int) -> list[asyncio.Task]:
    return [asyncio.create_task(conn.run(ECHO, ["key"], [number])) for number in range(count)]


@pytest.mark.parametrize("limit", [1, 32])
async def test_no_request_waits_for_the_reply_to_another(proxy: FaultProxy, limit: int) -> None:
    async with emq.connect(f"{proxy.url}&max_connections={limit}") as conn:
        proxy.mute()
        before, requests = proxy.counts.commands, echoes(conn, 50)

        await until(lambda: proxy.counts.commands == before + 50)

        assert proxy.counts.connections == 1
        proxy.heal()
        errors = await asyncio.gather(*requests, return_exceptions=True)
        assert {type(error) for error in errors} == {emq.Uncertain}
        assert await asyncio.gather(*echoes(conn, 1)) == [b"0"]


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
async def test_mixed_requests_get_their_own_replies_while_others_are_cancelled(
    valkey_url: str, queue: str, seed: int
) -> None:
    rng = random.Random(seed)

    async def batch(count: int, size: int) -> None:
        jobs = [(id, b"x" * size) for id in emq.mint_many("JOB", count)]
        known = rng.sample(jobs, count // 2 + 1)
        await conn.queue(queue).enqueue_many(known)
        known_ids = {id for id, _ in known}
        expected = [emq.DUPLICATE if id in known_ids else emq.ENQUEUED for id, _ in jobs]
        assert await conn.queue(queue).enqueue_many(jobs) == expected

    async def pipeline(count: int, size: int) -> None:
        words = [rng.randbytes(size) for _ in range(count)]
        assert await conn.flush(ECHO, [(["key"], [word]) for word in words]) == words

    async def client() -> None:
        for _ in range(8):
            shape = rng.choice([(1, 5), (3, 5), (700, 5), (2, 300_000)])
            request = asyncio.create_task(rng.choice([batch, pipeline])(*shape))
            if rng.random() < 0.2:
                for _ in range(rng.randint(1, 6)):
                    await asyncio.sleep(0)
                request.cancel()
            await asyncio.wait([request])
            assert request.cancelled() or request.result() is None

    async with emq.connect(f"{valkey_url}&max_connections={seed + 1}&socket_timeout=60") as conn:
        await asyncio.gather(*(client() for _ in range(8)))


async def test_a_cancelled_request_fails_no_other_and_its_connection_is_then_closed(
    proxy: FaultProxy,
) -> None:
    async with emq.connect(proxy.url) as conn:
        first, second, third = echoes(conn, 3)
        await asyncio.sleep(0)

        first.cancel()

        assert await asyncio.gather(second, third) == [b"1", b"2"]
        await until(lambda: not proxy.open_connections)


async def test_new_requests_do_not_postpone_the_timeout_of_a_dead_connection(proxy: FaultProxy) -> None:
    async with emq.connect(proxy.url) as conn:
        proxy.freeze()
        conn._timeout_s = 0.2
        requests = echoes(conn, 1)

        async with asyncio.timeout(60):
            while not requests[0].done():
                requests += echoes(conn, 1)
                await asyncio.sleep(0.01)

        first, *_ = await asyncio.gather(*requests, return_exceptions=True)
        assert isinstance(first, emq.Uncertain)


async def test_a_silent_connection_gets_no_new_requests(
    proxy: FaultProxy, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("emq.connection.wire.STALLED_AFTER_S", 0.01)
    async with emq.connect(proxy.url + "&socket_timeout=600") as conn:
        proxy.freeze()
        (lost,) = echoes(conn, 1)
        await asyncio.sleep(0.05)

        assert await asyncio.wait_for(*echoes(conn, 1), 60) == b"0"
        lost.cancel()


async def test_a_blocking_command_delays_no_other_request(valkey_url: str, queue: str) -> None:
    async with emq.connect(valkey_url + "&socket_timeout=600") as conn:
        blocked = asyncio.create_task(conn.command("BLPOP", f"{queue}:nothing", 600))

        assert await asyncio.wait_for(asyncio.gather(*echoes(conn, 2)), 60) == [b"0", b"1"]
        blocked.cancel()


async def test_a_request_that_waits_for_the_limit_is_not_overtaken_for_ever(
    valkey_url: str, queue: str
) -> None:
    async def keep_busy() -> None:
        while True:
            await conn.queue(queue).enqueue_many(pairs(random.randint(1, 500)))

    async with emq.connect(valkey_url + "&max_connections=1") as conn:
        busy = [asyncio.create_task(keep_busy()) for _ in range(4)]
        await asyncio.sleep(0)

        assert await asyncio.wait_for(conn.command("BLPOP", f"{queue}:nothing", "0.001"), 60) is None
        for task in busy:
            task.cancel()
        await asyncio.wait(busy)


async def test_requests_that_wait_for_one_connection_fail_together_as_not_sent(proxy: FaultProxy) -> None:
    async with emq.connect(proxy.url) as conn:
        proxy.cut()
        await until(lambda: not proxy.open_connections)
        proxy.half_open()
        before = proxy.counts.connections

        requests = echoes(conn, 8)
        await until(lambda: proxy.open_connections)
        proxy.cut()
        errors = await asyncio.gather(*requests, return_exceptions=True)

        assert all(isinstance(error, emq.NotSent) for error in errors)
        assert proxy.counts.connections == before + 1
        proxy.heal()


@pytest.mark.parametrize("ending", [emq.NotSent, asyncio.CancelledError])
async def test_a_connection_that_never_opened_does_not_count_against_the_limit(
    proxy: FaultProxy, ending
) -> None:
    async with emq.connect(proxy.url + "&max_connections=1") as conn:
        await proxy.stop()
        with pytest.raises((emq.NotSent, emq.Uncertain)):  # this discards the first connection
            await conn.command("PING")
        (request,) = echoes(conn, 1)
        await asyncio.sleep(0)
        if ending is asyncio.CancelledError:
            request.cancel()
        with pytest.raises(ending):
            await asyncio.wait_for(request, 30)

        await proxy.start()

        assert await asyncio.wait_for(*echoes(conn, 1), 30) == b"0"


async def test_cancelling_the_request_that_connects_fails_no_other(proxy: FaultProxy) -> None:
    async with emq.connect(proxy.url) as conn:
        proxy.cut()
        await until(lambda: not proxy.open_connections)
        first, second = echoes(conn, 2)
        await asyncio.sleep(0)

        first.cancel()

        assert await second == b"1"


async def test_surplus_connections_are_closed_once_they_are_idle(
    proxy: FaultProxy, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with emq.connect(proxy.url) as conn:
        await asyncio.gather(*(conn.block_pop(f"{queue}:nothing", 0.01) for _ in range(8)))
        assert proxy.counts.connections == 8
        monkeypatch.setattr("emq.connection.server.SURPLUS_IDLE_S", 0)

        await conn.command("PING")

        await until(lambda: proxy.open_connections == KEPT_IDLE)
