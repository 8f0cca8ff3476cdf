"""Unresponsive connections, slow connections and closing a connector."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import pickle
import socket
import time
from collections.abc import AsyncIterator
from urllib.parse import unquote, urlsplit

import pytest

import emq
from emq.backoff import Outage
from emq.connection.wire import Wire
from emq.errors import HandshakeRefused, VersionMismatch
from emq.worker.leasing.lease_keeper import LeaseKeeper
from tests.emq.core.makers import load_scripts, pairs
from tests.emq.runtime.conftest import until


class Relay:
    """A TCP relay to a Unix socket that can be slow, or silently drop traffic as a firewall does."""

    def __init__(self, target: str, bytes_per_s: float = 0.0, delay_s: float = 0.0) -> None:
        self._path = unquote(urlsplit(target).path)
        self._bytes_per_s = bytes_per_s
        self._delay_s = delay_s
        self._epoch = 0
        self._writers: list[asyncio.StreamWriter] = []
        self._server: asyncio.Server | None = None

    @property
    def url(self) -> str:
        assert self._server is not None
        return f"redis://127.0.0.1:{self._server.sockets[0].getsockname()[1]}"

    def forget(self) -> None:
        """Discard all traffic on existing connections. New connections work."""
        self._epoch += 1

    def cut(self) -> None:
        """Close all existing connections."""
        for writer in self._writers:
            writer.close()

    async def __aenter__(self) -> Relay:
        # A small receive window, so that the sender is never far ahead of the relay.
        sock = socket.socket()
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
        sock.bind(("127.0.0.1", 0))
        self._server = await asyncio.start_server(self._accept, sock=sock, limit=16384)
        return self

    async def __aexit__(self, *_: object) -> None:
        assert self._server is not None
        self._server.close()
        for writer in self._writers:
            writer.close()
        for writer in self._writers:
            with contextlib.suppress(OSError):
                await writer.wait_closed()

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        up_reader, up_writer = await asyncio.open_unix_connection(self._path)
        self._writers += writer, up_writer
        epoch = self._epoch
        await asyncio.gather(
            self._copy(reader, up_writer, epoch, self._bytes_per_s, 0.0),
            self._copy(up_reader, writer, epoch, 0.0, self._delay_s),
        )

    async def _copy(
        self,
        source: asyncio.StreamReader,
        sink: asyncio.StreamWriter,
        epoch: int,
        bytes_per_s: float,
        delay_s: float,
    ) -> None:
        with contextlib.suppress(OSError):
            while data := await source.read(16384):
                if bytes_per_s or delay_s:
                    await asyncio.sleep(delay_s + (len(data) / bytes_per_s if bytes_per_s else 0))
                if epoch == self._epoch:
                    sink.write(data)
                    await sink.drain()
            sink.close()


@pytest.fixture
async def conn(valkey_url: str) -> AsyncIterator[emq.Connector]:
    """These tests concern the connection, so one kind of server is enough."""
    async with await emq.connect(valkey_url) as conn:
        yield conn


@pytest.fixture
async def relay(valkey_url: str) -> AsyncIterator[Relay]:
    async with Relay(valkey_url) as relay:
        yield relay


@pytest.mark.slow
async def test_one_timeout_discards_all_idle_connections(relay: Relay, queue: str) -> None:
    async with await emq.connect(relay.url + "?socket_timeout=2") as conn:
        jobs = emq.Jobs(conn, queue)
        await asyncio.gather(*(jobs.enqueue_many(pairs(1)) for _ in range(10)))
        relay.forget()

        burst, failures = pairs(3), 0
        while failures < 10:
            try:
                await jobs.enqueue_many(burst)
                break
            except emq.Uncertain:
                failures += 1

    assert failures <= 2


@pytest.mark.slow
async def test_slow_upload_does_not_trigger_the_socket_timeout(valkey_url: str, queue: str) -> None:
    # The upload takes 4 s, longer than the timeout. The sender makes progress throughout, except while the buffers
    # drain at the end, which takes half a second or more.
    async with (
        Relay(valkey_url, bytes_per_s=10e6) as relay,
        await emq.connect(relay.url + "?socket_timeout=3") as conn,
    ):
        verdict = await emq.Jobs(conn, queue).enqueue(emq.mint("JOB"), b"x" * 40_000_000)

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
        Relay(valkey_url, bytes_per_s=40e6) as relay,
        await emq.connect(relay.url) as conn,
    ):
        jobs = emq.Jobs(conn, queue)

        verdicts = await jobs.enqueue_many(burst)

        assert set(verdicts) == {emq.ENQUEUED}
        assert max(held) < 2_000_000
        claims = await jobs.claim_batch(200)
        assert [(claim.id, claim.payload) for claim in claims] == burst


@pytest.mark.slow
async def test_worker_outage_log_omits_the_advice_meant_for_callers(
    relay: Relay, queue: str, caplog: pytest.LogCaptureFixture
) -> None:
    async with await emq.connect(relay.url + "?socket_timeout=2") as conn:
        relay.forget()
        with pytest.raises(emq.Uncertain, match="same ids") as lost:
            await emq.Jobs(conn, queue).enqueue_many(pairs(1))

    Outage("the worker of mail", logging.getLogger("emq.worker")).failed("claiming", lost.value)

    (line,) = caplog.messages
    assert line.startswith("the worker of mail: claiming failed; retrying: ")
    assert line.endswith("no reply within 2 s")


async def test_call_waiting_for_a_connection_raises_not_sent_after_close(
    valkey_url: str, conn: emq.Connector, jobs: emq.Jobs, queue: str
) -> None:
    closing = await emq.connect(valkey_url + "&max_connections=1")
    slow = asyncio.create_task(closing.command("BLPOP", f"emq:{{{queue}}}:nothing", "60"))
    while b" cmd=blpop " not in await conn.command("CLIENT", "LIST"):
        await asyncio.sleep(0.01)
    late = asyncio.create_task(emq.Jobs(closing, queue).enqueue_many(pairs(1)))
    await until(lambda: closing._pool.waiting > 0)

    await closing.close()
    await asyncio.wait([slow, late])

    assert isinstance(slow.exception(), emq.Uncertain)
    assert isinstance(late.exception(), emq.NotSent)
    assert await jobs.pending_size() == 0


@pytest.mark.slow
@pytest.mark.parametrize(("lease_ms", "cut"), [(2_000, False), (3_000, True)], ids=["whole", "cut once"])
async def test_leases_are_kept_over_a_slow_connection(
    conn: emq.Connector, jobs: emq.Jobs, queue: str, lease_ms: int, cut: bool
) -> None:
    # The lease is 10 or 15 round trips long. Load the scripts first, so that earlier tests make no difference.
    await load_scripts(conn.url)
    await jobs.enqueue_many(pairs(1))
    leased_at = time.monotonic()
    claim = await jobs.claim(lease_ms=lease_ms)
    assert claim is not None
    async with Relay(conn.url, delay_s=0.2) as relay:
        keeper = LeaseKeeper(relay.url, queue, lease_ms)
        keeper.start()
        try:
            lease = keeper.track(claim.id, claim.token, leased_at)
            await asyncio.sleep(1.5)
            if cut:
                relay.cut()  # reconnecting takes longer than one renewal's timeout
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
        emq.Again(5, error="later"),
    ],
    ids=lambda error: type(error).__name__,
)
def test_errors_survive_pickling(error: Exception) -> None:
    again = pickle.loads(pickle.dumps(error))  # noqa: S301

    assert (type(again), str(again), vars(again)) == (type(error), str(error), vars(error))
