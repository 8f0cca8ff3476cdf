"""What the bot publishes at startup: command menus and descriptions in each language, and webhook removal."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest
from structlog.testing import capture_logs
from telegram import (
    Bot,
    BotCommandScopeAllChatAdministrators,
    BotCommandScopeAllGroupChats,
    BotCommandScopeAllPrivateChats,
    MenuButtonCommands,
)
from telegram.error import InvalidToken

from codemojex.bot.commands import Menu
from codemojex.bot.handlers import command_table, handlers
from codemojex.bot.profile import publish_profile
from codemojex.local.telegram import LocalTelegram
from codemojex.texts import Texts, texts_in
from tests.support.clients import plain_http_bot

pytestmark = pytest.mark.slow


def commands(code):
    return texts_in(code).commands(command_table().menu())


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as running:
        yield running


@pytest.fixture
async def bot(telegram: LocalTelegram) -> AsyncIterator[Bot]:
    async with plain_http_bot(telegram.token, f"{telegram.url}/bot") as client:
        yield client


async def test_command_menu_is_published_in_each_language(telegram, bot, store):
    await publish_profile(bot, store, polls=True)

    shown = {code: telegram.person("P", language_code=code).commands for code in ("en", "ru", "de")}
    assert shown["en"] == commands("en")
    assert shown["ru"] == commands("ru")
    assert shown["de"] == commands("en")
    assert shown["ru"] != shown["en"]


@pytest.mark.parametrize("language", [None, "ru"])
async def test_menus_of_the_tokens_earlier_program_do_not_hide_the_games(telegram, bot, store, language):
    admins = BotCommandScopeAllChatAdministrators()
    for scope in (BotCommandScopeAllPrivateChats(), admins):
        await bot.set_my_commands([("weather", "Today's forecast")], scope, language)

    await publish_profile(bot, store, polls=True)

    assert telegram.person("P", language_code="ru").commands == commands("ru")
    assert await bot.get_my_commands(admins, language) == ()


@pytest.mark.parametrize("scope", [None, BotCommandScopeAllPrivateChats(), BotCommandScopeAllGroupChats()])
async def test_an_earlier_programs_english_menu_does_not_hide_the_games(telegram, bot, store, scope):
    await bot.set_my_commands([("weather", "Today's forecast")], scope, "en")

    await publish_profile(bot, store, polls=True)

    assert telegram.person("P", language_code="en").commands == commands("en")
    assert await bot.get_my_commands(scope, "en") == ()


async def test_descriptions_and_the_group_menu_are_published_in_each_language(telegram, bot, store):
    await publish_profile(bot, store, polls=True)

    for code in ("en", "ru"):
        assert telegram.person("P", language_code=code).description == texts_in(code).about()
        language = None if code == "en" else code
        shown = (await bot.get_my_short_description(language)).short_description
        assert shown == texts_in(code).about_short()
        listed = [
            each.command for each in await bot.get_my_commands(BotCommandScopeAllGroupChats(), language)
        ]
        assert listed == command_table().menu(group=True)
    assert await bot.get_chat_menu_button() == MenuButtonCommands()


async def test_unchanged_profile_fields_are_not_published_again(telegram, bot, store):
    await publish_profile(bot, store, polls=True)
    await bot.set_my_description("")
    before = len(telegram.requests)

    await publish_profile(bot, store, polls=False)

    assert [each.method for each in telegram.requests[before:] if each.method.startswith("set")] == [
        "setMyDescription"
    ]


async def test_profile_set_in_botfather_is_kept_for_every_language(telegram, bot, store):
    await publish_profile(bot, store, polls=True)
    telegram.set_description("Our club's game")
    telegram.set_description("Игра клуба", short=True, language="ru")
    telegram.set_menu_button("Club", "https://example.org/club")

    await publish_profile(bot, store, polls=True)

    shown = {telegram.person("P", language_code=code).description for code in ("en", "ru")}
    assert shown == {"Our club's game"}
    assert (await bot.get_my_short_description("ru")).short_description == "Игра клуба"
    assert (await bot.get_my_short_description()).short_description == texts_in("en").about_short()
    assert (await bot.get_chat_menu_button()).text == "Club"


async def test_texts_that_the_bot_published_earlier_are_updated(telegram, bot, store, monkeypatch):
    # A description from an older catalog, and the short description of version 0.1.0.
    with monkeypatch.context() as earlier:
        earlier.setattr(Texts, "about", lambda _: "An earlier description")
        await publish_profile(bot, store, polls=True)
    await bot.set_my_short_description(
        "Crack the hidden code of emojis: alone, with friends, in groups, and a new one every day for everybody."
    )
    monkeypatch.setattr(Texts, "about_short", lambda _: "A later short description")

    await publish_profile(bot, store, polls=True)

    assert (await bot.get_my_description("ru")).description == texts_in("ru").about()
    assert (await bot.get_my_short_description()).short_description == "A later short description"


@pytest.mark.parametrize("polls", [True, False])
async def test_webhook_is_deleted_only_when_polling_and_pending_updates_are_kept(telegram, bot, store, polls):
    await bot.set_webhook("http://127.0.0.1:9/hook")
    await telegram.person("Ada").send("hello")

    await publish_profile(bot, store, polls=polls)

    assert ((await bot.get_webhook_info()).url == "") is polls
    assert len(telegram.pending()) == 1


async def test_failed_profile_update_does_not_prevent_startup(telegram, bot, store):
    telegram.fail_next("setMyCommands", status=500)
    telegram.fail_next("getMyDescription", status=404)

    with capture_logs() as logs:
        await publish_profile(bot, store, polls=True)

    assert sum(line["event_key"] == "bot.profile_failed" for line in logs) == 2


async def test_publish_profile_raises_for_an_invalid_token(telegram, store):
    wrong = plain_http_bot("7000000009:wrong", f"{telegram.url}/bot")
    await wrong.request.initialize()

    with pytest.raises(InvalidToken):
        await publish_profile(wrong, store, polls=True)
    await wrong.request.shutdown()


@pytest.mark.parametrize("code", ["en", "ru"])
def test_help_lists_every_command_except_aliases_and_hidden_ones(code):
    handled = {name for handler in handlers() for name in getattr(handler, "commands", ())}

    # The list must also fit Telegram's limits.
    listed = texts_in(code).commands(command_table().listed())
    assert {name for name, _ in listed} <= handled
    unlisted = {name: command_table().find(name) for name in handled - {name for name, _ in listed}}
    assert unlisted.keys() >= {"start", "leaderboard", "skip", "again"}
    assert all(name in row.aliases or row.menu is Menu.HIDDEN for name, row in unlisted.items())
    assert all(1 <= len(description) <= 256 for _, description in listed)
    assert len(listed) <= 100
