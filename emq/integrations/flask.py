"""Gives each job its own Flask app context, if the worker has inherited one. This module never loads Flask.

A worker's module often pushes an app context at import. Concurrent jobs would share its ``g`` and its database session.
"""

from __future__ import annotations

import contextlib
import logging
import sys
import weakref
from collections.abc import Awaitable, Callable, Iterator
from functools import partial
from typing import Any, TypeVar

from ..integration import Handler, Integration

T = TypeVar("T")

log: logging.Logger = logging.getLogger("emq.worker")

_PLAIN_TYPES = (str, bytes, int, float, type(None))
"""Values that a teardown function can read, but cannot close."""

_inherited: weakref.WeakSet[Any] = weakref.WeakSet()
"""The ``g`` objects of the contexts in which workers have started."""


class Flask(Integration):
    """Pushes a context for each job. A plain ``def`` task gets it in its own thread, unless a middleware has one.

    That matters because teardown functions often close connections that belong to a thread.
    """

    def start_worker(self, outbox: Any) -> None:
        if (shared := _current_globals()) is not None:
            _inherited.add(shared)

    def wrap_handler(self, handler: Handler) -> Handler:
        return partial(_await_in_own_context, handler)

    def wrap_blocking(self, call: Callable[..., T], *, is_test_thread: bool = False) -> Callable[..., T]:
        return partial(_call_in_own_context, call)

    def wrap_awaitable(self, call: Handler) -> Handler:
        return lambda *args: _await_in_own_context(call, *args) if _is_inherited() else call(*args)


def _call_in_own_context(function: Callable[..., T], *args: object) -> T:
    if not _is_inherited():  # entering the block takes as long as a short job
        return function(*args)
    with _own_context():
        return function(*args)


async def _await_in_own_context(
    function: Callable[..., Awaitable[T]], /, *args: object, **kwargs: object
) -> T:
    with _own_context():
        return await function(*args, **kwargs)


def _current_globals() -> Any:
    # Another thread may be halfway through importing Flask, so look for the objects rather than the module.
    flask: Any = sys.modules.get("flask")
    is_loaded = hasattr(flask, "has_app_context") and hasattr(flask, "g")
    return flask.g._get_current_object() if is_loaded and flask.has_app_context() else None


def _is_inherited() -> bool:
    """Return whether the current app context belongs to no job."""
    return bool(_inherited) and _current_globals() in _inherited


@contextlib.contextmanager
def _own_context() -> Iterator[None]:
    """Replace an inherited app context with a new one, whose ``g`` starts as a copy."""
    if not _is_inherited():
        yield
        return
    flask = sys.modules["flask"]
    inherited, context = _values_of(flask.g), flask.current_app.app_context()
    context.push()
    tear_down = partial(_tear_down, context, inherited, _values_of(context.g))
    try:
        for name, value in inherited.items():
            setattr(context.g, name, value)
        yield
    except BaseException as error:
        tear_down(error)
        raise
    tear_down(None)


def _values_of(g: Any) -> dict[str, object]:
    return {name: getattr(g, name) for name in g}


def _tear_down(
    context: Any, inherited: dict[str, object], initial: dict[str, object], job_error: BaseException | None
) -> None:
    """Pop a job's context. Teardown functions close what they find in ``g``, so the inherited objects leave it first.

    ``initial`` has the values that receivers of Flask's ``appcontext_pushed`` signal set.
    """
    shared_ids = {id(value) for value in inherited.values() if not isinstance(value, _PLAIN_TYPES)}
    hidden_names = [name for name, value in _values_of(context.g).items() if id(value) in shared_ids]
    for name in hidden_names:
        if name in initial:
            setattr(context.g, name, initial[name])
        else:
            delattr(context.g, name)
    try:
        context.pop(job_error)
    except (AttributeError, KeyError) as error:
        if not error.args or error.args[0] not in hidden_names:
            raise
        log.warning(
            "a Flask teardown function needs g.%s, which all jobs share and no job's teardown receives, "
            "so the rest of the teardown was skipped. Read it with g.pop(name, None)",
            error.args[0],
            extra={"event_key": "emq.worker.teardown_failed"},
        )
