"""Lends Django's cache backends to jobs, so that each connection is reused, but never by two jobs at once."""

from __future__ import annotations

import contextlib
import copy
import functools
import threading
import time
from concurrent.futures import Future
from contextvars import Context, ContextVar, Token
from typing import Any

from .versions import warn_of_unsupported_version

RECONNECT_INTERVAL_S = 5.0
"""Django closes a Memcached backend after each request, which is how it recovers from a restart of its server. One
that is lent to jobs is closed only this often. Other backends are never closed, because several of them may share a
pool, as django-redis's do, and closing one would cut the connections of running jobs.
"""

_WITHOUT_CONNECTIONS = frozenset(
    {"django.core.cache.backends.locmem.LocMemCache", "django.core.cache.backends.dummy.DummyCache"}
)


class CacheLoan:
    """A backend for each cache, which one job has at a time. A backend is created when a job first uses it.

    Attributes:
        last_call: a call in another thread that may outlive the job.
    """

    def __init__(self, pool: _Pool, home: list[CacheLoan]) -> None:
        from django.utils.functional import SimpleLazyObject

        self.last_call: Future[Any] | None = None
        self._pool, self._home = pool, home
        self._lazy = {name: SimpleLazyObject(functools.partial(self._create, name)) for name in pool.views}
        self._created: dict[str, Any] = {}
        # This omits a backend from startup, because the application may have kept that one for all its jobs.
        self._memcached: list[Any] = []
        self._close_at = time.monotonic() + RECONNECT_INTERVAL_S

    def enter(self, changes: list[Token[Any]]) -> None:
        """Put the backends into the current context. ``changes`` must already restore the variables that it has."""
        pool, backends = self._pool, self._lazy | self._created
        caches, has_own = pool.caches, pool.variable.get(None) is not None
        if not has_own:
            changes.append(pool.variable.set(pool.empty_value or {}))
        for alias, backend in backends.items():
            if not (has_own and self._home is pool.first and pool.views[alias].all(initialized_only=True)):
                caches[alias] = backend
        if self._memcached and (now := time.monotonic()) > self._close_at:
            self._close_at = now + RECONNECT_INTERVAL_S
            for backend in self._memcached:
                with contextlib.suppress(Exception):  # its next use reports a backend that is broken
                    backend.close()

    def give_back(self) -> None:
        """Make the backends available again. Call this once nothing but `last_call` can use them."""
        if (last_call := self.last_call) is None:
            self._home.append(self)
        else:
            self.last_call = None
            last_call.add_done_callback(lambda _: self._home.append(self))

    def _create(self, alias: str) -> Any:
        from django.core.cache.backends.memcached import BaseMemcachedCache

        backend = self._created[alias] = self._pool.caches.create_connection(alias)
        if isinstance(backend, BaseMemcachedCache):
            self._memcached.append(backend)
        return backend


class _Pool:
    """The loans for one value of the ``CACHES`` setting.

    Attributes:
        views: for each cache to lend, a copy of ``caches`` that lists only that one. It tells whether the context has
            the backend, whereas ``caches[alias]`` would create it.
        variable: the context variable in which Django keeps the backends.
        empty_value: its value without backends. In an older asgiref, that is a dictionary, which jobs must not share.
        first: holds, while it is free, the one loan that keeps any backends that the worker's context already has. So
            a job sees what startup or a test did to them.
        others: the other free loans. The last is taken first, so that no more are connected than jobs have run at once.
    """

    caches: Any
    settings: dict[str, dict[str, Any]]
    views: dict[str, Any]
    variable: ContextVar[Any]
    empty_value: Any

    def __init__(self) -> None:
        from django.core.cache import caches

        self.caches, self.settings = caches, caches.settings
        self.views = {}
        probe = Context()
        probe.run(caches.__setitem__, "probe", None)
        probe.run(caches.__delitem__, "probe")
        if len(probe) == 1:
            [(self.variable, self.empty_value)] = probe.items()
            for alias, one in self.settings.items():
                if one.get("BACKEND") not in _WITHOUT_CONNECTIONS:
                    self.views[alias] = copy.copy(caches)
                    self.views[alias].settings = {alias: one}
        else:
            warn_of_unsupported_version()
        self.first: list[CacheLoan] = []
        self.others: list[CacheLoan] = []
        self.first.append(CacheLoan(self, self.first))

    @property
    def is_current(self) -> bool:
        """Whether the setting still has this pool's value. A test may override it."""
        return self.settings is self.caches.settings


_pool: _Pool | None = None
_creating = threading.Lock()


def lend_caches(changes: list[Token[Any]]) -> CacheLoan | None:
    """Put a backend for each cache into the current context. Return None if no cache has connections."""
    pool = _pool if _pool is not None and _pool.is_current else _create_pool()
    if not pool.views:
        return None
    try:
        loan = (pool.first or pool.others).pop()
    except IndexError:
        loan = CacheLoan(pool, pool.others)
    loan.enter(changes)
    return loan


def _create_pool() -> _Pool:
    """Jobs start in several threads. If each created a pool, each would be lent the backends from startup."""
    global _pool
    with _creating:
        if _pool is None or not _pool.is_current:
            _pool = _Pool()
        return _pool
