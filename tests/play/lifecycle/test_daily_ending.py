"""A daily ends in bounded batches, with the same results as one transaction would give, whatever interrupts it."""

from __future__ import annotations

import asyncio
import json
import shutil
from collections import Counter
from contextlib import aclosing, suppress
from dataclasses import replace
from datetime import timedelta

import pytest
from sqlalchemy import delete, insert, make_url, update

from bench.population import Population, populate
from codemojex.audit import GRACE_PERIOD, audit, violating_ids
from codemojex.game.modes import Mode
from codemojex.game.refusals import DayOver, GameOver
from codemojex.play.daily import daily
from codemojex.play.lifecycle import daily_ending, settlement
from codemojex.play.outbox import outbox
from codemojex.play.outbox.priority import Priority
from codemojex.play.people import players
from codemojex.play.privacy import forget
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE
from codemojex.play.results.standings import standings
from codemojex.play.views import stats
from codemojex.store import revision, schema
from codemojex.store.engine import open_store
from codemojex.store.errors import SchemaError
from tests.play.dailies import (
    DAY,
    DUE,
    NEXT_DAY,
    advance,
    advance_until_recorded,
    board,
    close,
    crack,
    crowded_daily,
    execute,
    make_sweeper,
    record_results,
)
from tests.play.makers import ADA, BO, CY, NEAR, SECRET, T0, WRONG, mint, open_table, puzzle
from tests.play.privacy.subjects import export_all
from tests.support.statements import rows

pytestmark = pytest.mark.slow


async def violations(store, now=DUE):
    return [each.name for each in (await store.read(lambda tx: audit(tx, now))).violations]


async def all_time_points(store):
    found = await rows(store, schema.points, scope=GLOBAL_SCOPE, period=ALL_TIME)
    return Counter({row.player_id: row.points + row.unsettled_points for row in found})


class Crash(Exception):
    pass


async def test_crashes_and_a_second_process_leave_each_result_and_message_once(crowd, monkeypatch):
    monkeypatch.setattr(outbox, "MAX_PENDING_BULK", 24)
    game_id = await crowded_daily(crowd)
    expected = (await crowd.read(lambda tx: standings(tx, [game_id])))[game_id]
    unfinished = {each.player_id: each for each in expected.players if not each.cracked and each.guesses < 10}
    expected_points = await all_time_points(crowd) + Counter(
        {id: each.net for id, each in unfinished.items()}
    )

    def crash(tx):
        daily_ending.advance(tx, DUE, mint, "UTC", 7)
        raise Crash

    await close(crowd, game_id)
    assert await rows(crowd, schema.finishes, game_id=game_id) == []
    await advance_until_recorded(crowd, game_id, 1, batch_size=7)
    assert len(await rows(crowd, schema.finishes, game_id=game_id)) <= 7
    assert await violations(crowd) == []

    messages = []
    while await crowd.read(daily_ending.in_progress):
        crashed, *others = await asyncio.gather(
            crowd.transact(crash), advance(crowd), advance(crowd), return_exceptions=True
        )
        assert isinstance(crashed, Crash)
        assert not any(isinstance(each, Exception) for each in others), others
        pending = await rows(crowd, schema.notices, sent_at=None)
        assert len(pending) <= outbox.MAX_PENDING_BULK
        messages += pending
        await execute(crowd, update(schema.notices).where(outbox.PENDING).values(sent_at=DUE))

    results = await rows(crowd, schema.finishes, game_id=game_id)
    assert sorted((row.player_id, row.rank, row.points, row.guesses, row.hints) for row in results) == sorted(
        (each.player_id, each.rank, each.net, each.guesses, each.hints) for each in expected.players
    )
    assert await all_time_points(crowd) == expected_points
    assert await violations(crowd) == []

    assert {row.priority for row in messages} == {Priority.BULK}
    endings = [(row.chat_id, json.loads(row.data)) for row in messages if row.kind == "ended"]
    assert sorted((id, data["rank"], data["best"]) for id, data in endings) == sorted(
        (id, None, each.best) for id, each in unfinished.items()
    )
    assert {(data["winner"], data["winner_id"]) for _, data in endings} == {(None, None)}
    post_chat_ids = [row.chat_id for row in await rows(crowd, schema.cards, kind="post")]
    assert sorted(row.chat_id for row in messages if row.card_id) == sorted([*post_chat_ids, *unfinished])


