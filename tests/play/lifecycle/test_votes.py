"""Giving up a shared game takes a majority of its players. An admin may vote without guessing."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.game.refusals import CannotGiveUpDaily, NothingToGiveUp, NotYoursToGiveUp, VoteCounted
from codemojex.play.lifecycle.settlement import SettledGame
from codemojex.play.lifecycle.votes import Vote
from codemojex.play.privacy import forget
from codemojex.play.rooms import members
from codemojex.play.rooms.games import EndReason
from codemojex.store import schema
from tests.play.makers import ADA, BO, CY, NEAR, SECRET, Person, friends_room, group, mint, puzzle
from tests.support.statements import rows

pytestmark = pytest.mark.slow

DI = Person(5_000_000_104, "Di")


async def _leave(table, *people):
    for person in people:
        await table.store.transact(lambda tx, p=person: members.leave(tx, table.people[p.id], table.at(5)))


async def test_two_votes_of_three_end_the_game(store):
    table = await group(store)
    for person in (ADA, BO, CY):
        await table.guess(NEAR, person)

    first, second = await table.give_up(ADA), await table.give_up(CY)

    assert first == Vote(votes=1, needed=2)
    assert isinstance(second, SettledGame)
    assert (second.cause, (await table.row()).closed_reason) == (EndReason.GAVE_UP, "gave_up")


async def test_half_of_the_votes_is_not_a_majority(store):
    table = await group(store, (ADA, BO, CY, DI))
    for person in (ADA, BO, CY, DI):
        await table.guess(NEAR, person)
    assert await table.give_up(ADA) == Vote(1, 3)
    assert await table.give_up(BO) == Vote(2, 3)
    assert isinstance(await table.give_up(CY), SettledGame)


async def test_player_who_joins_after_a_vote_can_vote(store):
    table = await group(store)
    await table.guess(NEAR, ADA)
    await table.guess(NEAR, BO)
    assert await table.give_up(ADA) == Vote(1, 2)
    await table.guess(NEAR, CY)
    assert isinstance(await table.give_up(CY), SettledGame)


async def test_repeated_vote_counts_once(store):
    table = await group(store)
    await table.guess(NEAR, ADA)
    await table.guess(NEAR, BO)
    await table.give_up(ADA)

    with pytest.raises(VoteCounted) as refusal:
        await table.give_up(ADA)

    assert (refusal.value.votes, refusal.value.needed) == (1, 2)
    assert (await table.row()).state == "open"


async def test_sole_player_can_end_a_group_game(store):
    table = await group(store)
    await table.guess(NEAR, BO)
    assert isinstance(await table.give_up(BO), SettledGame)


@pytest.mark.parametrize("make_game", [group, friends_room])
async def test_only_the_opener_can_end_a_game_before_the_first_guess(store, make_game):
    table = await make_game(store)
    with pytest.raises(NotYoursToGiveUp):
        await table.give_up(BO)
    assert isinstance(await table.give_up(ADA), SettledGame)


async def test_member_without_a_guess_cannot_vote_even_as_the_opener(store):
    table = await group(store)
    await table.guess(NEAR, BO)
    for person in (ADA, CY):
        with pytest.raises(NotYoursToGiveUp):
            await table.give_up(person)
    assert await rows(store, schema.votes) == []


async def test_admin_can_vote_without_a_guess(store):
    table = await group(store)
    await table.guess(NEAR, ADA)
    await table.guess(NEAR, BO)
    assert await table.give_up(CY, admin=True) == Vote(1, 2)
    with pytest.raises(VoteCounted):
        await table.give_up(CY, admin=True)
    assert isinstance(await table.give_up(BO), SettledGame)


async def test_admin_can_end_a_game_that_has_no_players(store):
    assert isinstance(await (await group(store)).give_up(CY, admin=True), SettledGame)


async def test_admin_flag_is_ignored_in_a_friends_room(store):
    table = await friends_room(store)
    await table.guess(NEAR, ADA)
    await table.guess(NEAR, BO)
    assert await table.give_up(ADA, admin=True) == Vote(1, 2)


async def test_daily_cannot_be_given_up(store):
    table = await puzzle(store)
    await table.guess(NEAR, ADA)
    for admin in (False, True):
        with pytest.raises(CannotGiveUpDaily):
            await table.give_up(ADA, admin=admin)
    assert (await table.row()).state == "open"


async def test_forgotten_players_do_not_count_towards_the_majority(store):
    table = await group(store, (ADA, BO, Person(-77, "Nobody"), Person(-78, "Nobody")))
    for id in table.people:
        await table.guess(NEAR, Person(id, ""))
    assert await table.give_up(ADA) == Vote(1, 2)
    assert isinstance(await table.give_up(BO), SettledGame)


async def test_friends_who_have_left_the_room_neither_vote_nor_count(store):
    table = await friends_room(store)
    for person in (ADA, BO, CY):
        await table.guess(NEAR, person)
    assert await table.give_up(ADA) == Vote(1, 2)

    await _leave(table, BO, CY)

    # Ada's earlier vote is now a majority.
    assert isinstance(await table.give_up(ADA), SettledGame)


@pytest.mark.parametrize("guessed", [(), (ADA,)])
async def test_remaining_member_can_end_a_game_whose_opener_and_players_have_left(store, guessed):
    table = await friends_room(store)
    for person in guessed:
        await table.guess(NEAR, person)
    with pytest.raises(NotYoursToGiveUp):
        await table.give_up(BO)
    await _leave(table, ADA)
    assert isinstance(await table.give_up(BO), SettledGame)


async def test_any_member_can_end_a_game_whose_opener_was_forgotten(store):
    table = await group(store)
    await table.store.transact(
        lambda tx: forget.forget(tx, table.people[ADA.id], "mark", table.at(3), mint, tz="UTC")
    )
    assert isinstance(await table.give_up(BO), SettledGame)


async def test_expired_game_ends_by_timeout_without_a_vote(store):
    table = await group(store, minutes=1)
    await table.guess(NEAR, ADA)
    await table.guess(NEAR, BO)
    settled = await table.give_up(ADA, seconds=61)
    assert settled.cause is EndReason.CLOCK
    assert await rows(store, schema.votes) == []


async def test_a_crack_that_was_admitted_before_the_last_vote_wins(store):
    table = await group(store)
    await table.guess(NEAR, ADA)
    await table.guess(SECRET, BO)
    await table.give_up(ADA)
    settled = await table.give_up(BO)
    assert (settled.cause, settled.winner_id) == (EndReason.CRACKED, BO.id)


async def test_concurrent_votes_end_the_game_once(store):
    """Each vote sees the earlier ones, and the vote after the end finds no open game."""
    table = await group(store)
    for person in (ADA, BO, CY):
        await table.guess(NEAR, person)

    outcomes = await asyncio.gather(*(table.give_up(p) for p in (ADA, BO, CY)), return_exceptions=True)

    assert sum(isinstance(outcome, SettledGame) for outcome in outcomes) == 1
    assert outcomes.count(Vote(1, 2)) == 1
    assert sum(isinstance(outcome, NothingToGiveUp) for outcome in outcomes) == 1
    assert len(await rows(store, schema.notices, kind="ended")) == 1
