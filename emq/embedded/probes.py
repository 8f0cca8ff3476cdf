"""Checks whether an embedded server responds, which version it is, and when it exits."""

from __future__ import annotations

import asyncio
import contextlib
import re
from collections.abc import AsyncIterator
from enum import Enum
from typing import Any

from redis.asyncio import ConnectionPool
from redis.exceptions import BusyLoadingError, RedisError

PROBE_TIMEOUT_S = 1.0


class ServerStatus(Enum):
    """The result of a ping."""

    READY = "answers"
    LOADING = "is loading its data"
    SILENT = "does not answer"


async def ping(url: str) -> ServerStatus:
    """Ping the server at ``url`` once, and return its status."""
    try:
        reply = await _execute(url, "PING")
    except BusyLoadingError:
        return ServerStatus.LOADING
    except (RedisError, OSError):
        return ServerStatus.SILENT
    return ServerStatus.READY if reply == b"PONG" else ServerStatus.SILENT


async def server_version(url: str) -> tuple[int, int] | None:
    """Return the Redis version that the server reports (7.2 for Valkey), or None."""
    with contextlib.suppress(RedisError, OSError):
        if version := re.search(rb"redis_version:(\d+)\.(\d+)", await _execute(url, "INFO")):
            return int(version[1]), int(version[2])
    return None


async def wait_for_disconnect(url: str) -> None:
    """Hold an idle connection to the server at ``url`` until the server closes it. Return at once if it is refused."""
    with contextlib.suppress(RedisError, OSError):
        async with _connected(url) as connection:
            await connection.read_response()


async def _execute(url: str, command: str) -> Any:
    async with asyncio.timeout(PROBE_TIMEOUT_S), _connected(url) as connection:
        await connection.send_command(command)
        return await connection.read_response()


@contextlib.asynccontextmanager
async def _connected(url: str) -> AsyncIterator[Any]:
    """Open one connection, which neither retries nor times out. RESP2 lets a server that is too old say so."""
    pool: Any = ConnectionPool.from_url(url, protocol=2, socket_timeout=None)
    connection = pool.make_connection()
    try:
        await connection.connect()
        yield connection
    finally:
        await connection.disconnect(nowait=True)
