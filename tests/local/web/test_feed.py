"""The feed: consecutive sequence numbers, and callback answers matched to their presses."""

from __future__ import annotations

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import People
from codemojex.local.web.actions import Actions
from codemojex.local.web.feed import Feed
from tests.local.telegram.conftest import client

BUTTONS = {"inline_keyboard": [[{"text": "a", "callback_data": "1"}, {"text": "b", "callback_data": "2"}]]}


@pytest.fixture
async def roster():
    async with LocalTelegram() as telegram:
        roster = People(telegram)
        roster.add_defaults()
        yield roster


@pytest.fixture
def feed(roster):
    return Feed(roster.telegram)


async def test_since_returns_the_entries_after_a_sequence_number(roster, feed):
    ada, *_ = roster.people.values()

    for number in range(5):
        await ada.send(f"word {number}")

    assert [entry["n"] for entry in feed.since(0)] == [1, 2, 3, 4, 5]
    assert [entry["message"]["text"] for entry in feed.since(3)] == ["word 3", "word 4"]
    assert feed.since(5) == []


async def test_since_returns_none_for_a_dropped_or_future_number(roster, feed):
    for _ in range(2_005):
        feed.put("deleted", chat=1, id=1)

    assert feed.since(4) is None
    assert len(feed.since(5)) == 2_000
    assert feed.since(2_006) is None


async def test_callback_answers_are_matched_to_their_presses_in_any_order(roster, feed):
    ada, *_ = roster.people.values()
    actions = Actions(roster, feed)
    await ada.send("hi")
    async with client(roster.telegram) as bot:
        message = await bot.send_message(ada.id, "press", reply_markup=BUTTONS)
        body = '{"person": %d, "chat": %d, "message": %d, "data": "%s"}'
        one = await actions.do("press", (body % (ada.id, ada.id, message.message_id, "1")).encode())
        two = await actions.do("press", (body % (ada.id, ada.id, message.message_id, "2")).encode())

        await bot.answer_callback_query(two["press"], "second")
        await bot.answer_callback_query(one["press"], "first", show_alert=True)
        await bot.answer_callback_query(one["press"], "once more")

    answers = [entry for entry in feed.since(0) if entry["kind"] == "answer"]
    assert [(each["press"], each["text"], each["alert"]) for each in answers] == [
        (two["press"], "second", False),
        (one["press"], "first", True),
    ]


async def test_a_button_removed_by_a_concurrent_edit_can_still_be_pressed(roster, feed):
    ada, *_ = roster.people.values()
    actions = Actions(roster, feed)
    await ada.send("hi")
    async with client(roster.telegram) as bot:
        message = await bot.send_message(ada.id, "press", reply_markup=BUTTONS)
        await message.edit_text("over")

    body = f'{{"person": {ada.id}, "chat": {ada.id}, "message": {message.message_id}, "data": "2"}}'
    await actions.do("press", body.encode())

    assert roster.telegram.pending()[-1]["callback_query"]["data"] == "2"


async def test_a_new_member_adds_a_chat_entry_and_a_service_message(roster, feed):
    group = next(iter(roster.groups.values()))

    dee = roster.add_person()
    roster.add_to_first_group(dee)

    chats = [entry["chat"] for entry in feed.since(0) if entry["kind"] == "chat"]
    assert dee.id in chats[-1]["members"]
    assert chats[-1]["id"] == group.id
    service = [entry["message"].get("service") for entry in feed.since(0) if entry["kind"] == "message"]
    assert service == ["Ada added Dee"]
