"""Bot API methods for the bot's account: getMe, getChat, callback answers, webhooks, commands and descriptions."""

from __future__ import annotations

import json
import re
from typing import Any
from urllib.parse import urlsplit

from codemojex.local.telegram.chats import Chat, Status
from codemojex.local.telegram.inline_keyboards import check_web_app
from codemojex.local.telegram.members import chat_member
from codemojex.local.telegram.model import EventKind, Raw
from codemojex.local.telegram.parameters import (
    Values,
    array,
    boolean,
    chat_id,
    check_fields,
    integer,
    mapping,
    required,
    string,
)
from codemojex.local.telegram.refusals import WEBHOOK_SET_DESCRIPTION, bad_request
from codemojex.local.telegram.updates import Webhook
from codemojex.local.telegram.world import World

_MAX_ANSWER_LENGTH = 200

ANSWER_FIELDS = {
    "callback_query_id": string,
    "text": string,
    "show_alert": boolean,
    "url": string,
    "cache_time": integer,
}


def get_me(world: World, values: Values) -> Raw:
    return {
        **world.bot_raw,
        "can_join_groups": True,
        "can_read_all_group_messages": not world.options.privacy,
        "supports_inline_queries": world.options.inline,
        "can_connect_to_business": False,
        "has_main_web_app": world.options.main_web_app is not None,
        "has_topics_enabled": world.options.topics,
    }


def answer_callback(world: World, values: Values) -> bool:
    text = values.get("text", "")
    if len(text) > _MAX_ANSWER_LENGTH:
        raise bad_request("MESSAGE_TOO_LONG")
    link = values.get("url", "")
    if link and not link.startswith(f"https://t.me/{world.bot_raw['username']}?start="):
        raise bad_request("URL_INVALID")
    callback = world.callbacks.get(values.get("callback_query_id", ""))
    if callback is None or callback.expired:
        raise bad_request("query is too old and response timeout expired or query ID is invalid")
    if not callback.answered:
        # A Telegram client shows only the first answer to a button press and ignores later ones.
        callback.answered = True
        show_alert = bool(values.get("show_alert"))
        chat = world.chat(callback.chat_id)
        world.emit(EventKind.ANSWER, chat, detail=text, flag=show_alert, to=callback.person_id, link=link)
    return True


CHAT_FIELDS = {"chat_id": chat_id}
MEMBER_FIELDS = {"chat_id": chat_id, "user_id": integer}

_NO_GIFTS = {
    "unlimited_gifts": False,
    "limited_gifts": False,
    "unique_gifts": False,
    "premium_subscription": False,
    "gifts_from_channels": False,
}


def get_chat(world: World, values: Values) -> Raw:
    chat = world.chat(required(values, "chat_id"))
    if chat.kind != "private" and chat.migrated_to is None:
        chat.check_reachable()
    info: Raw = {
        **chat.raw,
        "accent_color_id": 0,
        "max_reaction_count": 11,
        "accepted_gift_types": dict(_NO_GIFTS),
    }
    if chat.pinned:
        info["pinned_message"] = chat.messages[chat.pinned[-1]].flat()
    if chat.linked is not None:
        info["linked_chat_id"] = chat.linked
    return info


def get_chat_member(world: World, values: Values) -> Raw:
    chat, user_id = _queried_chat(world, values), required(values, "user_id")
    if user_id == world.bot.id:
        return chat_member(chat, world.bot_raw, chat.bot)
    if chat.member_error is not None and not chat.bot.admin:
        raise bad_request(chat.member_error)
    user = world.users.get(user_id)
    if user is None:
        raise bad_request("user not found")
    is_own_chat = chat.kind == "private" and user_id == chat.id
    return chat_member(
        chat, user.raw(), Status.MEMBER if is_own_chat else chat.members.get(user_id, Status.LEFT)
    )


def get_chat_administrators(world: World, values: Values) -> list[Raw]:
    chat = _queried_chat(world, values)
    if chat.kind == "private":
        raise bad_request("there are no administrators in the private chat")
    admins = sorted(
        (
            (status, user)
            for user, status in chat.members.items()
            if status.admin and user not in chat.anonymous
        ),
        key=lambda each: each[0] is not Status.CREATOR,
    )
    members = [chat_member(chat, world.users[user].raw(), status) for status, user in admins]
    # Telegram omits other bots from the list, but includes the calling bot.
    return [*members, chat_member(chat, world.bot_raw, chat.bot)] if chat.bot.admin else members


