"""Inline mode: queries, result validation, caching and messages sent via the bot."""

from __future__ import annotations

import asyncio
import json
from collections.abc import AsyncIterator
from typing import Any

import pytest
import telegram
from telegram import (
    InlineKeyboardButton,
    InlineKeyboardMarkup,
    InlineQueryResultArticle,
    InlineQueryResultCachedPhoto,
    InlineQueryResultsButton,
    InputTextMessageContent,
)
from telegram.error import BadRequest

from codemojex.local.telegram import CannotDo, Group, InlineAnswer, LocalTelegram, Options, Person
from tests.local.telegram.conftest import Call
from tests.local.telegram.pictures import png

pytestmark = pytest.mark.slow

_KEYBOARD = InlineKeyboardMarkup([[InlineKeyboardButton("Join", callback_data="join")]])


def article(id: str = "a", text: str = "<b>Mine</b>") -> InlineQueryResultArticle:
    content = InputTextMessageContent(text, parse_mode="HTML")
    return InlineQueryResultArticle(id, "My result", content, reply_markup=_KEYBOARD, description="4 of 8")


@pytest.fixture
async def tg() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram(options=Options(feedback=True)) as local:
        yield local


async def wait_for_query_id(tg: LocalTelegram) -> str:
    """Wait for an inline query and return its id."""
    while True:
        for update in reversed(tg.pending()):
            if "inline_query" in update:
                return str(update["inline_query"]["id"])
        await asyncio.sleep(0)


async def ask_and_answer(
    tg: LocalTelegram, bot: telegram.Bot, ada: Person, text: str, where: Group | None = None, **answer: Any
) -> InlineAnswer:
    """Send an inline query as Ada, answer it as the bot, and return the answer."""
    tg.world.updates.clear()
    asking = asyncio.create_task(ada.ask(text, where))
    await bot.answer_inline_query(await wait_for_query_id(tg), **{"results": [article()], **answer})
    return await asking


