"""Lets a request that only reads run beside a writer, with ``ATOMIC_REQUESTS`` on SQLite.

`emq.django.sqlite` makes every transaction take the write lock at its start. A page would then fail whenever a task or
another page held that lock for five seconds. So the transaction around a GET's view takes the lock only if it writes.
Taking it that late can fail, so a view that has written once gets the lock from its start in later requests.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from django.db import OperationalError, connections

_READING_METHODS = ("GET", "HEAD", "OPTIONS")
_NO_WRITE = ("SELECT", "SAVEPOINT", "RELEASE", "ROLLBACK")
_WRITE = ("INSERT", "UPDATE", "DELETE", "REPLACE")

_aliases: list[str] = []
_writing_views: dict[tuple[int, str], object] = {}
"""The views that have written, by their id and the database. A view need not be hashable."""


def defer_reading_requests(aliases: Sequence[str]) -> None:
    """Apply this to the requests' transactions in these databases."""
    _aliases[:] = aliases
    if aliases:
        _wrap_atomic_views()


@functools.cache
def _wrap_atomic_views() -> None:
    """Extend the one method that knows which transaction is the request's own. WSGI and ASGI both use it."""
    from django.core.handlers.base import BaseHandler

    make_view_atomic = BaseHandler.make_view_atomic

    @functools.wraps(make_view_atomic)
    def make_view(handler: Any, view: Any) -> Any:
        atomic_view = make_view_atomic(handler, view)
        aliases = [alias for alias in _aliases if alias not in getattr(view, "_non_atomic_requests", ())]

        @functools.wraps(atomic_view)
        def call(request: Any, /, *args: Any, **kwargs: Any) -> Any:
            with contextlib.ExitStack() as stack:
                for alias in aliases if request.method in _READING_METHODS else ():
                    if (id(view), alias) not in _writing_views:
                        stack.enter_context(_deferring(view, alias))
                return atomic_view(request, *args, **kwargs)

        return call if aliases else atomic_view

    BaseHandler.make_view_atomic = make_view


@contextlib.contextmanager
def _deferring(view: object, alias: str) -> Iterator[None]:
    # Django's `execute_wrapper` removes the last wrapper, which may be one that the project has added meanwhile.
    wrappers = connections[alias].execute_wrappers
    wrappers.append(transaction := _DeferredTransaction())
    try:
        yield
    finally:
        wrappers.remove(transaction)
        if transaction.has_written:
            _writing_views[id(view), alias] = view


class _DeferredTransaction:
    """An execute wrapper that defers the first transaction, and still lets it wait for the write lock.

    SQLite refuses the lock at once to a transaction that has read, if another has written. This one then begins again,
    waits for the lock, and repeats its reads. If they give the same rows, the view continues as if it had held the lock
    from its start. Otherwise it gets SQLite's error, and can write nothing.
    """

    def __init__(self) -> None:
        self.has_written: bool = False
        self._transactions = 0
        self._statements: list[tuple[str, Any]] = []
        self._conflict: OperationalError | None = None

    def __call__(self, execute: Callable[..., Any], sql: str, params: Any, many: bool, context: Any) -> Any:
        if sql.startswith("BEGIN IMMEDIATE"):
            self._transactions += 1
            sql = "BEGIN" if self._transactions == 1 else sql
        if self._transactions != 1 or not context["connection"].in_atomic_block:
            return execute(sql, params, many, context)
        self.has_written |= sql.lstrip()[:7].upper().startswith(_WRITE)
        if self._conflict is not None and not sql.startswith(_NO_WRITE):
            raise self._conflict
        if many:  # its parameters may be an iterator, which cannot be used twice
            return execute(sql, params, many, context)
        try:
            result = execute(sql, params, many, context)
        except OperationalError as error:
            if not getattr(error.__cause__, "sqlite_errorname", "").startswith("SQLITE_BUSY"):
                raise
            self._conflict = error
            if not self._begin_again(context["connection"]):
                raise
            self._conflict = None
            result = execute(sql, params, many, context)
        self._statements.append((sql, params))
        return result

    def _begin_again(self, connection: Any) -> bool:
        """Replace the transaction with one that has the write lock. Return whether that sees the same rows."""
        with connection.wrap_database_errors, contextlib.closing(connection.create_cursor()) as cursor:

            def repeat_statements() -> list[object]:
                return [cursor.execute(*statement).fetchall() for statement in self._statements]

            rows = repeat_statements()
            cursor.execute("ROLLBACK")
            with contextlib.suppress(connection.Database.OperationalError):
                cursor.execute("BEGIN IMMEDIATE")
            if not (has_lock := connection.connection.in_transaction):
                cursor.execute(
                    "BEGIN"
                )  # Django expects a transaction, with the savepoints that it has created
            return repeat_statements() == rows and has_lock
