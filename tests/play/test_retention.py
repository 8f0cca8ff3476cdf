"""Retention: what has been kept for long enough goes, and whatever players and the audit hold on to stays."""

from __future__ import annotations

import itertools
import random
from dataclasses import replace
from datetime import timedelta

from sqlalchemy import select, update

from codemojex.play.outbox import outbox
from codemojex.play.outbox.outbox import Draft
from codemojex.play.privacy import forget
from codemojex.play.rooms import challenges
from codemojex.play.rooms.games import EndReason
from codemojex.play.upkeep import retention
from codemojex.play.upkeep.audit import audit
from codemojex.play.views import stats
from codemojex.store import schema
from codemojex.upkeep.retention import Retention, RetentionTimes
from tests.play.makers import (
    ADA,
    BO,
    CY,
    FAR,
    GROUP,
    NEAR,
    SECRET,
    T0,
    WRONG,
    group,
    mint,
    puzzle,
    rows,
    seat,
)

LATER = T0 + timedelta(days=60)
KEPT = RetentionTimes(notices=timedelta(days=10), games=timedelta(days=30))
_messages = itertools.count(1)


async def _play(table, *guesses, cause=None):
    """Somebody guesses, everybody is told, and the game ends."""
    table.messages = _messages
    await table.score(*await table.admit(*guesses))
    await table.settle(cause)
    return table.game


async def _tell(store):
    def tell(tx):
        waiting = outbox.WAITS
        ids = list(tx.execute(select(schema.notices.c.id).where(waiting)).scalars())
        outbox.sent(tx, ids, 5, T0 + timedelta(seconds=9))
        tx.execute(update(schema.guesses).values(enqueued_at=T0))

    await store.transact(tell)


async def _seen(store):
    """What players see of themselves and of each other, but for the trend, which is that of games that are kept."""

    def look(tx):
        numbers = [replace(stats.stats(tx, who.id, "2026-12-01"), trend=0) for who in (ADA, BO, CY)]
        everybody = stats.board_of_everybody(tx, stats.Period.ALL, T0, "UTC", ADA.id)
        return numbers, everybody, stats.board_of_group(tx, GROUP, stats.Period.ALL, T0, "UTC", ADA.id)

    return await store.read(look)


async def _broken(store, now):
    return (await store.read(lambda tx: audit(tx, now))).violations


async def test_old_games_are_folded_and_nobody_sees_a_difference(store, monkeypatch):
    # given: of old games those alone, in a group, of a day; one whose code was passed on; and one that is on
    monkeypatch.setattr(retention, "_MOST_PLAYERS", 2)  # the game of the day is too large for one step
    alone = await seat(store)
    passed_on = await _play(alone, (NEAR, ADA), (SECRET, ADA))
    code = await store.transact(lambda tx: challenges.code_of(tx, alone.ada, passed_on, T0, random.Random(1)))
    await _play(await seat(store), (FAR, ADA), (SECRET, ADA))
    await _play(await seat(store), (FAR, ADA), cause=EndReason.GAVE_UP)
    last = await _play(await seat(store), (SECRET, ADA))
    day = await puzzle(store)
    await _play(day, (FAR, BO), (SECRET, BO), (SECRET, ADA), (SECRET, CY), cause=EndReason.DAY_OVER)
    await _play(await group(store), (FAR, ADA), (SECRET, BO), (NEAR, CY))
    last_there = await _play(await group(store), (SECRET, ADA))
    on = await seat(store, [BO])
    on.messages = _messages
    await on.score(*await on.admit((WRONG[1], BO)))
    await _tell(store)
    before = await _seen(store)
    assert await _broken(store, T0 + timedelta(minutes=1)) == []

    # when
    keeping = Retention(store, KEPT)
    for minutes in range(3):
        await keeping.let_go(LATER + timedelta(minutes=minutes))

    # then
    kept = {passed_on.id, last.id, last_there.id, on.game.id}
    assert {row.id for row in await rows(store, schema.games)} == kept
    assert {row.game_id for row in await rows(store, schema.guesses)} == kept
    assert {row.game_id for row in await rows(store, schema.notices)} == {on.game.id}
    assert await _seen(store) == before
    assert await _broken(store, LATER) == []
    [gone] = await rows(store, schema.deployment)
    assert (gone.games_folded, gone.guesses_folded) == (4, 10)

    # and: the code is still there for a friend, and whoever asks is forgotten with what was folded
    friend = await seat(store, [CY])
    await friend.settle(EndReason.GAVE_UP)
    opened = await store.transact(
        lambda tx: challenges.accept(tx, friend.people[CY.id], friend.room, code, LATER, random.Random(1))
    )
    assert opened.game.commitment == passed_on.commitment
    await store.transact(lambda tx: forget.forget(tx, on.people[BO.id], "mark", LATER, mint))
    assert {row.player_id for row in await rows(store, schema.sums)} == {ADA.id, CY.id}


async def test_what_waits_and_what_is_young_stays(store):
    # given
    def write(tx):
        old = outbox.write_many(tx, mint, T0, [Draft(ADA.id, "text", {"text": "told"})])
        outbox.sent(tx, [old[0].id], 1, T0)
        outbox.write_many(tx, mint, T0, [Draft(ADA.id, "text", {"text": "waits"})])
        young = outbox.write_many(tx, mint, LATER, [Draft(ADA.id, "text", {"text": "young"})])
        outbox.sent(tx, [young[0].id], 1, LATER)

    await store.transact(write)

    # when
    await Retention(store, RetentionTimes()).let_go(LATER)
    assert len(await rows(store, schema.notices)) == 3  # for ever
    await Retention(store, KEPT).let_go(LATER)

    # then
    assert [(row.sent_at, row.created_at) for row in await rows(store, schema.notices)] == [
        (None, T0),
        (LATER, LATER),
    ]
