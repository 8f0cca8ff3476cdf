"""Match a request's method and path against a table of routes."""

from __future__ import annotations

import re
from collections.abc import Awaitable, Callable, Iterable
from dataclasses import dataclass

from aiohttp import web

from codemojex.miniapp.call import Call
from codemojex.miniapp.errors import ApiError


@dataclass(frozen=True, slots=True)
class Route:
    """One operation of the API.

    Attributes:
        path: relative to MINIAPP_URL. A ``{name}`` stands for one segment.
        takes_body: the handler reads a body. Other routes accept only an empty one, or ``{}``.
        streams: the response is an event stream, so the handler is cancelled when its client disconnects. Handlers
            of other routes run to completion even after a disconnect.
        is_entrance: a page needs this route before any other, so a full server refuses newcomers here; see `Door`.
    """

    method: str
    path: str
    handler: Callable[[Call], Awaitable[web.StreamResponse]]
    takes_body: bool = False
    streams: bool = False
    is_entrance: bool = False

    @property
    def name(self) -> str:
        """The method and the path, as in ``GET api/games/{id}``."""
        return f"{self.method} {self.path}"


class Router:
    """Finds the route for a request."""

    def __init__(self, routes: Iterable[Route]) -> None:
        self._routes = [
            (re.compile(re.sub(r"\{(\w+)\}", r"(?P<\1>[^/]+)", route.path)), route) for route in routes
        ]

    def has_route(self, path: str) -> bool:
        """Return whether any route has this path."""
        return any(pattern.fullmatch(path) for pattern, _ in self._routes)

    def resolve(self, method: str, path: str) -> tuple[Route, dict[str, str]]:
        """Return the matching route and its path parameters.

        Raises:
            ApiError: ``not_found`` or ``method_not_allowed``.
        """
        allowed_methods = []
        for pattern, route in self._routes:
            if match := pattern.fullmatch(path):
                if route.method == method:
                    return route, match.groupdict()
                allowed_methods.append(route.method)
        raise (
            method_not_allowed(allowed_methods)
            if allowed_methods
            else ApiError("not_found", "no route has this path")
        )


def method_not_allowed(allowed_methods: Iterable[str]) -> ApiError:
    """Return the error for a path that accepts only ``allowed_methods``."""
    methods = ", ".join(allowed_methods)
    return ApiError("method_not_allowed", f"the method must be one of: {methods}", {"Allow": methods})
