"""The audit reports nothing for a consistent database, and finds each violation that a test plants."""

from __future__ import annotations

import json
import sqlite3
import time
from contextlib import closing
from datetime import timedelta

import pytest
from sqlalchemy import insert, text, update

from codemojex import audit as auditing
from codemojex.audit import audit, checks
from codemojex.audit.rules import RULES
from codemojex.config.settings import Settings
from codemojex.game.secret import commitment
from codemojex.play.admission import updates
from codemojex.play.admission.updates import UpdateKey
from codemojex.play.outbox import outbox
from codemojex.play.privacy import forget
from codemojex.play.rooms.games import EndReason
from codemojex.process.connections import run_audit
from codemojex.store.engine import open_store
from tests.audit.damage import (
    DAMAGE,
    MULTIPLAYER_DAMAGE,
    games,
    guesses,
    notices,
    update_guess,
    update_notice,
)
from tests.play.makers import ADA, BO, CY, FAR, NEAR, NONCE, SECRET, T0, WRONG, group, mint
from tests.support.statements import rows

NOW = T0 + timedelta(minutes=1)
MUCH_LATER = T0 + timedelta(hours=2)


@pytest.fixture
async def own_store(own_database_url):
    """A database whose indexes may be dropped."""
    opened = open_store(own_database_url)
    yield opened
    await opened.aclose()


async def _audit(store, now=NOW):
    """Run a full audit, check that an incremental audit since T0 agrees, and return the report."""
    full = await store.read(lambda tx: audit(tx, now))
    incremental = await store.read(lambda tx: audit(tx, now, since=T0))
    assert (incremental.violations, incremental.counts) == (full.violations, full.counts)
    return full


async def _execute(store, *statements):
    def do(tx):
        for statement in statements:
            tx.execute(text(statement) if isinstance(statement, str) else statement)

    await store.transact(do)


async def _violation_names(store, now=NOW):
    return {violation.name for violation in (await _audit(store, now)).violations}


async def _finished_game(store):
    """Play a group game to the end: Ada scores 240, Bo wins, and Cy cracks too late. All results are delivered."""
    table = await group(store)
    receipts = [
        await table.guess(code, person, update_id=n)
        for n, (code, person) in enumerate([(FAR, ADA), (SECRET, BO), (SECRET, CY)], 1)
    ]

    def mark(tx):
        for n in (1, 2, 3):
            updates.record(tx, UpdateKey(n, "message", table.room.chat_id, n), "handled", table.at(1))

    await store.transact(mark)
    await table.score(*receipts)
    await table.settle()
    waiting = await store.read(lambda tx: outbox.pending_notices(tx, table.room.chat_id, 10))
    taken = await store.transact(lambda tx: outbox.claim(tx, waiting, table.at(7)))
    await store.transact(
        lambda tx: outbox.mark_delivered(tx, [notice.id for notice in taken], 5, table.at(8))
    )
    await _execute(store, update(guesses).values(enqueued_at=table.at(2)))
    return table, receipts


@pytest.mark.slow
async def test_empty_database_has_no_violations(store):
    report = await _audit(store)
    assert report.holds
    assert set(report.counts.values()) == {0}


async def test_finished_game_is_counted_and_has_no_violations(store):
    await _finished_game(store)

    report = await _audit(store, MUCH_LATER)

    assert report.violations == []
    counted = {name: report.counts[name] for name in ("admitted", "queued", "scored", "told", "late")}
    assert counted == {"admitted": 3, "queued": 3, "scored": 3, "told": 3, "late": 1}
    assert (report.counts["games_closed"], report.counts["games_open"]) == (1, 0)
    assert (report.counts["notices"], report.counts["notices_waiting"]) == (4, 0)


async def test_game_in_progress_has_no_violations(store):
    table = await group(store)
    await table.score(*await table.admit((NEAR, ADA), (SECRET, BO)))
    await table.admit((FAR, CY))
    assert (await _audit(store)).violations == []


# Results are derived from guesses and winners, so corrupting those also fails these checks.
SIDE_EFFECTS = {"finish_wrong", "finish_missing"}


