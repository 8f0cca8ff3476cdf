"""Every object that the local Telegram emits validates against aiogram's types, with no unknown fields."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import pytest
import telegram
from pydantic import BaseModel, TypeAdapter
from telegram import InlineKeyboardButton as Button
from telegram import (
    InlineKeyboardMarkup,
    InlineQueryResultArticle,
    InputMediaPhoto,
    InputTextMessageContent,
    LinkPreviewOptions,
    ReplyParameters,
    WebAppInfo,
)

from codemojex.local.telegram import LocalTelegram, Person
from codemojex.local.telegram.bot_api import METHODS
from codemojex.local.telegram.updates import UPDATE_KINDS
from tests.local.telegram.conftest import Call
from tests.local.telegram.pictures import png

_RICH_HTML = (
    "<b>b<i>i</i></b> <u>u</u> <s>s</s> <tg-spoiler>x</tg-spoiler> <code>c</code> /new"
    ' <a href="https://x.org">l</a> <a href="tg://user?id={id}">m</a>'
    '<pre><code class="language-lua">p</code></pre><blockquote expandable>q</blockquote>'
)
_KEYBOARD = InlineKeyboardMarkup([[Button("x", callback_data="x"), Button("y", url="https://x.org")]])
_EXPECTED_UPDATE_KINDS = {
    "message",
    "edited_message",
    "channel_post",
    "edited_channel_post",
    "callback_query",
    "my_chat_member",
    "chat_member",
    "message_reaction",
    "inline_query",
    "chosen_inline_result",
}


def _assert_no_extra_fields(value: Any, where: str = "") -> None:
    """Assert that no model in the value has an undeclared field."""
    if isinstance(value, BaseModel):
        assert not value.model_extra, f"{where}: {value.model_extra}"
        for name in type(value).model_fields:
            _assert_no_extra_fields(getattr(value, name), f"{where}.{name}")
    elif isinstance(value, list | tuple):
        for item in value:
            _assert_no_extra_fields(item, f"{where}[]")


async def _exercise_private_chat(tg: LocalTelegram, ada: Person, bot: telegram.Bot) -> None:
    """Perform every action available in a private chat."""
    start = await ada.send("/start 🍎")
    sent = await bot.send_message(
        ada.id,
        _RICH_HTML.format(id=ada.id),
        parse_mode="HTML",
        reply_markup=_KEYBOARD,
        reply_parameters=ReplyParameters(start.message_id),
        protect_content=True,
        link_preview_options=LinkPreviewOptions(is_disabled=True),
    )
    await bot.answer_callback_query(await ada.press(sent.message_id, "x"), "seen", show_alert=True)
    await ada.press(sent.message_id, "x", inaccessible=True)
    await ada.send("re", reply_to=sent.message_id)
    await ada.edit(start, "/help")
    await ada.dice()
    await ada.sticker("😂")
    await ada.react(sent.message_id, "🔥", "👍")
    await bot.set_message_reaction(ada.id, start.message_id, "🔥")
    await bot.send_chat_action(ada.id, "typing")
    await bot.send_document(ada.id, b"{}", filename="you.json", caption="<b>you</b>", parse_mode="HTML")
    photo = await bot.send_photo(
        ada.id, png(), caption="a <b>picture</b>", parse_mode="HTML", has_spoiler=True
    )
    await photo.edit_caption("another caption", show_caption_above_media=True)
    await photo.edit_media(InputMediaPhoto(png(9, 9)))
    await bot.send_message(ada.id, "Won", message_effect_id="5046509860389126442")
    asking = asyncio.create_task(ada.ask("daily"))
    await asyncio.sleep(0)
    content = InputTextMessageContent("mine")
    await bot.answer_inline_query(
        next(update["inline_query"]["id"] for update in tg.pending() if "inline_query" in update),
        [InlineQueryResultArticle("a", "Mine", content, reply_markup=_KEYBOARD)],
    )
    mine = await ada.choose((await asking).query_id, "a")
    await ada.press(mine, "x")
    result = InlineQueryResultArticle("a", "Mine", content)
    await ada.send_prepared((await bot.save_prepared_inline_message(ada.id, result, allow_bot_chats=True)).id)
    await tg.person("Dee").allow_messages()
    app = InlineKeyboardMarkup([[Button("z", web_app=WebAppInfo("https://x.org"))]])
    await bot.send_message(ada.id, "app", reply_markup=app)
    await bot.edit_message_text("plain", ada.id, sent.message_id)
    await bot.edit_message_reply_markup(ada.id, sent.message_id, reply_markup=_KEYBOARD)
    await bot.pin_chat_message(ada.id, sent.message_id)
    await bot.get_chat(ada.id)
    await bot.unpin_chat_message(ada.id)
    await bot.delete_message(ada.id, sent.message_id)
    await bot.delete_messages(ada.id, [start.message_id])
    await ada.block()
    await ada.unblock()


async def _exercise_groups(tg: LocalTelegram, ada: Person, bot: telegram.Bot) -> None:
    """Perform every action available in groups and channels."""
    bo = tg.person("Bo")
    fruit = tg.group("Fruit", [bo], [ada])
    board = await bot.send_message(fruit.id, "board", reply_markup=_KEYBOARD)
    await bo.press(board.message_id, "x", where=fruit)
    fruit.promote_bot()
    fruit.promote(bo)
    message = await bo.say(fruit, "hm", reply_to=board.message_id)
    await ada.forward(message, fruit)
    await ada.forward(message, hidden=True)
    await ada.react(message, "👍")
    fruit.leave(bo)
    fruit.join(bo, by=ada)
    supergroup = fruit.upgrade()
    await ada.say(supergroup, "/new", send_as=supergroup)
    news = tg.channel("News", admins=[ada])
    news.link(supergroup)
    post = await ada.say(news, "a post")
    await ada.edit(post, "a better post")
    await ada.say(supergroup, "/new", send_as=news)
    await ada.forward(supergroup.messages[1])
    await bot.send_message(news.id, "from the bot")
    forum = tg.group("Forum", admins=[ada], forum=True)
    topic = forum.topic("Games")
    message = await ada.say(forum, "/new", topic=topic)
    await bot.send_message(forum.id, "board", message_thread_id=topic.id)
    await ada.say(forum, "/new", reply_to=await ada.say(forum, "general"))
    supergroup.restrict(bo)
    for member in (ada, bo, tg.person("Cy"), bot):
        await bot.get_chat_member(supergroup.id, member.id)
    await bot.get_chat_administrators(supergroup.id)
    for chat in (ada, supergroup, forum, news):
        await bot.get_chat(chat.id)
    forum.remove_bot()


async def _exercise_account(bot: telegram.Bot) -> None:
    """Call every method that configures the bot's account."""
    await bot.set_my_commands([("new", "Start a game")])
    await bot.get_my_commands()
    await bot.delete_my_commands()
    for write, read in (
        (bot.set_my_description, bot.get_my_description),
        (bot.set_my_short_description, bot.get_my_short_description),
    ):
        await write("A game")
        await read()
    await bot.set_chat_menu_button()
    await bot.get_chat_menu_button()
    await bot.set_webhook("http://127.0.0.1:9/nobody", max_connections=3, ip_address="127.0.0.1")
    await bot.get_webhook_info()
    await bot.delete_webhook()


