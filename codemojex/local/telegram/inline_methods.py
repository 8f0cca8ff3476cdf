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
    integer,
    mapping,
    needed,
    only,
    string,
)
from codemojex.local.telegram.refusals import bad_request, not_modelled
from codemojex.local.telegram.world import World

_MOST_RESULTS = 50
_LONGEST_ID = 64
_LONGEST_OFFSET = 64
_CACHE_S = 300
_PREPARED_S = 86_400
_CHAT_TYPES = ("user", "bot", "group", "channel")
_START = re.compile(r"[A-Za-z0-9_-]{1,64}")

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
_TEXT = {name: reader for name, reader in TEXT_FIELDS.items() if name not in ("reply_markup", "text")}
_TEXT["message_text"] = string
_ANY: dict[str, Reader] = {
    "id": string,
    "type": string,
    "title": string,
    "description": string,
    "reply_markup": mapping,
    "input_message_content": mapping,
}
_ARTICLE: dict[str, Reader] = {
    **_ANY,
    "url": string,
    "thumbnail_url": string,
    "thumbnail_width": integer,
    "thumbnail_height": integer,
}
_PHOTO: dict[str, Reader] = {**_ANY, **CAPTION_FIELDS, "photo_file_id": string}


def answer_inline(world: World, values: Values) -> bool:
    given = needed(values, "results")
    if len(given) > _MOST_RESULTS:
        raise bad_request("RESULTS_TOO_MUCH")
    results = [_result(world, each) for each in given]
    if len({result.id for result in results}) < len(results):
        raise bad_request("RESULT_ID_DUPLICATE")
    if len(values.get("next_offset", "").encode()) > _LONGEST_OFFSET:
        raise bad_request("NEXT_OFFSET_INVALID")
    world.inline.answer(
        needed(values, "inline_query_id"),
        results,
        cache_s=values.get("cache_time", _CACHE_S),
        personal=values.get("is_personal", False),
        next_offset=values.get("next_offset", ""),
        button=_button(values["button"]) if "button" in values else None,
    )
    return True


def save_prepared(world: World, values: Values) -> Raw:
    """Store a message that the user can send with a Mini App's `shareMessage`."""
    user_id, result = needed(values, "user_id"), _result(world, needed(values, "result"))
    if user_id not in world.users:
        raise bad_request("user not found")
    chat_types = frozenset(kind for kind in _CHAT_TYPES if values.get(f"allow_{kind}_chats"))
    if not chat_types:
        raise bad_request("at least one chat type must be allowed")
    identity, expires_at = secrets.token_urlsafe(12), world.now() + _PREPARED_S
    world.prepared[identity] = PreparedMessage(user_id, result, chat_types, expires_at)
    return {"id": identity, "expiration_date": expires_at}


def _button(button: Values) -> tuple[str, str]:
    if "web_app" in button:
        raise not_modelled('inline results buttons with "web_app"')
    found = only("InlineQueryResultsButton", button, frozenset({"text", "start_parameter"}))
    text, start = found.get("text"), found.get("start_parameter")
    if not isinstance(text, str) or not text.strip():
        raise bad_request("can't parse inline query results button: text must be non-empty")
    if not isinstance(start, str) or not _START.fullmatch(start):
        raise bad_request("START_PARAM_INVALID")
    return text, start


def _result(world: World, given: Any) -> InlineResult:
    if not isinstance(given, dict):
        raise bad_request("can't parse inline query result: expected an Object")
    kind = given.get("type")
    if kind not in ("article", "photo") or "photo_url" in given:
        raise not_modelled(f'inline results of type "{kind}"' + (" by URL" if kind == "photo" else ""))
    fields = _ARTICLE if kind == "article" else _PHOTO
    only(f"InlineQueryResult of type {kind}", given, frozenset(fields))
    found = {name: fields[name](name, value) for name, value in given.items()}
    identity = found.get("id", "")
    if not 1 <= len(identity.encode()) <= _LONGEST_ID:
        raise bad_request("RESULT_ID_INVALID")
    if kind == "article" and not found.get("title", "").strip():
        raise bad_request("ARTICLE_TITLE_EMPTY")
    content = _content(world, found)
    keyboard = inline_keyboard(found["reply_markup"], private=False) if "reply_markup" in found else None
    if keyboard is not None:
        content["reply_markup"] = keyboard
    return InlineResult(identity, found.get("title", ""), found.get("description", ""), content)


def _content(world: World, found: Values) -> Raw:
    """Return the content of the message that is sent when the result is chosen."""
    if "input_message_content" in found:
        said = only("InputTextMessageContent", found["input_message_content"], frozenset(_TEXT))
        read = {name: _TEXT[name](name, value) for name, value in said.items()}
        return message_text(world, {**read, "text": read.get("message_text", "")})
    if found["type"] == "article":
        raise bad_request("input message content is not specified")
    return {"photo": world.files.photo(needed(found, "photo_file_id")), **message_caption(world, found)}
