"""Retention deletes expired rows without changing what players see or what the audit needs."""

from __future__ import annotations

import itertools
import random
from datetime import timedelta
from unittest.mock import ANY

import pytest
from sqlalchemy import select, update
from structlog.testing import capture_logs

from codemojex.audit import audit
from codemojex.config.settings import read_settings
from codemojex.game.calendar import local_day
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.play.admission import updates
from codemojex.play.outbox import outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.privacy import forget
from codemojex.play.results import trend
from codemojex.play.results.periods import GLOBAL_SCOPE
from codemojex.play.rooms import challenges, game_options
from codemojex.play.rooms.games import EndReason
from codemojex.play.views import leaderboards, stats
from codemojex.play.views.points import points_board
from codemojex.store import schema
from codemojex.upkeep.queries import retention
from codemojex.upkeep.retention import Retention, RetentionTimes
from tests.play.histories import PEOPLE, TZ, play_history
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
    open_table,
    puzzle,
)
from tests.support.statements import rows

pytestmark = pytest.mark.slow

LATER = T0 + timedelta(days=60)
KEPT = RetentionTimes(notices=timedelta(days=10), games=timedelta(days=30))
_messages = itertools.count(1)


async def _play(table, *guesses, cause=None):
    """Score the guesses, settle the game and return it."""
    table.messages = _messages
    await table.score(*await table.admit(*guesses))
    await table.settle(cause)
    return table.game


async def _deliver_all(store):
    def deliver(tx):
        waiting = outbox.PENDING
        ids = list(tx.execute(select(schema.notices.c.id).where(waiting)).scalars())
        outbox.mark_delivered(tx, ids, 5, T0 + timedelta(seconds=9))
        tx.execute(update(schema.guesses).values(enqueued_at=T0))

    await store.transact(deliver)


async def _visible_stats(store, now=LATER):
    """Return everything that /stats and /top show, and the level of the group's next game."""
    today = local_day(now, TZ)

    def read(tx):
        seen = [stats.stats(tx, who.id, today) for who in PEOPLE]
        for period in leaderboards.Period:
            seen.append(leaderboards.global_leaderboard(tx, period, now, TZ, ADA.id))
            seen.append(leaderboards.group_leaderboard(tx, GROUP, period, now, TZ, ADA.id))
            seen += [points_board(tx, scope, period, today, ADA.id) for scope in (GLOBAL_SCOPE, GROUP)]
        room_id = tx.scalar(select(schema.rooms.c.id).filter_by(chat_id=GROUP))
        return seen, game_options.last_level_in_room(tx, room_id)

    return await store.read(read)


async def _violations(store, now):
    return (await store.read(lambda tx: audit(tx, now))).violations


async def test_folding_old_games_does_not_change_stats_or_leaderboards(store, monkeypatch):
    # Old solo, group and daily games, one game shared as a challenge, and one that is still open.
    monkeypatch.setattr(retention, "_PLAYERS_PER_STEP", 2)  # so that the daily needs several steps
    solo = await open_table(store)
    shared = await _play(solo, (NEAR, ADA), (SECRET, ADA))
    code = await store.transact(
        lambda tx: challenges.get_or_create_code(tx, solo.ada, shared, T0, random.Random(1))
    )
    await _play(await open_table(store), (FAR, ADA), (SECRET, ADA))
    await _play(await open_table(store), (FAR, ADA), cause=EndReason.GAVE_UP)
    last = await _play(await open_table(store), (SECRET, ADA))
    day = await puzzle(store)
    await _play(day, (FAR, BO), (SECRET, BO), (SECRET, ADA), (SECRET, CY), cause=EndReason.DAY_OVER)
    await _play(await group(store), (FAR, ADA), (SECRET, BO), (NEAR, CY))
    last_in_group = await _play(await group(store), (SECRET, ADA))
    ongoing = await open_table(store, [BO])
    ongoing.messages = _messages
    await ongoing.score(*await ongoing.admit((WRONG[1], BO)))
    await _deliver_all(store)
    before = await _visible_stats(store)
    assert await _violations(store, T0 + timedelta(minutes=1)) == []

    cleaner = Retention(store, KEPT)
    for minutes in range(3):
        await cleaner.delete_expired(LATER + timedelta(minutes=minutes))

    kept = {shared.id, last.id, last_in_group.id, ongoing.game.id}
    assert {row.id for row in await rows(store, schema.games)} == kept
    assert {row.game_id for row in await rows(store, schema.guesses)} == kept
    assert {row.game_id for row in await rows(store, schema.notices)} == {ongoing.game.id}
    assert await _visible_stats(store) == before
    assert await _violations(store, LATER) == []
    [deployment] = await rows(store, schema.deployment)
    assert (deployment.games_folded, deployment.guesses_folded) == (4, 10)

    # The challenge still works, and a privacy deletion also removes the folded results.
    friend = await open_table(store, [CY])
    await friend.settle(EndReason.GAVE_UP)
    opened = await store.transact(
        lambda tx: challenges.accept(
            tx,
            friend.people[CY.id],
            friend.room,
            challenges.require_offer(tx, CY.id, "mark", code),
            LATER,
            random.Random(1),
        )
    )
    assert opened.game.commitment == shared.commitment
    changes = [{"player_id": who.id, "closed_at": T0, "game_id": 0, "moved": 1} for who in (BO, CY)]
    # Their games were unrated, so the test inserts rating changes for them.
    await store.transact(lambda tx: tx.execute(schema.rating_changes.insert(), changes))
    await store.transact(lambda tx: forget.forget(tx, ongoing.people[BO.id], "mark", LATER, mint, tz="UTC"))
    for table in (schema.sums, schema.points, schema.totals, schema.rating_changes):
        assert {row.player_id for row in await rows(store, table)} == {ADA.id, CY.id}