@pytest.mark.thorough
@pytest.mark.slow
async def test_every_update_and_response_validates_against_aiogram_types(
    tg: LocalTelegram, ada: Person, bot: telegram.Bot, aiogram: Any
) -> None:
    tg.world.options = replace(tg.world.options, feedback=True)

    await bot.get_updates(timeout=0, allowed_updates=sorted(UPDATE_KINDS))
    await _exercise_private_chat(tg, ada, bot)
    await _exercise_groups(tg, ada, bot)
    await bot.get_updates(timeout=0)
    await _exercise_account(bot)

    by_name = {name.lower(): getattr(aiogram.methods, name) for name in aiogram.methods.__all__}
    answered = [request for request in tg.requests if request.reply is not None]
    assert {request.status for request in answered} == {200}
    assert {request.method.lower() for request in answered} == set(METHODS)
    for request in answered:
        assert request.reply is not None
        returning = by_name[request.method.lower()].__returning__
        value = TypeAdapter(returning).validate_python(request.reply["result"], strict=False)
        assert value is not None
        _assert_no_extra_fields(value, request.method)
    kinds = {kind for update in tg.pending() for kind in update if kind != "update_id"}
    assert kinds == _EXPECTED_UPDATE_KINDS
    assert len(tg.pending()) == len(await bot.get_updates(timeout=0))


@pytest.mark.slow
async def test_group_upgrade_updates_parse_in_both_client_libraries(
    tg: LocalTelegram, ada: Person, aiogram: Any
) -> None:
    """python-telegram-bot must also parse each update and find a chat in it."""
    fruit = tg.group("Fruit", admins=[ada])
    fruit.upgrade()

    for update in tg.pending():
        _assert_no_extra_fields(aiogram.types.Update.model_validate(update))
        read = telegram.Update.de_json(update, None)
        assert read.effective_chat is not None


async def test_html_rendered_from_a_sent_message_gives_the_same_entities(
    ada: Person, bot: telegram.Bot, call: Call
) -> None:
    await ada.send("/start")
    sent = await bot.send_message(ada.id, _RICH_HTML.format(id=ada.id), parse_mode="HTML")

    again = await bot.send_message(ada.id, sent.text_html, parse_mode="HTML")

    assert (again.text, again.entities) == (sent.text, sent.entities)


@pytest.mark.slow
@pytest.mark.parametrize("raw", [{"x": 1}, {"id": "not a number"}])
def test_validation_rejects_an_unknown_field_or_a_wrong_type(raw: dict[str, Any], aiogram: Any) -> None:
    with pytest.raises((AssertionError, ValueError)):
        _assert_no_extra_fields(
            aiogram.types.User.model_validate({"id": 1, "is_bot": False, "first_name": "A", **raw})
        )
