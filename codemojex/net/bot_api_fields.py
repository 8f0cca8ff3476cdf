"""Reduce updates and replies to the fields that the game reads, before python-telegram-bot parses them.

The library raises `TypeError` for an object without a field that the newest Bot API requires, and an operator's own
server may be older. It therefore gets only the fields listed here, and a placeholder for any other that it requires.
**To read another attribute of one of the library's objects, list its field here.** Otherwise it is empty.
"""

from __future__ import annotations

import inspect
from collections.abc import Callable, Mapping
from typing import Any

import telegram
from telegram.constants import MessageAttachmentType

Reader = Callable[[Any], Any]
"""Returns the part of a JSON value that the game reads, or raises `UnreadableField`."""


class UnreadableField(ValueError):
    """A field that the game reads is missing or has the wrong type. The message has its path, but never its value."""


def _typed(kind: type) -> Reader:
    def read(value: Any) -> Any:
        if type(value) is not kind:
            raise UnreadableField(f"must be of type {kind.__name__}")
        return value

    return read


_INT, _STR, _BOOL, _DICT, _LIST = map(_typed, (int, str, bool, dict, list))


def _seconds(value: Any) -> Any:
    if not 0 <= _INT(value) < 2**32:
        raise UnreadableField("must be a number of seconds that fits in 32 bits")
    return value


def _placeholders(model: type) -> dict[str, Any]:
    """Return an empty value for each field that the library's class requires."""
    parameters = inspect.signature(model).parameters.values()
    placeholders: dict[str, Any] = {each.name: None for each in parameters if each.default is each.empty}
    if issubclass(model, telegram.ChatMember):
        # The library declares a newly required permission with the default None, and then refuses that value.
        placeholders |= {each.name: False for each in parameters if each.name.startswith("can_")}
    return placeholders


def _object(model: type, required: Mapping[str, Reader], **optional: Reader) -> Reader:
    """Return a reader that keeps the given fields of an object, which the library will parse as ``model``."""
    placeholders, readers = _placeholders(model), {**required, **optional}

    def read(value: Any) -> dict[str, Any]:
        fields, given = placeholders.copy(), _DICT(value)
        for name, reader in readers.items():
            if given.get(name) is not None or name in required:
                try:
                    fields[name] = reader(given.get(name))
                except UnreadableField as error:
                    raise UnreadableField(f"{name}: {error}") from None
        return fields

    return read


def _presence(model: type) -> Reader:
    """Return a reader for a field of which the game reads only whether it is there."""
    placeholders = _placeholders(model)
    return lambda _: placeholders


def _list(reader: Reader, part: slice = slice(None)) -> Reader:
    return lambda value: [reader(item) for item in _LIST(value)[part]]


def _one_of(tag: str, readers: Mapping[str, Reader], other: Reader) -> Reader:
    """Return a reader that depends on an object's ``tag`` field, by which the library also chooses its class."""
    return lambda value: readers.get(str(_DICT(value).get(tag)), other)(value)


def _member(**read_if_restricted: Reader) -> Reader:
    status = {"status": _STR}
    readers = {
        "creator": _object(telegram.ChatMemberOwner, status),
        "administrator": _object(telegram.ChatMemberAdministrator, status),
        "restricted": _object(telegram.ChatMemberRestricted, status | read_if_restricted),
        "kicked": _object(telegram.ChatMemberBanned, status),
    }
    return _one_of("status", readers, _object(telegram.ChatMember, status))


_USER_ID = _object(telegram.User, {"id": _INT})
_SENDER = _object(
    telegram.User,
    {"id": _INT, "is_bot": _BOOL, "first_name": _STR},
    last_name=_STR,
    username=_STR,
    language_code=_STR,
)
_CHAT = _object(telegram.Chat, {"id": _INT, "type": _STR}, title=_STR, first_name=_STR, last_name=_STR)
_MESSAGE_FIELDS = _object(
    telegram.Message,
    {"message_id": _INT, "date": _seconds, "chat": _CHAT},
    **{"from": _SENDER},
    sender_chat=_object(telegram.Chat, {"id": _INT}),
    via_bot=_presence(telegram.User),
    forward_origin=_presence(telegram.MessageOrigin),
    is_automatic_forward=_BOOL,
    message_thread_id=_INT,
    is_topic_message=_BOOL,
    reply_to_message=_object(
        telegram.Message,
        {"message_id": _INT},
        **{"from": _USER_ID},
        forum_topic_created=_presence(telegram.ForumTopicCreated),
    ),
    text=_STR,
    # Only the first entity can be a command.
    entities=_list(_object(telegram.MessageEntity, {"type": _STR, "offset": _INT, "length": _INT}), slice(1)),
    caption=_STR,
    media_group_id=_STR,
    dice=_presence(telegram.Dice),
    pinned_message=_presence(telegram.Message),
    migrate_to_chat_id=_INT,
    migrate_from_chat_id=_INT,
    write_access_allowed=_object(telegram.WriteAccessAllowed, {}, inviter=_presence(telegram.User)),
)
_ATTACHMENTS = frozenset(MessageAttachmentType) - {MessageAttachmentType.DICE}
_DOCUMENT = _placeholders(telegram.Document)


