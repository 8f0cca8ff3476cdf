"""The reasons why a notice is dropped, and which of them are ordinary.

Telegram has no codes for these errors, so they are recognized by a phrase of their description.
"""

from __future__ import annotations

from codemojex.play.privacy.forget import ERASURE_REASON

UNREACHABLE = "unreachable"
DROPPED_BY_OPERATOR = "dropped by an operator"

TOPIC_UNAVAILABLE_ERRORS = ("topic_closed", "topic_deleted", "topic_id_invalid", "message thread not found")
TARGET_MISSING_ERRORS = (
    *TOPIC_UNAVAILABLE_ERRORS,  # the card is then sent again outside the topic
    "message to edit not found",
    "message can't be edited",
    "message_id_invalid",
)
_CHAT_CLOSED_ERRORS = ("blocked by the user", "user is deactivated", "can't initiate conversation")


def is_ordinary(failure: str) -> bool:
    """Return whether a reply to a private message was dropped because of what its player or an operator did.

    "Chat not found" is not ordinary here, because the chat has just sent a message.
    """
    return failure in (UNREACHABLE, DROPPED_BY_OPERATOR, ERASURE_REASON) or any(
        phrase in failure.lower() for phrase in (*_CHAT_CLOSED_ERRORS, *TARGET_MISSING_ERRORS)
    )
