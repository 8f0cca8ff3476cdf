"""JSON responses, and the headers that every response carries."""

from __future__ import annotations

from types import MappingProxyType

from aiohttp import web
from pydantic_core import to_json

DEFAULT_HEADERS = MappingProxyType(
    {
        "Cache-Control": "no-store",
        "Content-Security-Policy": "default-src 'none'; frame-ancestors 'none'",
        "Referrer-Policy": "no-referrer",
        "X-Content-Type-Options": "nosniff",
    }
)
"""The default headers. Static files override Cache-Control, and the page also overrides Content-Security-Policy."""


def dumps(value: object) -> bytes:
    """Encode a value for the page. Times are in ISO 8601, and NaN, which a browser cannot parse, becomes null."""
    return to_json(value, inf_nan_mode="null")


def json_response(value: object, status: int = 200) -> web.Response:
    """Return a response with ``value`` as its body."""
    return web.Response(
        body=dumps(value), status=status, content_type="application/json", headers=DEFAULT_HEADERS
    )


def no_content() -> web.Response:
    """Return an empty response with status 204."""
    return web.Response(status=204, headers=DEFAULT_HEADERS)
