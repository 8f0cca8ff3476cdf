"""In the chat, a forgotten player stays forgotten until they start or join a game."""

from __future__ import annotations

import pytest

from codemojex.bot.buttons import COMMANDS as OLD_BUTTONS
from codemojex.bot.handlers import command_table
from codemojex.local.telegram import Message
from codemojex.play.outbox.buttons import ButtonAction, Tap, tap_data
from codemojex.play.people.players import is_known
from codemojex.texts.deep_links import GROUPS_PAYLOAD

STARTS = {"start", "new", "daily", "invite"}
PREFERENCES = (
    "/daily clock 12:00",
    "/daily remind 8pm",
    "/daily remind usual",
    "/daily zone Berlin",
    "/settings mode blind",
    "/skip",
)
"""Typing one of these asks the bot to store a choice. Their old buttons register nobody."""
STORING_NOTHING = (
    "/daily leave",
    "/daily nonsense",
    "/daily remind",
    "/daily remind 8pm Atlantis",
    "/daily remind off",
    "/daily zone",
    "/daily zone Atlantis",
    "/settings",
    "/settings mode",
    "/settings mode nonsense",
    f"/start {GROUPS_PAYLOAD}",
)
WITH_ARGUMENTS = (
    "/coach yes",
    "/giveup yes",
    "/invite start",
    "/invite new",
    "/join ZZZZZZ",
    "/new ?",
    "/pin 1 a",
    "/privacy export",
    "/rematch 1",
    "/stats games",
    "/stats game 1",
    "/top shown",
)
WRONG = "🍌🍎🍇🍓🍒🍍"


def commands(*, without):
    return [f"/{each.name}" for each in command_table() if each.name not in without]


def keys_of(played):
    return [tap_data(Tap(played.id, key, None)) for key in (0, *ButtonAction)]


async def is_registered(game, person):
    return await game.app.store.read(lambda tx: is_known(tx, person.id))


async def assert_unknown(game, person, step):
    assert not await is_registered(game, person), step
    assert "rooms.chat_id" not in await game.mentions(person.id), step


@pytest.fixture
async def ada(game):
    """Ada has played alone and in today's daily, and has then been forgotten."""
    ada = await game.person("Ada")
    await ada.says("/settings", "/new", WRONG, "/daily", "/privacy forget yes")
    return ada


@pytest.mark.thorough
async def test_old_buttons_do_not_register_a_player(game, ada):
    keys = [data for played in game.games for data in keys_of(played)]
    old_menu = ada.chat.messages[0]
    buttons = (*commands(without=STARTS), *PREFERENCES, *STORING_NOTHING[:-1], *WITH_ARGUMENTS, *OLD_BUTTONS)
    for data in (*keys, *buttons):
        keyboard = {"inline_keyboard": [[{"text": "old", "callback_data": data}]]}
        await ada.person.press(Message(old_menu.raw | {"reply_markup": keyboard}), "old")
        await game.rest()
        await assert_unknown(game, ada, data)


@pytest.mark.thorough
async def test_other_commands_and_messages_do_not_register_a_player(game, ada):
    for text in (*commands(without=STARTS | {"skip"}), "/privacy export", "/nonsense", "thanks", WRONG):
        await ada.says(text)
        await assert_unknown(game, ada, text)


async def test_service_updates_and_inline_queries_do_not_register_a_player(game, ada):
    for step in (ada.blocks, ada.unblocks, ada.asks_inline):
        await step()
        await assert_unknown(game, ada, step.__name__)


async def test_watching_a_group_game_does_not_register_a_player(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.says("/new")
    await group.bo.guesses(group.secret)
    [finished] = game.games
    await group.bo.says("/new")

    for data in keys_of(finished):
        await group.ada.forges(data)
        await assert_unknown(game, group.ada, data)
    for text in (
        "🍎",
        "/board",
        "/stats",
        "/top",
        "/hint",
        "/coach",
        "/share",
        "/verify",
        "/new ?",
        "/daily",
    ):
        await group.ada.says(text)
        await assert_unknown(game, group.ada, text)

    await group.ada.guesses(WRONG)
    assert await is_registered(game, group.ada)


async def test_a_command_that_stores_nothing_does_not_register_a_player(game, ada):
    for text in STORING_NOTHING:
        await ada.says(text)
        assert ada.last, text
        await assert_unknown(game, ada, text)


@pytest.mark.parametrize("text", [*(f"/{name}" for name in sorted(STARTS)), *PREFERENCES])
async def test_explicit_command_registers_the_player(game, ada, text):
    await ada.says(text)

    assert await is_registered(game, ada)


async def test_a_choice_in_a_new_menu_registers_the_player(game, ada):
    await ada.says("/settings")
    await ada.presses("/settings mode")
    await assert_unknown(game, ada, "the menu")

    await ada.presses("/settings mode blind")

    assert await is_registered(game, ada)


@pytest.mark.game(miniapp=True)
@pytest.mark.parametrize("command", ["/privacy forget", "/ping", "/nonsense"])
async def test_a_player_known_only_from_the_app_gets_a_reply_to_any_first_command(game, command):
    ada = await game.person("Ada")
    await (await ada.open_app()).new_game()

    await ada.says(command)

    assert ada.last
