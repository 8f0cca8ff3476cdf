"""Complete updates and replies of the Bot API, each with the paths of the fields that the game uses."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from operator import methodcaller
from typing import Any, NamedTuple

from telegram import Bot

from codemojex.local.telegram import Chat, Status
from codemojex.local.telegram.members import ANONYMOUS_ADMIN_USER, CHANNEL_USER, TELEGRAM_USER, chat_member
from tests.support.intake import (
    ADA,
    BO,
    CY,
    FORWARDED,
    FRUIT,
    MISS,
    NEAR,
    REPLIED,
    IntakeHarness,
    Raw,
    chat_of,
    person,
)


def paths(names: str, *parents: str) -> set[str]:
    """Return the space-separated names, under each of the parents if there are any."""
    return {f"{parent}.{name}".lstrip(".") for parent in parents or [""] for name in names.split()}


_SENDER = paths("id is_bot first_name last_name username language_code", "from")
_CHAT = paths("id type title first_name last_name", "chat")
_PLACE = " ".join(_CHAT) + " message_id date message_thread_id is_topic_message"
_MESSAGE = {
    *_SENDER,
    *paths(_PLACE),
    *paths("text caption media_group_id sender_chat.id is_automatic_forward"),
    *paths("migrate_to_chat_id migrate_from_chat_id write_access_allowed.inviter"),
    *paths("via_bot forward_origin pinned_message dice sticker photo poll"),  # only whether they are there
    *paths("type offset length", "entities"),
    *paths("message_id from.id from.is_bot forum_topic_created is_automatic_forward", "reply_to_message"),
    *paths("id is_bot", "new_chat_members", "left_chat_member"),
}
USED_IN_UPDATES = frozenset(
    {
        "update_id",
        *paths(" ".join(_MESSAGE), "message", "edited_message"),
        *paths(" ".join(_SENDER), "callback_query", "inline_query", "my_chat_member"),
        *paths("id data chat_instance", "callback_query"),
        *paths(f"{_PLACE} edit_date reply_markup.inline_keyboard.callback_data", "callback_query.message"),
        "inline_query.id",
        *paths(" ".join(_CHAT), "my_chat_member", "chat_member"),
        *paths("status is_member", "my_chat_member.old_chat_member", "my_chat_member.new_chat_member"),
        *paths("status is_member can_send_messages user.id user.is_bot", "chat_member.new_chat_member"),
    }
)

_BOT, _GROUP = REPLIED["from"], chat_of(FRUIT)
_CHANNEL = {"id": FRUIT - 7, "type": "channel", "title": "News"}
_FILE = {"file_id": "large", "file_unique_id": "f", "width": 9, "height": 9}
_PHOTO = [_FILE | {"file_id": "small"}, _FILE]
_STICKER = _FILE | {"type": "regular", "is_animated": False, "is_video": False}
_POLL = {
    "id": "1",
    "question": "Lunch?",
    "options": [{"persistent_id": "a", "text": "Yes", "voter_count": 0}],
    "total_voter_count": 0,
    "type": "regular",
    **dict.fromkeys(("is_closed", "is_anonymous", "allows_multiple_answers"), False),
    **dict.fromkeys(("allows_revoting", "members_only"), False),
}
_KEYS = {"inline_keyboard": [[{"text": "Help", "callback_data": "/help"}]]}
_BOARD = REPLIED | {"text": "board", "reply_markup": _KEYS}


def _member(status: Status, user: Raw = _BOT) -> Raw:
    return chat_member(Chat(_GROUP), user, status)


def every_update(harness: IntakeHarness) -> list[Raw]:
    """Return a story with each kind of update and of message. Ada's solo game gets the id 1."""

    def update(kind: str, payload: Raw) -> Raw:
        return {"update_id": next(harness.numbers), kind: payload}

    def without_text(user_id: int, chat: int | None = None, **content: Any) -> Raw:
        raw = harness.message(user_id, "", chat, **content)
        del raw["message"]["text"]
        return raw

    def tap(user_id: int, data: str, chat: int | None = None, **fields: Any) -> Raw:
        raw = harness.callback(user_id, data, chat)
        raw["callback_query"]["message"] |= {"reply_markup": _KEYS, **fields}
        return raw

    def change(kind: str, old: Status, new: Status, user: Raw = _BOT, chat: int = FRUIT) -> Raw:
        members = {"old_chat_member": _member(old, user), "new_chat_member": _member(new, user)}
        return update(kind, {"chat": chat_of(chat), "from": person(ADA), "date": 1, **members})

    message, fresh_guess = harness.message, NEAR[::-1]
    opening = REPLIED | {"forum_topic_created": {"name": "Games", "icon_color": 1}}
    in_topic = {"message_thread_id": 90, "is_topic_message": True, "reply_to_message": opening}
    post = REPLIED | {"from": TELEGRAM_USER, "sender_chat": _CHANNEL, "is_automatic_forward": True}
    custom_emoji = {"type": "custom_emoji", "offset": 0, "length": 2, "custom_emoji_id": "5"}
    return [
        message(ADA, "/new"),
        message(ADA, NEAR),
        message(ADA, MISS, entities=[custom_emoji]),
        message(ADA, fresh_guess, **FORWARDED),
        message(ADA, fresh_guess, via_bot=_BOT),
        update("edited_message", message(ADA, fresh_guess, edit_date=1)["message"]),
        tap(ADA, "g:1:0:0"),
        tap(ADA, "/settings"),
        tap(ADA, "/help", date=0),
        tap(ADA, "no such button"),
        update("inline_query", {"id": "9", "from": person(ADA), "query": "", "offset": ""}),
        without_text(ADA, sticker=_STICKER),
        without_text(ADA, poll=_POLL),
        without_text(ADA, dice={"emoji": "🎲", "value": 3}),
        without_text(ADA, photo=_PHOTO, media_group_id="1"),
        without_text(ADA, photo=_PHOTO, media_group_id="1", caption="Look"),
        without_text(CY, write_access_allowed={"from_request": True, "inviter": person(ADA)}),
        change("my_chat_member", Status.LEFT, Status.RESTRICTED),
        change("my_chat_member", Status.RESTRICTED, Status.ADMINISTRATOR),
        message(BO, "/new", FRUIT),
        message(BO, NEAR, FRUIT, reply_to_message=_BOARD, message_thread_id=90),
        message(BO, "what now?", FRUIT, reply_to_message=_BOARD),
        message(BO, "hello", FRUIT, reply_to_message=REPLIED | {"from": person(CY), "poll": _POLL}),
        message(BO, fresh_guess, FRUIT, sender_chat=_CHANNEL, **{"from": CHANNEL_USER}),
        message(ADA, "/settings", FRUIT, sender_chat=_GROUP, **{"from": ANONYMOUS_ADMIN_USER}),
        message(BO, "/top", FRUIT, reply_to_message=post, message_thread_id=90),
        message(BO, "/new", FRUIT, **in_topic),
        message(BO, "hello", FRUIT, **in_topic),
        without_text(BO, FRUIT, pinned_message=_BOARD, **{"from": _BOT}),
        without_text(BO, FRUIT, new_chat_members=[person(CY)]),
        without_text(BO, FRUIT, left_chat_member=person(BO)),
        change("chat_member", Status.MEMBER, Status.RESTRICTED, person(CY + 1)),
        change("chat_member", Status.CREATOR, Status.KICKED, person(CY + 2)),
        without_text(ADA, FRUIT, migrate_to_chat_id=FRUIT - 1),
        change("my_chat_member", Status.ADMINISTRATOR, Status.KICKED, chat=FRUIT - 1),
        change("my_chat_member", Status.MEMBER, Status.KICKED, chat=ADA),
    ]


