"""Groups: privacy mode, membership updates and the bot's permissions."""

from __future__ import annotations

from typing import Any

import pytest
import telegram
from telegram.error import BadRequest, Forbidden

from codemojex.local.telegram import CannotDo, Group, LocalTelegram, Person


def delivered_texts(tg: LocalTelegram) -> list[str]:
    """Return the texts of the messages that reached the bot."""
    messages = [update["message"] for update in tg.pending() if "message" in update]
    return [message["text"] for message in messages if "text" in message]


def update_kinds(tg: LocalTelegram) -> list[str]:
    return [next(kind for kind in update if kind != "update_id") for update in tg.pending()]


async def test_privacy_mode_delivers_only_commands_and_replies_to_the_bot(
    tg: LocalTelegram, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    board = await bot.send_message(fruit.id, "board")
    mine = await bo.say(fruit, "hello all")

    await bo.say(fruit, "/new")
    await bo.say(fruit, "/New@CodeMojex_Bot fruit")
    await bo.say(fruit, "/new@other_bot")
    await bo.say(fruit, "please /new")
    await bo.say(fruit, "to the bot", reply_to=board.message_id)
    await bo.say(fruit, "/guess@other_bot in a reply", reply_to=board.message_id)
    await bo.say(fruit, "to myself", reply_to=mine)

    assert delivered_texts(tg) == [
        "/new",
        "/New@CodeMojex_Bot fruit",
        "to the bot",
        "/guess@other_bot in a reply",
    ]
    assert len(fruit.messages) == 9


async def test_an_admin_bot_or_one_without_privacy_mode_sees_everything(
    tg: LocalTelegram, bo: Person, fruit: Group
) -> None:
    no_privacy = tg.group("Open", [bo], privacy=False, known=True)

    await bo.say(fruit, "before")
    fruit.promote_bot()
    await bo.say(fruit, "while admin")
    fruit.demote_bot()
    await bo.say(fruit, "after")
    await bo.say(no_privacy, "in the open")

    assert delivered_texts(tg) == ["while admin", "in the open"]


async def test_set_privacy_applies_only_to_groups_that_the_bot_joins_later(
    tg: LocalTelegram, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    assert (await bot.get_me()).can_read_all_group_messages is False

    tg.set_privacy(False)
    await bo.say(fruit, "not yet")
    fruit.remove_bot()
    fruit.add_bot()
    await bo.say(fruit, "now")

    assert delivered_texts(tg) == ["now"]
    assert (await bot.get_me()).can_read_all_group_messages is True


async def test_privacy_mode_delivers_an_edit_only_if_the_new_text_addresses_the_bot(
    tg: LocalTelegram, bo: Person, fruit: Group
) -> None:
    message = await bo.say(fruit, "hello")
    await bo.edit(message, "hallo")
    await bo.edit(message, "/new")
    assert update_kinds(tg) == ["edited_message"]
    assert [version.text for version in fruit.history(message)] == ["hello", "hallo", "/new"]


async def test_the_bot_gets_updates_when_added_promoted_and_removed(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    fruit = tg.group("Fruit", admins=[ada])

    fruit.promote_bot()
    fruit.demote_bot()
    fruit.remove_bot()

    assert update_kinds(tg) == [
        "my_chat_member",
        "message",
        "my_chat_member",
        "my_chat_member",
        "message",
        "my_chat_member",
    ]
    updates = await bot.get_updates(timeout=0)
    changes = [update.my_chat_member for update in updates if update.my_chat_member]
    assert [(each.old_chat_member.status, each.new_chat_member.status) for each in changes] == [
        ("left", "member"),
        ("member", "administrator"),
        ("administrator", "member"),
        ("member", "left"),
    ]
    assert changes[0].from_user.id == ada.id
    added = updates[1].message
    assert added is not None
    assert [user.id for user in added.new_chat_members] == [bot.id]
    with pytest.raises(Forbidden, match="bot was kicked from the group chat"):
        await bot.send_message(fruit.id, "let me in")


async def test_sending_returns_403_after_a_kick_and_400_for_a_group_never_joined(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    supergroup, foreign = tg.group("Large", supergroup=True), tg.group("Foreign", bot=False)

    supergroup.remove_bot()

    change = (await bot.get_updates(timeout=0))[-1].my_chat_member
    assert change is not None
    assert change.new_chat_member.status == "kicked"
    with pytest.raises(Forbidden, match="bot was kicked from the supergroup chat"):
        await bot.send_message(supergroup.id, "x")
    with pytest.raises(BadRequest, match="Chat not found"):
        await bot.send_message(foreign.id, "x")
    foreign.add_bot()
    await bot.send_message(foreign.id, "hello")


async def test_an_anonymous_admin_message_has_the_group_as_sender_chat(
    tg: LocalTelegram, ada: Person, bo: Person, bot: telegram.Bot
) -> None:
    supergroup = tg.group("Large", [bo], [ada], supergroup=True, known=True)

    await ada.say(supergroup, "/new", send_as=supergroup)

    message = (await bot.get_updates(timeout=0))[0].message
    assert message is not None
    assert message.from_user is not None
    assert message.sender_chat is not None
    assert (message.from_user.id, message.sender_chat.id) == (1087968824, supergroup.id)
    with pytest.raises(CannotDo, match="Bo cannot write here as Large"):
        await bo.say(supergroup, "/new", send_as=supergroup)


async def test_an_admin_of_a_basic_group_cannot_be_anonymous(ada: Person, fruit: Group) -> None:
    with pytest.raises(CannotDo):
        await ada.say(fruit, "/new", send_as=fruit)


async def test_only_admins_can_delete_other_peoples_messages(
    bo: Person, ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    message = await bo.say(fruit, "/new")

    with pytest.raises(BadRequest, match="Message can't be deleted"):
        await bot.delete_message(fruit.id, message.message_id)
    fruit.promote_bot()
    await bot.delete_message(fruit.id, message.message_id)
    assert fruit.messages == []
    with pytest.raises(CannotDo, match="only admins"):
        await bo.delete(await ada.say(fruit, "mine"))


async def test_the_bot_cannot_edit_a_message_that_a_person_deleted(
    ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    sent = await bot.send_message(fruit.id, "board")
    await ada.delete(fruit.messages[0])
    with pytest.raises(BadRequest, match="Message to edit not found"):
        await sent.edit_text("board 2")


@pytest.mark.parametrize(
    ("act", "expected_error"),
    [
        (lambda group, ada, bo: group.add_bot(), "already"),
        (lambda group, ada, bo: group.demote_bot(), "is not an admin"),
        (lambda group, ada, bo: group.join(bo), "is in Fruit already"),
        (lambda group, ada, bo: group.demote(ada), "owns"),
        (lambda group, ada, bo: group.topic("x"), "has no topics"),
    ],
)
async def test_invalid_group_action_raises_cannot_do_error(
    fruit: Group, ada: Person, bo: Person, act: Any, expected_error: str
) -> None:
    with pytest.raises(CannotDo, match=expected_error):
        act(fruit, ada, bo)
