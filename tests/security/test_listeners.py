"""The budget of a listener, over real sockets, on both event loops."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import inspect
import socket

import pytest
from aiohttp import web

from codemojex.net.http_listener import Budget, HttpListener, read_body
from emq.http import connection
from emq.http.budget import HEAD_BYTES, LARGE_HEAD_BYTES, MAX_LARGE_HEADS
from tests.support.waiting import until

GET = b"GET / HTTP/1.1\r\nHost: x\r\n\r\n"
HELD = b"GET /held HTTP/1.1\r\nHost: x\r\n\r\n"
POST = b"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\n"
LIMIT = 4


class Client:
    def __init__(self, reader, writer):
        self.reader, self.writer = reader, writer

    async def response(self, request=b""):
        """Send ``request``, and return the next response's status and body, or None once the server has closed."""
        self.writer.write(request)
        try:
            head = await self.reader.readuntil(b"\r\n\r\n")
        except (asyncio.IncompleteReadError, ConnectionError):
            return None
        length = int(head.lower().partition(b"content-length:")[2].split()[0])
        return int(head.split()[1]), await self.reader.readexactly(length)

    async def status(self, request=b""):
        return (await self.response(request))[0]


class Echo:
    """A server that answers with the request's body. Requests for /held wait for `release`."""

    def __init__(self, stack, connections):
        self.release, self.started, self.held = asyncio.Event(), 0, 0
        self._stack, self._budget = stack, Budget(connections, body_bytes=100)
        self.server = HttpListener(self._handle, self._budget, 0.1)

    @property
    def connections(self):
        return self.server.listener.connections

    async def connect(self, data=b""):
        client = Client(*await asyncio.open_connection(*self.server.listener.address))
        # Keep the writer alive: recent Pythons close the connection when they collect it.
        self._stack.callback(lambda: client.writer.transport.abort())
        client.writer.write(data)
        return client

    async def _handle(self, request):
        self.started += 1
        body = await read_body(request, self._budget)
        if request.path == "/held":
            self.held += 1
            await self.release.wait()
        return web.Response(body=body)


def served(connections=LIMIT):
    """Run the test on asyncio's event loop and on uvloop, with a listening `Echo` as its first argument."""

    def decorate(test):
        async def serve(fixtures):
            async with asyncio.timeout(60), contextlib.AsyncExitStack() as stack:
                echo = Echo(stack, connections)
                await echo.server.listen("127.0.0.1", 0, "LISTEN")
                stack.push_async_callback(echo.server.close)
                await test(echo, *fixtures)

        @pytest.mark.parametrize("loop", ["asyncio", "uvloop"])
        def run(loop, request):
            new_loop = pytest.importorskip(loop).new_event_loop
            _, *names = inspect.signature(test).parameters
            with asyncio.Runner(loop_factory=new_loop) as runner:
                runner.run(serve([request.getfixturevalue(name) for name in names]))

        run.__name__ = test.__name__
        return run

    return decorate


@served()
async def test_a_connection_is_reused_however_its_requests_are_split(echo):
    client = await echo.connect()
    request = b"\r\n" + POST + b"ping"
    for split in range(len(request)):
        client.writer.write(request[:split])
        await asyncio.sleep(0.001)  # so that the parts arrive separately
        assert await client.response(request[split:]) == (200, b"ping")


@served()
async def test_pipelined_requests_are_answered_in_order(echo):
    client = await echo.connect(POST + b"ping" + GET + POST + b"pong")

    assert [await client.response() for _ in range(3)] == [(200, b"ping"), (200, b""), (200, b"pong")]


