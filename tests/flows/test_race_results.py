"""What the players of a race are told about their ranks, their statistics, their hints and its ending."""

from __future__ import annotations

from datetime import timedelta

import pytest

from codemojex.play.lifecycle import votes
from codemojex.testing.setup import SECRET
from emq import mint
from tests.flows.steps import create_room
from tests.support.wording import has_message, message_text, saw_message

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560 points, which is more than a crack is worth after a hint
FAR = "🍍🍒🍓🍇🍌🍎"


async def start_in_a_room(game):
    await create_room(game, "Bo")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/new")
    return ada, bo


@pytest.mark.game(miniapp=True)
async def test_the_winner_is_first_although_a_hint_cost_her_more_than_her_lead(game):
    ada, bo = await start_in_a_room(game)
    app = await bo.open_app()
    await bo.guesses(NEAR)

    await ada.says("/hint")
    await ada.guesses(SECRET)

    results = await game.finishes(ada.chat.played)
    assert [(each.name, each.rank, each.points) for each in results] == [("Ada", 1, 540), ("Bo", 2, 560)]
    assert saw_message(bo, "ended-rank", rank=message_text("rank", n=2, of=2))
    assert [(each.name, each.rank) for each in app.board.players] == [("Ada", 1), ("Bo", 2)]


@pytest.mark.game(miniapp=True)
async def test_a_lost_race_counts_in_the_stats_although_it_costs_no_rating(game):
    ada, bo = await start_in_a_room(game)
    await bo.guesses(SECRET)
    await ada.says("/new")
    await bo.guesses(FAR)
    await ada.guesses(SECRET)

    await bo.says("/stats")

    assert has_message(bo.last, "stats-cracked", n=1, games=2, percent=50)
    stats = await (await bo.open_app()).stats()
    assert (stats["games"], stats["cracked"], stats["games_until_rated"]) == (2, 1, 9)


async def test_races_won_lists_only_the_winners(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.bo.says("/new")
    await group.bo.guesses(NEAR)
    await group.bo.says("/giveup", "/top")
    assert not has_message(group.last, "top-races-by-wins")
    assert not has_message(group.last, "top-none-here")

    await group.bo.says("/new")
    await group.ada.guesses(SECRET)
    await group.bo.says("/top")

    [winners] = [each for each in group.last.split("\n\n") if has_message(each, "top-races-by-wins")]
    assert "Ada" in winners
    assert "Bo" not in winners


@pytest.mark.parametrize("command", ["/hint", "/coach"])
async def test_private_help_for_a_groups_game_names_the_group(game, command):
    group = await game.group("Fruit <3", admins=["Ada"])
    await group.ada.alone.says("/start")
    await group.ada.says("/settings coach on", "/new")
    await group.ada.guesses(NEAR)

    await group.ada.says(command)

    await group.ada.alone.sees("For the game in Fruit <3:")


async def test_a_hint_for_a_solo_game_names_no_group(game):
    ada = await game.person("Ada")

    await ada.says("/new", "/hint")

    assert not ada.saw("For the game in")


@pytest.mark.parametrize(("minutes", "key"), [(0, "ended-by-operator"), (20, "ended-clock")])
async def test_players_are_told_why_a_game_that_the_operator_closed_has_ended(game, minutes, key):
    ada = await game.person("Ada")
    await ada.says("/new 15")
    played = ada.chat.played
    game.clock.forward(timedelta(minutes=minutes))

    ending = await game.app.store.transact(lambda tx: votes.end(tx, played.id, game.clock(), mint, "UTC"))
    game.app.announce(ending.notices)
    await game.rest()

    assert saw_message(ada, key)
    assert not saw_message(ada, "ended-gave-up")
