"""Decode the console's forms in bounded time."""

from __future__ import annotations

from http import HTTPStatus
from urllib.parse import unquote_to_bytes

from ..http.budget import Refusal

MAX_FIELDS = 1_000
MAX_ESCAPES = 50_000
"""Percent signs. The name of a repeat can need 40,000."""


def parse_form(body: bytes) -> dict[str, list[str]]:
    """Return the values of each field, without the empty ones.

    Raises:
        Refusal: the form exceeds `MAX_FIELDS` or `MAX_ESCAPES`.
    """
    if body.count(b"&") >= MAX_FIELDS or body.count(b"%") > MAX_ESCAPES:
        raise Refusal(
            HTTPStatus.REQUEST_ENTITY_TOO_LARGE,
            f"a form must have at most {MAX_FIELDS:,} fields and {MAX_ESCAPES:,} percent signs",
        )
    form: dict[str, list[str]] = {}
    for field in body.replace(b"+", b" ").split(b"&"):
        name, _, value = field.partition(b"=")
        if value:
            form.setdefault(_decoded(name), []).append(_decoded(value))
    return form


def _decoded(text: bytes) -> str:
    # parse_qs decodes each run of ASCII separately, which is slow for text that alternates.
    return unquote_to_bytes(text).decode(errors="replace")
