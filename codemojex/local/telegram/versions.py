"""Imitate an older Bot API server, whose objects lack the fields that later versions added."""

from __future__ import annotations

from typing import Any

ApiVersion = tuple[int, int]

# Of the fields that the local Telegram writes, these are newer than Bot API 7.0, with the version that added each.
_ADDED_IN: dict[str, ApiVersion] = {
    "can_connect_to_business": (7, 2),
    "has_main_web_app": (7, 8),
    "accepted_gift_types": (9, 0),
    "gifts_from_channels": (9, 3),
    "has_topics_enabled": (9, 3),
    "can_edit_tag": (9, 5),
    "can_react_to_messages": (10, 0),
    "can_send_welcome_messages": (10, 3),
}


def as_sent_by(version: ApiVersion | None, value: Any) -> Any:
    """Return an update or a result as a server of this version sends it. None is the newest version."""
    if version is None or not isinstance(value, dict | list):
        return value
    if isinstance(value, list):
        return [as_sent_by(version, item) for item in value]
    return {
        name: as_sent_by(version, item)
        for name, item in value.items()
        if _ADDED_IN.get(name, version) <= version
    }
