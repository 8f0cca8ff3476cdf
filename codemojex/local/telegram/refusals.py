"""Bot API errors in Telegram's wording, and the error for an action that no client could perform."""

from __future__ import annotations

from http import HTTPStatus
from typing import Any

POLL_CONFLICT_DESCRIPTION = (
    "Conflict: terminated by other getUpdates request; make sure that only one bot instance is running"
)

WEBHOOK_SET_DESCRIPTION = "Conflict: terminated by setWebhook request"
WEBHOOK_ACTIVE_DESCRIPTION = (
    "Conflict: can't use getUpdates method while webhook is active;"
    " use deleteWebhook to delete the webhook first"
)


class Refusal(Exception):
    """A Bot API error: the status, description and parameters of an ``ok: false`` response."""

    def __init__(self, status: int, description: str, parameters: dict[str, Any] | None = None) -> None:
        super().__init__(description)
        self.status = status
        self.description = description
        self.parameters = parameters


class CannotDo(ValueError):
    """A simulated person attempted something that no Telegram client allows."""


def bad_request(description: str) -> Refusal:
    return Refusal(400, f"Bad Request: {description}")


def not_modelled(feature: str) -> Refusal:
    """Return the error for a feature that Telegram may accept but that is not simulated."""
    return Refusal(400, f"Bad Request: the local Telegram does not model {feature}")


def forbidden(description: str) -> Refusal:
    return Refusal(403, f"Forbidden: {description}")


def too_many_requests(retry_after_s: int) -> Refusal:
    text = f"Too Many Requests: retry after {retry_after_s}"
    return Refusal(429, text, {"retry_after": retry_after_s})


def chat_migrated_error(to_chat_id: int) -> Refusal:
    text = "Bad Request: group chat was upgraded to a supergroup chat"
    return Refusal(400, text, {"migrate_to_chat_id": to_chat_id})


_DEFAULT_DESCRIPTIONS = {
    400: "Bad Request: chat not found",
    401: "Unauthorized",
    403: "Forbidden: bot was blocked by the user",
    404: "Not Found",
    409: POLL_CONFLICT_DESCRIPTION,
}


def default_description(status: int) -> str:
    """Return the description that Telegram most often sends with ``status``."""
    return _DEFAULT_DESCRIPTIONS.get(status) or HTTPStatus(status).phrase
