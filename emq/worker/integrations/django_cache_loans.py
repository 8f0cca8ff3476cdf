"""Lends Django's cache backends to jobs, so that each connection is reused, but never by two jobs at once."""

from __future__ import annotations

import contextlib
import time
from concurrent.futures import Future
from functools import partial
from typing import Any
from weakref import WeakKeyDictionary

RECONNECT_INTERVAL_S = 5.0
"""Django lets a backend close its connection after each request, which is how Memcached's backend recovers from a
restart of its server. A backend that is lent to jobs is closed only this often.
"""

_close_at: WeakKeyDictionary[Any, float] = WeakKeyDictionary()


class _Pool:
    """The backends for one value of the ``CACHES`` setting.

    Attributes:
        idle: by alias. The last is taken first, so that no more are connected than jobs have run at once.
        borrowed: the backends of the worker's own context that jobs are using.
    """

    def __init__(self, settings: object) -> None:
        self.settings = settings
        self.idle: dict[str, list[Any]] = {}
        self.borrowed: set[Any] = set()


_pool = _Pool(None)


class CacheLoan:
    """Puts a backend for each cache into the current context. No other job gets them until `give_back`.

    A backend that the worker's context already has is lent first, so that a job sees what startup or a test did to it.
    If none is free, one is created when the job first uses that cache.

    Attributes:
        last_call: a call in another thread that may outlive the job.
    """

    last_call: Future[Any] | None = None

    def __init__(self) -> None:
        from django.core.cache import caches
        from django.utils.functional import SimpleLazyObject

        global _pool
        if _pool.settings is not caches.settings:  # a test has overridden them
            _pool = _Pool(caches.settings)
        self._pool, self._borrowed, self._taken = _pool, list[Any](), list[tuple[str, Any]]()
        for alias in caches.settings:
            backend = getattr(caches._connections, alias, None)  # `caches[alias]` would create one
            if backend is not None and backend not in _pool.borrowed:
                _pool.borrowed.add(backend)
                self._borrowed.append(backend)
            elif idle := _pool.idle.get(alias):
                caches[alias] = backend = idle.pop()
                self._taken.append((alias, backend))
            else:
                caches[alias] = SimpleLazyObject(partial(self._create, caches, alias))
                continue
            _close_if_due(backend)

    def give_back(self) -> None:
        """Make the backends available again. Call this once nothing but `last_call` can use them."""
        if self.last_call is None:
            self._release()
        else:
            self.last_call.add_done_callback(self._release)

    def _release(self, _: object = None) -> None:
        self._pool.borrowed.difference_update(self._borrowed)
        for alias, backend in self._taken:
            self._pool.idle.setdefault(alias, []).append(backend)

    def _create(self, caches: Any, alias: str) -> Any:
        backend = caches.create_connection(alias)
        _close_if_due(backend)
        self._taken.append((alias, backend))
        return backend


def _close_if_due(backend: Any) -> None:
    now = time.monotonic()
    if now > _close_at.setdefault(backend, now + RECONNECT_INTERVAL_S):
        _close_at[backend] = now + RECONNECT_INTERVAL_S
        with contextlib.suppress(Exception):  # its next use reports a backend that is broken
            backend.close()