@pytest.mark.sampled(3)
@pytest.mark.slow
@pytest.mark.parametrize("name", DAMAGE)
async def test_injected_violation_fails_only_the_matching_check_and_includes_a_sample(store, name):
    table, receipts = await _finished_game(store)
    await _execute(store, *DAMAGE[name](table, receipts))

    report = await _audit(store, MUCH_LATER if name == "scored_without_a_notice" else NOW)

    violations = [violation for violation in report.violations if violation.name not in SIDE_EFFECTS]
    assert [violation.name for violation in violations] == [name]
    [found] = violations
    assert (found.count, len(found.samples)) == (1, 1)
    assert found.promise.endswith(".")


@pytest.mark.slow
async def test_unqueued_and_unscored_guess_is_reported_once_overdue(store):
    table = await group(store)
    await table.admit((NEAR, ADA))
    assert await _violation_names(store) == set()
    assert await _violation_names(store, T0 + timedelta(minutes=11)) == {
        "not_queued_in_time",
        "not_scored_in_time",
    }


@pytest.mark.slow
async def test_starved_player_is_reported_but_one_with_a_backlog_is_not(store):
    # Ada and Bo guess early, and Cy much later.
    table = await group(store)
    await table.guess(NEAR, ADA, seconds=1)
    await table.guess(FAR, BO, seconds=1)
    late = await table.guess(NEAR, CY, seconds=220)
    assert await _violation_names(store, table.at(230)) == set()

    # Guesses of Cy and Bo are scored, so only Ada is starved.
    await table.score(late, seconds=221)
    await table.score((await table.guesses())[1].id, seconds=200)
    await table.guess(NEAR, BO, seconds=2)
    await _execute(store, update(guesses).values(enqueued_at=T0))

    [found] = (await _audit(store, table.at(230))).violations
    assert (found.name, found.samples) == ("passed_over", [(await table.guesses())[0].id])
    assert (await store.read(lambda tx: audit(tx, table.at(230), [ADA.id]))).holds


@pytest.mark.slow
async def test_send_attempt_dated_in_the_future_is_reported(store):
    table = await group(store, minutes=1_440)
    await table.score(*await table.admit((NEAR, ADA)))
    await _execute(store, update(guesses).values(enqueued_at=T0), update(notices).values(sends=1))
    await _execute(store, update(notices).values(sending_at=NOW + timedelta(minutes=9)))
    assert await _violation_names(store) == set()
    await _execute(store, update(notices).values(sending_at=NOW + timedelta(minutes=11)))
    assert await _violation_names(store) == {"sending_since_the_future"}


@pytest.mark.slow
async def test_notice_pending_for_over_an_hour_is_reported(store):
    table = await group(store, minutes=1_440)
    await table.score(*await table.admit((NEAR, ADA)))
    await _execute(store, update(guesses).values(enqueued_at=T0))
    assert await _violation_names(store, T0 + timedelta(minutes=59)) == set()
    assert await _violation_names(store, T0 + timedelta(minutes=61)) == {"not_told_in_time"}


@pytest.mark.slow
@pytest.mark.parametrize("why", ["clock", "crack"])
async def test_game_overdue_for_settlement_is_reported(store, why):
    table = await group(store, minutes=1 if why == "clock" else 1_440)
    if why == "crack":
        await table.score(*await table.admit((SECRET, ADA)))
        await _execute(store, update(guesses).values(enqueued_at=T0))
    allowed_wait = timedelta(days=1 if why == "clock" else 0)
    assert await _violation_names(store, T0 + allowed_wait + timedelta(minutes=9)) == set()
    names = await _violation_names(store, T0 + allowed_wait + timedelta(minutes=12))
    assert names - {"scored_without_a_notice"} == {"not_settled_in_time"}


@pytest.mark.slow
async def test_open_game_with_a_closing_time_is_reported(store):
    table = await group(store)
    await _execute(store, update(games).values(closed_at=table.at(1)))
    assert await _violation_names(store) == {"half_closed"}


PREMATURE_NOTICES = {
    "an ending": {"kind": "ended", "data": "{}"},
    "the nonce": {"kind": "text", "data": json.dumps({"text": f"psst: {NONCE}"})},
}


@pytest.mark.slow
@pytest.mark.parametrize("case", PREMATURE_NOTICES)
async def test_notice_that_reveals_an_open_game_is_reported(store, case):
    table = await group(store)
    row = {
        "id": mint("JOB"),
        "chat_id": 1,
        "game_id": table.game.id,
        "created_at": T0,
        **PREMATURE_NOTICES[case],
    }
    await _execute(store, insert(notices).values(**row))
    assert await _violation_names(store) == {"told_too_early"}


