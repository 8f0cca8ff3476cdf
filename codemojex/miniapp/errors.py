"""The API's errors: their reasons, their HTTP statuses and their JSON form."""

from __future__ import annotations

import math
from collections.abc import Mapping
from types import MappingProxyType

from aiohttp import web

from codemojex.game.refusals import GameRefused, GuessRefused, LeavesRace, TooFast, TooManyRequests
from codemojex.miniapp.responses import json_response
from codemojex.texts.api_errors import error_message, refusal_message
from codemojex.texts.language import Language


class ApiError(Exception):
    """A request that the API itself rejects, as opposed to one that the game refuses.

    Attributes:
        reason: a key of `STATUS_BY_REASON`.
        detail: the cause, in English, for the client's developer. It must not quote the launch data.
        headers: additional response headers.
        values: the variables of the player's message.
    """

    def __init__(
        self,
        reason: str,
        detail: str = "",
        headers: Mapping[str, str] | None = None,
        values: Mapping[str, str] | None = None,
    ) -> None:
        super().__init__(reason)
        self.reason = reason
        self.detail = detail
        self.headers = headers or {}
        self.values = values or {}


Rejection = ApiError | GuessRefused | GameRefused

_REASONS_BY_STATUS = {
    400: ("bad_request",),
    401: ("auth_missing", "auth_invalid", "auth_expired"),
    403: (
        "banned",
        "not_a_member",
        "member_unrecognized",
        "muted",
        "forgotten",
        "not_your_game",
        "opened_by_admins",
        "room_not_yours",
    ),
    404: ("not_found", "no_such_game", "no_such_room", "no_such_challenge", "no_such_group"),
    405: ("method_not_allowed",),
    408: ("request_timeout",),
    413: ("too_large",),
    415: ("unsupported_media_type",),
    422: (
        "empty",
        "not_six",
        "too_long",
        "unknown",
        "repeated",
        "already_tried",
        "key_reused",
        "not_on_keyboard",
        "bad_position",
        "pin_taken",
        "unknown_argument",
    ),
    429: ("too_much", "too_fast", "too_many_streams"),
    431: ("headers_too_large",),
    500: ("internal_error",),
    503: ("unavailable", "under_maintenance", "membership_unknown", "server_full"),
}

STATUS_BY_REASON: Mapping[str, int] = MappingProxyType(
    {reason: status for status, reasons in _REASONS_BY_STATUS.items() for reason in reasons}
)
"""The status for each reason. Any other refusal conflicts with the state of a game, and gets 409."""

_RETRY_AFTER_S = {
    "under_maintenance": 10,
    "membership_unknown": 5,
    "unavailable": 2,
    "server_full": 5,
    "too_many_streams": 5,
}


def error_object(error: Rejection, language: Language) -> dict[str, str | int]:
    """Return the JSON form of an error, with its message in ``language``."""
    if not isinstance(error, ApiError):
        race = {"game_id": error.game_id} if isinstance(error, LeavesRace) else {}
        return {"reason": error.reason, "message": refusal_message(language, error), **race}
    detail = {"detail": error.detail} if error.detail else {}
    return {
        "reason": error.reason,
        "message": error_message(language, error.reason, **error.values),
        **detail,
    }


def error_response(error: Rejection, language: Language) -> web.Response:
    """Return the response for an error."""
    status = STATUS_BY_REASON.get(error.reason, 409)
    response = json_response({"error": error_object(error, language)}, status)
    if status == 401:
        response.headers["WWW-Authenticate"] = "tma"
    elif status in (429, 503):
        response.headers["Retry-After"] = str(_retry_after_s(error))
    if isinstance(error, ApiError):
        response.headers.update(error.headers)
    return response


def _retry_after_s(error: Rejection) -> int:
    if isinstance(error, TooManyRequests):
        return max(1, math.ceil(error.wait_s))
    if isinstance(error, TooFast):
        return math.ceil(1 / error.per_second)
    return _RETRY_AFTER_S.get(error.reason, 1)
