"""Every query of the running system finds its rows through an index, on either database."""

from __future__ import annotations

import random
from dataclasses import replace
from datetime import timedelta

import pytest

from bench.population import Population, populate
from codemojex import audit
from codemojex.audit import changes
from codemojex.monitoring.queries import backlog
from codemojex.play.actions.miniapp import games as app_games
from codemojex.play.actions.miniapp import reviews as app_reviews
from codemojex.play.actions.miniapp import rooms as app_rooms
from codemojex.play.actions.miniapp import views as app_views
from codemojex.play.actions.miniapp.access import game_snapshots
from codemojex.play.admission import app_keys, enqueued, routing, updates
from codemojex.play.admission.updates import UpdateKey
from codemojex.play.aids import drafts, hints
from codemojex.play.daily import daily, reminders, streaks, unsettled
from codemojex.play.friends import rivalries
from codemojex.play.lifecycle import settlement
from codemojex.play.outbox import addressees, draft_notices, once, outbox, unreadable
from codemojex.play.outbox.draft_notices import DraftEdit
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.people import players, preferences
from codemojex.play.people.preferences import GROUP_CHAT_SETTINGS, PERSONAL_SETTINGS
from codemojex.play.privacy import forget
from codemojex.play.privacy.export import export
from codemojex.play.rooms import challenges, games, members, rooms
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef
from codemojex.play.views import boards, leaderboards, scorecards, stats
from codemojex.play.views.points import points_board
from codemojex.store.engine import open_store
from codemojex.upkeep.queries import future_times, retention, sweep
from codemojex.upkeep.unregistered import UnregisteredPeople
from tests.play import plans
from tests.play.actions.front_end import Dispatched, new_runner
from tests.play.actions.miniapp import app as in_app
from tests.play.actions.miniapp.app import App
from tests.play.makers import (
    ADA,
    BO,
    CY,
    GROUP,
    NEAR,
    NONCE,
    SECRET,
    T0,
    edit_draft,
    finish_days,
    friends_room,
    mint,
    open_table,
    puzzle,
    tap_draft,
)

STRANGER = 5_000_000_999

# The audit checks that look at pending work, such as guesses that are not yet queued or scored.
PENDING_WORK_CHECKS = {
    "not_queued_in_time", "not_scored_in_time", "scored_without_a_notice", "not_told_in_time", "waits_for_nobody",
    "two_games_in_a_room", "not_settled_in_time",
}  # fmt: skip


async def _bot(table):
    def take(tx):
        key = UpdateKey(1, "message", ADA.id, 999)
        updates.find_processed(tx, [key])
        players.upsert_player(tx, ADA, T0)
        room = rooms.enter(tx, ChatRef(ADA.id, "private", "Ada"), T0)
        games.find_open_game(tx, room)
        games.last_closed_game(tx, room)
        updates.record(tx, key, "handled", T0)

    await table.store.transact(take)
    receipt = await table.guess(NEAR)
    await table.store.read(lambda tx: boards.board(tx, table.game.id, ADA.id))
    return receipt


async def _worker(table):
    receipts = await table.admit((NEAR, ADA), (SECRET, ADA))
    await table.store.transact(lambda tx: enqueued.mark_enqueued(tx, [r.id for r in receipts], T0))
    await table.score(*receipts)
    await table.score(*receipts)
    await table.settle()


async def _notifier(table):
    await table.score(*await table.admit((NEAR, ADA)))
    waiting = await table.store.read(lambda tx: outbox.pending_notices(tx, ADA.id, 10))
    await table.store.read(lambda tx: outbox.pending_chats(tx, 10))
    await table.store.transact(lambda tx: outbox.claim(tx, waiting, T0))
    await table.store.transact(lambda tx: outbox.release(tx, [n.id for n in waiting], 1, T0, 0))
    await table.store.transact(lambda tx: outbox.mark_delivered(tx, [n.id for n in waiting], 1, T0))
    await table.store.transact(lambda tx: outbox.drop_chat(tx, ADA.id, "gone", T0))


async def _sweeper(table):
    await table.admit((NEAR, ADA))
    await table.store.read(backlog.backlog)
    await table.store.read(lambda tx: enqueued.find_unqueued(tx, 10))
    await table.store.read(lambda tx: unreadable.any_skipped_before(tx, 3_000))
    await table.store.transact(lambda tx: unreadable.lock_skipped_before(tx, 3_000, 10, with_text_form=True))
    await table.store.read(unreadable.count_pending)
    await table.store.read(lambda tx: sweep.stuck_guesses(tx, T0, 10))
    await table.store.read(lambda tx: sweep.games_to_settle(tx, T0, tz="UTC"))
    await table.store.transact(lambda tx: future_times.reschedule(tx, T0, "UTC", 10))
    await table.store.transact(lambda tx: sweep.write_missing_notices(tx, 10, T0, mint))
    await table.store.transact(lambda tx: retention.delete_old_updates(tx, T0, 10))
    await table.settle(EndReason.CLOCK)
    await table.store.transact(lambda tx: retention.delete_old_notices(tx, T0 + timedelta(days=1), 10))

    def fold(tx):
        retention.fold_games(tx, T0 + timedelta(days=1), 10)
        # Fold the game as if it were due: first for some of its players, then completely.
        retention._fold(tx, T0, [table.game.id], [ADA.id])
        retention._fold(tx, T0, [table.game.id])

    await table.store.transact(fold)