def _queried_chat(world: World, values: Values) -> Chat:
    chat = world.chat(required(values, "chat_id"))
    if chat.kind != "private":
        chat.check_reachable()
    return chat


_SECRET_TOKEN_PATTERN = re.compile(r"[A-Za-z0-9_-]{1,256}")

SET_WEBHOOK_FIELDS = {
    "url": string,
    "ip_address": string,
    "max_connections": integer,
    "allowed_updates": array,
    "drop_pending_updates": boolean,
    "secret_token": string,
}
DELETE_WEBHOOK_FIELDS = {"drop_pending_updates": boolean}


def set_webhook(world: World, values: Values) -> bool:
    """Set the webhook. Plain HTTP is accepted, as it is by a self-hosted Bot API server."""
    url = values.get("url", "")
    if not url:
        return delete_webhook(world, values)
    parts = urlsplit(url)
    if parts.scheme not in ("http", "https") or not parts.hostname:
        raise bad_request("bad webhook: invalid webhook URL specified")
    secret = values.get("secret_token", "")
    if secret and not _SECRET_TOKEN_PATTERN.fullmatch(secret):
        raise bad_request("secret token contains unallowed characters")
    max_connections = values.get("max_connections", 40)
    if not 1 <= max_connections <= 100:
        raise bad_request("max_connections must be between 1 and 100")
    _apply_update_options(world, values)
    world.updates.end_poll(WEBHOOK_SET_DESCRIPTION)
    world.webhook_pusher.set_webhook(Webhook(url, secret, max_connections, values.get("ip_address", "")))
    return True


def delete_webhook(world: World, values: Values) -> bool:
    _apply_update_options(world, values)
    world.webhook_pusher.remove()
    return True


def get_webhook_info(world: World, values: Values) -> Raw:
    webhook, failure = world.webhook_pusher.webhook, world.webhook_pusher.last_error
    info: Raw = {
        "url": "" if webhook is None else webhook.url,
        "has_custom_certificate": False,
        "pending_update_count": len(world.updates),
    }
    if webhook is not None:
        info["max_connections"] = webhook.max_connections
        if webhook.ip_address:
            info["ip_address"] = webhook.ip_address
    if failure is not None:
        info |= {"last_error_date": int(failure.at.timestamp()), "last_error_message": failure.wrong}
    if world.updates.allowed:
        info["allowed_updates"] = list(world.updates.allowed)
    return info


def _apply_update_options(world: World, values: Values) -> None:
    if "allowed_updates" in values:
        world.updates.allow(str(kind) for kind in values["allowed_updates"])
    if values.get("drop_pending_updates"):
        world.updates.clear()


_COMMAND_PATTERN = re.compile(r"[a-z0-9_]{1,32}", re.ASCII)
_LANGUAGE_PATTERN = re.compile(r"(?:[a-z]{2})?", re.ASCII)
_NO_FIELDS: frozenset[str] = frozenset()
_FIELDS_BY_SCOPE = {
    "default": _NO_FIELDS,
    "all_private_chats": _NO_FIELDS,
    "all_group_chats": _NO_FIELDS,
    "all_chat_administrators": _NO_FIELDS,
    "chat": frozenset({"chat_id"}),
    "chat_administrators": frozenset({"chat_id"}),
    "chat_member": frozenset({"chat_id", "user_id"}),
}
"""The command scopes, each with the fields that it requires besides ``type``."""
_MAX_COMMANDS = 100
_MAX_DESCRIPTION_LENGTH = 256

COMMAND_FIELDS = {"commands": array, "scope": mapping, "language_code": string}
SCOPE_FIELDS = {"scope": mapping, "language_code": string}
LANGUAGE_FIELDS = {"language_code": string}
DESCRIPTION_FIELDS = {"description": string, "language_code": string}
SHORT_DESCRIPTION_FIELDS = {"short_description": string, "language_code": string}
MENU_BUTTON_FIELDS = {"chat_id": chat_id, "menu_button": mapping}


