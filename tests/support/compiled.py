"""Share compiled SQL statements between all engines of a test process, instead of compiling them for each test."""

from __future__ import annotations

from typing import Any

from sqlalchemy import Engine, event
from sqlalchemy.engine import Connection

_CACHE: dict[tuple[object, ...], Any] = {}


class _Shared:
    """A compiled-statement cache that all engines of one dialect share.

    A cache key starts with the dialect instance, which differs for each engine. It is replaced by the dialect's
    class, because a compiled statement works with any instance of it.
    """

    def __init__(self, dialect: type) -> None:
        self._dialect = dialect

    def get(self, key: tuple[object, ...], default: Any = None) -> Any:
        return _CACHE.get((self._dialect, *key[1:]), default)

    def __setitem__(self, key: tuple[object, ...], compiled: Any) -> None:
        _CACHE[(self._dialect, *key[1:])] = compiled

    def clear(self) -> None:
        _CACHE.clear()


def _share(connection: Connection) -> None:
    engine = connection.engine
    if not isinstance(engine._compiled_cache, _Shared):
        engine._compiled_cache = _Shared(type(engine.dialect))


def share() -> None:
    """Make every engine of this process use the shared cache. Calling it again has no effect."""
    if not event.contains(Engine, "engine_connect", _share):
        event.listen(Engine, "engine_connect", _share)
