"""`chat.played`, `chat.secret` and `chat.winner` follow the game that a player is in."""

from __future__ import annotations

import pytest

from codemojex.local.telegram import CannotDo

pytestmark = pytest.mark.game(secret=None, dice=1)


async def test_the_daily_replaces_a_finished_solo_game_and_each_solver_wins_it(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    for person in (ada, bo):
        await person.says("/daily")
    assert (ada.chat.played.kind, ada.chat.winner) == ("daily", None)

    await ada.guesses(ada.chat.secret)
    assert (ada.chat.winner, bo.chat.winner) == ("Ada", None)
    await bo.guesses(bo.chat.secret)
    await game.pass_time(days=2)

    assert (ada.chat.winner, bo.chat.winner, ada.chat.played.open) == ("Ada", "Bo", False)
    assert [each.player_id for each in await bo.chat.guessed()] == [ada.id, bo.id]


async def test_after_the_daily_the_winner_is_the_dailys_and_the_secret_is_the_open_games(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/daily")

    await ada.guesses(ada.chat.secret)
    assert (ada.chat.played.kind, ada.chat.winner) == ("daily", "Ada")
    await ada.guesses(ada.chat.secret)

    assert (ada.chat.played.kind, ada.chat.winner) == ("private", "Ada")


async def test_every_member_is_in_the_rooms_game_until_they_start_another(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    with pytest.raises(CannotDo, match="/invite"):
        await bo.starts(ada.chat.shared_link)
    await bo.says("/new")
    await bo.guesses(bo.chat.secret)
    await ada.says("/invite")
    await bo.starts(ada.chat.shared_link)
    await ada.says("/new")
    assert (bo.chat.played, bo.chat.winner) == (ada.chat.played, None)

    await bo.guesses(bo.chat.secret)
    assert (ada.chat.played.kind, ada.chat.winner, bo.chat.winner) == ("link", "Bo", "Bo")
    await bo.says("/leave", "/new")

    assert (ada.chat.played.kind, bo.chat.played.kind) == ("link", "private")


async def test_a_game_that_began_and_ended_in_a_hurry_is_the_last_one(game):
    ada = await game.person("Ada")
    await ada.says("/daily")
    await ada.guesses(ada.chat.secret)

    async with game.hurry():
        await ada.says("/new", "/giveup yes")

    assert ada.chat.played.closed_reason == "gave_up"


@pytest.mark.game(secret=None, dice=1, miniapp=True)
async def test_the_chat_follows_a_daily_that_is_played_in_the_app(game):
    ada = await game.person("Ada")
    app = await ada.open_app()
    await app.daily()
    assert ada.chat.played == app.played

    await app.guess(app.secret)

    assert (ada.chat.winner, app.board.ending.won) == ("Ada", True)
