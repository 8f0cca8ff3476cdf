"""Changes reach other processes over pub/sub, on every kind of queue server."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator

import pytest
from structlog.testing import capture_logs

import emq
from codemojex.process import change_relay
from codemojex.process.change_relay import ChangeRelay
from codemojex.store.changes import game, player
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind, ServerProcess
from tests.support.topologies import SentinelGroup, clustered
from tests.support.waiting import until

SUBSCRIBED = "subscribed"


class Process:
    """A relay, and what it has received: sets of topics, and `SUBSCRIBED` for each new subscription."""

    def __init__(self, relay: ChangeRelay) -> None:
        self.relay = relay
        self.received: asyncio.Queue[object] = asyncio.Queue()

    async def next(self) -> object:
        async with asyncio.timeout(30):
            return await self.received.get()


@contextlib.asynccontextmanager
async def process(url: str, queue: str, *, receives: bool = True) -> AsyncIterator[Process]:
    async with emq.connect(url) as conn, asyncio.TaskGroup() as tasks:
        running = Process(ChangeRelay(conn, queue))
        put = running.received.put_nowait
        if receives:
            running.relay.subscribe(lambda topics: put(set(topics)), lambda: put(SUBSCRIBED))
        tasks.create_task(running.relay.run())
        yield running
        running.relay.stop()


async def check_delivery(url: str, queue: str) -> None:
    async with process(url, queue) as bot, process(url, queue, receives=False) as worker:
        assert await bot.next() == SUBSCRIBED
        bot.relay.add([player(1)])  # its own hub has been woken directly
        worker.relay.add([player(2)])
        worker.relay.add([player(2), game(3)])
        assert await bot.next() == {player(2), game(3)}
        worker.relay.add([game(4)])
        assert await bot.next() == {game(4)}


async def test_changes_are_coalesced_and_reach_only_other_processes(server_url, queue):
    await check_delivery(server_url, queue)


@pytest.mark.slow
async def test_changes_are_relayed_through_a_cluster(queue):
    with clustered(Kind.REDIS7) as cluster:
        await check_delivery(cluster.url, queue)


@pytest.mark.slow
async def test_changes_are_relayed_through_a_server_discovered_by_sentinel(short_folder, queue):
    watched = SentinelGroup(short_folder)
    try:
        watched.start()
        await check_delivery(watched.url, queue)
    finally:
        watched.stop()


async def test_deployments_that_share_a_server_do_not_receive_each_others_changes(valkey_url, queue):
    async with (
        process(valkey_url, queue) as bot,
        process(valkey_url, f"{queue}.other") as other_queue,
        process(valkey_url.replace("db=0", "db=1"), queue) as other_database,
        process(valkey_url, queue, receives=False) as worker,
    ):
        assert await bot.next() == SUBSCRIBED
        for stranger in (other_queue, other_database):
            stranger.relay.add([game(1)])
            await stranger.relay._send()
        worker.relay.add([game(2)])

        assert await bot.next() == {game(2)}


async def test_a_lost_subscription_is_renewed_and_reported(valkey_url, queue):
    async with (
        FaultProxy(valkey_url) as proxy,
        process(proxy.url, queue) as bot,
        process(valkey_url, queue, receives=False) as worker,
    ):
        assert await bot.next() == SUBSCRIBED

        proxy.cut()

        assert await bot.next() == SUBSCRIBED
        worker.relay.add([game(1)])
        assert await bot.next() == {game(1)}


async def test_relay_without_subscribers_pauses_and_buffers_new_topics(valkey_url, queue, monkeypatch):
    paused, resume = asyncio.Event(), asyncio.Event()

    async def pause(*_):
        paused.set()
        await resume.wait()

    monkeypatch.setattr(change_relay.ChangeRelay, "_sleep", pause)
    async with process(valkey_url, queue) as worker:  # its own subscription does not count
        assert await worker.next() == SUBSCRIBED
        worker.relay.add([game(1)])
        await paused.wait()
        worker.relay.add([game(2)])
        async with process(valkey_url, queue) as bot:
            assert await bot.next() == SUBSCRIBED
            worker.relay.add([game(3)])
            resume.set()

            assert await bot.next() == {game(2), game(3)}


@pytest.mark.slow
async def test_a_refused_subscription_is_logged_and_retried(short_folder):
    server = ServerProcess(Kind.VALKEY, short_folder).start()
    try:
        server.command("ACL", "SETUSER", "default", "resetchannels")
        with capture_logs() as logs:
            async with process(server.url, "cm") as bot:

                async def logged() -> bool:
                    return any(each.get("event_key") == "miniapp.subscription_failed" for each in logs)

                bot.relay.add([game(1)])
                await until(logged, "the refusal is logged")
                server.command("ACL", "SETUSER", "default", "&emq:{cm}:*")  # as in docs/operating/deploy.md

                assert await bot.next() == SUBSCRIBED
    finally:
        server.stop()
