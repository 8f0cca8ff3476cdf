"""Finds the Django caches that are in the queue's database, which ``cache.clear()`` empties.

Django's system check compares the settings. A worker also asks each cache for a key that it has just written, because
different addresses can lead to one database. This module does nothing until the application has configured Django.
"""

from __future__ import annotations

import asyncio
import contextlib
import ipaddress
import os
import re
import secrets
import sys
import threading
from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import redis.connection

from ...connection.urls import Endpoint, Kind, parse_url
from ...errors import EmqError
from ...keys import Keyspace

if TYPE_CHECKING:
    from ...queue.jobs import Queue

CHECK_ID = "emq.E009"
REMEDY = (
    "Give the cache or the queue another database number, with the DB option in TASKS or in the URL. If the queue "
    "already holds jobs, move the cache. If the server has only one database, move the cache to another server, or "
    f"never clear it and add {CHECK_ID!r} to SILENCED_SYSTEM_CHECKS."
)

PROBE_TIMEOUT_S = 2.0
"""How long a starting worker waits for each cache. A cache that is down must not keep it from working."""

_PROBE_TTL_MS = 60_000
_DJANGO_BACKENDS = "django.core.cache.backends."
_LOCALHOST_ADDRESSES = ("127.0.0.1", "::1", "0.0.0.0")  # noqa: S104
_REDIS_URL = re.compile(r"(?i)(rediss?|valkeys?|unix)://")


class _Location(NamedTuple):
    """One server of a cache, with that cache's entry in the ``CACHES`` setting."""

    alias: str
    url: str
    cache: Mapping[str, Any]


def describe_shared_cache(url: str) -> str | None:
    """Return the problem if the settings of a cache name the database at ``url``.

    Raises:
        MalformedUrl: ``url`` is invalid.
    """
    queue = parse_url(url)
    return next((_problem(each, queue) for each in _locations() if _names_database(each, queue)), None)


async def refuse_shared_cache(queue: Queue) -> None:
    """Raise ``EmqError`` if a cache is in the queue's database, unless the project has silenced the system check."""
    if not (locations := list(_locations())) or CHECK_ID in _settings().SILENCED_SYSTEM_CHECKS:
        return
    if problem := describe_shared_cache(queue.conn.url) or await _probe(queue, locations):
        raise EmqError(f"{problem} {REMEDY}")


def _settings() -> Any:
    settings = getattr(sys.modules.get("django.conf"), "settings", None)
    return settings if settings is not None and settings.configured else None


def _problem(location: _Location, queue: Endpoint) -> str:
    return (
        f"CACHES[{location.alias!r}] uses the queue's database at {queue.display_url}, "
        "so cache.clear() would delete every job."
    )


def _locations() -> Iterator[_Location]:
    """Yield the servers of the caches that use Redis or Valkey."""
    for alias, cache in settings.CACHES.items() if (settings := _settings()) else ():
        backend, location = str(cache.get("BACKEND")), cache.get("LOCATION")
        # Settings for development often replace only the backend, with one that ignores the location.
        if backend.startswith(_DJANGO_BACKENDS) and not backend.endswith(".RedisCache"):
            continue
        urls = location if isinstance(location, list | tuple) else re.split("[;,]", str(location))
        for url in (str(each).strip() for each in urls):
            if _REDIS_URL.match(url):
                yield _Location(alias, url, cache)


def _names_database(location: _Location, queue: Endpoint) -> bool:
    options = location.cache.get("OPTIONS") or {}
    try:  # every cache backend leaves its URL to this parser, or to valkey-py's copy of it
        in_url = redis.connection.parse_url(re.sub(r"(?i)^valkey", "redis", location.url))  # type: ignore[no-untyped-call]
    except ValueError:
        return False
    # django-redis takes what the URL omits from CONNECTION_POOL_KWARGS, and Django's own backend from OPTIONS.
    cache = {**options.get("CONNECTION_POOL_KWARGS", options), **in_url}
    if str(cache.get("db") or 0) != str(queue.options.get("db", 0)):
        return False
    if queue.kind is Kind.UNIX:
        return "path" in cache and os.path.realpath(cache["path"]) == os.path.realpath(queue.options["path"])
    servers = [] if "path" in cache else [(cache.get("host", "localhost"), cache.get("port", 6379))]
    if queue.kind is Kind.SENTINEL:  # django-redis writes the service in place of a host
        servers = options.get("SENTINELS", []) if cache.get("host") == queue.service.lower() else []
    return not {_address(*each) for each in servers}.isdisjoint(_address(*each) for each in queue.hosts)


def _address(host: str, port: int | str) -> tuple[str, str]:
    """Return an address in a form that does not depend on its spelling."""
    host = host.lower().removesuffix(".")
    with contextlib.suppress(ValueError):
        host = str(ipaddress.ip_address(host))
    return "localhost" if host in _LOCALHOST_ADDRESSES else host, str(port)


async def _probe(queue: Queue, locations: list[_Location]) -> str | None:
    """Return the problem if a cache can see a new key in the queue's database."""
    key, shared = f"{Keyspace(queue.name).base}cache-probe:{secrets.token_hex(8)}", list[_Location]()

    def ask(location: _Location) -> None:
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
    return _problem(shared[0], parse_url(queue.conn.url)) if shared else None


def _has_key(location: _Location, key: str) -> bool:
    """Look up a key through a new instance of the cache's backend, which adds no prefix to it."""
    from django.utils.module_loading import import_string

    params = {**location.cache, "KEY_FUNCTION": lambda key, prefix, version: key}
    return import_string(location.cache["BACKEND"])(location.url, params).has_key(key) is True
