"""`Integration`: the one interface through which emq's core adapts itself to an application's libraries.

The core imports no integration. Each is loaded by name, and only once the application has imported its library.
"""

from __future__ import annotations

import sys
from collections.abc import Awaitable, Callable, Sequence
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, TypeAlias, TypeVar

if TYPE_CHECKING:
    from .testing._redirection import Redirection

T = TypeVar("T")

Handler: TypeAlias = Callable[..., Awaitable[object]]


class Integration:
    """Support for one library. By default, each method does nothing, or returns its argument unchanged.

    Another thread may be halfway through importing the library, so a method must look for the objects that it needs.
    A process that only enqueues must not load the worker, so an integration imports that only in a worker's methods.
    """

    # Any process calls these.

    def hide_secrets(self) -> None:
        """Keep the server's password, and the arguments and results of tasks, out of the library's error reports."""

    def is_row(self, kind: type) -> bool:
        """Return whether the instances of a class are database rows, which cannot be a task's arguments."""
        return False

    def check_send(self, task: str) -> None:
        """Raise if the caller must not send a call of this app's task now. Only a blocking send is checked."""

    def redirect(self, redirection: Redirection | None) -> Redirection | None:
        """Return the redirection that applies, which may be another while the library's test runner is running."""
        return redirection

    # Only a worker calls these. It calls each wrapper for many jobs, and with any positional arguments.

    def import_advice(self, error: Exception) -> str | None:
        """Return the cure for an error that the application raised while `emq work` imported it."""
        return None

    async def check_queue(self, queue: Any) -> None:
        """Raise ``EmqError`` if `emq work` must not start on the server of this `emq.Queue`."""

    def start_worker(self, outbox: Any) -> None:
        """Prepare for jobs, in the context in which they will start. ``outbox`` is the worker's, or ``None``."""

    def middleware(self) -> Sequence[Handler]:
        """Return the layers that a worker puts outside all others."""
        return ()

    def wrap_handler(self, handler: Handler) -> Handler:
        """Wrap a raw handler or an async middleware that the application has written. Pass on all its arguments."""
        return handler

    def wrap_job(self, run: Handler) -> Handler:
        """Wrap the function that runs one job of a task, including the app's middleware."""
        return run

    def wrap_blocking(self, call: Callable[..., T], *, is_test_thread: bool = False) -> Callable[..., T]:
        """Wrap the call of a plain ``def`` task, in the thread that makes it. A test's thread is only borrowed."""
        return call

    def wrap_awaitable(self, call: Handler) -> Handler:
        """Wrap the call of an async task."""
        return call

    def shares_one_connection(self, outbox: Any) -> bool:
        """Return whether concurrent jobs would use one database connection, and so undo each other's writes."""
        return False


_CLASSES = {
    "django.conf": "emq.integrations.django:Django",
    "flask": "emq.integrations.flask:Flask",
    "sentry_sdk": "emq.integrations.sentry:Sentry",
    "sqlalchemy": "emq.integrations.sqlalchemy:SQLAlchemy",
}
"""The integration of each library, by the module whose presence shows that the application uses that library."""

_unseen = frozenset(_CLASSES)
_active: dict[object, Integration] = {}


def integrations() -> Sequence[Integration]:
    """Return the integrations of the libraries that the application has imported so far. Any thread may call this."""
    global _unseen
    if not sys.modules.keys().isdisjoint(_unseen):
        for library in sorted(found := _unseen.intersection(sys.modules.copy())):
            register(resolve_name(_CLASSES[library]))
        _unseen -= found
    return [*_active.values()]


def register(kind: type[Integration]) -> None:
    """Activate an integration, unless it is active already."""
    _active.setdefault(kind, kind())


def hide_secrets() -> None:
    """See `Integration.hide_secrets`.

    An application can import a library at any time, so emq calls this whenever it connects or raises an error.
    """
    for integration in integrations():
        integration.hide_secrets()


def check_send(task: str) -> None:
    """See `Integration.check_send`."""
    for integration in integrations():
        integration.check_send(task)
