"""The bot's profile: descriptions, the menu button, command scopes and message effects."""

from __future__ import annotations

import pytest
import telegram
from telegram import BotCommandScopeChat, MenuButtonCommands, MenuButtonDefault, MenuButtonWebApp, WebAppInfo
from telegram.error import BadRequest

from codemojex.local.telegram import Group, LocalTelegram, Person
from tests.local.telegram.conftest import Call

pytestmark = pytest.mark.slow


async def test_descriptions_are_kept_per_language(tg: LocalTelegram, ada: Person, bot: telegram.Bot) -> None:
    vera = tg.person("Vera", language_code="ru")

    await bot.set_my_description("Crack a code")
    await bot.set_my_description("Взломай код", language_code="ru")
    await bot.set_my_short_description("A game")

    assert (ada.description, vera.description) == ("Crack a code", "Взломай код")
    assert (await bot.get_my_description("ru")).description == "Взломай код"
    assert (await bot.get_my_short_description("ru")).short_description == ""
    assert (await bot.get_my_short_description()).short_description == "A game"
    await bot.set_my_description(None, language_code="ru")
    assert vera.description == "Crack a code"
    with pytest.raises(BadRequest, match="Description is too long"):
        await bot.set_my_description("x" * 513)
    with pytest.raises(BadRequest, match="Short description is too long"):
        await bot.set_my_short_description("x" * 121)


async def test_a_private_chat_can_have_its_own_menu_button(
    ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    await ada.send("/start")

    await bot.set_chat_menu_button(ada.id, MenuButtonCommands())

    assert await bot.get_chat_menu_button(ada.id) == MenuButtonCommands()
    assert await bot.get_chat_menu_button() == MenuButtonDefault()
    with pytest.raises(BadRequest, match="Chat not found"):
        await bot.set_chat_menu_button(fruit.id)


async def test_bot_can_read_the_profile_set_in_botfather(tg: LocalTelegram, bot: telegram.Bot) -> None:
    tg.set_description("Long")
    tg.set_description("Short", short=True)
    tg.set_menu_button("Shop", "https://example.org")

    assert (await bot.get_my_description()).description == "Long"
    assert (await bot.get_my_short_description()).short_description == "Short"
    assert await bot.get_chat_menu_button() == MenuButtonWebApp("Shop", WebAppInfo("https://example.org"))
    with pytest.raises(BadRequest, match=r"(?i)https"):
        await bot.set_chat_menu_button(menu_button=MenuButtonWebApp("x", WebAppInfo("http://example.org")))


async def test_the_chat_command_scope_requires_a_chat_id(ada: Person, bot: telegram.Bot, call: Call) -> None:
    assert await bot.set_my_commands([("new", "Start")], scope=BotCommandScopeChat(ada.id))
    status, body = await call("setMyCommands", commands="[]", scope='{"type": "chat"}')
    assert (status, "chat_id is empty" in body["description"]) == (400, True)


async def test_message_effects_work_only_in_private_chats(
    ada: Person, fruit: Group, bot: telegram.Bot
) -> None:
    await ada.send("/start")
    party = "5046509860389126442"

    assert (await bot.send_message(ada.id, "Won!", message_effect_id=party)).effect_id == party
    with pytest.raises(BadRequest, match="Can't use message effects in the chat"):
        await bot.send_message(fruit.id, "Won!", message_effect_id=party)
    with pytest.raises(BadRequest, match=r"(?i)effect_id_invalid"):
        await bot.send_message(ada.id, "Won!", message_effect_id="1")
