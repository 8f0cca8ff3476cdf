"""The console in a Flask application."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from ...app.application import context_of
from ..responses import HttpRequest, HttpResponse
from .mount import AccessCheck, Mount, refuse, require_access_check

if TYPE_CHECKING:
    from ...app.application import App


def blueprint(
    app: App, *, access: AccessCheck, queues: Sequence[str] | None = None, name: str = "emq"
) -> Any:
    """Return the console for Flask: ``web.register_blueprint(blueprint(app, access=who), url_prefix="/jobs")``.

    The console checks the origin of its forms itself, so it exempts them from Flask-WTF's token.

    Args:
        app, queues, name: as for `asgi`.
        access: a function that takes the ``Request`` and returns ``"read"``, ``"write"`` or ``None``. It can use the
            session and Flask-Login's ``current_user``, and may call ``abort`` to ask for a login.

    Raises:
        MalformedArgument: ``access`` is not a function, or ``queues`` is empty.
    """
    from flask import Blueprint, Response, current_app, request

    require_access_check(access)
    mount, routes = Mount(queues, name), Blueprint("emq_console", __name__)

    @routes.url_value_preprocessor  # these run before any `before_request` function, such as Flask-WTF's
    def exempt_from_token(endpoint: object, values: object) -> None:
        if exempt := getattr(current_app.extensions.get("csrf"), "exempt", None):
            exempt(routes)

    def answer(path: str) -> HttpResponse:
        granted = current_app.ensure_sync(access)(request)
        headers = {header.lower(): value for header, value in request.headers}
        if refusal := refuse(granted, request.method, headers):
            return refusal
        # A hook may already have read the body, so only the parsed form is certain to be available.
        form = request.form.to_dict(flat=False) if request.method == "POST" else None
        prefix = (request.script_root + request.path).removesuffix(path)
        http = HttpRequest("/" + path, request.query_string.decode(errors="replace"), headers, form, prefix)
        thread = context_of(app).producer.line()
        return thread.run(mount.answer(thread, granted, http))

    @routes.route("/", methods=["GET", "POST"])
    @routes.route("/<path:path>", methods=["GET", "POST"])
    def page(path: str = "") -> Response:
        status, headers, body = answer(path)
        return Response(body, int(status), headers)

    return routes
