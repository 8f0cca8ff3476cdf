"""Pinned messages: permissions, order and the service message."""

from __future__ import annotations

import pytest
import telegram
from telegram.error import BadRequest

from codemojex.local.telegram import EventKind, Group, LocalTelegram, Person

pytestmark = pytest.mark.slow


async def test_pinning_posts_a_service_message_and_updates_the_pinned_list(
    tg: LocalTelegram, fruit: Group, bot: telegram.Bot
) -> None:
    fruit.promote_bot()
    first, second = [await bot.send_message(fruit.id, text) for text in ("board 1", "board 2")]

    await bot.pin_chat_message(fruit.id, second.message_id, disable_notification=True)
    await bot.pin_chat_message(fruit.id, first.message_id)

    assert [message.text for message in fruit.pinned] == ["board 1", "board 2"]
    shown = (await bot.get_chat(fruit.id)).pinned_message
    assert isinstance(shown, telegram.Message)
    assert shown.text == "board 2"
    service_messages = [update["message"] for update in tg.pending() if "message" in update]
    assert [each["pinned_message"]["message_id"] for each in service_messages] == [
        second.message_id,
        first.message_id,
    ]
    assert {each["from"]["id"] for each in service_messages} == {bot.id}
    assert [event.flag for event in fruit.inbox[-2:]] == [True, False]


async def test_unpin_removes_the_given_or_latest_pin_and_deleting_a_message_unpins_it(
    fruit: Group, bot: telegram.Bot
) -> None:
    fruit.promote_bot()
    sent = [await bot.send_message(fruit.id, text) for text in "abcd"]
    for message in sent:
        await message.pin()

    await bot.unpin_chat_message(fruit.id)
    assert [message.text for message in fruit.pinned] == ["a", "b", "c"]
    assert (fruit.inbox[-1].kind, fruit.inbox[-1].text) == (EventKind.UNPINNED, "d")
    await sent[0].unpin()
    await sent[1].delete()
    assert [message.text for message in fruit.pinned] == ["c"]
    await sent[2].edit_text("c, edited")
    assert fruit.pinned[0].text == "c, edited"


async def test_invalid_pin_and_unpin_requests_are_refused(
    fruit: Group, ada: Person, bot: telegram.Bot
) -> None:
    board = await bot.send_message(fruit.id, "board")
    with pytest.raises(BadRequest, match="Not enough rights to manage pinned messages in the chat"):
        await board.pin()
    fruit.promote_bot()
    with pytest.raises(BadRequest, match="Message to unpin not found"):
        await bot.unpin_chat_message(fruit.id)
    with pytest.raises(BadRequest, match="Message to pin not found"):
        await bot.pin_chat_message(fruit.id, 99)
    await board.pin()
    with pytest.raises(BadRequest, match=r"(?i)chat_not_modified"):
        await board.pin()
    with pytest.raises(BadRequest, match="Service messages can't be pinned"):
        await bot.pin_chat_message(fruit.id, fruit.messages[-1].message_id)


async def test_the_bot_can_pin_in_a_private_chat_without_admin_rights(ada: Person, bot: telegram.Bot) -> None:
    start = await ada.send("/start")
    assert await bot.pin_chat_message(ada.id, start.message_id)
    assert ada.pinned == [start]
