"""Gives each job its own Flask app context, if the worker has inherited one. This module never loads Flask.

A worker's module often pushes an app context at import. Concurrent jobs would share its ``g`` and its database session.
"""

from __future__ import annotations

import contextlib
import sys
import weakref
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

_inherited: weakref.WeakSet[Any] = weakref.WeakSet()
"""The ``g`` objects of the contexts in which workers have started."""


def _current_globals() -> Any:
    # Another thread may be halfway through importing Flask, so look for the objects rather than the module.
    flask: Any = sys.modules.get("flask")
    is_loaded = hasattr(flask, "has_app_context") and hasattr(flask, "g")
    return flask.g._get_current_object() if is_loaded and flask.has_app_context() else None


def note_inherited() -> None:
    """Record that the current app context, if there is one, belongs to no job."""
    if (shared := _current_globals()) is not None:
        _inherited.add(shared)


def is_inherited() -> bool:
    """Return whether the current app context belongs to no job."""
    return bool(_inherited) and _current_globals() in _inherited


@contextlib.contextmanager
def own_context() -> Iterator[None]:
    """Replace an inherited app context with a new one, whose ``g`` starts as a copy."""
    if not is_inherited():
        yield
        return
    flask = sys.modules["flask"]
    values = {name: getattr(flask.g, name) for name in flask.g}
    with flask.current_app.app_context():
        for name, value in values.items():
            setattr(flask.g, name, value)
        yield


def in_own_context(function: Callable[..., Awaitable[object]]) -> Callable[..., Awaitable[object]]:
    """Wrap an application's handler or middleware in `own_context`.

    emq's own are left as they are, so that a plain ``def`` task can get its context in its thread. Teardown functions
    often close connections that belong to a thread.
    """
    if "flask" not in sys.modules or str(getattr(function, "__module__", "")).startswith("emq."):
        return function

    async def call(*args: object) -> object:
        with own_context():
            return await function(*args)

    return call
