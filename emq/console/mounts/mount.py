"""What the mounts of all web frameworks share: access control, and answering on a producer's thread."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from http import HTTPStatus
from typing import Any, Literal, TypeAlias

from ...errors import MalformedArgument
from ...keys import Keyspace
from ...sync.loop_thread import LoopThread
from ..responses import (
    CROSS_ORIGIN_MESSAGE,
    STATIC_FILES,
    HttpRequest,
    HttpResponse,
    is_same_origin,
    respond,
    static_response,
    text_response,
)
from ..site import Site

Access: TypeAlias = Literal["read", "write"] | None
"""What a user may do in a mounted console. With None, the user sees nothing."""

AccessCheck: TypeAlias = Callable[[Any], str | Awaitable[str | None] | None]

TIMEOUT_S = 25.0
"""The time limit of a request. By default, gunicorn kills a worker whose request takes 30 seconds."""


def require_access_check(access: object) -> None:
    """Raise ``MalformedArgument`` unless ``access`` can be called."""
    if not callable(access):
        raise MalformedArgument(
            f'access must be a function that takes a request and returns "read", "write" or None, not {access!r:.60}'
        )


def refuse(access: object, method: str, headers: Mapping[str, str]) -> HttpResponse | None:
    """Return the refusal of a request, or None if it is allowed. Call this before reading the request's body."""
    if not access:
        return text_response(
            HTTPStatus.FORBIDDEN, "You may not see this page. Log in, or ask for permission."
        )
    if access not in ("read", "write"):
        message = f'The access function must return "read", "write" or None, not a {type(access).__name__}.'
        if isinstance(access, str):
            message = 'The access function must return "read", "write" or None, not any other text.'
        return text_response(HTTPStatus.FORBIDDEN, message)
    if method in ("GET", "HEAD"):
        return None
    if method != "POST":
        return text_response(HTTPStatus.METHOD_NOT_ALLOWED, "Only GET and POST are supported.")
    if access != "write":
        return text_response(HTTPStatus.FORBIDDEN, "You have read-only access, so nothing was changed.")
    return None if is_same_origin(headers) else text_response(HTTPStatus.FORBIDDEN, CROSS_ORIGIN_MESSAGE)


class Mount:
    """A console that runs on a producer's background thread, and only while it answers a request.

    It therefore needs no startup, costs nothing while nobody looks at it, and works after a fork and under gevent.

    Raises:
        MalformedArgument, MalformedQueue: ``queues`` is empty, or has an invalid name.
    """

    def __init__(self, queues: Sequence[str] | None, name: str) -> None:
        self._site = Site(None, queues, name=name)
        for queue in queues or ():
            Keyspace(queue)
        self._queues = queues
        self._thread: LoopThread | None = None

    async def answer(self, thread: LoopThread, access: object, http: HttpRequest) -> HttpResponse:
        """Answer a request that `refuse` has allowed. This must run on ``thread``."""
        if http.path in STATIC_FILES:
            return static_response(http.path)
        if (
            thread is not self._thread
        ):  # this is the first request, or the process has forked, or a test has begun
            self._site, self._thread = Site(None, self._queues, name=self._site.name), thread
            self._site.known.connect = thread.conn
        return await respond(self._site, http, may_write=access == "write", timeout_s=TIMEOUT_S)