async def _stranger(table):
    def answered(tx):
        updates.record(tx, UpdateKey(1, "message", STRANGER, 1), "handled", T0)
        (ref,) = outbox.write_many(tx, mint, T0, [NewNotice(STRANGER, "text", {"text": "Help!"})])
        outbox.mark_delivered(tx, [ref.id], 1, T0)

    await table.store.transact(answered)
    await UnregisteredPeople(table.store).forget_some(T0)


async def _operator(table):
    await table.store.read(backlog.has_pending_work)
    await table.score(*await table.admit((NEAR, ADA)))
    await table.store.read(backlog.has_pending_work)
    for check in audit.checks():
        if check.name in PENDING_WORK_CHECKS:
            await table.store.read(lambda tx, check=check: tx.execute(check.query, audit.parameters(T0)))


async def _player(table):
    game, ada, now = table.game, table.ada, table.at(1)

    def play(tx):
        drafts.pin(tx, game, ada, 1, SECRET[0], now)
        drafts.unpin(tx, game, ada, 1)
        tap_draft(tx, game, ada, 0, None, now)
        edit_draft(tx, game, ADA.id, lambda draft: draft.start_next_version(NEAR))
        draft_notices.request(tx, mint, now, {(game.id, ADA.id): DraftEdit()})
        hints.group_results(tx, [game])
        hints.ask(tx, game, ada, now)
        boards.board(tx, game.id, BO.id)

    await table.store.transact(play)


async def _company(table):
    friends = await friends_room(table.store)
    for person in (ADA, BO, CY):
        await friends.guess(NEAR, person, message_id=50)
    await friends.give_up(ADA)
    await friends.give_up(BO)


async def _day(table):
    day = await puzzle(table.store)
    receipts = [await day.guess(symbols, ADA, message_id=n) for n, symbols in ((60, NEAR), (61, SECRET))]
    await day.score(*receipts)
    await day.settle(EndReason.DAY_OVER)


async def _people(table):
    day = daily.local_day(T0, "UTC")

    def ask(tx):
        daily.get_or_open(tx, T0, "UTC", T0, random.Random(1), NONCE, table.ada)
        daily.begin(tx, table.ada, day)
        routing.find_room(tx, table.ada.id, table.room, T0, "UTC")
        daily.shareable_result(tx, ADA.id, day)
        daily.end(tx, ADA.id)
        finish_days(tx, ADA.id, day)
        streaks.load_streaks(tx, [ADA.id], day)
        unsettled.of(tx, ADA.id)
        scorecards.group_scorecard(tx, table.game, ADA.id)
        reminders.choose(tx, ADA.id, None, T0, "UTC")
        reminders.any_due(tx, T0)
        reminders.remind(tx, mint, T0, "UTC", 9)
        stats.stats(tx, ADA.id, day)
        points_board(tx, GROUP, leaderboards.Period.WEEK, day, ADA.id)
        stats.history(tx, ADA.id, 1)
        leaderboards.global_leaderboard(tx, leaderboards.Period.ALL, T0, "UTC", ADA.id)
        leaderboards.group_leaderboard(tx, GROUP, leaderboards.Period.MONTH, T0, "UTC", ADA.id)
        room = members.get_or_create_room(tx, table.ada, T0, random.Random(1))
        members.member_chat_ids(tx, room.id)
        members.join(tx, table.ada, room.code, T0)
        members.active_room(tx, ADA.id, T0)
        members.leave(tx, table.ada, T0)
        addressees.languages_by_chat(tx, [ADA.id, -1])
        preferences.choose(tx, ADA.id, PERSONAL_SETTINGS["language"], "ru")
        preferences.choose(tx, GROUP, GROUP_CHAT_SETTINGS["level"], "hard", 7)
        preferences.chosen(tx, GROUP)
        once.record_if_new(tx, ADA.id, "edited", T0)

    await table.store.transact(ask)


async def _rivals(table):
    await table.score(*await table.admit((SECRET, ADA)))
    await table.settle()

    def accept(tx):
        code = challenges.get_or_create_code(tx, table.ada, table.game, T0, random.Random(1))
        room = rooms.enter(tx, ChatRef(BO.id, "private", "Bo"), T0)
        offer = challenges.require_offer(tx, BO.id, "mark", code)
        game = challenges.accept(
            tx, players.upsert_player(tx, BO, T0), room, offer, T0, random.Random(1)
        ).game
        challenges.challenge_code_of(tx, game.id)
        settlement.settle(tx, game.id, T0, mint, EndReason.GAVE_UP, tz="UTC")
        assert rivalries.recent_rivalries(tx, ADA.id, 5)
        rivalries.pending_rematches(tx, ADA.id, BO.id)

    await table.store.transact(accept)


