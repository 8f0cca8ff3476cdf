"""Start a listener of the game, to send it requests."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager

from codemojex.monitoring.listener import Listener
from codemojex.net.http_listener import Budget, HttpListener

LENGTH = 64_000_000


@contextlib.asynccontextmanager
async def served(app) -> AsyncIterator[int]:
    server = HttpListener(app, Budget(8, LENGTH - 1), 1.0)
    _, port = await server.listen("127.0.0.1", 0, "LISTEN")
    yield port
    await server.close()


def ops_listener() -> AbstractAsyncContextManager[int]:
    return served(Listener(asyncio.Event()).app())
