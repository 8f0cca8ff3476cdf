"""Bot API methods that send, edit and react to messages, and helpers that validate their parameters."""

from __future__ import annotations

import re
from typing import Any

from codemojex.local.telegram import entities as text_rules
from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.inline_keyboards import inline_keyboard
from codemojex.local.telegram.model import EventKind, Message, Raw
from codemojex.local.telegram.parameters import (
    Values,
    array,
    boolean,
    chat_id,
    check_fields,
    integer,
    json_value,
    mapping,
    required,
    string,
)
from codemojex.local.telegram.refusals import bad_request, forbidden, not_modelled
from codemojex.local.telegram.world import World

_SIMPLE_REACTIONS = (
    "👍👎❤🔥🥰👏😁🤔🤯😱🤬😢🎉🤩🤮💩🙏👌🕊🤡🥱🥴😍🐳🌚🌭💯🤣⚡🍌🏆💔🤨😐🍓🍾💋🖕😈😴😭🤓👻👀🎃🙈😇😨🤝✍🤗"
    "🫡🎅🎄☃💅🤪🗿🆒💘🙉🦄😘💊🙊😎👾🤷😡"
)
_ZWJ_REACTIONS = ("❤\u200d🔥", "👨\u200d💻", "🤷\u200d♂", "🤷\u200d♀")
ALLOWED_REACTIONS = frozenset((*_SIMPLE_REACTIONS, *_ZWJ_REACTIONS))
"""The emojis that Telegram accepts as reactions, without variation selectors."""

REACTION_FIELDS = {"chat_id": chat_id, "message_id": integer, "reaction": array, "is_big": boolean}


def set_reaction(world: World, values: Values) -> bool:
    """Set or remove the bot's reaction to a message."""
    chat = world.chat(required(values, "chat_id"))
    chat.check_reachable()
    message_id = required(values, "message_id")
    message = chat.messages.get(message_id)
    if message is None:
        raise bad_request("message to react not found")
    emojis = [_parse_reaction_emoji(reaction) for reaction in values.get("reaction", [])]
    if len(emojis) > 1:
        raise bad_request("REACTIONS_TOO_MANY")
    chat.reactions.setdefault(message_id, {})[world.bot.id] = emojis
    world.emit(EventKind.REACTION, chat, message, " ".join(emojis))
    return True


def is_allowed_reaction(emoji: str) -> bool:
    """Return whether the emoji is a valid reaction, with or without its variation selector."""
    return emoji.replace("\ufe0f", "") in ALLOWED_REACTIONS


def build_reaction_update(
    chat: Chat, message_id: int, user: Raw, date: int, emojis: tuple[list[str], list[str]]
) -> Raw:
    """Build the MessageReactionUpdated object. ``emojis`` holds the user's old and new reactions."""
    old_reactions, new_reactions = (
        [{"type": "emoji", "emoji": each} for each in reactions] for reactions in emojis
    )
    return {
        "chat": chat.raw,
        "message_id": message_id,
        "user": user,
        "date": date,
        "old_reaction": old_reactions,
        "new_reaction": new_reactions,
    }


def _parse_reaction_emoji(reaction: Any) -> str:
    if not isinstance(reaction, dict):
        raise bad_request("can't parse reaction types JSON object")
    kind = reaction.get("type")
    if kind in ("custom_emoji", "paid"):
        raise not_modelled(f'reactions of type "{kind}"')
    if kind != "emoji":
        raise bad_request("invalid reaction type specified")
    check_fields("ReactionType", reaction, frozenset({"type", "emoji"}))
    emoji = reaction.get("emoji")
    if not isinstance(emoji, str) or not is_allowed_reaction(emoji):
        raise bad_request("REACTION_INVALID")
    return emoji.replace("\ufe0f", "")


