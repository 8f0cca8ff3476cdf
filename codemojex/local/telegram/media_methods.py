"""Bot API methods that send and edit photos, documents and captions."""

from __future__ import annotations

from typing import Any

from codemojex.local.telegram import entities as marks
from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.files import Upload, file
from codemojex.local.telegram.message_methods import (
    EDITED_FIELDS,
    ENVELOPE_FIELDS,
    changed,
    envelope,
    formatted,
    own,
    reachable_chat,
    sent,
)
from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.parameters import Values, array, boolean, mapping, needed, only, string
from codemojex.local.telegram.refusals import bad_request, not_modelled
from codemojex.local.telegram.world import World

CAPTION_FIELDS = {
    "caption": string,
    "parse_mode": string,
    "caption_entities": array,
    "show_caption_above_media": boolean,
}
DOCUMENT_FIELDS = {
    **ENVELOPE_FIELDS,
    **CAPTION_FIELDS,
    "document": file,
    "disable_content_type_detection": boolean,
}
PHOTO_FIELDS = {**ENVELOPE_FIELDS, **CAPTION_FIELDS, "photo": file, "has_spoiler": boolean}
EDIT_CAPTION_FIELDS = {**EDITED_FIELDS, **CAPTION_FIELDS}
EDIT_MEDIA_FIELDS = {**EDITED_FIELDS, "media": mapping}


def message_caption(world: World, values: Values) -> Raw:
    """Return the caption fields of a media message, or an empty dict if the caption is blank.

    Raises:
        Refusal: 400: markup that cannot be parsed, or a caption beyond the limits.
    """
    found, entities = formatted(world, values, "caption", "caption_entities")
    if marks.is_blank(found):
        return {}
    if len(found) > marks.MAX_CAPTION:
        raise bad_request("message caption is too long")
    marks.check(found, entities)
    entities = marks.with_commands(found, entities)
    above = {"show_caption_above_media": True} if values.get("show_caption_above_media") else {}
    return {"caption": found, **({"caption_entities": entities} if entities else {}), **above}


def send_document(world: World, values: Values) -> Raw:
    return _send(world, values, "document")


def send_photo(world: World, values: Values) -> Raw:
    return _send(world, values, "photo")


def _send(world: World, values: Values, kind: str) -> Raw:
    if not values.get(kind):
        raise bad_request(f"there is no {kind} in the request")
    content = message_caption(world, values)
    chat = reachable_chat(world, values)
    _check_allowed(chat, kind)
    around = envelope(chat, values)
    return sent(world, chat, {**_media(world, kind, values), **content, **around}, values)


def _check_allowed(chat: Chat, kind: str) -> None:
    if chat.media_forbidden and not chat.bot.admin:
        raise bad_request(f"not enough rights to send {kind}s to the chat")


def edit_caption(world: World, values: Values) -> Raw | bool:
    content = message_caption(world, values)
    chat, message = own(world, values)
    media = {name: message.raw[name] for name in _MEDIA if name in message.raw}
    if not media:
        raise bad_request("there is no caption in the message to edit")
    return changed(world, chat, message, {**media, **content}, values)


def edit_media(world: World, values: Values) -> Raw | bool:
    """Replace a message's media and caption. A text message becomes a media message."""
    media = needed(values, "media")
    kind = media.get("type")
    if kind not in _INPUT:
        raise not_modelled(f'media of type "{kind}"')
    read: dict[str, Any] = {**CAPTION_FIELDS, **_INPUT[kind]}
    only(f"InputMedia of type {kind}", media, frozenset({"type", "media", *read}))
    given: Values = {name: read[name](name, value) for name, value in media.items() if name in read}
    given[kind] = file("media", media.get("media"))
    content = message_caption(world, given)
    chat, message = own(world, values)
    _check_allowed(chat, kind)
    return changed(world, chat, message, {**_media(world, kind, given), **content}, values)


_MEDIA = ("photo", "document", "has_media_spoiler")
_INPUT = {"photo": {"has_spoiler": boolean}, "document": {"disable_content_type_detection": boolean}}


def _media(world: World, kind: str, values: Values) -> Raw:
    given: Upload | str = values[kind]
    if kind == "document":
        return {"document": world.files.document(given)}
    hidden = {"has_media_spoiler": True} if values.get("has_spoiler") else {}
    return {"photo": world.files.photo(given), **hidden}
