"""Inspect and pause a test's queues."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator
from typing import Any

import redis.asyncio as redis

import emq
from codemojex.config.settings import Settings
from codemojex.scoring.guess_lanes import GuessLanes


@contextlib.asynccontextmanager
async def paused(settings: Settings) -> AsyncIterator[None]:
    """Pause the guess queues in this block. Guesses in flight are still scored."""
    conn = await emq.connect(settings.redis_url or "")
    try:
        queues = (await GuessLanes.of(conn, settings)).queues
        for queue in queues:
            await queue.admin.pause()
        yield
        for queue in queues:
            await queue.admin.resume()
    finally:
        await conn.close()


async def contents(settings: Settings) -> AsyncIterator[tuple[str, str]]:
    """Yield each key of the test's queues with its contents as text."""
    client = redis.Redis.from_url(settings.redis_url or "")
    try:
        # This pattern also matches the test's other queues, because their names start with the guess queue's name.
        async for key in client.scan_iter(match=f"emq:{{{settings.guess_queue}*", count=1_000):
            yield key.decode(), _as_text(await _read(client, key))
    finally:
        await client.aclose()


async def _read(client: redis.Redis, key: bytes) -> Any:
    match await client.type(key):
        case b"hash":
            return await client.hgetall(key)
        case b"zset":
            return await client.zrange(key, 0, -1)
        case b"list":
            return await client.lrange(key, 0, -1)
        case b"set":
            return list(await client.smembers(key))
        case b"stream":
            return await client.xrange(key)
        case _:
            return await client.get(key)


def _as_text(value: Any) -> str:
    match value:
        case bytes():
            return value.decode("utf-8", "replace")
        case dict():
            return " ".join(f"{_as_text(name)} {_as_text(each)}" for name, each in value.items())
        case list() | tuple():
            return " ".join(_as_text(each) for each in value)
        case None:
            return ""
    return str(value)
