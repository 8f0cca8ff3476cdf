"""A typed guess gets a visible result, in one new message, even if the player has cleared the private chat."""

from __future__ import annotations

from itertools import islice, permutations

import pytest
from sqlalchemy import select

from codemojex.local.telegram import EventKind
from codemojex.store.schema import games
from tests.play.makers import WRONG

NEAR = "🍌🍎🍇🍓🍒🍍"


async def new_messages_after(player, guess):
    """Type a guess, and return the messages that the bot sends in response."""
    start = len(player.chat.events)
    await player.guesses(guess)
    events = player.chat.events[start:]
    return [each.message for each in events if each.kind is EventKind.MESSAGE and each.by is None]


async def wrong_guesses(game, played):
    """Return as many wrong guesses as a game allows."""
    query = select(games.c.guess_limit).where(games.c.id == played.id)
    limit = await game.app.store.read(lambda tx: tx.execute(query).scalar_one())
    return ["".join(each) for each in islice(permutations(played.secret), 1, limit + 1)]


@pytest.mark.parametrize(("command", "only_the_board"), [("/new pegs", False), ("/new blind", True)])
async def test_a_guess_typed_after_clearing_the_chat_brings_the_board_back(game, command, only_the_board):
    ada = await game.person("Ada")
    await ada.says(command)
    await ada.clears_history(*ada.chat.messages[-1:] if only_the_board else ())

    await ada.guesses(NEAR)

    assert NEAR in ada.last
    assert "✅" in ada.chat.buttons


@pytest.mark.parametrize("place", ["solo", "daily", "room"])
@pytest.mark.parametrize("wins", [False, True])
async def test_every_typed_guess_of_a_game_costs_exactly_one_new_message(game, place, wins):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    if place == "room":
        await ada.says("/invite")
        await bo.starts(ada.chat.shared_link)
    await ada.says("/daily" if place == "daily" else "/new pegs")
    played = ada.chat.played
    misses = await wrong_guesses(game, played)
    *guesses, last_guess = [misses[0], played.secret] if wins else misses

    for guess in guesses:
        await ada.clears_history()
        [board] = await new_messages_after(ada, guess)
        assert guess in board.text
    await ada.clears_history()
    [last_message] = await new_messages_after(ada, last_guess)

    # In a room, the game goes on without a player who has no guesses left, so there is no ending yet.
    is_board = all(guess in last_message.text for guess in (*guesses, last_guess))
    assert is_board == (place == "room" and not wins)


async def test_a_typed_guess_makes_two_requests_and_a_composed_guess_only_edits(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    def methods_since(start):
        return [
            each.method
            for each in game.telegram.requests[start:]
            if each.method.endswith(("Message", "Text"))
        ]

    start = len(game.telegram.requests)
    await ada.guesses(*WRONG[:3])
    typed, start = methods_since(start), len(game.telegram.requests)
    await ada.composes(NEAR)

    assert typed == ["sendMessage", "deleteMessage"] * 3
    assert set(methods_since(start)) == {"editMessageText"}
    [board] = ada.chat.messages
    assert NEAR in board.text
