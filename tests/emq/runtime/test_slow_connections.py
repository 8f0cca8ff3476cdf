"""Unresponsive connections, slow connections and closing a connector."""

from __future__ import annotations

import asyncio
import logging
import pickle
import time
from collections.abc import AsyncIterator

import pytest

import emq
from emq.backoff import Outage
from emq.connection.wire import Wire
from emq.errors import HandshakeRefused, VersionMismatch
from emq.worker.leasing.lease_keeper import LeaseKeeper
from tests.emq.core.makers import load_scripts, pairs
from tests.support.proxy import FaultProxy
from tests.support.waiting import until


@pytest.fixture
async def conn(valkey_url: str) -> AsyncIterator[emq.Connector]:
    """These tests concern the connection, so one kind of server is enough."""
    async with await emq.connect(valkey_url) as conn:
        yield conn


@pytest.mark.slow
async def test_one_timeout_discards_all_idle_connections(proxy: FaultProxy, queue: str) -> None:
    async with await emq.connect(proxy.url + "&socket_timeout=4") as conn:
        jobs = emq.Queue(conn, queue)
        await asyncio.gather(*(jobs.enqueue_many(pairs(1)) for _ in range(10)))
        proxy.freeze()

        burst, failures = pairs(3), 0
        while failures < 10:
            try:
                await jobs.enqueue_many(burst)
                break
            except emq.Uncertain:
                failures += 1

    assert failures <= 2


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.realtime
async def test_slow_upload_does_not_trigger_the_socket_timeout(valkey_url: str, queue: str) -> None:
    # The upload takes 4 s, longer than the timeout. The sender makes progress throughout, except while the buffers
    # drain at the end, which takes half a second or more.
    async with (
        FaultProxy(valkey_url, resp=False, bytes_per_s=10e6) as proxy,
        await emq.connect(proxy.url + "&socket_timeout=3") as conn,
    ):
        verdict = await emq.Queue(conn, queue).enqueue(emq.mint("JOB"), b"x" * 40_000_000)

    assert verdict is emq.ENQUEUED


@pytest.mark.slow
async def test_a_large_burst_is_handed_to_the_transport_in_slices(
    valkey_url: str, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    held: list[int] = []
    write = Wire._write

    def watched(self: Wire, *args: int) -> None:
        write(self, *args)
        held.append(self._transport.get_write_buffer_size())

    monkeypatch.setattr(Wire, "_write", watched)
    burst = [(emq.mint("JOB"), b"x" * 100_000) for _ in range(200)]
    async with (
        FaultProxy(valkey_url, resp=False, bytes_per_s=40e6) as proxy,
        await emq.connect(proxy.url) as conn,
    ):
        jobs = emq.Queue(conn, queue)

        verdicts = await jobs.enqueue_many(burst)

        assert set(verdicts) == {emq.ENQUEUED}
        assert max(held) < 2_000_000
        claims = await jobs.claim_batch(200)
        assert [(claim.id, claim.payload) for claim in claims] == burst


@pytest.mark.slow
async def test_worker_outage_log_omits_the_advice_meant_for_callers(
    proxy: FaultProxy, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    async with await emq.connect(proxy.url) as conn:
        proxy.freeze()
        conn._timeout_s = 0.05
        with pytest.raises(emq.Uncertain, match="same ids") as lost:
            await emq.Queue(conn, queue).enqueue_many(pairs(1))

    Outage("the worker of mail", logging.getLogger("emq.worker")).failed("claiming", lost.value)

    (line,) = caplog.messages
    assert line.startswith("the worker of mail: claiming failed; retrying: ")
    assert line.endswith("no reply within 0.05 s")


async def test_call_waiting_for_a_connection_raises_not_sent_after_close(
    valkey_url: str, conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    closing = await emq.connect(valkey_url + "&max_connections=1")
    slow = asyncio.create_task(closing.command("BLPOP", f"emq:{{{queue}}}:nothing", "60"))
    while b" cmd=blpop " not in await conn.command("CLIENT", "LIST"):
        await asyncio.sleep(0.01)
    late = asyncio.create_task(emq.Queue(closing, queue).enqueue_many(pairs(1)))
    await until(lambda: closing._pool.waiting > 0)

    await closing.close()
    await asyncio.wait([slow, late])

    assert isinstance(slow.exception(), emq.Uncertain)
    assert isinstance(late.exception(), emq.NotSent)
    assert await jobs.pending_size() == 0


@pytest.mark.slow
@pytest.mark.realtime
@pytest.mark.parametrize(("lease_ms", "cut"), [(2_000, False), (3_000, True)], ids=["whole", "cut once"])
async def test_leases_are_kept_over_a_slow_connection(
    conn: emq.Connector, jobs: emq.Queue, queue: str, lease_ms: int, cut: bool
) -> None:
    # The lease is 10 or 15 round trips long. Load the scripts first, so that earlier tests make no difference.
    await load_scripts(conn.url)
    await jobs.enqueue_many(pairs(1))
    leased_at = time.monotonic()
    claim = await jobs.claim(lease_ms=lease_ms)
    assert claim is not None
    async with FaultProxy(conn.url) as proxy:
        proxy.delay(0.2)
        keeper = LeaseKeeper(proxy.url, queue, lease_ms)
        keeper.start()
        try:
            lease = keeper.track(claim.id, claim.token, leased_at)
            await asyncio.sleep(1.5)
            if cut:
                proxy.cut()  # reconnecting takes longer than one renewal's timeout
            await asyncio.sleep(3.2)
            assert lease.held
        finally:
            await asyncio.to_thread(keeper.stop)


@pytest.mark.parametrize(
    "error",
    [
        emq.ServerRefused("OOM", "the server is full"),
        HandshakeRefused("NOAUTH", "who are you"),
        VersionMismatch("echomq:9.9.9", "echomq:3.0.0"),
        emq.Again(delay_ms=5, error="later"),
    ],
    ids=lambda error: type(error).__name__,
)
def test_errors_survive_pickling(error: Exception) -> None:
    again = pickle.loads(pickle.dumps(error))  # noqa: S301

    assert (type(again), str(again), vars(again)) == (type(error), str(error), vars(error))
