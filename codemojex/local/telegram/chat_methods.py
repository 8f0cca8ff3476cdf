"""Bot API methods that pin and delete messages. Only messages that are less than two days old can be deleted."""

from __future__ import annotations

from codemojex.local.telegram.chats import Chat
from codemojex.local.telegram.model import EventKind, Message, Raw
from codemojex.local.telegram.parameters import Values, array, boolean, chat_id, integer, required
from codemojex.local.telegram.refusals import bad_request
from codemojex.local.telegram.world import World, is_service_message

PIN_FIELDS = {"chat_id": chat_id, "message_id": integer, "disable_notification": boolean}
UNPIN_FIELDS = {"chat_id": chat_id, "message_id": integer}


def pin_message(world: World, values: Values) -> bool:
    """Pin a message and post a service message about it, which the bot also receives."""
    chat = _pinnable_chat(world, values)
    message = chat.messages.get(required(values, "message_id"))
    if message is None:
        raise bad_request("message to pin not found")
    if is_service_message(message):
        raise bad_request("service messages can't be pinned")
    _require_modification(message.message_id not in chat.pinned)
    chat.pinned = sorted([*chat.pinned, message.message_id])
    _post_pin_message(world, chat, message, quiet=bool(values.get("disable_notification")))
    return True


def unpin_message(world: World, values: Values) -> bool:
    """Unpin the given message, or by default the newest pinned one."""
    chat = _pinnable_chat(world, values)
    message_id = values.get("message_id", chat.pinned[-1] if chat.pinned else 0)
    message = chat.messages.get(message_id)
    if message is None:
        raise bad_request("message to unpin not found")
    _require_modification(message_id in chat.pinned)
    chat.pinned.remove(message_id)
    world.emit(EventKind.UNPINNED, chat, message)
    return True


def _pinnable_chat(world: World, values: Values) -> Chat:
    chat = world.chat(required(values, "chat_id"))
    chat.check_reachable()
    if chat.kind != "private" and not chat.bot.admin:
        raise bad_request("not enough rights to manage pinned messages in the chat")
    return chat


def _require_modification(is_modified: bool) -> None:
    if not is_modified:
        raise bad_request("CHAT_NOT_MODIFIED")


def _post_pin_message(world: World, chat: Chat, message: Message, *, quiet: bool) -> None:
    content: Raw = {"pinned_message": message.flat()}
    is_channel = chat.kind == "channel"
    service_message = world.post(
        chat,
        None if is_channel else world.bot_raw,
        content | ({"sender_chat": chat.raw} if is_channel else {}),
    )
    world.emit(EventKind.MESSAGE, chat, service_message, flag=quiet or is_channel or chat.kind == "private")
    world.update("channel_post" if is_channel else "message", service_message.raw)


_DAY_S = 86_400
_MAX_DELETE_BATCH_SIZE = 100
# A service message that has one of these fields cannot be deleted from a group.
_UNDELETABLE_FIELDS = ("forum_topic_created", "migrate_from_chat_id")

DELETE_FIELDS = {"chat_id": chat_id, "message_id": integer}
DELETE_MANY_FIELDS = {"chat_id": chat_id, "message_ids": array}


def delete_message(world: World, values: Values) -> bool:
    chat = _reachable_chat(world, values)
    message = chat.messages.get(required(values, "message_id"))
    if message is None:
        raise bad_request("message to delete not found")
    _check_deletable(world, chat, message)
    _delete(world, chat, message)
    return True


def delete_messages(world: World, values: Values) -> bool:
    """Delete all of the messages, or none if any of them cannot be deleted. Missing messages are skipped."""
    chat = _reachable_chat(world, values)
    message_ids = [integer("message_id", each) for each in required(values, "message_ids")]
    if not message_ids:
        raise bad_request("message identifiers are not specified")
    if len(message_ids) > _MAX_DELETE_BATCH_SIZE:
        raise bad_request("too many message identifiers specified")
    messages = [chat.messages[each] for each in dict.fromkeys(message_ids) if each in chat.messages]
    for message in messages:
        _check_deletable(world, chat, message)
    for message in messages:
        _delete(world, chat, message)
    return True


def _reachable_chat(world: World, values: Values) -> Chat:
    chat = world.chat(required(values, "chat_id"))
    chat.check_reachable()
    return chat


def _check_deletable(world: World, chat: Chat, message: Message) -> None:
    """Raise `Refusal` if the bot may not delete this message."""
    is_private, age_s = chat.kind == "private", world.now() - int(message.raw["date"])
    is_from_another_user = message.sender_id != world.bot.id
    if not is_private and is_from_another_user and not chat.bot.admin:
        raise bad_request("message can't be deleted")
    if not is_private and any(name in message.raw for name in _UNDELETABLE_FIELDS):
        raise bad_request("message can't be deleted")
    if age_s > 2 * _DAY_S or (is_private and "dice" in message.raw and age_s < _DAY_S):
        raise bad_request("message can't be deleted for everyone")


def _delete(world: World, chat: Chat, message: Message) -> None:
    chat.remove(message.message_id)
    world.emit(EventKind.DELETED, chat, message)