async def test_pending_and_recent_notices_are_kept(store):
    def write(tx):
        old = outbox.write_many(tx, mint, T0, [NewNotice(ADA.id, "text", {"text": "told"})])
        outbox.mark_delivered(tx, [old[0].id], 1, T0)
        outbox.write_many(tx, mint, T0, [NewNotice(ADA.id, "text", {"text": "waits"})])
        recent = outbox.write_many(tx, mint, LATER, [NewNotice(ADA.id, "text", {"text": "young"})])
        outbox.mark_delivered(tx, [recent[0].id], 1, LATER)

    await store.transact(write)

    await Retention(store, RetentionTimes()).delete_expired(LATER)
    assert len(await rows(store, schema.notices)) == 3  # by default, notices are kept forever
    await Retention(store, KEPT).delete_expired(LATER)

    assert [(row.sent_at, row.created_at) for row in await rows(store, schema.notices)] == [
        (None, T0),
        (LATER, LATER),
    ]


@pytest.mark.sampled(1)
@pytest.mark.parametrize("seed", range(4))
async def test_deleting_old_data_does_not_change_stats_or_leaderboards(store, monkeypatch, seed):
    monkeypatch.setattr(retention, "_PLAYERS_PER_STEP", 2)
    now = await store.transact(lambda tx: play_history(tx, seed, 45))
    before = await _visible_stats(store, now)
    left = [len(await rows(store, schema.games))]

    for days in (40, 10, 1):
        await Retention(store, RetentionTimes(timedelta(days), timedelta(days))).delete_expired(now)

        left.append(len(await rows(store, schema.games)))
        assert await _visible_stats(store, now) == before
    assert left[0] > left[1] > left[2] > left[3]
    assert await _violations(store, now) == []

    # The summaries do not grow with the history.
    rated = sum(row.games for row in await rows(store, schema.sums, scope=GLOBAL_SCOPE, player_id=ADA.id))
    assert len(await rows(store, schema.rating_changes, player_id=ADA.id)) == min(
        rated, trend.TREND_GAME_COUNT
    )
    assert {row.period for row in await rows(store, schema.points) if row.period.startswith("2026")} == {
        "2026-12"
    }


async def test_deleted_solo_blind_games_stay_in_the_totals(store):
    for _ in range(3):
        await _play(await open_table(store, mode=Mode.BLIND), (NEAR, ADA), (SECRET, ADA))
    await _deliver_all(store)

    await Retention(store, KEPT).delete_expired(LATER)

    assert len(await rows(store, schema.games)) == 1
    view = await store.read(lambda tx: stats.stats(tx, ADA.id, "2027-01-30"))
    assert view.totals == stats.Totals(games=3, wins=3, cracks=3, guesses=6, points=1_800, best=600)


async def test_a_player_keeps_their_level_when_their_last_game_was_never_played(store):
    await _play(await open_table(store), (SECRET, ADA))
    await (await open_table(store)).settle(EndReason.GAVE_UP)
    await _deliver_all(store)

    await Retention(store, KEPT).delete_expired(LATER)

    assert await store.read(lambda tx: game_options.last_level_of_player(tx, ADA.id)) is Level.HARD


async def _old_data(store):
    """Store two games, a failed update and a held update."""
    for _ in range(2):
        await _play(await open_table(store), (NEAR, ADA), (SECRET, ADA))
    await _deliver_all(store)
    await store.transact(lambda tx: updates.quarantine_update(tx, 1, "ValueError", "{}", T0))
    await store.transact(lambda tx: updates.quarantine_update(tx, 2, updates.HELD_MARKER, "held", T0))


async def test_default_settings_delete_nothing(store):
    await _old_data(store)
    before = [await rows(store, table) for table in schema.metadata.sorted_tables]

    await Retention(store, RetentionTimes.of(read_settings(_env_file=None))).delete_expired(
        T0 + timedelta(days=3_650)
    )

    assert [await rows(store, table) for table in schema.metadata.sorted_tables] == before


async def test_deletions_are_logged_once_and_held_updates_are_kept(store):
    await _old_data(store)
    notices = len(await rows(store, schema.notices))
    settings = read_settings(_env_file=None, notices_kept_days=10, games_kept_days=20, poison_kept_days=5)
    sweep = Retention(store, RetentionTimes.of(settings))

    with capture_logs() as logged:
        await sweep.delete_expired(LATER)
        await sweep.delete_expired(LATER)

    event = {"event": ANY, "event_key": "retention.deleted", "log_level": "info"}
    assert logged == [
        event | {"older_than": "2027-01-25T12:00:00+00:00", "poison": 1},
        event | {"older_than": "2027-01-20T12:00:00+00:00", "notices": notices},
        event | {"older_than": "2027-01-10T12:00:00+00:00", "games": 1, "guesses": 2},
    ]
    assert await store.read(updates.held_updates) == ["held"]
