"""Bot API methods that send and edit photos, documents and captions."""

from __future__ import annotations

from typing import Any

from codemojex.local.telegram import entities as text_rules
from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.files import Upload, file
from codemojex.local.telegram.message_methods import (
    EDIT_MARKUP_FIELDS,
    ENVELOPE_FIELDS,
    apply_edit,
    build_envelope_fields,
    editable_message,
    parse_formatted,
    post_as_bot,
    reachable_chat,
)
from codemojex.local.telegram.model import Raw
from codemojex.local.telegram.parameters import (
    Values,
    array,
    boolean,
    check_fields,
    mapping,
    required,
    string,
)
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
EDIT_CAPTION_FIELDS = {**EDIT_MARKUP_FIELDS, **CAPTION_FIELDS}
EDIT_MEDIA_FIELDS = {**EDIT_MARKUP_FIELDS, "media": mapping}


def message_caption(world: World, values: Values) -> Raw:
    """Return the caption fields of a media message, or an empty dict if the caption is blank.

    Raises:
        Refusal: 400: the markup cannot be parsed, or the caption exceeds Telegram's limits.
    """
    caption, entities = parse_formatted(world, values, "caption", "caption_entities")
    if text_rules.is_blank(caption):
        return {}
    if len(caption) > text_rules.MAX_CAPTION_LENGTH:
        raise bad_request("message caption is too long")
    text_rules.check_limits(caption, entities)
    entities = text_rules.add_command_entities(caption, entities)
    position_fields = {"show_caption_above_media": True} if values.get("show_caption_above_media") else {}
    return {"caption": caption, **({"caption_entities": entities} if entities else {}), **position_fields}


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
    envelope_fields = build_envelope_fields(chat, values)
    return post_as_bot(
        world, chat, {**_build_media_fields(world, kind, values), **content, **envelope_fields}, values
    )


def _check_allowed(chat: Chat, kind: str) -> None:
    if chat.media_forbidden and not chat.bot.admin:
        raise bad_request(f"not enough rights to send {kind}s to the chat")


def edit_caption(world: World, values: Values) -> Raw | bool:
    content = message_caption(world, values)
    chat, message = editable_message(world, values)
    media = {name: message.raw[name] for name in _MEDIA_FIELDS if name in message.raw}
    if not media:
        raise bad_request("there is no caption in the message to edit")
    return apply_edit(world, chat, message, {**media, **content}, values)


def edit_media(world: World, values: Values) -> Raw | bool:
    """Replace a message's media and caption. A text message becomes a media message."""
    media = required(values, "media")
    kind = media.get("type")
    if kind not in _INPUT_MEDIA_FIELDS:
        raise not_modelled(f'media of type "{kind}"')
    readers: dict[str, Any] = {**CAPTION_FIELDS, **_INPUT_MEDIA_FIELDS[kind]}
    check_fields(f"InputMedia of type {kind}", media, frozenset({"type", "media", *readers}))
    media_values: Values = {
        name: readers[name](name, value) for name, value in media.items() if name in readers
    }
    media_values[kind] = file("media", media.get("media"))
    content = message_caption(world, media_values)
    chat, message = editable_message(world, values)
    _check_allowed(chat, kind)
    return apply_edit(
        world, chat, message, {**_build_media_fields(world, kind, media_values), **content}, values
    )


_MEDIA_FIELDS = ("photo", "document", "has_media_spoiler")
_INPUT_MEDIA_FIELDS = {
    "photo": {"has_spoiler": boolean},
    "document": {"disable_content_type_detection": boolean},
}


def _build_media_fields(world: World, kind: str, values: Values) -> Raw:
    source: Upload | str = values[kind]
    if kind == "document":
        return {"document": world.files.document(source)}
    spoiler_fields = {"has_media_spoiler": True} if values.get("has_spoiler") else {}
    return {"photo": world.files.photo(source), **spoiler_fields}