@served()
async def test_a_long_pipeline_is_not_buffered(echo):
    client = await echo.connect(GET * (LARGE_HEAD_BYTES // len(GET) + 2))

    assert [await client.response() for _ in range(2)] == [(200, b""), None]


@served()
async def test_no_data_is_sent_after_a_response_that_closes_the_connection(echo):
    client = await echo.connect(POST.replace(b"4", b"-1") + b"{}")

    assert await client.status() == 400
    assert await client.response() is None


@served()
async def test_shutdown_does_not_wait_for_an_unfinished_body(echo):
    client = await echo.connect(POST + b"pi")
    await until(lambda: echo.started)

    await echo.server.close()

    assert await client.status() == 503


@served()
async def test_a_chunked_body_is_accepted(echo):
    head = b"POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"

    assert await (await echo.connect(head)).response(b"2\r\npi\r\n2\r\nng\r\n0\r\n\r\n") == (200, b"ping")


@served()
async def test_headers_that_never_end_are_refused_at_the_limit(echo):
    client = await echo.connect(GET[:-2] + b"Cookie: " + b"x" * HEAD_BYTES)

    assert await client.status() == 400


@served()
async def test_tls_is_refused_at_once(echo):
    assert await (await echo.connect(b"\x16\x03\x01")).status() == 400


@pytest.mark.slow
@served()
async def test_slow_headers_get_408_and_a_silent_client_is_disconnected(echo, monkeypatch):
    reused = await echo.connect()
    assert await reused.status(GET) == 200
    monkeypatch.setattr(connection, "HEAD_TIMEOUT_S", 0.3)

    silent = await echo.connect()

    assert await reused.status(GET[:5]) == 408
    assert await silent.response() is None


@served()
async def test_trickling_bytes_does_not_extend_the_deadline(echo, monkeypatch):
    monkeypatch.setattr(connection, "HEAD_TIMEOUT_S", 0.1)
    client = await echo.connect(GET[:-2] + b"X: ")
    ended = asyncio.create_task(client.response())
    for _ in range(2_000):  # far below the limit on bytes
        client.writer.write(b"x")
        await asyncio.sleep(0.01)
        if client.writer.is_closing() or ended.done():
            break

    assert ended.done() or client.writer.is_closing()
    await ended
    await until(lambda: not echo.connections.open)


@served()
async def test_the_deadline_does_not_apply_to_the_handler(echo, monkeypatch):
    client = await echo.connect()
    assert await client.status(GET) == 200
    monkeypatch.setattr(connection, "HEAD_TIMEOUT_S", 0.01)
    client.writer.write(HELD)
    await until(lambda: echo.held)

    assert await (await echo.connect()).response() is None  # the deadline has passed
    echo.release.set()
    assert await client.status() == 200


@served()
async def test_an_idle_connection_is_closed(echo, monkeypatch):
    monkeypatch.setattr(connection, "IDLE_TIMEOUT_S", 0.01)
    client = await echo.connect(GET)

    assert [await client.response() for _ in range(2)] == [(200, b""), None]


@served()
async def test_waiting_connections_are_evicted_for_new_ones_but_busy_ones_are_not(echo):
    busy = await echo.connect(HELD)
    await until(lambda: echo.held)
    idle = await echo.connect()
    assert await idle.status(GET) == 200
    slow = [await echo.connect(GET[:5]), await echo.connect(POST + b"pi")]
    await until(lambda: len(echo.connections.waiting) == 3)

    for _ in range(3):
        assert await (await echo.connect(GET)).status() == 200
        assert len(echo.connections.open) == LIMIT

    assert await idle.response() is None
    assert [await each.status() for each in slow] == [503, 503]
    echo.release.set()
    assert await busy.status() == 200


@served()
async def test_a_new_client_gets_503_while_every_connection_is_busy(echo):
    busy = [await echo.connect(HELD) for _ in range(LIMIT)]
    await until(lambda: echo.held == LIMIT)

    assert await (await echo.connect()).status() == 503

    echo.release.set()
    assert [await each.status() for each in busy] == [200] * LIMIT
    assert await (await echo.connect(GET)).status() == 200


@served(connections=2 * MAX_LARGE_HEADS)
async def test_number_of_connections_with_large_headers_is_limited(echo):
    start = GET[:-2] + b"Cookie: " + b"x" * LARGE_HEAD_BYTES
    large = [await echo.connect(start) for _ in range(MAX_LARGE_HEADS)]
    await until(lambda: len(echo.connections.large) == MAX_LARGE_HEADS)

    assert await (await echo.connect(start)).status() == 503
    assert await (await echo.connect(GET)).status() == 200
    assert await large[0].status(b"\r\n\r\n") == 200
    assert await large[0].response() is None
    assert await (await echo.connect(start + b"\r\n\r\n")).status() == 200


@served(connections=64)
async def test_one_iteration_of_the_event_loop_accepts_many_connections(echo):
    with contextlib.ExitStack() as clients:
        for _ in range(64):
            clients.enter_context(socket.create_connection(echo.server.listener.address))
        iterations = 0
        while len(echo.connections.open) < 64:
            await asyncio.sleep(0)
            iterations += 1

    assert iterations <= 16


@served()
async def test_accepting_resumes_after_the_process_ran_out_of_file_descriptors(echo, monkeypatch):
    errors, accept = [OSError(errno.EMFILE, "Too many open files")] * 2, socket.socket.accept

    def failing(self):
        if errors:
            raise errors.pop()
        return accept(self)

    monkeypatch.setattr(socket.socket, "accept", failing)

    assert await (await echo.connect(GET)).status() == 200
    assert not errors


async def test_an_event_loop_that_cannot_watch_sockets_polls_instead(monkeypatch):
    def unsupported(*_):
        raise NotImplementedError

    async with contextlib.AsyncExitStack() as stack:
        monkeypatch.setattr(asyncio.get_running_loop(), "add_reader", unsupported)
        monkeypatch.setattr(asyncio.get_running_loop(), "remove_reader", unsupported)
        echo = Echo(stack, LIMIT)
        await echo.server.listen("127.0.0.1", 0, "LISTEN")
        stack.push_async_callback(echo.server.close)

        assert await (await echo.connect(GET)).status() == 200
