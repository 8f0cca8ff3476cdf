"""Validate the inline keyboards that a bot sends."""

from __future__ import annotations

from typing import Any
from urllib.parse import urlsplit

from codemojex.local.access import is_loopback
from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.parameters import check_fields
from codemojex.local.telegram.refusals import Refusal, bad_request, not_modelled

MAX_DATA_BYTES = 64
MAX_BUTTONS = 100
_MAX_COPY_TEXT_LENGTH = 256
_MAX_QUERY_LENGTH = 256
_SWITCH_INLINE_FIELDS = ("switch_inline_query", "switch_inline_query_current_chat")
_ACTION_FIELDS = frozenset({"callback_data", "url", *_SWITCH_INLINE_FIELDS, "copy_text", "web_app"})
_BUTTON_FIELDS = frozenset({"text", "style", "icon_custom_emoji_id", *_ACTION_FIELDS})
_UNSUPPORTED_MARKUP_FIELDS = ("keyboard", "remove_keyboard", "force_reply")


def inline_keyboard(markup: Any, *, private: bool) -> Raw | None:
    """Validate an inline keyboard and return it without empty rows, or None if it has no buttons.

    Args:
        private: whether the message goes to a private chat. `web_app` buttons are allowed only there.

    Raises:
        Refusal: 400: the markup is not an inline keyboard, or has a button that Telegram would reject.
    """
    if not isinstance(markup, dict):
        raise bad_request("object expected as reply markup")
    for field_name in _UNSUPPORTED_MARKUP_FIELDS:
        if field_name in markup:
            raise not_modelled(f'reply markup with "{field_name}"')
    rows = markup.get("inline_keyboard")
    if not isinstance(rows, list) or set(markup) != {"inline_keyboard"}:
        raise bad_request("can't parse inline keyboard markup JSON object")
    if not all(isinstance(row, list) for row in rows):
        raise bad_request('field "inline_keyboard" must be an Array of Arrays')
    keyboard = [[_validate_button(button) for button in row] for row in rows if row]
    if sum(map(len, keyboard)) > MAX_BUTTONS:
        raise bad_request("reply markup is too long")
    if not private and any("web_app" in button for row in keyboard for button in row):
        raise bad_request("BUTTON_TYPE_INVALID")
    return {"inline_keyboard": keyboard} if keyboard else None


def check_web_app(info: Any, button: str) -> None:
    """Validate a WebAppInfo object. Its URL must use HTTPS unless the host is a loopback address.

    Args:
        button: the kind of button, for the error message.
    """
    if not isinstance(info, dict) or not isinstance(info.get("url"), str):
        raise bad_request(f'can\'t parse {button}: Field "web_app" must be an Object with a "url"')
    url = check_fields("WebAppInfo", info, frozenset({"url"}))["url"]
    try:
        parts = urlsplit(url)
    except ValueError:
        parts = None
    if parts is None or not parts.hostname:
        raise bad_request(f"{button} Web App URL '{url}' is invalid: Wrong HTTP URL")
    if parts.scheme != "https" and not (parts.scheme == "http" and is_loopback(parts.hostname)):
        raise bad_request(f"{button} Web App URL '{url}' is invalid: Only HTTPS links are allowed")


def _validate_button(button: Any) -> Raw:
    if not isinstance(button, dict):
        raise _bad_button("InlineKeyboardButton must be an Object")
    if not button.keys() <= _BUTTON_FIELDS:
        raise not_modelled(f'inline buttons with "{min(button.keys() - _BUTTON_FIELDS)}"')
    text = button.get("text")
    if not isinstance(text, str) or not text.strip():
        raise _bad_button('Field "text" must be a non-empty String')
    actions = button.keys() & _ACTION_FIELDS
    if len(actions) != 1:
        raise _bad_button("Text buttons are unallowed in the inline keyboard")
    [action] = actions
    if action == "copy_text":
        _check_copy_text(button[action])
    elif action == "web_app":
        check_web_app(button[action], "inline keyboard button")
    else:
        _check_string_action(action, button[action])
    return dict(button)


def _check_string_action(action: str, value: Any) -> None:
    if not isinstance(value, str):
        raise _bad_button(f'Field "{action}" must be of type String')
    if action == "callback_data" and not 1 <= len(value.encode()) <= MAX_DATA_BYTES:
        raise bad_request("BUTTON_DATA_INVALID")
    if action == "url" and "://" not in value and "." not in value:
        raise bad_request(f"inline keyboard button URL '{value}' is invalid: Wrong HTTP URL")
    if action in _SWITCH_INLINE_FIELDS and len(value) > _MAX_QUERY_LENGTH:
        raise bad_request("BUTTON_DATA_INVALID")


def _check_copy_text(value: Any) -> None:
    if not isinstance(value, dict):
        raise _bad_button('Field "copy_text" must be of type Object')
    text = check_fields("CopyTextButton", value, frozenset({"text"})).get("text")
    if not isinstance(text, str) or not 1 <= len(text) <= _MAX_COPY_TEXT_LENGTH:
        raise bad_request("BUTTON_COPY_TEXT_INVALID")


def _bad_button(reason: str) -> Refusal:
    return bad_request(f"can't parse inline keyboard button: {reason}")
