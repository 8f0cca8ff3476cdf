"""Mini Apps at the local Telegram: buttons, launches, prepared messages and write access."""

from __future__ import annotations

import json
from dataclasses import replace
from urllib.parse import parse_qsl

import pytest
from telegram import InlineKeyboardButton as Button
from telegram import (
    InlineKeyboardMarkup,
    InlineQueryResultArticle,
    InputTextMessageContent,
    MenuButtonWebApp,
    WebAppInfo,
)
from telegram.error import BadRequest, Forbidden

from codemojex.local.telegram import CannotDo
from codemojex.local.telegram.init_data import sign

pytestmark = pytest.mark.slow

URL = "https://game.example/"
LINK = "https://t.me/codemojex_bot?startapp"


def keyboard(url=URL):
    return InlineKeyboardMarkup([[Button("Open", web_app=WebAppInfo(url))]])


def article(markup=None):
    return InlineQueryResultArticle("a", "Mine", InputTextMessageContent("Cracked"), reply_markup=markup)


def fields(launch):
    return dict(parse_qsl(launch.init_data))


def test_sign_matches_a_hash_that_independent_validators_accept():
    signed = sign("123:TEST", {"id": 1, "first_name": "A+&%22"}, auth_date=1_700_000_000, signature="x")

    assert signed.endswith("&hash=eacc97660fda9e735b8775f748af8a68ba2f7eb371e62cf70b7583f4833393af")


async def test_a_web_app_button_needs_a_private_chat_and_https_or_loopback(bot, ada, fruit):
    await ada.start()
    board = await bot.send_message(fruit.id, "Board")

    await bot.send_message(ada.id, "Hi", reply_markup=keyboard("http://127.0.0.1:8090/"))
    with pytest.raises(BadRequest, match=r"(?i)only https"):
        await bot.send_message(ada.id, "Hi", reply_markup=keyboard("http://game.example/"))
    with pytest.raises(BadRequest, match=r"(?i)only https"):
        await bot.set_chat_menu_button(None, MenuButtonWebApp("Open", WebAppInfo("http://game.example/")))
    with pytest.raises(BadRequest, match=r"(?i)button_type_invalid"):
        await bot.send_message(fruit.id, "Hi", reply_markup=keyboard())
    with pytest.raises(BadRequest, match=r"(?i)button_type_invalid"):
        await board.edit_reply_markup(keyboard())
    with pytest.raises(BadRequest, match=r"(?i)button_type_invalid"):
        await bot.save_prepared_inline_message(ada.id, article(keyboard()), allow_user_chats=True)


async def test_launch_data_depends_on_how_the_app_was_opened(tg, bot, ada, fruit):
    apps, common_fields = tg.mini_apps, {"user", "auth_date", "signature", "hash"}
    with pytest.raises(CannotDo, match="menu button"):
        apps.from_menu(ada)
    with pytest.raises(CannotDo, match="no main Mini App"):
        apps.from_link(ada, LINK)
    tg.set_main_web_app(URL)
    tg.set_menu_button("Open", f"{URL}menu")
    await ada.start()
    await bot.send_message(ada.id, "Hi", reply_markup=keyboard(f"{URL}button"))

    menu, button = apps.from_menu(ada), apps.from_button(ada, ada.messages[-1], "Open")
    private, group = apps.from_link(ada, LINK), apps.from_link(ada, f"{LINK}=g_1", fruit)

    assert (await bot.get_me()).has_main_web_app
    assert [each.url for each in (menu, button, group)] == [f"{URL}menu", f"{URL}button", URL]
    assert fields(menu).keys() == fields(button).keys() == common_fields | {"query_id"}
    assert fields(private).keys() == common_fields | {"chat_type", "chat_instance"}
    assert fields(group).items() >= {"start_param": "g_1", "chat_type": "group"}.items()
    for link in (f"{LINK}=a.b", f"{LINK}={'a' * 513}", "https://t.me/other_bot?startapp=x"):
        with pytest.raises(CannotDo, match="must"):
            apps.from_link(ada, link)


async def test_bot_cannot_message_an_app_user_until_they_allow_it(tg, bot, ada):
    tg.set_main_web_app(URL)

    def may_write():
        return json.loads(fields(tg.mini_apps.from_link(ada, LINK))["user"]).get("allows_write_to_pm", False)

    assert not may_write()
    with pytest.raises(Forbidden, match="can't initiate"):
        await bot.send_message(ada.id, "Hi")

    await ada.allow_messages()
    await ada.allow_messages()

    assert may_write()
    [update] = await bot.get_updates()
    assert update.message.write_access_allowed.from_request
    await bot.send_message(ada.id, "Hi")
    await ada.block()
    assert not may_write()


async def test_prepared_message_is_restricted_by_user_chat_type_and_expiry_time(tg, bot, ada, bo, fruit):
    with pytest.raises(BadRequest, match="chat type"):
        await bot.save_prepared_inline_message(ada.id, article())
    prepared = await bot.save_prepared_inline_message(ada.id, article(), allow_group_chats=True)

    sent = await ada.send_prepared(prepared.id, fruit)

    assert (sent.text, sent.sender_id, sent.raw["via_bot"]["id"]) == ("Cracked", ada.id, bot.id)
    with pytest.raises(CannotDo, match="bot chats"):
        await ada.send_prepared(prepared.id)
    with pytest.raises(CannotDo, match="another user"):
        await bo.send_prepared(prepared.id, fruit)
    tg.world.options = replace(tg.world.options, clock=prepared.expiration_date.timestamp)
    with pytest.raises(CannotDo, match="expired"):
        await ada.send_prepared(prepared.id, fruit)