def thread_fields(chat: Chat, thread_id: int | None, reply_target: Message | None) -> Raw:
    """Return the fields that put a message in a topic, make it a reply, or both.

    A message in a topic that is not a reply appears as a reply to the topic's opening message. In a supergroup, a reply
    outside any topic also has a ``message_thread_id``, which identifies its reply thread. Such a reply has no
    ``is_topic_message`` field, and the bot cannot send messages to that thread id.
    """
    if thread_id is None and reply_target is not None:
        thread_id = reply_target.thread_id
    if thread_id is not None:
        parent = reply_target or chat.topics[thread_id].opening
        return {
            "message_thread_id": thread_id,
            "is_topic_message": True,
            "reply_to_message": parent.flat(),
        }
    if reply_target is None:
        return {}
    fields: Raw = {"reply_to_message": reply_target.flat()}
    if chat.kind == "supergroup":
        fields["message_thread_id"] = reply_target.raw.get("message_thread_id", reply_target.message_id)
    return fields


def check_thread(chat: Chat, thread_id: int) -> None:
    """Check that the bot may write in this topic. The General topic has no thread id.

    Raises:
        Refusal: 400: there is no such topic, or it is closed and the bot is not an admin.
    """
    topic = chat.topics.get(thread_id)
    if topic is None:
        raise bad_request("message thread not found")
    if topic.closed and not chat.bot.admin:
        raise bad_request("TOPIC_CLOSED")


_REPLY_FIELDS = frozenset({"message_id", "chat_id", "allow_sending_without_reply"})
_PREVIEW_FIELDS = frozenset(
    {"is_disabled", "url", "prefer_small_media", "prefer_large_media", "show_above_text"}
)

TEXT_FIELDS = {
    "text": string,
    "parse_mode": string,
    "entities": array,
    "link_preview_options": mapping,
    "reply_markup": json_value,
}
ENVELOPE_FIELDS = {
    "chat_id": chat_id,
    "message_thread_id": integer,
    "disable_notification": boolean,
    "protect_content": boolean,
    "reply_parameters": mapping,
    "reply_markup": json_value,
    "message_effect_id": string,
}


def message_text(world: World, values: Values) -> Raw:
    """Parse and validate a message's text, and return it with its entities and link preview options.

    Raises:
        Refusal: 400: the markup cannot be parsed, or the text exceeds Telegram's limits.
    """
    text, entities = parse_formatted(world, values, "text", "entities")
    text_rules.check_limits(text, entities)
    entities = text_rules.add_command_entities(text, entities)
    content: Raw = {"text": text}
    if entities:
        content["entities"] = entities
    if "link_preview_options" in values:
        content["link_preview_options"] = check_fields(
            "link_preview_options", values["link_preview_options"], _PREVIEW_FIELDS
        )
    return content


def reply_markup(chat: Chat, values: Values) -> Raw | None:
    """Return the request's validated inline keyboard, or None if it has none."""
    if "reply_markup" not in values:
        return None
    is_private = chat.kind == "private" and "inline_message_id" not in values
    return inline_keyboard(values["reply_markup"], private=is_private)


def reachable_chat(world: World, values: Values) -> Chat:
    """Return the request's target chat, or raise `Refusal` if the bot may not write there."""
    target_id = required(values, "chat_id")
    if target_id not in world.chats and world.knows_user(target_id):
        raise forbidden("bot can't initiate conversation with a user")
    chat = world.chat(target_id)
    chat.check_writable()
    if values.get("message_thread_id"):
        check_thread(chat, values["message_thread_id"])
    return chat


def build_envelope_fields(chat: Chat, values: Values) -> Raw:
    """Return a new message's fields other than its content: keyboard, protection, effect, reply and topic."""
    fields: Raw = {}
    if values.get("message_effect_id"):
        fields["effect_id"] = _validate_effect(chat, values["message_effect_id"])
    keyboard = reply_markup(chat, values)
    if keyboard is not None:
        fields["reply_markup"] = keyboard
    if values.get("protect_content"):
        fields["has_protected_content"] = True
    reply_target = _reply_target(chat, values.get("reply_parameters"))
    return fields | thread_fields(chat, values.get("message_thread_id") or None, reply_target)