async def test_statistics_stay_the_same_while_results_are_recorded(store, in_batches):
    table = await puzzle(store)
    for person in (ADA, BO, CY):
        await crack(table, person)

    def read_views(tx):
        played_games, _ = stats.history(tx, BO.id, 1, private=True)
        game, _ = stats.replay(tx, BO.id, table.game.id, private=True)
        return stats.stats(tx, BO.id, DAY), [each.game_id for each in played_games], game.secret

    before = await store.read(read_views)
    await close(store, table.game.id)
    while await advance(store, 1) is not None:
        assert await store.read(read_views) == before
        assert await board(store) == dict.fromkeys((ADA.id, BO.id, CY.id), 600)
    assert len(await rows(store, schema.finishes)) == 3


async def test_an_export_has_the_daily_once_at_every_step_of_its_ending(store, in_batches):
    table = await puzzle(store)
    for person in (ADA, BO):
        await crack(table, person)
    await close(store, table.game.id)

    while await advance(store, 1) is not None:
        for person in (ADA, BO):
            exported = await export_all(store, person.id)
            assert [row["id"] for row in exported["games"]] == [table.game.id]
            assert [row["symbols"] for row in exported["guesses"]] == [SECRET]


async def test_players_forgotten_during_the_ending_do_not_change_other_ranks(crowd, in_batches):
    table = await puzzle(crowd)
    for person in (ADA, BO, CY):
        await crack(table, person)
    await close(crowd, table.game.id)
    await advance_until_recorded(crowd, table.game.id, 1)

    def forget_two(tx):
        for person in (ADA, BO):
            forget.forget(tx, players.known_player(tx, person.id), str(person.id), DUE, mint, tz="UTC")

    await asyncio.gather(crowd.transact(forget_two), record_results(crowd, 1))

    results = await rows(crowd, schema.finishes)
    assert [(row.player_id, row.rank) for row in results if row.player_id > 0] == [(CY.id, 3)]
    assert await board(crowd) == {CY.id: 600}
    assert "finish_wrong" not in await violations(crowd)


async def test_a_daily_closes_once_its_unscored_guesses_are_scored_in_batches(store, monkeypatch):
    monkeypatch.setattr(daily_ending, "_MAX_GUESSES_SCORED", 2)
    table = await puzzle(store)
    await table.admit((WRONG[0], ADA), (SECRET, BO), (NEAR, ADA))

    assert await close(store, table.game.id) is None
    assert len(await rows(store, schema.guesses, scored_at=None)) == 1
    settled = await close(store, table.game.id)

    assert settled.winner_id == BO.id
    assert [row.player_id for row in await rows(store, schema.days)] == [BO.id]
    assert await board(store) == {row.player_id: row.points for row in await rows(store, schema.finishes)}


async def test_a_crack_that_races_the_closing_counts_once_or_is_refused(crowd, in_batches):
    table = await puzzle(crowd)
    receipt = await table.guess(SECRET, ADA)

    async def late_crack():
        with suppress(DayOver, GameOver):
            await crack(table, BO)

    await asyncio.gather(late_crack(), table.score(receipt), close(crowd, table.game.id))
    await record_results(crowd)

    admitted_ids = [row.player_id for row in await rows(crowd, schema.guesses)]
    assert await board(crowd) == dict.fromkeys(admitted_ids, 600)
    assert {row.player_id for row in await rows(crowd, schema.finishes)} == set(admitted_ids)


