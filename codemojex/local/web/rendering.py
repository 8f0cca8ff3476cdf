"""Render chats as JSON for the web client. The JSON has only what a Telegram client would see."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from codemojex.local.telegram import Group, LocalTelegram, Message, Person
from codemojex.local.telegram.message_methods import EFFECTS
from codemojex.local.telegram.model import Raw
from codemojex.texts.language import languages, native_name

_MAX_NAME_LENGTH = 64
_MAX_EXCERPT_LENGTH = 40
_MIGRATION_FIELDS = ("migrate_to_chat_id", "migrate_from_chat_id")


def clip_name(name: str) -> str:
    """Return the name trimmed and cut to Telegram's limit of 64 code points."""
    return name.strip()[:_MAX_NAME_LENGTH].strip()


def sender_name(raw: Raw) -> str:
    """Return the sender's display name."""
    chat = raw.get("sender_chat")
    if chat is not None:
        return str(chat.get("title", ""))
    sender = raw.get("from", {})
    return " ".join(str(sender[part]) for part in ("first_name", "last_name") if sender.get(part))


def service_text(raw: Raw) -> str | None:
    """Return the text of a service message, or None for an ordinary message."""
    sender = sender_name(raw)
    if "new_chat_members" in raw:
        names = ", ".join(sender_name({"from": member}) for member in raw["new_chat_members"])
        is_self_join = [member["id"] for member in raw["new_chat_members"]] == [raw.get("from", {}).get("id")]
        return f"{sender} joined the group" if is_self_join else f"{sender} added {names}"
    if "left_chat_member" in raw:
        departed_member = raw["left_chat_member"]
        is_self_leave = departed_member["id"] == raw.get("from", {}).get("id")
        return (
            f"{sender} left the group"
            if is_self_leave
            else f"{sender} removed {sender_name({'from': departed_member})}"
        )
    if "forum_topic_created" in raw:
        return f"{sender} opened the topic {raw['forum_topic_created'].get('name', '')}"
    if "pinned_message" in raw:
        return f"{sender} pinned {_excerpt(raw['pinned_message']) or 'a message'}"
    if "write_access_allowed" in raw:
        return "You allowed this bot to message you"
    if any(name in raw for name in _MIGRATION_FIELDS):
        return "The group became a supergroup"
    return None


def _excerpt(raw: Raw) -> str:
    """Return a message's first line, shortened and in quotes, or "" if it has no text."""
    line = Message(raw).text.partition("\n")[0]
    excerpt = line if len(line) <= _MAX_EXCERPT_LENGTH else f"{line[:_MAX_EXCERPT_LENGTH].rstrip()}…"
    return f"“{excerpt}”" if excerpt else ""


def forward_source(raw: Raw) -> str | None:
    """Return the name of a forwarded message's original sender, or None if it was not forwarded."""
    origin = raw.get("forward_origin")
    if origin is None:
        return None
    if "sender_user_name" in origin:
        return str(origin["sender_user_name"])
    if "sender_user" in origin:
        return sender_name({"from": origin["sender_user"]})
    return sender_name({"sender_chat": origin.get("chat") or origin.get("sender_chat") or {}})


MAX_SHOWN_MESSAGES = 400
"""The number of recent messages per chat that the page receives."""
_MAX_QUOTE_LENGTH = 160


@dataclass(frozen=True, slots=True)
class Symbols:
    """The game's emojis, for the page's palette.

    Attributes:
        names: the name of every symbol that may appear, for screen readers.
        keys: the symbols that the palette offers while the chat has no message with an emoji keyboard.
    """

    names: Mapping[str, str]
    keys: Sequence[str]


def render_state(telegram: LocalTelegram, symbols: Symbols) -> Raw:
    """Render the full state: the bot, the people and every chat with its recent messages."""
    bot, app_label = telegram.world.bot, telegram.world.menu_button(None).get("text")
    return {
        "bot": {"id": bot.id, "name": bot.first_name, "username": bot.username, "app": app_label},
        "people": [render_person(each) for each in telegram.people.values()],
        "chats": [
            *(render_private_chat(telegram, each) for each in telegram.people.values()),
            *(render_group(telegram, each) for each in telegram.groups.values()),
        ],
        "symbols": {"names": dict(symbols.names), "keys": list(symbols.keys)},
        "languages": [{"code": code, "name": native_name(code)} for code in languages()],
    }


def render_person(person: Person) -> Raw:
    """Render a person, with the bot's command menu and description in their language."""
    return {
        "id": person.id,
        "name": person.name,
        "language": person.user.language_code or "en",
        "commands": [{"name": name, "what": description} for name, description in person.commands],
        "description": person.description,
    }


