"""The end of a game in each kind of room: where its notices go, and which results are stored."""

from __future__ import annotations

import json

import pytest
from sqlalchemy import update

from codemojex.play.lifecycle import settlement
from codemojex.play.outbox import cards
from codemojex.play.rooms import members
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    GROUP,
    NEAR,
    SECRET,
    WRONG,
    Person,
    friends_room,
    group,
    mint,
    open_table,
)
from tests.support.statements import rows

pytestmark = pytest.mark.slow

DI = Person(5_000_000_104, "Di")


async def _ended(table):
    found = await rows(table.store, schema.notices, kind="ended")
    return {row.chat_id: json.loads(row.data) for row in found}


async def test_ending_of_a_topic_game_goes_to_that_topic(store):
    table = await open_table(store, [ADA], chat=ChatRef(GROUP, "supergroup", "Fruit", 7))
    await table.give_up()
    [notice] = await rows(store, schema.notices, kind="ended")
    assert (notice.chat_id, notice.thread_id) == (GROUP, 7)


async def test_ending_goes_to_the_groups_current_chat_id(store):
    """The guesses keep the id that the group had when they were admitted."""
    table = await group(store)
    await table.guess(NEAR, ADA)
    moved = update(schema.rooms).where(schema.rooms.c.id == table.room.id).values(chat_id=GROUP - 1)
    await store.transact(lambda tx: tx.execute(moved))
    await table.settle(EndReason.CLOCK)
    assert list(await _ended(table)) == [GROUP - 1]


async def test_each_friend_gets_their_own_result_in_their_private_chat(store):
    table = await friends_room(store)
    await table.score(*await table.admit((NEAR, ADA), (FAR, BO), (SECRET, BO)))

    await table.settle()

    ended = await _ended(table)
    assert {
        id: (data["you_won"], data["best"], data["guesses"], data["rank"], data["of"])
        for id, data in ended.items()
    } == {ADA.id: (False, 560, 1, 2, 2), BO.id: (True, 600, 2, 1, 2), CY.id: (False, None, 0, None, 2)}
    assert {(data["winner"], data["winner_id"]) for data in ended.values()} == {("Bo", BO.id)}


async def test_former_member_gets_the_ending_only_if_they_guessed(store):
    table = await friends_room(store, (ADA, BO, CY, DI))
    await table.guess(NEAR, BO)
    for person in (BO, CY):
        await store.transact(
            lambda tx, person=person: members.leave(tx, table.people[person.id], table.at(2))
        )

    await table.settle(EndReason.CLOCK)

    assert set(await _ended(table)) == {ADA.id, BO.id, DI.id}


async def test_player_with_only_late_guesses_gets_the_ending(store):
    table = await friends_room(store, (ADA, BO))
    await table.admit((SECRET, ADA), (NEAR, BO))
    await store.transact(lambda tx: members.leave(tx, table.people[BO.id], table.at(2)))
    await table.settle(EndReason.CLOCK)
    ended = await _ended(table)
    assert (ended[BO.id]["best"], ended[BO.id]["guesses"], ended[BO.id]["you_won"]) == (None, 0, False)


async def test_forgotten_player_gets_no_ending(store):
    table = await friends_room(store, (ADA, Person(-77, "Nobody")))
    await table.guess(NEAR, Person(-77, "Nobody"))
    await table.settle(EndReason.CLOCK)
    assert set(await _ended(table)) == {ADA.id}


@pytest.mark.parametrize("make_game", [group, friends_room])
async def test_shared_game_continues_after_one_players_last_guess(store, make_game):
    table = await make_game(store)
    last = [await table.guess(wrong, ADA) for wrong in WRONG[: table.game.guess_limit]][-1]
    assert (await table.score(last)).to_settle == set()
    assert await table.settle() is None


async def test_board_is_refreshed_before_the_ending_is_sent(store):
    table = await group(store)
    card = await store.transact(lambda tx: cards.get_or_create_board(tx, table.game.id, GROUP))
    shown = update(schema.cards).where(schema.cards.c.id == card).values(message_id=44)
    await store.transact(lambda tx: tx.execute(shown))
    await table.score(await table.guess(SECRET, BO))

    settled = await table.settle()

    notices = await rows(store, schema.notices)
    assert [(row.kind, row.card_id) for row in notices] == [("card", card), ("result", None), ("ended", None)]
    assert [ref.id for ref in settled.notices] == [row.id for row in notices]


async def test_settlement_stores_each_players_result_and_updates_the_seasons(store):
    table = await group(store)
    await table.score(*await table.admit((NEAR, ADA), (SECRET, BO), (NEAR, CY)))

    await table.settle()

    # Cy's guess was late.
    finishes = await rows(store, schema.finishes)
    assert [(row.player_id, row.points, row.rank, row.won) for row in finishes] == [
        (ADA.id, 560, 2, False), (BO.id, 600, 1, True),
    ]  # fmt: skip
    assert {row.scope for row in await rows(store, schema.seasons)} == {GROUP}


async def test_season_month_follows_the_daily_time_zone(store):
    table = await open_table(store)
    await table.score(await table.guess(NEAR))

    # At noon UTC on December 31, it is already January in Kiritimati.
    await store.transact(
        lambda tx: settlement.settle(
            tx, table.game.id, table.at(30 * 86_400), mint, EndReason.GAVE_UP, tz="Pacific/Kiritimati"
        )
    )

    assert "2027-01" in {row.period for row in await rows(store, schema.seasons)}