def parse_formatted(world: World, values: Values, name: str, entities_field: str) -> tuple[str, list[Raw]]:
    """Return the text in the parameter ``name`` and its entities, parsed from markup or passed explicitly."""
    text: str = values.get(name, "")
    entities: list[Raw] = []
    mode = values.get("parse_mode", "")
    if mode.lower() == "html":
        text, entities = text_rules.parse_html(text, lambda user: _known_user(world, user))
    elif mode.lower() in ("markdown", "markdownv2"):
        raise not_modelled(f'parse_mode "{mode}"')
    elif mode:
        raise bad_request("unsupported parse_mode")
    elif entities_field in values:
        entities = text_rules.validate_entities(text, values[entities_field])
    return text_rules.clean(text, entities)


EFFECTS = {
    "5104841245755180586": "🔥",
    "5107584321108051014": "👍",
    "5104858069142078462": "👎",
    "5159385139981059251": "❤",
    "5046509860389126442": "🎉",
    "5046589136895476101": "💩",
}
"""The message effects that any bot may use, by id."""


def _validate_effect(chat: Chat, effect: str) -> str:
    if chat.kind != "private":
        raise bad_request("can't use message effects in the chat")
    if effect not in EFFECTS:
        raise bad_request("EFFECT_ID_INVALID")
    return effect


def _known_user(world: World, user_id: int) -> Raw | None:
    user = world.users.get(user_id)
    return None if user is None else user.raw()


def _reply_target(chat: Chat, parameters: Values | None) -> Message | None:
    if parameters is None:
        return None
    check_fields("reply_parameters", parameters, _REPLY_FIELDS)
    reply_chat_id = parameters.get("chat_id", chat.id)
    if str(reply_chat_id) != str(chat.id):
        raise not_modelled("replies to another chat")
    message = chat.messages.get(integer("message_id", parameters.get("message_id", 0)))
    if message is None:
        if parameters.get("allow_sending_without_reply"):
            return None
        raise bad_request("message to be replied not found")
    return message


_CHAT_ACTIONS = frozenset(
    [
        "typing",
        "upload_photo",
        "record_video",
        "upload_video",
        "record_voice",
        "upload_voice",
        "upload_document",
        "choose_sticker",
        "find_location",
        "record_video_note",
        "upload_video_note",
    ]
)
_NOT_MODIFIED_ERROR = (
    "message is not modified: specified new message content and reply markup are exactly the same"
    " as a current content and reply markup of the message"
)

SEND_FIELDS = {**TEXT_FIELDS, **ENVELOPE_FIELDS}
EDIT_MARKUP_FIELDS = {
    "chat_id": chat_id,
    "message_id": integer,
    "inline_message_id": string,
    "reply_markup": json_value,
}
EDIT_TEXT_FIELDS = {**TEXT_FIELDS, **EDIT_MARKUP_FIELDS}
ACTION_FIELDS = {"chat_id": chat_id, "message_thread_id": integer, "action": string}


def send_message(world: World, values: Values) -> Raw:
    content = message_text(world, values)
    chat = reachable_chat(world, values)
    return post_as_bot(world, chat, {**content, **build_envelope_fields(chat, values)}, values)


def edit_text(world: World, values: Values) -> Raw | bool:
    content = message_text(world, values)
    chat, message = editable_message(world, values)
    if "text" not in message.raw:
        raise bad_request("there is no text in the message to edit")
    return apply_edit(world, chat, message, content, values)


def edit_markup(world: World, values: Values) -> Raw | bool:
    chat, message = editable_message(world, values)
    content = {name: message.raw[name] for name in CONTENT_FIELDS if name in message.raw}
    return apply_edit(world, chat, message, content, values)


def chat_action(world: World, values: Values) -> bool:
    chat = reachable_chat(world, values)
    action = required(values, "action")
    if action not in _CHAT_ACTIONS:
        raise bad_request("wrong parameter action in request")
    world.emit(EventKind.ACTION, chat, detail=action)
    return True