def set_commands(world: World, values: Values) -> bool:
    commands = required(values, "commands")
    if len(commands) > _MAX_COMMANDS:
        raise bad_request("BOT_COMMANDS_TOO_MUCH")
    parsed_commands = [_parse_command(command) for command in commands]
    world.commands[_scope_key(values)] = parsed_commands
    return True


def get_commands(world: World, values: Values) -> list[Raw]:
    return world.commands.get(_scope_key(values), [])


def delete_commands(world: World, values: Values) -> bool:
    world.commands.pop(_scope_key(values), None)
    return True


def _parse_command(command: Any) -> Raw:
    if not isinstance(command, dict):
        raise bad_request("expected an Array of BotCommand")
    check_fields("BotCommand", command, frozenset({"command", "description"}))
    name = str(command.get("command", "")).removeprefix("/")
    description = str(command.get("description", "")).strip()
    if not _COMMAND_PATTERN.fullmatch(name):
        raise bad_request("BOT_COMMAND_INVALID")
    if not 1 <= len(description) <= _MAX_DESCRIPTION_LENGTH:
        raise bad_request("BOT_COMMAND_DESCRIPTION_INVALID")
    return {"command": name, "description": description}


def _scope_key(values: Values) -> tuple[str, str]:
    scope = values.get("scope", {"type": "default"})
    kind = scope.get("type")
    if kind not in _FIELDS_BY_SCOPE:
        raise bad_request("can't parse BotCommandScope: unsupported type specified")
    check_fields("BotCommandScope", scope, _FIELDS_BY_SCOPE[kind] | {"type"})
    if _FIELDS_BY_SCOPE[kind] - set(scope):
        raise bad_request("can't parse BotCommandScope: chat_id is empty")
    return json.dumps(scope, sort_keys=True), _parse_language_code(values)


def _parse_language_code(values: Values) -> str:
    language: str = values.get("language_code", "")
    if not _LANGUAGE_PATTERN.fullmatch(language):
        raise bad_request("invalid language code specified")
    return language


def set_description(world: World, values: Values) -> bool:
    """Set the text shown in an empty chat with the bot. Without a language, it is the fallback for all languages."""
    return _set_profile_text(world, values, "description", 512)


def get_description(world: World, values: Values) -> Raw:
    return {"description": world.profile.get(("description", _parse_language_code(values)), "")}


def set_short_description(world: World, values: Values) -> bool:
    """Set the text shown on the bot's profile and in previews of links to the bot."""
    return _set_profile_text(world, values, "short_description", 120)


def get_short_description(world: World, values: Values) -> Raw:
    return {"short_description": world.profile.get(("short_description", _parse_language_code(values)), "")}


def _set_profile_text(world: World, values: Values, name: str, max_length: int) -> bool:
    text: str = values.get(name, "")
    if len(text) > max_length:
        raise bad_request(f"{name.replace('_', ' ')} is too long")
    world.profile[name, _parse_language_code(values)] = text
    return True


def set_menu_button(world: World, values: Values) -> bool:
    """Set the menu button of one private chat, or the default button if no chat is given."""
    button = values.get("menu_button", {"type": "default"})
    kind = button.get("type")
    if kind not in ("commands", "default", "web_app"):
        raise bad_request("can't parse menu button: invalid type specified")
    fields = {"type", "text", "web_app"} if kind == "web_app" else {"type"}
    if kind == "web_app":
        check_web_app(button.get("web_app"), "menu button")
        if not button.get("text"):
            raise bad_request("menu button text must be non-empty")
    world.menu_buttons[_private_chat_id(world, values)] = check_fields(
        "MenuButton", button, frozenset(fields)
    )
    return True


def get_menu_button(world: World, values: Values) -> Raw:
    return world.menu_button(_private_chat_id(world, values))


def _private_chat_id(world: World, values: Values) -> int | None:
    """Return the id of the private chat that the request names, or None if it names no chat."""
    if "chat_id" not in values:
        return None
    chat = world.chat(values["chat_id"])
    if chat.kind != "private":
        raise bad_request("chat not found")
    return chat.id
