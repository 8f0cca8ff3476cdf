"""Shares a TLS context between connections. redis-py would load the trust store for each, and block the event loop."""

from __future__ import annotations

import contextlib
import functools
import os
import ssl
from collections.abc import Mapping
from typing import Any

from redis.asyncio.connection import ConnectionPool, SSLConnection

from ..support.authorities import needs_certifi
from .stream import remember_tls_buffers

FILE_OPTIONS = ("ssl_ca_certs", "ssl_certfile", "ssl_keyfile")


def share_context(pool: ConnectionPool) -> None:
    """Make a pool's TLS connections use the context that this process keeps for their options."""
    base: Any = pool.connection_class
    if issubclass(pool.connection_class, SSLConnection):
        pool.connection_class = _with_shared_context(base)


@functools.cache
def _with_shared_context(base: Any) -> type[SSLConnection]:
    class SharingConnection(base):  # type: ignore[misc]  # Sentinel has its own class
        def __init__(self, **options: Any) -> None:
            super().__init__(**options)
            self.ssl_context = _SharedContext(options)

    return SharingConnection


class _SharedContext:
    """Replaces a connection's ``RedisSSLContext``, whose `get` redis-py calls whenever it connects."""

    def __init__(self, options: Mapping[str, Any]) -> None:
        self._options = {name: value for name, value in options.items() if name.startswith("ssl_")}

    def get(self) -> ssl.SSLContext:
        """Return the context. It is loaded again if a certificate file has changed."""
        system = ssl.get_default_verify_paths()
        paths = (system.cafile, system.capath, *map(self._options.get, FILE_OPTIONS))
        files = map(os.stat, filter(None, paths))
        return _load(tuple((file.st_ino, file.st_size, file.st_ctime_ns) for file in files), **self._options)


@functools.lru_cache(maxsize=8)
def _load(_file_versions: object, **options: Any) -> ssl.SSLContext:
    if not options.get("ssl_ca_certs") and needs_certifi():
        with contextlib.suppress(ImportError):  # emq does not depend on certifi
            import certifi

            options["ssl_ca_certs"] = certifi.where()
    context = SSLConnection(**options).ssl_context.get()
    remember_tls_buffers(context)
    return context