def _message(value: Any) -> Any:
    """Read a message. The game treats all attachments but a die alike, so an empty document stands in for them."""
    fields = _MESSAGE_FIELDS(value)
    return fields if _ATTACHMENTS.isdisjoint(value) else fields | {"document": _DOCUMENT}


_EMPTY_MESSAGE = _placeholders(telegram.Message)


def _sent_message(value: Any) -> Any:
    """Read only a message's id, which may be missing. An error would make the game send the message again."""
    message_id = value.get("message_id") if isinstance(value, dict) else None
    return _EMPTY_MESSAGE | {"message_id": message_id if type(message_id) is int else None}


def _success(_: Any) -> bool:
    """Replace an edited message, which the game does not read, with True, which Telegram returns for some edits."""
    return True


_BOT_AS_MEMBER = _member(is_member=_BOOL)

trim_update: Reader = _object(
    telegram.Update,
    {"update_id": _INT},
    message=_message,
    edited_message=_message,
    callback_query=_object(
        telegram.CallbackQuery,
        {"id": _STR, "from": _SENDER},
        data=_STR,
        message=_object(telegram.Message, {"chat": _CHAT}),
    ),
    inline_query=_object(telegram.InlineQuery, {"id": _STR, "from": _SENDER}),
    my_chat_member=_object(
        telegram.ChatMemberUpdated,
        {
            "chat": _CHAT,
            "from": _SENDER,
            "old_chat_member": _BOT_AS_MEMBER,
            "new_chat_member": _BOT_AS_MEMBER,
        },
    ),
)
"""Reads an update for the handlers. Code that reads the raw update, such as `bot.sightings`, still sees every field."""

trim_error_parameters: Reader = _object(object, {}, retry_after=_seconds, migrate_to_chat_id=_INT)

RESULT_READERS: Mapping[str, Reader] = {
    "getMe": _object(
        telegram.User,
        {"id": _INT, "username": _STR},
        can_read_all_group_messages=_BOOL,
        supports_inline_queries=_BOOL,
        has_main_web_app=_BOOL,
    ),
    "getChatMember": _member(is_member=_BOOL, can_send_messages=_BOOL),
    "getChatAdministrators": _list(_object(telegram.ChatMember, {"user": _USER_ID})),
    "getWebhookInfo": _object(
        telegram.WebhookInfo,
        {"url": _STR, "pending_update_count": _INT},
        max_connections=_INT,
        allowed_updates=_list(_STR),
        last_error_date=_seconds,
        last_error_message=_STR,
    ),
    "getMyCommands": _list(_object(telegram.BotCommand, {"command": _STR, "description": _STR})),
    "getMyDescription": _object(telegram.BotDescription, {"description": _STR}),
    "getMyShortDescription": _object(telegram.BotShortDescription, {"short_description": _STR}),
    "getChatMenuButton": _one_of(
        "type",
        {
            "web_app": _object(
                telegram.MenuButtonWebApp,
                {"type": _STR, "text": _STR, "web_app": _object(telegram.WebAppInfo, {"url": _STR})},
            )
        },
        _object(telegram.MenuButton, {"type": _STR}),
    ),
    "savePreparedInlineMessage": _object(telegram.PreparedInlineMessage, {"id": _STR}),
    "sendMessage": _sent_message,
    "editMessageText": _success,
    "editMessageReplyMarkup": _success,
    "sendDocument": _object(telegram.Message, {"message_id": _INT}),
    "sendPhoto": _object(
        telegram.Message,
        {"message_id": _INT},
        # The last size is the largest.
        photo=_list(_object(telegram.PhotoSize, {"file_id": _STR}), slice(-1, None)),
    ),
    # Only `codemojex alerts` polls through the library, and it reads only the text and chat of each message.
    "getUpdates": _list(
        _object(
            telegram.Update,
            {},
            message=_object(telegram.Message, {"chat": _object(telegram.Chat, {"id": _INT})}, text=_STR),
        )
    ),
}
"""The readers of the methods that the game calls through the library, except those that only return True."""
