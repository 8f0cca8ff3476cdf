"""Read and validate the JSON bodies of requests."""

from __future__ import annotations

from collections.abc import Collection
from typing import TypeVar

from aiohttp import web
from pydantic import BaseModel, ConfigDict, ValidationError

from codemojex.miniapp.errors import ApiError
from codemojex.net.http_listener import Budget, read_body
from codemojex.net.http_server import media_type

MAX_BYTES = 4 * 1024
TIMEOUT_S = 5.0


class Body(BaseModel):
    """The base class of request bodies. Types are not coerced, and unknown fields are errors."""

    model_config = ConfigDict(strict=True, extra="forbid", frozen=True)


_B = TypeVar("_B", bound=Body)


async def read_json(request: web.BaseRequest, budget: Budget) -> bytes:
    """Return the body of a request, which is empty if it has none.

    Raises:
        Refusal: the body is too large, too slow or incomplete.
        ApiError: the body is compressed, or its Content-Type is not JSON.
    """
    body = await read_body(request, budget)
    if body and (media_type(request) != "application/json" or "Content-Encoding" in request.headers):
        raise ApiError("unsupported_media_type", "the body must be uncompressed application/json")
    return body


def parse_body(body: bytes, model: type[_B]) -> _B:
    """Return ``body`` as an instance of ``model``. An empty body counts as an empty object.

    Raises:
        ApiError: the body is not JSON, or does not match the model.
    """
    try:
        return model.model_validate_json(body or b"{}")
    except ValidationError as error:
        first_error = error.errors(include_url=False, include_input=False)[0]
        location = ".".join(map(str, first_error["loc"]))[:64] or "body"
        raise ApiError("bad_request", f"{location}: {first_error['msg']}") from None


def check_choice(name: str, value: str | None, choices: Collection[str]) -> None:
    """Check an optional field or query parameter.

    Raises:
        ApiError: ``value`` is neither None nor one of ``choices``.
    """
    if value not in (None, *choices):
        raise ApiError("bad_request", f"{name} must be one of: {', '.join(choices)}")
