"""Decode the console's forms. ``urllib.parse`` would take hundreds of milliseconds on worst-case input."""

from __future__ import annotations

import re
from http import HTTPStatus

from ..http.budget import Refusal

MAX_FIELDS = 1_000

_STRAY_PERCENT = re.compile(rb"%(?![0-9A-Fa-f]{2})")
_MAX_STRAY_PERCENTS = 1_000  # browsers send none, but a script may send a few


def parse_form(body: bytes) -> dict[str, list[str]]:
    """Return the values of each field, without the empty ones.

    Raises:
        Refusal: the form has too many fields, or is not URL-encoded.
    """
    if body.count(b"&") >= MAX_FIELDS:
        raise Refusal(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"a form must have at most {MAX_FIELDS:,} fields")
    form: dict[str, list[str]] = {}
    for field in _STRAY_PERCENT.sub(b"%25", body, count=_MAX_STRAY_PERCENTS).replace(b"+", b" ").split(b"&"):
        name, _, value = field.partition(b"=")
        if value:
            form.setdefault(unquote(name), []).append(unquote(value))
    return form


def unquote(text: bytes) -> str:
    """Decode percent escapes by rewriting them as backslash escapes for the fast ``unicode_escape`` codec.

    Raises:
        Refusal: a percent sign does not start an escape.
    """
    try:
        decoded = text.replace(b"\\", b"\\\\").replace(b"%", b"\\x").decode("unicode_escape")
    except UnicodeDecodeError:
        raise Refusal(HTTPStatus.BAD_REQUEST, "a percent sign in a form must be written as %25") from None
    return decoded.encode("latin-1").decode(errors="replace")
