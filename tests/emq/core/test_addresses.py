"""A host name with several addresses connects if any of them answers, on asyncio and on uvloop."""

from __future__ import annotations

import asyncio
import socket
import sys
from collections.abc import Iterator

import pytest

import emq
from emq.connection import addresses
from emq.errors import NotSent
from tests.emq.core.tls_servers import TOPOLOGIES, deployed
from tests.support.ports import silent
from tests.support.waiting import running, until

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux ignores clients beyond a backlog")

HOST = "localhost"  # the name in the test certificates
HEALTHY, SILENT, ALSO_SILENT, REFUSING = (f"127.0.0.{number}" for number in range(1, 5))


@pytest.fixture(params=["asyncio", "uvloop"])
def run(request, monkeypatch):
    """Return a function that runs a coroutine while `HOST` has the given addresses."""
    loop_class = (
        asyncio.SelectorEventLoop if request.param == "asyncio" else pytest.importorskip("uvloop").Loop
    )
    look_up = socket.getaddrinfo

    class Loop(loop_class):
        async def getaddrinfo(self, *args, **hints):  # uvloop's own does not call the socket module
            return socket.getaddrinfo(*args, **hints)

    def run(coroutine, *ips: str):
        def resolve(host, *args, **hints):
            return [
                found for ip in (ips if host == HOST else [host]) for found in look_up(ip, *args, **hints)
            ]

        monkeypatch.setattr(socket, "getaddrinfo", resolve)
        with asyncio.Runner(loop_factory=Loop) as runner:
            return runner.run(coroutine)

    return run


@pytest.fixture
def port() -> Iterator[int]:
    """A port that accepts connections at `HEALTHY`, and ignores them at the silent addresses."""
    with socket.create_server((HEALTHY, 0)) as listener:
        port = listener.getsockname()[1]
        with silent(SILENT, port), silent(ALSO_SILENT, port):
            yield port


@pytest.fixture
def opened(monkeypatch) -> list[socket.socket]:
    """The TCP sockets that are created from now on."""
    sockets = []

    class Recorded(socket.socket):
        def __init__(self, *args, **kwargs):
            super().__init__(*args, **kwargs)
            if self.family == socket.AF_INET:
                sockets.append(self)

    monkeypatch.setattr(socket, "socket", Recorded)
    return sockets


@pytest.mark.slow
@pytest.mark.sampled(2)
@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_producers_and_a_worker_pass_a_silent_address_with_tls(run, short_folder, monkeypatch, topology):
    monkeypatch.setattr(addresses, "ATTEMPT_DELAY_S", 0.01)

    async def produce_and_work(url: str) -> list[int]:
        app = emq.App(url)
        double = app.task(name="double")(lambda number: 2 * number)
        async with (
            emq.connect(url) as conn,
            running(emq.Worker(conn.queue("default"), emq.tasks(app))) as worker,
        ):
            blocking = [await asyncio.to_thread(double.enqueue, number) for number in (1, 2)]
            results = [await asyncio.to_thread(handle.result) for handle in blocking]
            results.append(await (await double.aenqueue(3)).result())
            await until(lambda: worker.stats.completed == 3)
        return results

    with deployed(topology, short_folder) as tls, silent(SILENT, tls.port):
        assert run(produce_and_work(tls.url(HOST)), SILENT, HEALTHY) == [2, 4, 6]


@pytest.mark.slow
def test_the_certificate_must_name_the_host_and_not_the_address_that_answered(run, short_folder):
    async def connect(url: str) -> None:
        await emq.connect(url)

    with deployed("server", short_folder) as tls:
        tls.present(tls.authority.issue("by-address", f"IP:{HEALTHY}"))
        with pytest.raises(NotSent, match="mismatch"):
            run(connect(tls.url(HOST)), REFUSING, HEALTHY)


@pytest.mark.parametrize(
    ("ips", "delay_s", "timeout_s", "attempts"),
    [
        ([HEALTHY, SILENT], 3_600, 7_200, 1),
        ([REFUSING, HEALTHY, SILENT], 3_600, 20_000, 2),
        ([SILENT, REFUSING, ALSO_SILENT, HEALTHY], 0.01, 3_600, 4),
        ([SILENT, HEALTHY], 3_600, 0.02, 2),
    ],
    ids=["healthy first", "no wait after a refusal", "several silent", "a short timeout"],
)
def test_connect_to_any_keeps_only_the_socket_that_connected(
    run, port, opened, monkeypatch, ips, delay_s, timeout_s, attempts
):
    monkeypatch.setattr(addresses, "ATTEMPT_DELAY_S", delay_s)

    async def connect() -> None:
        with await addresses.connect_to_any(HOST, port, timeout_s) as sock:
            assert (sock.getpeername(), len(opened)) == ((HEALTHY, port), attempts)
            await until(lambda: [each for each in opened if each.fileno() >= 0] == [sock])

    run(connect(), *ips)


@pytest.mark.parametrize(
    ("ips", "advice"),
    [
        ([SILENT, REFUSING, ALSO_SILENT], "socket_connect_timeout"),
        ([REFUSING, "127.0.0.5"], "Check that it is running"),
    ],
)
def test_a_name_without_a_healthy_address_raises_not_sent(run, port, opened, ips, advice):
    timeout_s = 0.05 if SILENT in ips else 3_600

    async def connect() -> None:
        with pytest.raises(NotSent, match=advice):
            await emq.connect(f"redis://{HOST}:{port}?socket_connect_timeout={timeout_s}")
        await until(lambda: all(sock.fileno() < 0 for sock in opened))

    run(connect(), *ips)
