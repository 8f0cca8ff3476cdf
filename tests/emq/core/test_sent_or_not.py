"""After a connection failure, the error distinguishes "not sent" from "outcome unknown"."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from unittest import mock

import pytest

import emq
from emq.errors import Unreachable
from emq.results import Counts
from tests.emq.core.makers import load_scripts, pairs
from tests.support.proxy import FaultProxy
from tests.support.servers import ServerProcess
from tests.support.waiting import until


@pytest.fixture
async def proxy(server_url: str) -> AsyncIterator[FaultProxy]:
    await load_scripts(server_url)
    async with FaultProxy(server_url) as proxy:
        yield proxy


@pytest.fixture
async def proxied_conn(proxy: FaultProxy) -> AsyncIterator[emq.Connector]:
    """A connector through the proxy, with one warm connection and loaded scripts."""
    async with await emq.connect(proxy.url) as conn:
        await emq.Queue(conn, "warm").enqueue(emq.mint("JOB"), b"")
        yield conn


async def test_disconnect_before_any_command_raises_uncertain_with_no_verdicts(
    proxy: FaultProxy, proxied_conn: emq.Connector, queue: str
) -> None:
    jobs, burst = emq.Queue(proxied_conn, queue), pairs(20)

    proxy.cut_before_first_byte()
    with pytest.raises(emq.Uncertain, match="retry with the same ids") as uncertain:
        await jobs.enqueue_many(burst)

    assert uncertain.value.verdicts == [None] * 20
    assert await jobs.pending_size() == 0
    assert await jobs.enqueue_many(burst) == [emq.ENQUEUED] * 20


@pytest.mark.core
async def test_disconnect_mid_burst_keeps_the_verdicts_read_and_a_resend_completes_it(
    proxy: FaultProxy, proxied_conn: emq.Connector, queue: str
) -> None:
    # One item is invalid, so it is never sent.
    jobs, burst = emq.Queue(proxied_conn, queue, chunk=1), pairs(20)
    burst.insert(2, ("nonsense", b""))

    proxy.cut_after_commands(7, deliver=True)
    with pytest.raises(emq.Uncertain) as uncertain:
        await jobs.enqueue_many(burst)

    known = [str(verdict) for verdict in uncertain.value.verdicts if verdict is not None]
    assert len(uncertain.value.verdicts) == 21
    assert known == ["enqueued", "enqueued", "refused:kind", *["enqueued"] * (len(known) - 3)]
    assert uncertain.value.verdicts[len(known) :] == [None] * (21 - len(known))
    landed = await jobs.pending_size()
    assert len(known) - 1 <= landed == 7

    # Resending the burst enqueues the rest.
    again = [str(verdict) for verdict in await jobs.enqueue_many(burst)]
    assert again.count("duplicate") == landed
    assert again.count("enqueued") == 20 - landed
    assert await jobs.pending_size() == 20


@pytest.mark.core
async def test_resend_after_lost_replies_returns_duplicates(
    proxy: FaultProxy, proxied_conn: emq.Connector, queue: str
) -> None:
    jobs, burst = emq.Queue(proxied_conn, queue), pairs(20)

    proxy.swallow_replies()
    with pytest.raises(emq.Uncertain) as uncertain:
        await jobs.enqueue_many(burst)
    proxy.heal()

    assert uncertain.value.verdicts == [None] * 20
    assert await jobs.enqueue_many(burst) == [emq.DUPLICATE] * 20


async def test_disconnect_during_complete_many_keeps_the_outcomes_read(
    proxy: FaultProxy, proxied_conn: emq.Connector, queue: str
) -> None:
    jobs = emq.Queue(proxied_conn, queue, chunk=1)
    await jobs.enqueue_many(pairs(10))
    held = [(claim.id, claim.token) for claim in await jobs.claim_batch(10)]
    await jobs.complete_many(held[:1])

    proxy.cut_after_commands(4, deliver=True)
    with pytest.raises(emq.Uncertain) as uncertain:
        await jobs.complete_many(held)

    settled = [str(one) for one in uncertain.value.verdicts if one is not None]
    assert settled == ["gone", "completed", "completed", "completed"][: len(settled)]
    assert [str(one) for one in await jobs.complete_many(held)] == ["gone"] * 4 + ["completed"] * 6


async def test_claim_with_a_lost_reply_is_not_repeated_and_its_jobs_are_reaped(
    proxy: FaultProxy, proxied_conn: emq.Connector, queue: str
) -> None:
    jobs = emq.Queue(proxied_conn, queue)
    await jobs.enqueue_many(pairs(3))
    assert len(await jobs.claim_batch(1)) == 1

    proxy.swallow_replies()
    with pytest.raises(emq.Uncertain, match="leases expire"):
        await jobs.claim_batch(2, lease_ms=1)
    proxy.heal()

    assert await jobs.counts() == Counts(0, 3, 0, 0)
    await until(jobs.reap)
    assert len(await jobs.claim_batch(5)) >= 1


async def test_unreachable_server_raises_not_sent(
    proxy: FaultProxy, proxied_conn: emq.Connector, queue: str
) -> None:
    jobs, burst = emq.Queue(proxied_conn, queue), pairs(5)
    await proxy.stop()

    for _ in range(3):
        with pytest.raises(emq.NotSent, match="Nothing was sent"):
            await jobs.enqueue_many(burst)


@pytest.mark.slow
async def test_connection_closed_while_idle_is_replaced_silently(
    own_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_server.url) as conn:
        jobs = emq.Queue(conn, queue)
        for _ in range(3):
            own_server.restart()
            assert await jobs.enqueue(emq.mint("JOB"), b"") is emq.ENQUEUED


@pytest.mark.slow
async def test_unresponsive_server_raises_uncertain_and_the_connection_is_dropped(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        jobs, burst = emq.Queue(conn, queue), pairs(5)
        await jobs.enqueue_many(burst[:2])

        own_real_server.pause()
        with (
            mock.patch.object(conn, "_timeout_s", 0.05),
            pytest.raises(emq.Uncertain, match=r"no reply within 0\.05 s") as uncertain,
        ):
            await jobs.enqueue_many(burst)
        own_real_server.resume()

        assert uncertain.value.verdicts == [None] * 5
        assert await jobs.enqueue_many(burst) == [emq.DUPLICATE] * 5


@pytest.mark.slow
async def test_unanswered_handshake_raises_not_sent(own_real_server: ServerProcess, queue: str) -> None:
    url = own_real_server.url + "&socket_timeout=0.2&socket_connect_timeout=0.2&protocol=2"
    own_real_server.pause()
    try:
        with pytest.raises(emq.NotSent):
            await emq.connect(url)
    finally:
        own_real_server.resume()


@pytest.mark.slow
async def test_a_cancelled_call_drops_its_connection_and_the_next_reads_its_own_reply(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        await conn.command("SET", "t:one", "1")
        own_real_server.pause()
        call = asyncio.create_task(conn.command("GET", "t:one"))
        await asyncio.sleep(0.05)

        call.cancel()
        with pytest.raises(asyncio.CancelledError):
            await call
        own_real_server.resume()

        assert await conn.command("ECHO", "mine") == b"mine"


@pytest.mark.slow
async def test_cancelled_calls_leave_no_stale_reply_on_a_connection(conn: emq.Connector, queue: str) -> None:
    jobs = emq.Queue(conn, queue)
    for turn in range(60):
        call = asyncio.create_task(jobs.enqueue_many(pairs(50)))
        await asyncio.sleep(0.0001 * (turn % 20))
        call.cancel()
        await asyncio.gather(call, return_exceptions=True)
        assert await conn.command("ECHO", str(turn)) == str(turn).encode()


async def test_server_that_does_not_speak_resp_is_reported_as_such(queue: str) -> None:
    async def speak(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(100)
        writer.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")
        await writer.drain()
        writer.close()

    server = await asyncio.start_server(speak, "127.0.0.1", 0)
    port = server.sockets[0].getsockname()[1]
    async with server:
        with pytest.raises(Unreachable, match="not RESP"):
            await emq.connect(f"redis://127.0.0.1:{port}?protocol=2")
