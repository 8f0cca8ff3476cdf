"""Render chats as JSON for the web client. It gets only what a Telegram client would see."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from codemojex.local.telegram import Group, LocalTelegram, Message, Person
from codemojex.local.telegram.message_methods import EFFECTS
from codemojex.local.telegram.model import Raw

_LONGEST_NAME = 64
_LONGEST_TITLE = 40
_MIGRATED = ("migrate_to_chat_id", "migrate_from_chat_id")


def clipped(name: str) -> str:
    """Return the name trimmed and cut to Telegram's limit of 64 code points."""
    return name.strip()[:_LONGEST_NAME].strip()


def author(raw: Raw) -> str:
    """Return the sender's display name."""
    chat = raw.get("sender_chat")
    if chat is not None:
        return str(chat.get("title", ""))
    sender = raw.get("from", {})
    return " ".join(str(sender[part]) for part in ("first_name", "last_name") if sender.get(part))


def service(raw: Raw) -> str | None:
    """Return the text of a service message, or None for an ordinary message."""
    who = author(raw)
    if "new_chat_members" in raw:
        names = ", ".join(author({"from": member}) for member in raw["new_chat_members"])
        alone = [member["id"] for member in raw["new_chat_members"]] == [raw.get("from", {}).get("id")]
        return f"{who} joined the group" if alone else f"{who} added {names}"
    if "left_chat_member" in raw:
        left = raw["left_chat_member"]
        gone = left["id"] == raw.get("from", {}).get("id")
        return f"{who} left the group" if gone else f"{who} removed {author({'from': left})}"
    if "forum_topic_created" in raw:
        return f"{who} opened the topic {raw['forum_topic_created'].get('name', '')}"
    if "pinned_message" in raw:
        return f"{who} pinned {_beginning(raw['pinned_message']) or 'a message'}"
    if "write_access_allowed" in raw:
        return "You allowed this bot to message you"
    if any(name in raw for name in _MIGRATED):
        return "The group became a supergroup"
    return None


def _beginning(raw: Raw) -> str:
    """Return a message's first line, shortened and in quotes, or "" if it has no text."""
    line = Message(raw).text.partition("\n")[0]
    short = line if len(line) <= _LONGEST_TITLE else f"{line[:_LONGEST_TITLE].rstrip()}…"
    return f"“{short}”" if short else ""


def origin(raw: Raw) -> str | None:
    """Return the name of a forwarded message's original sender, or None if it was not forwarded."""
    found = raw.get("forward_origin")
    if found is None:
        return None
    if "sender_user_name" in found:
        return str(found["sender_user_name"])
    if "sender_user" in found:
        return author({"from": found["sender_user"]})
    return author({"sender_chat": found.get("chat") or found.get("sender_chat") or {}})


SHOWN_MESSAGES = 400
"""The number of recent messages per chat that the page receives."""
_LONGEST_QUOTE = 160


@dataclass(frozen=True, slots=True)
class Symbols:
    """The game's emojis, for the page's palette.

    Attributes:
        names: the name of every symbol that may appear, for screen readers.
        keys: the symbols that the palette offers until a chat shows a keyboard.
    """

    names: Mapping[str, str]
    keys: Sequence[str]


def everything(telegram: LocalTelegram, symbols: Symbols) -> Raw:
    """Render the full state: the bot, the people and every chat with its recent messages."""
    bot, app_label = telegram.world.bot, telegram.world.menu_button(None).get("text")
    return {
        "bot": {"id": bot.id, "name": bot.first_name, "username": bot.username, "app": app_label},
        "people": [person(each) for each in telegram.people.values()],
        "chats": [
            *(private(telegram, each) for each in telegram.people.values()),
            *(group(telegram, each) for each in telegram.groups.values()),
        ],
        "symbols": {"names": dict(symbols.names), "keys": list(symbols.keys)},
    }


def person(found: Person) -> Raw:
    """Render a person, with the bot's command menu and description in their language."""
    return {
        "id": found.id,
        "name": found.name,
        "language": found.user.language_code or "en",
        "commands": [{"name": name, "what": what} for name, what in found.commands],
        "description": found.description,
    }


