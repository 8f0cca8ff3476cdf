"""Observing a chat: its current messages, edit history, inbox and event streams."""

from __future__ import annotations

import asyncio

import pytest
import telegram
from telegram import InlineKeyboardButton as Button
from telegram import InlineKeyboardMarkup

from codemojex.local.telegram import CannotDo, EventKind, Group, LocalTelegram, Person

pytestmark = pytest.mark.slow

KEYBOARD = InlineKeyboardMarkup([[Button("✅", callback_data="g:1:submit:-")]])


async def test_an_edited_message_keeps_its_id_and_its_history(
    ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    board = await bot.send_message(fruit.id, "board")

    await board.edit_text("board: Ada 420")
    await board.edit_text("board: Ada 480")

    assert (await fruit.wait_for("480")).message_id == board.message_id
    assert [message.text for message in fruit.messages] == ["board: Ada 480"]
    assert [message.text for message in fruit.history(board.message_id)] == [
        "board",
        "board: Ada 420",
        "board: Ada 480",
    ]
    with pytest.raises(TimeoutError):  # only the current version is matched
        await fruit.wait_for(lambda message: "420" in message.text, timeout_s=0.05)


async def test_wait_for_returns_as_soon_as_a_message_matches(fruit: Group, bot: telegram.Bot) -> None:
    waiting = asyncio.create_task(fruit.wait_for("new"))
    await bot.send_message(fruit.id, "old")
    sent = await bot.send_message(fruit.id, "brand new")
    assert (await waiting).message_id == sent.message_id


async def test_wait_for_lists_the_bots_messages_on_timeout(
    ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    await bot.send_message(fruit.id, "something else")
    await ada.say(fruit, "never said by the bot")
    with pytest.raises(TimeoutError, match=r"Fruit did not show it .* \['something else'\]"):
        await fruit.wait_for("never said", timeout_s=0.05)


async def test_events_streams_every_action_in_every_chat(
    tg: LocalTelegram, ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    stream = tg.events()

    message = await ada.say(fruit, "/new")
    await bot.send_message(fruit.id, "board")
    await ada.edit(message, "/help")
    await ada.react(message, "👍")
    await ada.delete(message)
    await ada.send("in private")

    events = [await anext(stream) for _ in range(6)]
    assert [(event.kind, event.by, event.chat_id) for event in events] == [
        (EventKind.MESSAGE, ada.id, fruit.id),
        (EventKind.MESSAGE, None, fruit.id),
        (EventKind.EDITED, ada.id, fruit.id),
        (EventKind.REACTION, ada.id, fruit.id),
        (EventKind.DELETED, ada.id, fruit.id),
        (EventKind.MESSAGE, ada.id, ada.id),
    ]


async def test_the_inbox_excludes_peoples_actions(ada: Person, fruit: Group, bot: telegram.Bot) -> None:
    await ada.say(fruit, "/new")
    await bot.send_message(fruit.id, "board")
    assert [event.text for event in fruit.inbox] == ["board"]
    assert ada.inbox == []


async def test_a_callback_answer_reaches_only_the_person_who_pressed(
    tg: LocalTelegram, ada: Person, bo: Person, fruit: Group, bot: telegram.Bot
) -> None:
    stream = tg.events()
    await bot.send_message(fruit.id, "board", reply_markup=KEYBOARD)

    first = await ada.press(await fruit.wait_for("board"), "✅")
    second = await ada.press(await fruit.wait_for("board"), "g:1:submit:-")
    await bot.answer_callback_query(first, "sent")
    await bot.answer_callback_query(second)

    queries = [update.callback_query for update in await bot.get_updates(timeout=0)]
    assert [(query.data, query.from_user.id) for query in queries if query] == [("g:1:submit:-", ada.id)] * 2
    assert len({query.chat_instance for query in queries if query}) == 1
    assert [(event.kind, event.text, event.chat_id) for event in ada.inbox] == [
        (EventKind.ANSWER, "sent", fruit.id),
        (EventKind.ANSWER, "", fruit.id),
    ]
    assert (bo.inbox, [event.kind for event in fruit.inbox]) == ([], [EventKind.MESSAGE])
    assert [(await anext(stream)).to for _ in range(3)] == [None, ada.id, ada.id]


async def test_a_button_removed_by_an_edit_can_be_pressed_on_the_old_version(
    ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    sent = await bot.send_message(fruit.id, "board", reply_markup=KEYBOARD)
    seen = await fruit.wait_for("board")

    await sent.edit_text("the end")
    await ada.press(seen, "✅")

    query = (await bot.get_updates(timeout=0))[-1].callback_query
    assert query is not None
    assert isinstance(query.message, telegram.Message)
    assert (query.data, query.message.text) == ("g:1:submit:-", "the end")
    with pytest.raises(CannotDo, match="has no button"):
        await ada.press(sent.message_id, "✅", where=fruit)


async def test_a_non_member_cannot_press_a_group_button(
    tg: LocalTelegram, fruit: Group, bot: telegram.Bot
) -> None:
    await bot.send_message(fruit.id, "board", reply_markup=KEYBOARD)
    with pytest.raises(CannotDo, match="Cy is not in Fruit"):
        await tg.person("Cy").press(await fruit.wait_for("board"), "✅")
