"""The console in a FastAPI or Starlette application."""

from __future__ import annotations

import inspect
from collections.abc import Awaitable, Callable, Sequence
from http import HTTPStatus
from typing import TYPE_CHECKING, Any

from ...app.application import context_of
from ...http.budget import Refusal
from ...support.background import is_async
from ..forms import parse_form
from ..responses import BODY_BYTES, HttpRequest, HttpResponse, text_response
from .mount import AccessCheck, Mount, refuse, require_access_check

if TYPE_CHECKING:
    from ...app.application import App


def asgi(
    app: App, *, access: AccessCheck, queues: Sequence[str] | None = None, name: str = "emq"
) -> Callable[[Any, Any, Any], Awaitable[None]]:
    """Return the console for FastAPI or Starlette: ``web.mount("/jobs", emq.console.asgi(app, access=who))``.

    Args:
        app: the app whose server the console shows.
        access: a function, which may be async, that takes the ``Request`` and returns ``"read"``, ``"write"`` or
            ``None``. It may raise ``HTTPException`` to ask for a login. FastAPI's dependencies do not apply to a mount.
        queues: the only queues to show and change; by default, all on the server.
        name: the name in the header.

    Raises:
        MalformedArgument: ``access`` is not a function, or ``queues`` is empty.
    """
    from starlette.concurrency import run_in_threadpool
    from starlette.responses import Response
    from starlette.routing import Route, Router

    require_access_check(access)
    mount = Mount(queues, name)

    async def answer(request: Any) -> HttpResponse:
        granted = access(request) if is_async(access) else await run_in_threadpool(access, request)
        if inspect.isawaitable(granted):
            granted = await granted
        if refusal := refuse(granted, request.method, request.headers):
            return refusal
        try:
            form = parse_form(await _read_body(request)) if request.method == "POST" else None
        except Refusal as error:
            return text_response(error.status, str(error))
        path, query = (
            "/" + request.path_params["path"],
            request.scope["query_string"].decode(errors="replace"),
        )
        http = HttpRequest(path, query, request.headers, form, request.scope.get("root_path", ""))
        thread = context_of(app).producer.line()
        return await thread.arun(mount.answer(thread, granted, http))

    async def endpoint(request: Any) -> Response:
        status, headers, body = await answer(request)
        return Response(body, int(status), headers)

    return Router([Route("/{path:path}", endpoint, methods=["GET", "POST"])])


async def _read_body(request: Any) -> bytes:
    body = bytearray()
    async for chunk in request.stream():
        body += chunk
        if len(body) > BODY_BYTES:
            raise Refusal(
                HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"a form must have at most {BODY_BYTES:,} bytes"
            )
    return bytes(body)