def render_private_chat(telegram: LocalTelegram, person: Person) -> Raw:
    """Render a person's private chat, even if it does not exist yet.

    This must not create the chat, because the bot could then send messages before the person has pressed Start.
    """
    return {
        "id": person.id,
        "kind": "private",
        "title": telegram.world.bot.first_name,
        "members": [person.id],
        "pinned": [each.message_id for each in person.pinned],
        "messages": render_recent(telegram, person.messages),
    }


def render_group(telegram: LocalTelegram, group: Group) -> Raw:
    """Render a group, with the ids of its members."""
    return {
        "id": group.id,
        "kind": "group",
        "title": group.name,
        "members": _member_ids(group),
        "pinned": list(group.chat.pinned),
        "messages": render_recent(telegram, group.messages),
    }


def _member_ids(group: Group) -> list[int]:
    """Return the ids of a group's members: the owner first, then the others in the order they joined."""
    member_ids = [user for user, status in group.chat.members.items() if status.present]
    return sorted(member_ids, key=lambda user: user != group.owner.id)


def render_recent(telegram: LocalTelegram, messages: Sequence[Message]) -> list[Raw]:
    """Render a chat's most recent messages, oldest first."""
    return [render_message(telegram, each) for each in messages[-MAX_SHOWN_MESSAGES:]]


def render_message(telegram: LocalTelegram, message: Message) -> Raw:
    """Render one message."""
    raw = message.raw
    message_json: Raw = {
        "id": message.message_id,
        "date": int(raw["date"]),
        "from": message.sender_id,
        "name": sender_name(raw),
        "text": message.text,
        "entities": message.entities,
        "keyboard": [[_render_button(each) for each in row] for row in message.keyboard],
        "reactions": render_reactions(telegram, message),
        "edited": "edit_date" in raw,
    }
    extras: dict[str, Any] = {
        "service": service_text(raw),
        "forwarded": forward_source(raw),
        "via": raw["via_bot"]["first_name"] if "via_bot" in raw else None,
        "reply": _render_reply_quote(raw),
        "document": _render_document(telegram, raw),
        "photo": _render_photo(telegram, raw),
        "effect": EFFECTS.get(raw.get("effect_id", "")),
        "dice": raw.get("dice"),
    }
    return message_json | {name: value for name, value in extras.items() if value is not None}


def render_reactions(telegram: LocalTelegram, message: Message) -> list[Raw]:
    """Render a message's reactions: each emoji with the ids of the users who chose it."""
    chat = telegram.world.chats.get(message.chat_id)
    emojis_by_user = {} if chat is None else chat.reactions.get(message.message_id, {})
    users_by_emoji: dict[str, list[int]] = {}
    for user, emojis in emojis_by_user.items():
        for emoji in emojis:
            users_by_emoji.setdefault(emoji, []).append(user)
    return [{"emoji": emoji, "by": users} for emoji, users in users_by_emoji.items()]


def _render_button(button: Raw) -> Raw:
    button_json = {"label": button["text"]} | ({"style": button["style"]} if "style" in button else {})
    if "callback_data" in button:
        return button_json | {"data": button["callback_data"]}
    if "web_app" in button:
        return button_json | {"app": True}
    if "copy_text" in button:
        return button_json | {"copy": button["copy_text"]["text"]}
    if "switch_inline_query_current_chat" in button:
        return button_json | {"ask": button["switch_inline_query_current_chat"], "here": True}
    if "switch_inline_query" in button:
        return button_json | {"ask": button["switch_inline_query"]}
    return button_json | {"url": button["url"]}


def _render_reply_quote(raw: Raw) -> Raw | None:
    reply_target = raw.get("reply_to_message")
    if reply_target is None or "forum_topic_created" in reply_target:
        return None
    text = Message(reply_target).text or reply_target.get("document", {}).get("file_name", "")
    text = text or ("Picture" if "photo" in reply_target else "")
    return {
        "id": reply_target["message_id"],
        "name": sender_name(reply_target),
        "text": text[:_MAX_QUOTE_LENGTH],
    }


def _render_photo(telegram: LocalTelegram, raw: Raw) -> Raw | None:
    if "photo" not in raw:
        return None
    size = raw["photo"][-1]
    return {
        "id": size["file_id"],
        "width": size["width"],
        "height": size["height"],
        "here": size["file_id"] in telegram.world.files,
        "hidden": bool(raw.get("has_media_spoiler")),
    }


def _render_document(telegram: LocalTelegram, raw: Raw) -> Raw | None:
    document = raw.get("document")
    if document is None:
        return None
    return {
        "id": document["file_id"],
        "name": document["file_name"],
        "bytes": document["file_size"],
        "here": document["file_id"] in telegram.world.files,
    }
