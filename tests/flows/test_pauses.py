"""A command scores the guesses before it, but not those that an operator has paused."""

from __future__ import annotations

import pytest


async def scored_players(game):
    guesses = [guess for played in await game.played() for guess in await game.guesses_of(played)]
    return [guess.player_id for guess in guesses if guess.points is not None]


@pytest.mark.parametrize("start", ["/new", "/daily"])
async def test_a_command_leaves_the_guesses_of_a_paused_queue_unscored(game, start):
    ada = await game.person("Ada")
    await ada.says(start)

    async with game.paused():
        await ada.guesses(ada.chat.secret)
        await ada.says("/board")
        await game.taken()
        assert await scored_players(game) == []

    assert await scored_players(game) == [ada.id]
    assert not game.app.guess_lanes.is_paused(ada.id)


@pytest.mark.parametrize("start", ["/new", "/daily"])
async def test_a_command_leaves_a_paused_players_guesses_unscored(game, start):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    lanes = game.app.guess_lanes
    await ada.says(start)
    await lanes.pause(ada.id)
    await lanes.read_pauses()

    async with game.hurry():
        await ada.guesses(ada.chat.secret)
        await ada.says("/board")
        await game.taken()
        assert await scored_players(game) == []
        assert not lanes.is_paused(bo.id)
        await lanes.resume(ada.id)

    assert await scored_players(game) == [ada.id]