async def test_a_chosen_inline_result_is_sent_as_the_person_via_the_bot(
    tg: LocalTelegram, ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    answer = await ask_and_answer(
        tg, bot, ada, "daily", fruit, button=InlineQueryResultsButton("Play", start_parameter="daily")
    )
    sent = await ada.choose(answer.query_id, "a", fruit)

    assert [(each.title, each.description) for each in answer.results] == [("My result", "4 of 8")]
    assert answer.button == ("Play", "daily")
    assert (sent.text, sent.sender_id, sent.raw["via_bot"]["id"]) == ("Mine", ada.id, bot.id)
    query, message, chosen = await bot.get_updates(timeout=0)
    assert query.inline_query is not None
    assert (query.inline_query.query, query.inline_query.chat_type) == ("daily", "group")
    assert message.message is not None
    assert message.message.via_bot is not None
    assert chosen.chosen_inline_result is not None
    assert chosen.chosen_inline_result.inline_message_id is not None


async def test_an_inline_message_is_identified_only_by_inline_message_id(
    tg: LocalTelegram, ada: Person, bo: Person, bot: telegram.Bot
) -> None:
    without_bot = tg.group("No bots", members=[bo], admins=[ada], bot=False)
    answer = await ask_and_answer(tg, bot, ada, "duel", without_bot)
    sent = await ada.choose(answer.query_id, "a", without_bot)

    await bo.press(sent, "Join", where=without_bot)

    query = (await bot.get_updates(timeout=0))[-1].callback_query
    assert query is not None
    assert (query.message, query.data) == (None, "join")
    assert await bot.edit_message_text("Bo is in", inline_message_id=query.inline_message_id)
    assert without_bot.messages[-1].text == "Bo is in"
    with pytest.raises(BadRequest, match=r"(?i)message_id_invalid"):
        await bot.edit_message_text("x", inline_message_id="inline_1_1")


async def test_inline_answers_are_cached_according_to_cache_time_and_is_personal(
    tg: LocalTelegram, ada: Person, bo: Person, bot: telegram.Bot
) -> None:
    mine = await ask_and_answer(tg, bot, ada, "me", cache_time=60, is_personal=True)
    ours = await ask_and_answer(tg, bot, ada, "all", cache_time=60)
    short = await ask_and_answer(tg, bot, ada, "short", cache_time=0)

    assert await ada.ask("me") is mine
    assert await bo.ask("all") is ours
    assert await ask_and_answer(tg, bot, bo, "me") is not mine
    assert await ask_and_answer(tg, bot, ada, "short") is not short


async def test_an_answer_that_comes_too_late_is_refused(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    with pytest.raises(TimeoutError):
        await ada.ask("x", within_s=0)
    with pytest.raises(BadRequest, match="Query is too old"):
        await bot.answer_inline_query(await wait_for_query_id(tg), [])
    with pytest.raises(CannotDo, match="no such inline result"):
        await ada.choose("1", "a")


async def test_ask_raises_if_inline_mode_is_disabled() -> None:
    ada = LocalTelegram(options=Options(inline=False)).person("Ada")
    with pytest.raises(CannotDo, match="no inline mode"):
        await ada.ask()


async def test_a_cached_photo_can_be_sent_as_an_inline_result(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot
) -> None:
    await ada.send("/start")
    photo = (await bot.send_photo(ada.id, png())).photo[-1].file_id

    result = InlineQueryResultCachedPhoto("p", photo, title="A picture", caption="4 of 8")
    answer = await ask_and_answer(tg, bot, ada, "", results=[result])
    sent = await ada.choose(answer.query_id, "p")

    assert (sent.text, sent.raw["photo"][0]["file_id"]) == ("4 of 8", photo)


_CONTENT = {"message_text": "x"}
_ARTICLE = {"type": "article", "id": "a", "title": "A", "input_message_content": _CONTENT}


@pytest.mark.parametrize(
    ("results", "extra", "expected_error"),
    [
        ([_ARTICLE] * 51, {}, "RESULTS_TOO_MUCH"),
        ([_ARTICLE] * 2, {}, "RESULT_ID_DUPLICATE"),
        ([_ARTICLE | {"id": "x" * 65}], {}, "RESULT_ID_INVALID"),
        ([_ARTICLE | {"title": " "}], {}, "ARTICLE_TITLE_EMPTY"),
        ([_ARTICLE | {"colour": 1}], {}, 'knows no field "colour"'),
        ([_ARTICLE | {"input_message_content": {"message_text": ""}}], {}, "message text is empty"),
        ([{"type": "article", "id": "a", "title": "A"}], {}, "input message content is not specified"),
        ([{"type": "gif", "id": "a"}], {}, 'does not model inline results of type "gif"'),
        ([], {"button": '{"text": "x", "start_parameter": "a b"}'}, "START_PARAM_INVALID"),
        ([], {"next_offset": "x" * 65}, "NEXT_OFFSET_INVALID"),
    ],
)
async def test_answer_inline_query_refuses_invalid_results(
    call: Call, results: list[object], extra: dict[str, str], expected_error: str
) -> None:
    status, body = await call("answerInlineQuery", inline_query_id="1", results=json.dumps(results), **extra)
    assert (status, expected_error in body["description"]) == (400, True), body


@pytest.mark.parametrize(
    ("action", "expected_error"),
    [
        ({"switch_inline_query": "duel"}, ""),
        ({"switch_inline_query_current_chat": ""}, ""),
        ({"copy_text": {"text": "code"}}, ""),
        ({"copy_text": {"text": "x" * 257}}, "BUTTON_COPY_TEXT_INVALID"),
        ({"switch_inline_query": "x" * 257}, "BUTTON_DATA_INVALID"),
        ({"switch_inline_query": 1}, 'Field "switch_inline_query" must be of type String'),
    ],
)
async def test_switch_inline_query_and_copy_text_buttons_are_validated(
    ada: Person, call: Call, action: dict[str, object], expected_error: str
) -> None:
    await ada.send("/start")
    markup = json.dumps({"inline_keyboard": [[{"text": "x", **action}]]})
    _, body = await call("sendMessage", chat_id=ada.id, text="x", reply_markup=markup)
    assert expected_error in body.get("description", "")
    assert body["ok"] is not bool(expected_error)
