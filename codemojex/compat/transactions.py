"""Support transaction functions written as ``async def``, as in early 0.1.0.

Current transaction functions are synchronous and run in a greenlet.
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from types import CoroutineType
from typing import Any, Concatenate, ParamSpec, TypeVar, cast

from sqlalchemy import Connection
from sqlalchemy.util.concurrency import await_, greenlet_spawn

P = ParamSpec("P")
T = TypeVar("T")

_STATEMENTS = frozenset({"exec_driver_sql", "execute", "scalar", "scalars"})


class AsyncTransaction:
    """Wraps a synchronous connection so that its statements can be awaited.

    SQLAlchemy's AsyncConnection cannot be used, because it rejects a statement that finishes without suspending.
    """

    def __init__(self, tx: Connection) -> None:
        self._tx = tx

    def __getattr__(self, name: str) -> Any:
        found = getattr(self._tx, name)
        return functools.partial(greenlet_spawn, found) if name in _STATEMENTS else found

    async def run_sync(self, function: Callable[..., T], *args: Any, **kwargs: Any) -> T:
        """Call a plain function with the underlying connection."""
        return await greenlet_spawn(function, self._tx, *args, **kwargs)


def run_async(function: Callable[[Any], Any], tx: Connection, unstarted: CoroutineType[Any, Any, Any]) -> Any:
    """Run a transaction function that returned the coroutine ``unstarted``.

    A lambda cannot be recognized as async until it is called, and that first call passed it the synchronous connection.
    The resulting coroutine has not started, so it is closed, and ``function`` is called again with an
    `AsyncTransaction`.
    """
    unstarted.close()
    return await_(function(AsyncTransaction(tx)))


def awaitable_in_async(
    function: Callable[Concatenate[Connection, P], T],
) -> Callable[Concatenate[Connection, P], T]:
    """Make ``function(tx, ...)`` return an awaitable when ``tx`` is an async connection."""

    @functools.wraps(function)
    def call(tx: Any, *args: Any, **kwargs: Any) -> Any:
        if isinstance(tx, Connection):
            return function(tx, *args, **kwargs)
        return tx.run_sync(function, *args, **kwargs)

    vars(call)["awaitable_in_async"] = True
    return cast("Callable[Concatenate[Connection, P], T]", call)
