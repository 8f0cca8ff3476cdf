"""Read and validate the JSON bodies of requests."""

from __future__ import annotations

import asyncio
from typing import TypeVar

from aiohttp import web
from aiohttp.http import HttpProcessingError
from pydantic import BaseModel, ConfigDict, ValidationError

from codemojex.miniapp.errors import ApiError

MAX_BYTES = 4 * 1024
TIMEOUT_S = 5.0


class Body(BaseModel):
    """The base class of request bodies. Types are not coerced, and unknown fields are errors."""

    model_config = ConfigDict(strict=True, extra="forbid", frozen=True)


_B = TypeVar("_B", bound=Body)


async def read_body(request: web.BaseRequest) -> bytes:
    """Return the body of a request, which is empty if it has none.

    Raises:
        ApiError: the body is too large, too slow, incomplete or not declared as JSON.
    """
    if not request.body_exists:
        return b""
    too_large = ApiError("too_large", f"the body must be at most {MAX_BYTES} bytes")
    if (request.content_length or 0) > MAX_BYTES:
        raise too_large
    body = b""
    try:
        async with asyncio.timeout(TIMEOUT_S):
            while len(body) <= MAX_BYTES and (chunk := await request.content.read(MAX_BYTES + 1)):
                body += chunk
    except TimeoutError:
        raise ApiError("request_timeout", f"the body must arrive within {TIMEOUT_S:g} seconds") from None
    except (HttpProcessingError, web.RequestPayloadError, OSError):
        raise ApiError("bad_request", "the body is incomplete or wrongly framed") from None
    if len(body) > MAX_BYTES:
        raise too_large
    if body and (request.content_type != "application/json" or "Content-Encoding" in request.headers):
        raise ApiError("unsupported_media_type", "the body must be uncompressed application/json")
    return body


def parse_body(body: bytes, model: type[_B]) -> _B:
    """Return ``body`` as an instance of ``model``. An empty body counts as an empty object.

    Raises:
        ApiError: it is not JSON, or does not match the model.
    """
    try:
        return model.model_validate_json(body or b"{}")
    except ValidationError as error:
        first = error.errors(include_url=False, include_input=False)[0]
        place = ".".join(map(str, first["loc"]))[:64] or "body"
        raise ApiError("bad_request", f"{place}: {first['msg']}") from None