@pytest.mark.slow
async def test_notice_of_a_correct_guess_before_settlement_is_reported(store):
    table = await group(store)
    [receipt] = await table.admit((SECRET, ADA))
    await table.score(receipt)
    early = {"id": mint("JOB"), "chat_id": 1, "game_id": table.game.id, "kind": "result", "data": "{}"}
    await _execute(store, insert(notices).values(**early, guess_id=receipt.id, created_at=T0))
    assert await _violation_names(store) == {"told_too_early"}


@pytest.mark.slow
async def test_incremental_audit_skips_games_closed_before_the_checkpoint(store):
    # The violations are in a game that closed before the checkpoint.
    table, receipts = await _finished_game(store)
    await _execute(store, *DAMAGE["scored_wrongly"](table, receipts), update_notice(receipts[0], sends=3))

    report = await store.read(lambda tx: audit(tx, MUCH_LATER, since=table.at(60)))

    assert report.violations == []
    assert {report.counts[name] for name in ("games_closed", "admitted", "notices")} == {0}
    assert await _violation_names(store, MUCH_LATER) - SIDE_EFFECTS == {"scored_wrongly", "sent_too_often"}


async def _add_guess(table, receipts):
    """Add a guess to the closed game."""
    copied = dict((await table.guesses())[0]._mapping)
    more = {"id": mint("JOB"), "message_id": 99, "ordinal": 9, "number": 9, "admitted_at": table.at(100)}
    return [insert(guesses).values(**copied | more)]


async def _mark_pending(table, receipts):
    return [update_guess(receipts[0], told_at=None), update_notice(receipts[0], sent_at=None)]


async def _add_notice(table, receipts):
    later = {"id": mint("JOB"), "chat_id": 1, "game_id": table.game.id, "created_at": table.at(100)}
    return [insert(notices).values(**later, kind="text", data="{}", sent_at=table.at(100))]


async def _forget(table, receipts):
    await table.store.transact(
        lambda tx: forget.forget(tx, table.people[CY.id], "", table.at(100), mint, tz="UTC")
    )
    return []


@pytest.mark.slow
@pytest.mark.parametrize("change", [_add_guess, _mark_pending, _add_notice, _forget])
async def test_incremental_audit_rechecks_a_closed_game_that_changed(store, change):
    table, receipts = await _finished_game(store)
    await _execute(store, *DAMAGE["scored_wrongly"](table, receipts))

    await _execute(store, *await change(table, receipts))

    report = await store.read(lambda tx: audit(tx, MUCH_LATER, since=table.at(60)))
    assert "scored_wrongly" in {found.name for found in report.violations}


@pytest.mark.slow
async def test_run_audit_resumes_from_the_last_clean_checkpoint(store, tmp_path):
    table, receipts = await _finished_game(store)
    settings = Settings(codemojex_home=tmp_path)
    first = await run_audit(store, settings, MUCH_LATER)
    assert (first.holds, first.since, first.counts["admitted"]) == (True, None, 3)

    # An incremental audit misses corruption in an old, closed game.
    await _execute(store, *DAMAGE["scored_wrongly"](table, receipts))
    then = MUCH_LATER + timedelta(days=1)
    second = await run_audit(store, settings, then)

    assert (second.holds, second.since) == (True, MUCH_LATER - auditing.NOTICE_GRACE_PERIOD)
    assert second.counts["admitted"] == 0
    everything = await run_audit(store, settings, then, everything=True)
    assert (everything.holds, everything.since) == (False, None)

    # Once a full audit has found it, every audit reports it until it is repaired.
    assert not (await run_audit(store, settings, then)).holds
    await _execute(store, update_guess(receipts[0], points=240))
    assert (await run_audit(store, settings, then)).holds
    assert (await run_audit(store, settings, then)).since == then - auditing.NOTICE_GRACE_PERIOD