def post_as_bot(world: World, chat: Chat, content: Raw, values: Values) -> Raw:
    """Post a message from the bot, emit its event and return the Message object."""
    sender = world.bot_raw
    if chat.kind == "channel":
        message = world.post(chat, None, {"sender_chat": chat.raw, **content})
    else:
        message = world.post(chat, sender, content)
    world.emit(EventKind.MESSAGE, chat, message, flag=bool(values.get("disable_notification")))
    return message.raw


def editable_message(world: World, values: Values) -> tuple[Chat, Message]:
    """Return the chat and the message to edit. The message must have been sent by the bot or via its inline mode."""
    if "inline_message_id" in values:
        return _inline_message(world, values["inline_message_id"])
    chat = reachable_chat(world, values)
    message = chat.messages.get(required(values, "message_id"))
    if message is None:
        raise bad_request("message to edit not found")
    if chat.kind != "channel" and message.sender_id != world.bot.id:
        raise bad_request("message can't be edited")
    return chat, message


_INLINE_ID_PATTERN = re.compile(r"inline_(-?\d+)_(\d+)")


def inline_id(message: Message) -> str:
    """Return the ``inline_message_id`` of a message sent via the bot."""
    return f"inline_{message.chat_id}_{message.message_id}"


def _inline_message(world: World, inline_message_id: str) -> tuple[Chat, Message]:
    match = _INLINE_ID_PATTERN.fullmatch(inline_message_id)
    chat = None if match is None else world.chats.get(int(match[1]))
    message = None if match is None or chat is None else chat.messages.get(int(match[2]))
    if chat is None or message is None or "via_bot" not in message.raw:
        raise bad_request("MESSAGE_ID_INVALID")
    return chat, message


def apply_edit(world: World, chat: Chat, message: Message, content: Raw, values: Values) -> Raw | bool:
    """Replace a message's content and keyboard. Return the edited message, or True for an inline message.

    Raises:
        Refusal: 400: neither the content nor the keyboard would change.
    """
    markup = reply_markup(chat, values)
    new_fields = content if markup is None else {**content, "reply_markup": markup}
    names = (*CONTENT_FIELDS, "reply_markup")
    if all(message.raw.get(name) == new_fields.get(name) for name in names):
        raise bad_request(_NOT_MODIFIED_ERROR)
    unchanged_fields = {
        name: value for name, value in message.raw.items() if name not in (*names, "link_preview_options")
    }
    edited_message = world.keep(chat, Message({**unchanged_fields, **new_fields, "edit_date": world.now()}))
    world.emit(EventKind.EDITED, chat, edited_message)
    return True if "inline_message_id" in values else edited_message.raw


CONTENT_FIELDS = (
    "text",
    "entities",
    "dice",
    "photo",
    "has_media_spoiler",
    "document",
    "sticker",
    "caption",
    "caption_entities",
    "show_caption_above_media",
)
"""The fields that make up a message's content."""


def forwarded_content(message: Message, *, hidden: bool) -> Raw:
    """Return the content and origin of a forwarded message. If ``hidden``, the origin has only the author's name."""
    raw = message.raw
    if "forward_origin" in raw:
        origin: Raw = raw["forward_origin"]
    elif "sender_chat" in raw:
        chat, kind = raw["sender_chat"], raw["sender_chat"]["type"]
        source = (
            {"chat": chat, "message_id": message.message_id} if kind == "channel" else {"sender_chat": chat}
        )
        origin = {"type": "channel" if kind == "channel" else "chat", "date": raw["date"], **source}
    elif hidden:
        origin = {"type": "hidden_user", "date": raw["date"], "sender_user_name": raw["from"]["first_name"]}
    else:
        origin = {"type": "user", "date": raw["date"], "sender_user": raw["from"]}
    return {**{name: raw[name] for name in CONTENT_FIELDS if name in raw}, "forward_origin": origin}
