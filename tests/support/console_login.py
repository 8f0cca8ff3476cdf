"""Log in to a console at the address that it has printed."""

from __future__ import annotations

import contextlib
from http.client import HTTPConnection
from urllib.parse import urlsplit


def login_cookie(address: str) -> str:
    """Open an address that carries a token, as a browser does, and return the cookie that it sets."""
    where = urlsplit(address)
    with contextlib.closing(HTTPConnection(where.hostname or "", where.port)) as connection:
        connection.request("GET", f"/?{where.query}", headers={"Accept": "text/html"})
        return connection.getresponse().headers["Set-Cookie"].partition(";")[0]


def without_token(address: str) -> str:
    """Return the address as someone who has not seen the token would type it."""
    return address.partition("?")[0]