async def test_the_sweep_ends_several_overdue_dailies_without_stale_messages(store, in_batches):
    first = await puzzle(store)
    await execute(store, insert(schema.rooms).values(kind="daily", title="", day=NEXT_DAY, created_at=T0))
    room = await store.read(lambda tx: daily.room_of(tx, NEXT_DAY))
    second = await open_table(store, room=room, mode=Mode.PEGS, limits=first.limits)
    for table in (first, replace(first, game=second.game, now=T0 + timedelta(hours=12))):
        await crack(table, ADA)
        await table.score(await table.guess(NEAR, BO))

    await make_sweeper(store, DUE + timedelta(days=1)).once()

    assert len(await rows(store, schema.finishes)) == 4
    assert [(await board(store, today=day))[ADA.id] for day in (DAY, NEXT_DAY)] == [1_200, 1_200]
    endings = await rows(store, schema.notices, kind="ended")
    assert [(row.game_id, row.chat_id) for row in endings] == [(second.game.id, BO.id)]
    assert not await store.read(daily_ending.in_progress)


async def test_the_audit_reports_an_ending_only_when_it_has_stalled(store, in_batches):
    table = await puzzle(store)
    await crack(table, ADA)
    await close(store, table.game.id)

    for now, game_ids in ((DUE + GRACE_PERIOD, []), (DUE + GRACE_PERIOD * 2, [table.game.id])):
        assert await store.read(lambda tx, now=now: violating_ids(tx, "finish_missing", now)) == game_ids


async def test_a_downgrade_is_refused_until_the_results_are_recorded(sqlite_url, in_batches):
    async with aclosing(open_store(sqlite_url)) as store:
        table = await puzzle(store)
        await crack(table, ADA)
        await close(store, table.game.id)
        with pytest.raises(SchemaError, match="repair --apply"):
            revision.downgrade(sqlite_url, to="0030")

        await record_results(store)

    revision.downgrade(sqlite_url, to="0030")


async def test_a_downgrade_ignores_the_ending_of_a_daily_that_version_0_2_has_deleted(sqlite_url, in_batches):
    async with aclosing(open_store(sqlite_url)) as store:
        table = await puzzle(store)
        await crack(table, ADA)
        await close(store, table.game.id)
        for deleted_table in (schema.notices, schema.cards, schema.guesses, schema.games):
            await execute(store, delete(deleted_table))
        assert not await store.read(daily_ending.incomplete_results)  # so a repair would change nothing

    revision.downgrade(sqlite_url, to="0030")

    assert revision.revision_at(sqlite_url) == "0030"


async def test_no_transaction_of_an_ending_grows_with_the_players(sqlite_url, tmp_path):
    async def most_steps(store, player_count):
        game_id, step_counts = await crowded_daily(store, player_count), []

        def counted(tx, work):
            steps, connection = [], tx.connection.driver_connection
            connection.set_progress_handler(lambda: steps.append(None), 100)
            try:
                return work(tx)
            finally:
                connection.set_progress_handler(None, 0)
                step_counts.append(len(steps))

        await store.transact(
            lambda tx: counted(tx, lambda tx: settlement.settle(tx, game_id, DUE, mint, tz="UTC"))
        )
        while await store.read(daily_ending.in_progress):
            await store.transact(
                lambda tx: counted(tx, lambda tx: daily_ending.advance(tx, DUE, mint, "UTC", 20))
            )
            await execute(store, update(schema.notices).where(outbox.PENDING).values(sent_at=DUE))
        return step_counts[0], max(step_counts[1:])

    costs = []
    for player_count in (400, 1_600):
        copy = shutil.copy(make_url(sqlite_url).database, tmp_path / f"{player_count}.sqlite3")
        async with aclosing(open_store(f"sqlite:///{copy}")) as store:
            costs.append(await most_steps(store, player_count))

    for small, large in zip(*costs, strict=True):
        assert 0 < large <= small * 1.5


async def test_group_posts_at_midnight_are_written_only_as_they_are_sent(store, monkeypatch):
    monkeypatch.setattr(outbox, "MAX_PENDING_BULK", 2)
    await populate(store, Population(150, daily_share=0, reminder_share=0, now=T0))

    for _ in range(2):
        await make_sweeper(store).once()
        assert len(await rows(store, schema.notices, sent_at=None)) == 2
    await execute(store, update(schema.notices).where(outbox.PENDING).values(sent_at=DUE))
    await make_sweeper(store).once()

    assert len(await rows(store, schema.cards, kind="post")) == 3
