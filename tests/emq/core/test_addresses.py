"""A host name with several addresses connects if any of them answers, on asyncio and on uvloop."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import ssl
import sys
from collections.abc import Iterator

import pytest

import emq
from emq.connection import addresses
from emq.connection.addresses import SHARE, connect_in_turn
from emq.errors import NotSent
from tests.emq.core.tls_servers import TOPOLOGIES, deployed
from tests.support.ports import silent
from tests.support.waiting import running, until

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux ignores clients beyond a backlog")

HOST = "localhost"  # the name in the test certificates
HEALTHY, SILENT, ALSO_SILENT, REFUSING = (f"127.0.0.{number}" for number in range(1, 5))


@pytest.fixture(params=["asyncio", "uvloop"])
def run(request, monkeypatch):
    """Return a function that runs a coroutine while `HOST` has the given addresses.

    Its attribute ``tried`` lists the hosts that the event loop was asked to connect to.
    """
    loop_class = (
        asyncio.SelectorEventLoop if request.param == "asyncio" else pytest.importorskip("uvloop").Loop
    )
    look_up = socket.getaddrinfo

    class Loop(loop_class):
        async def getaddrinfo(self, *args, **hints):  # uvloop's own does not call the socket module
            return socket.getaddrinfo(*args, **hints)

        async def create_connection(self, factory, host=None, port=None, **options):
            run.tried.append(host)
            if (
                host == SILENT
            ):  # a test may have shortened the share, so that it need not wait for this address
                monkeypatch.setattr(addresses, "SHARE", SHARE)
            return await super().create_connection(factory, host, port, **options)

    def run(coroutine, *ips: str):
        def resolve(host, *args, **hints):
            return [
                found for ip in (ips if host == HOST else [host]) for found in look_up(ip, *args, **hints)
            ]

        monkeypatch.setattr(socket, "getaddrinfo", resolve)
        with asyncio.Runner(loop_factory=Loop) as runner:
            return runner.run(coroutine)

    run.tried = []
    monkeypatch.setattr(addresses, "_last_good", {})
    return run


@pytest.fixture
def port() -> Iterator[int]:
    """A port that accepts connections at `HEALTHY`, and ignores them at the silent addresses."""
    with socket.create_server((HEALTHY, 0)) as listener:
        port = listener.getsockname()[1]
        with silent(SILENT, port), silent(ALSO_SILENT, port):
            yield port


def test_the_event_loop_opens_each_socket_itself(run):
    """uvloop 0.22 closes a socket that it was given twice if it is cancelled, and so may close an unrelated file."""

    async def connect_twice() -> None:
        async with await asyncio.start_server(lambda _, writer: writer.close(), HEALTHY) as server:
            port = server.sockets[0].getsockname()[1]
            for _ in range(2):
                with pytest.raises(NotSent, match="closed the connection"):
                    await emq.connect(f"redis://{HOST}:{port}?socket_connect_timeout=3600")

    run(connect_twice(), REFUSING, HEALTHY)
    assert run.tried == [REFUSING, HEALTHY, HEALTHY]


@pytest.mark.slow
@pytest.mark.sampled(2)
@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_producers_and_a_worker_pass_a_silent_address_with_tls(run, short_folder, monkeypatch, topology):
    monkeypatch.setattr(addresses, "SHARE", 0.0001)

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
        url = tls.url(HOST, socket_connect_timeout=100)
        assert run(produce_and_work(url), SILENT, HEALTHY) == [2, 4, 6]
    assert run.tried[:2] == [SILENT, HEALTHY]


@pytest.mark.slow
def test_the_certificate_must_name_the_host_and_not_the_address_that_answered(run, short_folder):
    async def connect(url: str) -> None:
        await emq.connect(url)

    with deployed("server", short_folder) as tls:
        tls.present(tls.authority.issue("by-address", f"IP:{HEALTHY}"))
        with pytest.raises(NotSent, match="mismatch"):
            run(connect(tls.url(HOST)), REFUSING, HEALTHY)


class Network(asyncio.SelectorEventLoop):
    """An event loop with its own clock and resolver. An address behaves as `faults` says, and otherwise answers."""

    now = 0
    ips: tuple[str, ...] = ()

    def time(self) -> float:
        return self.now

    async def getaddrinfo(self, host, port, **hints):
        return [found for ip in self.ips for found in socket.getaddrinfo(ip, port, **hints)]

    def attempts(self, faults: dict[str, type[OSError] | None], error=None) -> list[tuple[str, int]]:
        """Connect within 800 seconds, and return each address that was tried with the seconds that it took."""
        self.ips, attempts = tuple(faults), []

        async def connect(address: str) -> None:
            started = self.now
            try:
                while (fault := faults.get(address)) is TimeoutError:
                    self.now += 1
                    for _ in range(3):  # a timeout that is due cancels this task within these iterations
                        await asyncio.sleep(0)
                if fault:
                    raise fault
            finally:
                attempts.append((address, self.now - started))

        with pytest.raises(error) if error else contextlib.nullcontext():
            self.run_until_complete(connect_in_turn(HOST, 1, 800, connect))
        return attempts


@pytest.fixture
def network(monkeypatch) -> Iterator[Network]:
    monkeypatch.setattr(addresses, "_last_good", {})
    with contextlib.closing(Network()) as loop:
        yield loop


def test_an_address_gets_half_of_the_remaining_time_and_the_last_gets_all(network):
    faults = {SILENT: TimeoutError, REFUSING: ConnectionRefusedError, ALSO_SILENT: TimeoutError}

    attempts = network.attempts(faults | {HEALTHY: TimeoutError}, TimeoutError)

    assert attempts == [(SILENT, 400), (REFUSING, 0), (ALSO_SILENT, 200), (HEALTHY, 200)]


def test_the_last_good_address_goes_first_while_the_host_has_it(network):
    assert network.attempts({SILENT: TimeoutError, HEALTHY: None}) == [(SILENT, 400), (HEALTHY, 0)]
    assert network.attempts({SILENT: TimeoutError, HEALTHY: None}) == [(HEALTHY, 0)]
    assert network.attempts({SILENT: None, HEALTHY: TimeoutError}) == [(HEALTHY, 400), (SILENT, 0)]
    assert network.attempts({HEALTHY: None}) == [(HEALTHY, 0)]


def test_ipv4_is_tried_before_a_second_ipv6_address(network):
    faults = {"2001:db8::1": TimeoutError, "2001:db8::2": TimeoutError, HEALTHY: None}

    assert network.attempts(faults) == [("2001:db8::1", 400), (HEALTHY, 0)]


def test_a_link_local_address_is_left_to_the_event_loop(network):
    assert network.attempts({"fe80::1%1": None}) == [(HOST, 0)]


@pytest.mark.parametrize("error", [ssl.SSLCertVerificationError, ConnectionResetError])
def test_the_error_of_a_server_that_was_reached_is_raised_at_once(network, error):
    assert network.attempts({HEALTHY: error, SILENT: TimeoutError}, error) == [(HEALTHY, 0)]


@pytest.mark.parametrize(
    ("ips", "advice"),
    [
        ([SILENT, REFUSING, ALSO_SILENT], "socket_connect_timeout"),
        ([REFUSING, "127.0.0.5"], "Check that it is running"),
    ],
)
def test_a_name_without_a_healthy_address_raises_not_sent(run, port, ips, advice):
    timeout_s = 0.05 if SILENT in ips else 3_600

    async def connect() -> None:
        with pytest.raises(NotSent, match=advice):
            await emq.connect(f"redis://{HOST}:{port}?socket_connect_timeout={timeout_s}")

    run(connect(), *ips)
