"""In the chat, a forgotten player stays forgotten until they start or join a game."""

from __future__ import annotations

import pytest

from codemojex.bot.buttons import COMMANDS as OLD_BUTTONS
from codemojex.bot.handlers import command_table
from codemojex.play.outbox.buttons import ButtonAction, Tap, tap_data
from codemojex.play.people.players import is_known

STARTS = {"start", "new", "daily", "invite"}
PREFERENCES = {"settings", "skip"}
"""Typing one of these asks the bot to store a choice. Their buttons register nobody."""
WITH_ARGUMENTS = (
    "/coach yes",
    "/daily remind",
    "/daily remind off",
    "/daily remind usual",
    "/daily zone Berlin",
    "/daily clock 12:00",
    "/giveup yes",
    "/invite start",
    "/invite new",
    "/join ZZZZZZ",
    "/new ?",
    "/pin 1 a",
    "/privacy export",
    "/rematch 1",
    "/settings mode blind",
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
    await ada.says("/new", WRONG, "/daily", "/privacy forget yes")
    return ada


@pytest.mark.thorough
async def test_old_buttons_do_not_register_a_player(game, ada):
    keys = [data for played in game.games for data in keys_of(played)]
    for data in (*keys, *commands(without=STARTS), *WITH_ARGUMENTS, *OLD_BUTTONS):
        await ada.forges(data)
        await assert_unknown(game, ada, data)


@pytest.mark.thorough
async def test_other_commands_and_messages_do_not_register_a_player(game, ada):
    for text in (*commands(without=STARTS | PREFERENCES), "/privacy export", "/nonsense", "thanks", WRONG):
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
    for text in ("🍎", "/board", "/stats", "/top", "/hint", "/coach", "/share", "/verify", "/new ?"):
        await group.ada.says(text)
        await assert_unknown(game, group.ada, text)

    await group.ada.guesses(WRONG)
    assert await is_registered(game, group.ada)


@pytest.mark.parametrize("name", sorted(STARTS | PREFERENCES))
async def test_explicit_command_registers_the_player(game, ada, name):
    await ada.says(f"/{name}")

    assert await is_registered(game, ada)


@pytest.mark.game(miniapp=True)
@pytest.mark.parametrize("command", ["/privacy forget", "/ping", "/nonsense"])
async def test_a_player_known_only_from_the_app_gets_a_reply_to_any_first_command(game, command):
    ada = await game.person("Ada")
    await (await ada.open_app()).new_game()

    await ada.says(command)

    assert ada.last
