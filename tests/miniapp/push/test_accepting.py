"""A busy process still accepts connections quickly. Every new event stream needs one."""

from __future__ import annotations

import asyncio
import contextlib
import socket

from aiohttp import web

from codemojex.background import runtime
from codemojex.http_server import listen, public_runner

CLIENTS = 64


async def iterations_to_accept_all() -> int:
    async def handle(_):
        return web.Response()

    runner = public_runner(handle, lambda _: web.Response(status=400), 1.0)
    await runner.setup()
    async with contextlib.AsyncExitStack() as stack:
        stack.push_async_callback(runner.cleanup)
        await listen(runner, "127.0.0.1", 0, "MINIAPP_LISTEN", public=True)
        for _ in range(CLIENTS):
            stack.enter_context(socket.create_connection(runner.addresses[0]))
        iterations = 0
        while len(runner.server.connections) < CLIENTS:
            await asyncio.sleep(0)
            iterations += 1
        return iterations


def test_one_iteration_of_the_event_loop_accepts_many_connections():
    assert runtime.run(iterations_to_accept_all) <= CLIENTS // 4
