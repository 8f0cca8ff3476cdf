"""Audit checks for rooms, dailies, pins, hints, results and leaderboards."""

from __future__ import annotations

import json
import random
from datetime import timedelta

import pytest
from sqlalchemy import insert, text, update

from codemojex.audit import audit
from codemojex.play.admission.guesses import Guesses, Source
from codemojex.play.aids import drafts, hints
from codemojex.play.daily import daily
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.people.players import upsert_player
from codemojex.play.rooms import members
from codemojex.store import schema
from codemojex.store.engine import open_store
from tests.audit.damage import MULTIPLAYER_DAMAGE, finishes, member
from tests.play.makers import ADA, BO, CY, NEAR, NO_RATE_LIMIT, NONCE, SECRET, T0, group, mint
from tests.support.statements import rows

pytestmark = pytest.mark.slow

NOW = T0 + timedelta(minutes=1)


async def _violations(store, now=NOW):
    report = await store.read(lambda tx: audit(tx, now))
    incremental = await store.read(lambda tx: audit(tx, now, since=T0))
    assert incremental.violations == report.violations
    # These tests run no queue or notifier, so ignore the checks for overdue work.
    return [
        found for found in report.violations if not found.name.endswith("_in_time") or "day" in found.name
    ]


async def _execute(store, *statements):
    def do(tx):
        for statement in statements:
            tx.execute(text(statement) if isinstance(statement, str) else statement)

    await store.transact(do)


async def _play_games(store):
    """Create a group game with pins and hints that Ada wins, a link room with Ada and Bo, and a daily Ada solves."""
    table = await group(store, (ADA, BO))
    bo = table.people[BO.id]

    def use_aids(tx):
        drafts.pin(tx, table.game, bo, 3, "🍇", T0)
        for _ in range(2):
            hints.ask(tx, table.game, bo, T0)

    await store.transact(use_aids)
    await table.score(*await table.admit((NEAR, BO), (SECRET, ADA)))
    await table.settle()

    def open_room_and_daily(tx):
        room = members.get_or_create_room(tx, table.ada, T0, random.Random(1))
        members.join(tx, bo, room.code, T0)
        return daily.get_or_open(tx, T0, "UTC", T0, random.Random(1), NONCE, table.ada)

    puzzle = await store.transact(open_room_and_daily)
    [row] = await rows(store, schema.games, id=puzzle.id)
    await _guess(store, puzzle, row.secret, 1)
    return table, puzzle


async def _guess(store, game, symbols, message_id):
    def guess(tx):
        source = Source(ADA.id, message_id, T0)
        admission = Guesses(tx, T0, mint, NO_RATE_LIMIT)
        receipt = admission.submit(game, upsert_player(tx, ADA, T0), list(symbols), source)
        scores.score(tx, [receipt.id], T0, mint, tz="UTC")

    await store.transact(guess)


async def test_games_with_aids_rooms_and_a_daily_have_no_violations(store):
    await _play_games(store)
    assert await _violations(store) == []


async def test_settled_daily_has_no_violations(store):
    _, puzzle = await _play_games(store)
    due = T0 + timedelta(days=1)

    await store.transact(lambda tx: settlement.settle(tx, puzzle.id, due, mint, tz="UTC"))

    assert await _violations(store, due) == []
    assert (await rows(store, finishes, game_id=puzzle.id))[0].won


# Other checks that a planted violation unavoidably fails too.
_SIDE_EFFECTS = {
    "coached_gain": {"season_missing"},
    "finish_missing": {"season_not_the_sum", "totals_wrong", "points_wrong"},
    "finish_wrong": {"totals_wrong"},
    "guessed_on_after_solving": {"day_not_finished", "tally_wrong"},
    "forgotten_anew": {"day_not_finished"},
}


@pytest.mark.sampled(3)
@pytest.mark.parametrize("name", MULTIPLAYER_DAMAGE)
async def test_injected_violation_fails_only_the_matching_check(store, name):
    table, puzzle = await _play_games(store)
    await _execute(store, *MULTIPLAYER_DAMAGE[name](table.game, puzzle))

    violations = await _violations(store)

    assert {found.name for found in violations} - _SIDE_EFFECTS.get(name, set()) == {name}
    [found] = [found for found in violations if found.name == name]
    assert (found.count, len(found.samples)) == (1, 1)
    assert found.promise.endswith(".")