def private(telegram: LocalTelegram, found: Person) -> Raw:
    """Render a person's private chat without creating it, which would let the bot message them first."""
    return {
        "id": found.id,
        "kind": "private",
        "title": telegram.world.bot.first_name,
        "members": [found.id],
        "pinned": [each.message_id for each in found.pinned],
        "messages": newest(telegram, found.messages),
    }


def group(telegram: LocalTelegram, found: Group) -> Raw:
    """Render a group, with the ids of its members."""
    return {
        "id": found.id,
        "kind": "group",
        "title": found.name,
        "members": _present(found),
        "pinned": list(found.chat.pinned),
        "messages": newest(telegram, found.messages),
    }


def _present(found: Group) -> list[int]:
    """Return the ids of a group's members: the owner first, then the others in the order they joined."""
    others = [user for user, status in found.chat.members.items() if status.present]
    return sorted(others, key=lambda user: user != found.owner.id)


def newest(telegram: LocalTelegram, messages: Sequence[Message]) -> list[Raw]:
    """Render a chat's most recent messages, oldest first."""
    return [message(telegram, each) for each in messages[-SHOWN_MESSAGES:]]


def message(telegram: LocalTelegram, found: Message) -> Raw:
    """Render one message."""
    raw = found.raw
    shown: Raw = {
        "id": found.message_id,
        "date": int(raw["date"]),
        "from": found.sender_id,
        "name": author(raw),
        "text": found.text,
        "entities": found.entities,
        "keyboard": [[_button(each) for each in row] for row in found.keyboard],
        "reactions": reactions(telegram, found),
        "edited": "edit_date" in raw,
    }
    extras: dict[str, Any] = {
        "service": service(raw),
        "forwarded": origin(raw),
        "via": raw["via_bot"]["first_name"] if "via_bot" in raw else None,
        "reply": _quote(raw),
        "document": _document(telegram, raw),
        "photo": _photo(telegram, raw),
        "effect": EFFECTS.get(raw.get("effect_id", "")),
        "dice": raw.get("dice"),
    }
    return shown | {name: value for name, value in extras.items() if value is not None}


def reactions(telegram: LocalTelegram, found: Message) -> list[Raw]:
    """Render a message's reactions: each emoji with the ids of the users who chose it."""
    chat = telegram.world.chats.get(found.chat_id)
    given = {} if chat is None else chat.reactions.get(found.message_id, {})
    by_emoji: dict[str, list[int]] = {}
    for user, emojis in given.items():
        for emoji in emojis:
            by_emoji.setdefault(emoji, []).append(user)
    return [{"emoji": emoji, "by": users} for emoji, users in by_emoji.items()]


def _button(button: Raw) -> Raw:
    shown = {"label": button["text"]} | ({"style": button["style"]} if "style" in button else {})
    if "callback_data" in button:
        return shown | {"data": button["callback_data"]}
    if "web_app" in button:
        return shown | {"app": True}
    if "copy_text" in button:
        return shown | {"copy": button["copy_text"]["text"]}
    if "switch_inline_query_current_chat" in button:
        return shown | {"ask": button["switch_inline_query_current_chat"], "here": True}
    if "switch_inline_query" in button:
        return shown | {"ask": button["switch_inline_query"]}
    return shown | {"url": button["url"]}


def _quote(raw: Raw) -> Raw | None:
    replied = raw.get("reply_to_message")
    if replied is None or "forum_topic_created" in replied:
        return None
    text = Message(replied).text or replied.get("document", {}).get("file_name", "")
    text = text or ("Picture" if "photo" in replied else "")
    return {"id": replied["message_id"], "name": author(replied), "text": text[:_LONGEST_QUOTE]}


def _photo(telegram: LocalTelegram, raw: Raw) -> Raw | None:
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


def _document(telegram: LocalTelegram, raw: Raw) -> Raw | None:
    found = raw.get("document")
    if found is None:
        return None
    return {
        "id": found["file_id"],
        "name": found["file_name"],
        "bytes": found["file_size"],
        "here": found["file_id"] in telegram.world.files,
    }