class Reply(NamedTuple):
    """A method's complete result, the fields that the game uses, and how it calls the method and reads them."""

    method: str
    result: Any
    used: str
    call: Callable[[Bot], Awaitable[Any]]
    read: Callable[[Any], Any]
    expected: Any


def _attributes(method: str, result: Raw, used: str, *arguments: Any) -> Reply:
    """Describe a result whose used fields become attributes of the same name and value."""
    return Reply(
        method,
        result,
        used,
        lambda bot: getattr(bot, method)(*arguments),
        lambda found: [getattr(found, name) for name in used.split()],
        [result[name] for name in used.split()],
    )


_ABILITIES = "can_read_all_group_messages supports_inline_queries has_main_web_app"
_WEBHOOK = {
    "url": "https://bot.example/hook",
    "has_custom_certificate": False,
    "pending_update_count": 3,
    "max_connections": 40,
    "allowed_updates": ["message"],
    "last_error_date": 1_796_000_000,
    "last_error_message": "Connection refused",
}
REPLIES = [
    _attributes(
        "getMe",
        _BOT | {"username": "codemojex_bot"} | dict.fromkeys(_ABILITIES.split(), True),
        f"id username {_ABILITIES}",
    ),
    *(
        _attributes("getChatMember", _member(status), "status", FRUIT, BO)
        for status in Status
        if status != "restricted"
    ),
    _attributes("getChatMember", _member(Status.RESTRICTED), "status is_member can_send_messages", FRUIT, BO),
    Reply(
        "getChatAdministrators",
        [_member(Status.CREATOR, person(ADA)), _member(Status.ADMINISTRATOR, person(BO))],
        "user.id",
        lambda bot: bot.get_chat_administrators(FRUIT),
        lambda found: [each.user.id for each in found],
        [ADA, BO],
    ),
    _attributes("getWebhookInfo", _WEBHOOK, "url pending_update_count max_connections last_error_message"),
    Reply(
        "getWebhookInfo",
        _WEBHOOK,
        "url pending_update_count allowed_updates last_error_date",
        Bot.get_webhook_info,
        lambda info: (info.allowed_updates, info.last_error_date.timestamp()),
        (("message",), 1_796_000_000),
    ),
    Reply(
        "getMyCommands",
        [{"command": "new", "description": "Play"}],
        "command description",
        Bot.get_my_commands,
        lambda found: [(each.command, each.description) for each in found],
        [("new", "Play")],
    ),
    _attributes("getMyDescription", {"description": "A game"}, "description"),
    _attributes("getMyShortDescription", {"short_description": ""}, "short_description"),
    _attributes("getChatMenuButton", {"type": "commands"}, "type"),
    Reply(
        "getChatMenuButton",
        {"type": "web_app", "text": "Play", "web_app": {"url": "https://app.example"}},
        "type text web_app.url",
        Bot.get_chat_menu_button,
        lambda button: (button.text, button.web_app.url),
        ("Play", "https://app.example"),
    ),
    _attributes("savePreparedInlineMessage", {"id": "p", "expiration_date": 1}, "id", ADA, {}),
    _attributes("sendMessage", _BOARD, "message_id", ADA, "An alert"),
    *(
        Reply(method, _BOARD, "", methodcaller(method, *arguments), lambda edited: edited, True)
        for method, *arguments in [("editMessageText", "text", ADA, 90), ("editMessageReplyMarkup", ADA, 90)]
    ),
    _attributes("sendDocument", _BOARD | {"document": _FILE}, "message_id", ADA, b"{}"),
    Reply(
        "sendPhoto",
        _BOARD | {"photo": _PHOTO},
        "message_id photo.file_id",
        lambda bot: bot.send_photo(ADA, "large"),
        lambda sent: (sent.message_id, sent.photo[-1].file_id),
        (90, "large"),
    ),
    Reply(
        "getUpdates",
        [{"update_id": 1, "message": _BOARD | {"poll": _POLL}}, {"update_id": 2, "poll": _POLL}],
        "message.text message.chat.id",
        Bot.get_updates,
        lambda found: [each.message and (each.message.text, each.message.chat_id) for each in found],
        [("board", FRUIT), None],
    ),
]