async def _drop_constraint(store, table, rule):
    """Remove a unique constraint, as an incomplete restore might."""
    if store.kind == "PostgreSQL":
        await _execute(store, f"ALTER TABLE {table} DROP CONSTRAINT {rule}")
        return
    with closing(sqlite3.connect(store.file, isolation_level=None)) as raw:
        for statement in (
            "PRAGMA foreign_keys = OFF",
            f"CREATE TABLE loose AS SELECT * FROM {table}",  # noqa: S608  # a name from this file
            f"DROP TABLE {table}",
            f"ALTER TABLE loose RENAME TO {table}",
            "PRAGMA foreign_keys = ON",
        ):
            raw.execute(statement)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "table", "constraint", "values"),
    [
        ("message_admitted_twice", "guesses", "uq_guesses_chat_id_message_id", {"message_id": 1}),
        ("number_given_twice", "guesses", "uq_guesses_game_id_player_id_number", {"number": 1}),
        ("order_unclear", "guesses", "uq_guesses_game_id_ordinal", {"ordinal": 1}),
        ("told_by_two_notices", "notices", "uq_notices_guess_id", {}),
    ],
)
async def test_duplicates_are_reported_if_a_unique_constraint_is_missing(
    own_store, name, table, constraint, values
):
    played = await group(own_store)
    first, second = await played.admit((NEAR, ADA), (FAR, ADA))
    await played.score(first, second)
    await _drop_constraint(own_store, table, constraint)
    if table == "guesses":
        await _execute(own_store, update_guess(second, **values))
    else:
        await _execute(own_store, update_notice(second, guess_id=first.id))

    report = await _audit(own_store)

    assert [(violation.name, violation.count) for violation in report.violations] == [(name, 2)]


@pytest.mark.slow
async def test_two_open_games_in_a_room_are_reported(own_store):
    first = await group(own_store)
    await _execute(own_store, "DROP INDEX uq_games_open_room")
    copied = dict((await first.row())._mapping)
    del copied["id"]

    await _execute(own_store, insert(games).values(**copied))

    assert await _violation_names(own_store) == {"two_games_in_a_room"}


async def test_every_check_has_a_test_that_violates_it():
    planted = set(DAMAGE) | {
        "message_admitted_twice", "number_given_twice", "order_unclear", "told_by_two_notices",
        "two_games_in_a_room", "told_too_early", "not_settled_in_time", "not_told_in_time",
        "not_queued_in_time", "not_scored_in_time", "passed_over", "sending_since_the_future",
        "day_not_closed_in_time", "in_two_rooms",
    }  # fmt: skip
    assert {check.name for check in checks()} | set(RULES) == planted | set(MULTIPLAYER_DAMAGE)


async def test_report_is_json_serializable_and_has_no_secrets(store):
    table, receipts = await _finished_game(store)
    for plant in DAMAGE.values():
        await _execute(store, *plant(table, receipts))

    output = json.dumps((await _audit(store, MUCH_LATER)).as_dict(), ensure_ascii=False)

    assert json.loads(output)["holds"] is False
    for symbol in SECRET:
        assert symbol not in output
    for word in (NONCE, NONCE[::-1], commitment(tuple(SECRET), NONCE), "Ada", "Lovelace"):
        assert word not in output


@pytest.mark.slow
async def test_violation_has_at_most_five_samples(store):
    table = await group(store)
    receipts = await table.admit(*((wrong, ADA) for wrong in WRONG[:9]))
    await table.score(*receipts)
    await _execute(store, update(guesses).values(points=20))
    [found] = (await _audit(store)).violations
    assert (found.name, found.count, found.samples) == ("scored_wrongly", 9, [r.id for r in receipts[:5]])


@pytest.mark.slow
async def test_game_ended_by_its_time_limit_has_no_violations(store):
    table = await group(store)
    await table.admit((NEAR, ADA), (SECRET, BO), (FAR, CY))
    await table.settle(EndReason.CLOCK)
    assert (await _audit(store)).violations == []
    assert len(await rows(store, notices)) == 4


@pytest.mark.slow
async def test_audit_is_exempt_from_the_idle_transaction_timeout(store, monkeypatch):
    await group(store)

    def compute(*_):
        if store.kind != "SQLite":  # SQLite has no idle timeout
            time.sleep(2.5)  # simulates computation that outlasts it
        return []

    def with_short_timeout(tx):
        if tx.dialect.name == "postgresql":
            tx.execute(text("SET LOCAL idle_in_transaction_session_timeout = 2000"))
        return auditing.audit(tx, T0)

    monkeypatch.setattr(auditing.Findings, "violations", compute)

    report = await store.read(with_short_timeout)

    assert (report.counts["players"], report.violations) == (3, [])
