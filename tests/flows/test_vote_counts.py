"""A vote to give up is counted again when a player leaves the game's room, returns to it or deletes their data."""

from __future__ import annotations

import re
from datetime import timedelta

import pytest

import emq
from codemojex.play.lifecycle import votes
from codemojex.play.rooms import members
from tests.flows.databases import codemojex_databases  # noqa: F401
from tests.flows.steps import confirm_leaving, create_room, leave_race

NEAR = "🍌🍎🍇🍓🍒🍍"
FORGET = "/privacy forget yes"


async def start_race(game, *names):
    """Return the room's code, then Ada and the other players, each of whom has guessed."""
    code = await create_room(game, *names)
    players = [await game.person(name) for name in ("Ada", *names)]
    await players[0].says("/new 10")
    for player in players:
        await player.guesses(NEAR)
    return code, *players


def vote_shown(chat):
    [text] = [message.text for message in chat.messages if re.search("vot(es|ing) to give up", message.text)]
    return text


@pytest.mark.thorough
async def test_a_deletion_in_a_group_ends_the_game_if_the_other_votes_are_a_majority(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new", NEAR)
    await group.bo.says(NEAR)
    await group.ada.says("/giveup")

    await group.bo.alone.says(FORGET)

    assert not game.games[0].open
    assert group.ada.saw(group.secret)


@pytest.mark.parametrize("way", ["deletion", "/leave", "removal", "another room"])
async def test_a_race_ends_if_the_votes_of_the_remaining_players_are_a_majority(game, way):
    _, ada, bo = await start_race(game, "Bo")
    await ada.says("/giveup")

    if way == "removal":
        await ada.says(f"/invite out {bo.id}")
    elif way == "another room":
        cy = await game.person("Cy")
        await cy.says("/invite")
        await bo.says(f"/join {cy.last.split('start=r_')[1][:6]}")
        await confirm_leaving(bo)
    else:
        await (bo.says(FORGET) if way == "deletion" else leave_race(bo))

    assert not game.games[0].open
    assert ada.saw(game.games[0].secret)


@pytest.mark.parametrize("command", [FORGET, "/leave"])
async def test_the_message_of_a_vote_shows_the_new_majority(game, command):
    _, ada, _, _, di = await start_race(game, "Bo", "Cy", "Di")
    await ada.says("/giveup")
    assert "1 of 3" in vote_shown(ada.chat)

    await (di.says(FORGET) if command == FORGET else leave_race(di))

    assert game.games[0].open
    assert "1 of 2" in vote_shown(ada.chat)
    assert "Ada" in vote_shown(ada.chat)


@pytest.mark.thorough
async def test_the_last_of_two_counts_is_shown_although_the_first_was_still_pending(game):
    _, ada, bo, _, di = await start_race(game, "Bo", "Cy", "Di")
    await bo.says("/giveup")

    def leave_at_once(tx):
        now, refs = game.clock(), []
        for player in (di, bo):
            members.remove_member(tx, player.id, now)
            refs += votes.recount(tx, game.games[0].id, player.id, now, emq.mint, "UTC")
        return refs

    game.app.announce(await game.app.store.transact(leave_at_once))
    await game.rest()

    assert vote_shown(ada.chat) == "Nobody is voting to give up now."


@pytest.mark.thorough
async def test_the_vote_of_a_player_who_rejoins_counts_again(game):
    code, ada, bo, _ = await start_race(game, "Bo", "Cy")
    await bo.says("/giveup")
    await leave_race(bo)
    assert vote_shown(ada.chat) == "Nobody is voting to give up now."
    await ada.says("/giveup")
    assert game.games[0].open

    await bo.starts(f"r_{code}")

    assert not game.games[0].open


@pytest.mark.thorough
async def test_a_race_whose_time_is_up_is_not_given_up_by_a_departure(game):
    _, ada, bo = await start_race(game, "Bo")
    await ada.says("/giveup")
    [played], later = game.games, game.clock() + timedelta(minutes=11)

    def leave_late(tx):
        members.remove_member(tx, bo.id, later)
        return votes.recount(tx, played.id, bo.id, later, emq.mint, "UTC")

    assert await game.app.store.transact(leave_late) == []
