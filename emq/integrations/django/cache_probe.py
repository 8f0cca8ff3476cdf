"""Refuses to start a worker if a Django cache is in the queue's database.

Different addresses can lead to one database, so the worker does not only compare the settings. It also asks each cache
for a key that it has just written.
"""

from __future__ import annotations

import asyncio
import contextlib
import secrets
import threading
from typing import TYPE_CHECKING

from ...connection.urls import parse_url
from ...errors import EmqError
from ...keys import Keyspace
from .cache_settings import (
    CHECK_ID,
    REMEDY,
    Location,
    cache_locations,
    describe_problem,
    describe_shared_cache,
)
from .settings import django_settings

if TYPE_CHECKING:
    from ...queue.queue import Queue

PROBE_TIMEOUT_S = 2.0
"""How long a starting worker waits for each cache. A cache that is down must not keep it from working."""

_PROBE_TTL_MS = 60_000


async def refuse_shared_cache(queue: Queue) -> None:
    """Raise ``EmqError`` if a cache is in the queue's database, unless the project has silenced the system check."""
    if not (locations := list(cache_locations())) or CHECK_ID in django_settings().SILENCED_SYSTEM_CHECKS:
        return
    if problem := describe_shared_cache(queue.conn.url) or await _probe(queue, locations):
        raise EmqError(f"{problem} {REMEDY}")


async def _probe(queue: Queue, locations: list[Location]) -> str | None:
    """Return the problem if a cache can see a new key in the queue's database."""
    key, shared = f"{Keyspace(queue.name).base}cache-probe:{secrets.token_hex(8)}", list[Location]()

    def ask(location: Location) -> None:
        with contextlib.suppress(Exception):  # the application's own use of the cache reports its errors
            if _has_key(location, key):
                shared.append(location)

    with contextlib.suppress(EmqError):  # a server that is full or read-only still has jobs to run
        await queue.conn.command("SET", key, "", "PX", _PROBE_TTL_MS)
        for location in locations:
            # The thread is a daemon, because a cache's connection may have no timeout.
            thread = threading.Thread(target=ask, args=[location], name="emq-cache-probe", daemon=True)
            thread.start()
            await asyncio.to_thread(thread.join, PROBE_TIMEOUT_S)
        await queue.conn.command("DEL", key)
    return describe_problem(shared[0], parse_url(queue.conn.url)) if shared else None


def _has_key(location: Location, key: str) -> bool:
    """Look up a key through a new instance of the cache's backend, which adds no prefix to it."""
    from django.utils.module_loading import import_string

    params = {**location.cache, "KEY_FUNCTION": lambda key, prefix, version: key}
    return import_string(location.cache["BACKEND"])(location.url, params).has_key(key) is True