async def _app(table):
    app = App(new_runner(table.store, dispatched := Dispatched(), fixed_secret=tuple(SECRET)), dispatched)
    ada, bo = in_app.ADA, replace(in_app.BO, reachable=False)
    solo, group = await app.solo(ada), await app.group(bo)
    await app.guess(in_app.in_group(bo), group, NEAR)
    await app.guess(ada, solo, *(await app.codes(solo))[1])
    code = (await app.run(ada, app_games.share, solo)).challenge_code
    await app.guess(bo, (await app.run(bo, app_games.accept, code)).game.game.id, SECRET)
    room, day = await app.room(ada, [bo]), await app.daily(ada)
    await app.guess(ada, day, (await app.codes(day))[0])
    await app.guess(bo, room, SECRET)
    await app.run(bo, app_rooms.leave)
    await app.run(bo, app_reviews.request, room)
    await app.run(ada, app_views.session)
    await app.batch(app_views.versions, [(ada, room), (bo, day)])


async def _forgotten(table):
    await table.score(*await table.admit((NEAR, ADA)))
    await table.store.read(lambda tx: export(tx, ADA.id))
    await table.store.transact(lambda tx: forget.forget(tx, table.ada, "mark", T0, mint, tz="UTC"))


RUNS = [
    _bot,
    _worker,
    _notifier,
    _sweeper,
    _stranger,
    _operator,
    _player,
    _company,
    _day,
    _people,
    _rivals,
    _app,
    _forgotten,
]

# Small tables that may be scanned: quarantined updates, privacy requests, the operator's bans and broadcasts, and the
# one row of `deployment`.
SMALL_TABLES = ("poison", "requests", "bans", "broadcasts", "deployment")


@pytest.mark.slow
@pytest.mark.parametrize("run", RUNS)
async def test_no_runtime_query_scans_a_whole_table_on_sqlite(sqlite_url, run):
    """SQLite's plans do not depend on the number of rows."""
    assert await _full_scans(sqlite_url, run) == set()


@pytest.mark.slow
async def test_the_audit_finds_what_changed_without_reading_all_guesses_or_notices(sqlite_url):
    scans = await _full_scans(sqlite_url, lambda table: changes.find(table.store.read, T0))

    assert {step.split()[1] for step, _ in scans} <= {"games"}


@pytest.mark.matrix
@pytest.mark.parametrize("run", RUNS)
async def test_no_runtime_query_scans_a_whole_table_on_postgresql(own_postgres_url, run):
    """PostgreSQL's plans depend on the data, so the database is filled first."""
    assert await _full_scans(own_postgres_url, run, history_size=5_000) == set()


@pytest.mark.matrix
async def test_app_queries_use_indexes_when_planned_on_a_new_postgresql_database(own_postgres_url):
    """A prepared statement keeps its plan while the tables grow, until they are first analyzed."""
    store = open_store(own_postgres_url)
    app = App(new_runner(store, dispatched := Dispatched()), dispatched)
    solo, group = await app.solo(), await app.group()
    with plans.record_statements(store) as sent:
        await app.batch(game_snapshots, [(in_app.ADA, solo), (in_app.in_group(in_app.ADA), group)])
        await app.batch(app_views.versions, [(in_app.ADA, solo)])
        await store.read(lambda tx: app_keys.find_admitted(tx, [(1, 1)]))

    found = await plans.full_scans(store, sent, as_configured=True)
    await store.aclose()

    assert found == set()


def _add_bulk_rows(tx):
    """Add the rows that the generated history lacks: many players and their rooms."""
    many = "FROM generate_series(7000000000, 7000020000) AS n"
    tx.exec_driver_sql(
        f"INSERT INTO players (id, first_name, created_at, seen_at) SELECT n, '', now(), now() {many}"
    )
    tx.exec_driver_sql(
        f"INSERT INTO rooms (id, kind, chat_id, title, created_at) SELECT n, 'private', n, '', now() {many}"
    )
    tx.exec_driver_sql("ANALYZE")


async def _full_scans(url, run, history_size=0):
    store = open_store(url)
    table = await open_table(store)
    with plans.record_statements(store) as sent:
        await run(table)
    assert sent
    if history_size:
        await populate(store, Population(history_size // 4, now=T0 - timedelta(days=20)))
        await store.transact(_add_bulk_rows, long=True)
    found = await plans.full_scans(store, sent)
    await store.aclose()
    return {(step, statement) for step, statement in found if not set(step.split()) & set(SMALL_TABLES)}
