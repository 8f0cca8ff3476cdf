"""The Bot API methods answerInlineQuery and savePreparedInlineMessage, and validation of inline results."""

from __future__ import annotations

import re
import secrets
from typing import Any

from codemojex.local.telegram.inline import InlineResult, PreparedMessage
from codemojex.local.telegram.inline_keyboards import inline_keyboard
from codemojex.local.telegram.media_methods import CAPTION_FIELDS, message_caption
from codemojex.local.telegram.message_methods import (
    TEXT_FIELDS,
    message_text,
)
from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.parameters import (
    Reader,
    Values,
    array,
    boolean,
    check_fields,
    integer,
    mapping,
    required,
    string,
)
from codemojex.local.telegram.refusals import bad_request, not_modelled
from codemojex.local.telegram.world import World

_MAX_RESULTS = 50
_MAX_ID_BYTES = 64
_MAX_OFFSET_BYTES = 64
_DEFAULT_CACHE_TTL_S = 300
_PREPARED_TTL_S = 86_400
_CHAT_TYPES = ("user", "bot", "group", "channel")
_START_PARAMETER_PATTERN = re.compile(r"[A-Za-z0-9_-]{1,64}")

ANSWER_FIELDS = {
    "inline_query_id": string,
    "results": array,
    "cache_time": integer,
    "is_personal": boolean,
    "next_offset": string,
    "button": mapping,
}
PREPARE_FIELDS: dict[str, Reader] = {
    "user_id": integer,
    "result": mapping,
    **{f"allow_{kind}_chats": boolean for kind in _CHAT_TYPES},
}
_TEXT_CONTENT_FIELDS = {
    name: reader for name, reader in TEXT_FIELDS.items() if name not in ("reply_markup", "text")
}
_TEXT_CONTENT_FIELDS["message_text"] = string
_COMMON_FIELDS: dict[str, Reader] = {
    "id": string,
    "type": string,
    "title": string,
    "description": string,
    "reply_markup": mapping,
    "input_message_content": mapping,
}
_ARTICLE_FIELDS: dict[str, Reader] = {
    **_COMMON_FIELDS,
    "url": string,
    "thumbnail_url": string,
    "thumbnail_width": integer,
    "thumbnail_height": integer,
}
_PHOTO_FIELDS: dict[str, Reader] = {**_COMMON_FIELDS, **CAPTION_FIELDS, "photo_file_id": string}


def answer_inline(world: World, values: Values) -> bool:
    raw_results = required(values, "results")
    if len(raw_results) > _MAX_RESULTS:
        raise bad_request("RESULTS_TOO_MUCH")
    results = [_parse_result(world, each) for each in raw_results]
    if len({result.id for result in results}) < len(results):
        raise bad_request("RESULT_ID_DUPLICATE")
    if len(values.get("next_offset", "").encode()) > _MAX_OFFSET_BYTES:
        raise bad_request("NEXT_OFFSET_INVALID")
    world.inline.answer(
        required(values, "inline_query_id"),
        results,
        cache_s=values.get("cache_time", _DEFAULT_CACHE_TTL_S),
        personal=values.get("is_personal", False),
        next_offset=values.get("next_offset", ""),
        button=_parse_button(values["button"]) if "button" in values else None,
    )
    return True


def save_prepared(world: World, values: Values) -> Raw:
    """Store a message that the user can send with a Mini App's `shareMessage`."""
    user_id, result = required(values, "user_id"), _parse_result(world, required(values, "result"))
    if user_id not in world.users:
        raise bad_request("user not found")
    chat_types = frozenset(kind for kind in _CHAT_TYPES if values.get(f"allow_{kind}_chats"))
    if not chat_types:
        raise bad_request("at least one chat type must be allowed")
    prepared_id, expires_at = secrets.token_urlsafe(12), world.now() + _PREPARED_TTL_S
    world.prepared[prepared_id] = PreparedMessage(user_id, result, chat_types, expires_at)
    return {"id": prepared_id, "expiration_date": expires_at}


def _parse_button(button: Values) -> tuple[str, str]:
    if "web_app" in button:
        raise not_modelled('inline results buttons with "web_app"')
    values = check_fields("InlineQueryResultsButton", button, frozenset({"text", "start_parameter"}))
    text, start_parameter = values.get("text"), values.get("start_parameter")
    if not isinstance(text, str) or not text.strip():
        raise bad_request("can't parse inline query results button: text must be non-empty")
    if not isinstance(start_parameter, str) or not _START_PARAMETER_PATTERN.fullmatch(start_parameter):
        raise bad_request("START_PARAM_INVALID")
    return text, start_parameter


def _parse_result(world: World, raw: Any) -> InlineResult:
    if not isinstance(raw, dict):
        raise bad_request("can't parse inline query result: expected an Object")
    kind = raw.get("type")
    if kind not in ("article", "photo") or "photo_url" in raw:
        raise not_modelled(f'inline results of type "{kind}"' + (" by URL" if kind == "photo" else ""))
    fields = _ARTICLE_FIELDS if kind == "article" else _PHOTO_FIELDS
    check_fields(f"InlineQueryResult of type {kind}", raw, frozenset(fields))
    values = {name: fields[name](name, value) for name, value in raw.items()}
    result_id = values.get("id", "")
    if not 1 <= len(result_id.encode()) <= _MAX_ID_BYTES:
        raise bad_request("RESULT_ID_INVALID")
    if kind == "article" and not values.get("title", "").strip():
        raise bad_request("ARTICLE_TITLE_EMPTY")
    content = _parse_result_content(world, values)
    keyboard = inline_keyboard(values["reply_markup"], private=False) if "reply_markup" in values else None
    if keyboard is not None:
        content["reply_markup"] = keyboard
    return InlineResult(result_id, values.get("title", ""), values.get("description", ""), content)


def _parse_result_content(world: World, values: Values) -> Raw:
    """Return the content of the message that is sent when the result is chosen."""
    if "input_message_content" in values:
        raw_content = check_fields(
            "InputTextMessageContent", values["input_message_content"], frozenset(_TEXT_CONTENT_FIELDS)
        )
        content_values = {
            name: _TEXT_CONTENT_FIELDS[name](name, value) for name, value in raw_content.items()
        }
        return message_text(world, {**content_values, "text": content_values.get("message_text", "")})
    if values["type"] == "article":
        raise bad_request("input message content is not specified")
    return {"photo": world.files.photo(required(values, "photo_file_id")), **message_caption(world, values)}