@pytest.mark.sampled(2)
@pytest.mark.parametrize(
    ("values", "who"),
    [
        ({"points": 600}, BO),
        ({"points": 0, "rank": None}, BO),
        ({"hints": 1}, BO),
        ({"won": True}, BO),
        ({"won": False}, ADA),
        ({"rank": None}, ADA),
    ],
)
async def test_wrong_value_in_a_stored_game_result_is_reported(store, values, who):
    await _play_games(store)
    await _execute(store, update(finishes).where(finishes.c.player_id == who.id).values(**values))
    assert "finish_wrong" in {found.name for found in await _violations(store)}


async def test_stored_result_for_an_open_game_is_reported(store):
    table = await group(store)
    await table.score(*await table.admit((NEAR, ADA)))
    early = {"game_id": table.game.id, "player_id": ADA.id, "points": 560, "rank": 1, "guesses": 1}
    await _execute(store, insert(finishes).values(**early, hints=0, won=False, closed_at=T0))
    assert "finish_wrong" in {found.name for found in await _violations(store)}


async def test_daily_left_open_long_after_its_day_is_reported(store):
    _, puzzle = await _play_games(store)

    late = [found.name for found in await _violations(store, T0 + timedelta(days=3))]
    assert late == []
    [found] = await _violations(store, T0 + timedelta(days=4, hours=3))
    assert (found.name, found.samples) == ("day_not_closed_in_time", [str(puzzle.id)])


async def test_player_in_two_rooms_is_reported_if_the_index_is_missing(own_database_url):
    # Simulate a database that was restored without its index.
    store = open_store(own_database_url)
    await _play_games(store)
    other = await store.transact(_second_room)
    await _execute(store, "DROP INDEX uq_members_present")

    await _execute(store, member(other.id, ADA.id))

    [found] = await _violations(store)
    assert (found.name, found.samples) == ("in_two_rooms", [str(ADA.id)])
    await store.aclose()


def _second_room(tx):
    return members.get_or_create_room(tx, upsert_player(tx, CY, T0), T0, random.Random(2))


async def test_duplicate_hint_or_pin_is_reported_if_the_constraint_is_missing(own_database_url):
    store = open_store(own_database_url)
    table, _ = await _play_games(store)
    if store.kind == "PostgreSQL":
        for name in ("pins", "hints"):
            await _execute(store, f"ALTER TABLE {name} DROP CONSTRAINT uq_{name}_game_id_player_id_symbol")
    else:
        for name in ("pins", "hints"):
            await _execute(store, f"CREATE TABLE loose AS SELECT * FROM {name}", f"DROP TABLE {name}")  # noqa: S608
            await _execute(store, f"ALTER TABLE loose RENAME TO {name}")

    [first, _] = await rows(store, schema.hints)
    pin = {"game_id": table.game.id, "player_id": BO.id, "position": 4, "symbol": "🍇", "pinned_at": T0}
    await _execute(store, update(schema.hints).values(symbol=first.symbol), insert(schema.pins).values(**pin))

    assert {found.name for found in await _violations(store)} == {"pin_impossible", "hint_untrue"}
    await store.aclose()


async def test_report_contains_no_secret_or_player_name(store):
    # Plant every violation, including those in open games.
    table, puzzle = await _play_games(store)
    [row] = await rows(store, schema.games, id=puzzle.id)
    for plant in MULTIPLAYER_DAMAGE.values():
        await _execute(store, *plant(table.game, puzzle))

    report = await store.read(lambda tx: audit(tx, NOW))

    output = json.dumps(report.as_dict(), ensure_ascii=False)
    # One violation is not reported, because the extra guess is unscored, and that hides finished_day_missing.
    assert len(report.violations) >= len(MULTIPLAYER_DAMAGE) - 1
    for word in (*SECRET, *row.secret, NONCE, "Ada", "Lovelace"):
        assert word not in output
