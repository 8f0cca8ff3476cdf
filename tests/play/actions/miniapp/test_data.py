"""What the app stores passes the audit, and is exported, forgotten, folded, copied and downgraded."""

from __future__ import annotations

import asyncio
import json
from datetime import timedelta

import pytest

import emq
from codemojex.audit import audit
from codemojex.game.notes import Notes
from codemojex.play.actions.miniapp import games, reviews, rooms, views
from codemojex.play.admission import enqueued
from codemojex.play.aids import coaching
from codemojex.play.people import players
from codemojex.play.privacy import forget
from codemojex.play.privacy.export import export
from codemojex.store import backups, changes, revision, schema
from codemojex.store.engine import open_store
from codemojex.upkeep.queries import retention, sweep
from tests.play.actions.front_end import new_runner
from tests.play.actions.miniapp.app import ADA, BO, REVIEW, App, in_group
from tests.play.makers import FAR, NEAR, SECRET, T0
from tests.store.backups.support import contents
from tests.support.statements import rows

pytestmark = pytest.mark.slow

LATER = T0 + timedelta(days=1)
NOTES = Notes(("🍎",), ("🍌",))


async def populate(app):
    """Ada finishes two solo games and has the first reviewed. She is still playing the daily and in a group."""
    solo = await app.solo()
    await app.run(ADA, games.save_notes, solo, NOTES)
    await app.guess(ADA, solo, NEAR, SECRET)
    await app.run(ADA, reviews.request, solo)
    await app.coach()
    await app.guess(ADA, await app.solo(), SECRET)
    group, daily = await app.group(BO), await app.daily()
    await app.run(in_group(ADA), games.save_notes, group, NOTES)
    await app.guess(in_group(ADA), group, FAR)
    await app.guess(ADA, daily, (await app.codes(daily))[1][0])
    await app.deliver()
    return solo, daily


async def violations(app):
    """Audit after pending guesses would be overdue, and before the clock of the group's game runs out."""
    return (await app.store.read(lambda tx: audit(tx, T0 + timedelta(minutes=14)))).violations


async def test_app_games_pass_the_audit_need_no_sweep_and_are_folded_by_retention(app):
    solo, daily = await populate(app)
    assert await violations(app) == []
    assert await app.store.read(lambda tx: (enqueued.find_unqueued(tx, 9), sweep.any_missing_notice(tx))) == (
        [],
        False,
    )

    await app.store.transact(lambda tx: retention.delete_old_notices(tx, LATER, 100))
    kept = [await app.see(ADA, game_id) for game_id in (solo, daily)]
    folded = await app.store.transact(lambda tx: retention.fold_games(tx, LATER, 100))

    assert [guess.pending for seen in kept for guess in seen.guesses] == [False] * 3
    assert folded.deleted == 1
    assert await rows(app.store, schema.notes, game_id=solo) == await rows(app.store, schema.coachings) == []


async def test_app_data_is_exported_and_forgotten(app):
    _, daily = await populate(app)

    exported = (await app.store.read(lambda tx: export(tx, ADA.id))).rows
    mark = app.runner.rules.hash_id(ADA.id)
    await app.store.transact(
        lambda tx: forget.forget(tx, players.known_player(tx, ADA.id), mark, T0, emq.mint, tz="UTC")
    )
    session, seen = await app.run(ADA, views.session), await app.see(ADA, daily)

    assert [json.loads(row)["locked"] for row in exported["notes"]] == ["🍌_____"] * 2
    assert [json.loads(json.loads(row)["review"]) for row in exported["coachings"]] == [REVIEW]
    assert {json.loads(row)["in_app"] for row in exported["guesses"]} == {True}
    assert (session.game, seen.guesses) == (None, ())
    for table in schema.metadata.sorted_tables:
        assert [row for row in await rows(app.store, table) if ADA.id in row] == [], table.name
    assert await rows(app.store, schema.notes) == []
    assert [row.review for row in await rows(app.store, schema.coachings)] == [None]
    assert await violations(app) == []
    assert len((await app.run(ADA, games.daily)).guesses) == 1  # being forgotten grants no new guesses


async def test_app_data_survives_a_copy_and_its_games_survive_a_downgrade(
    own_database_url, dispatched, tmp_path
):
    app = App(new_runner(open_store(own_database_url), dispatched, fixed_secret=tuple(SECRET)), dispatched)
    _, daily = await populate(app)
    await app.guess(BO, last := await app.solo(BO), SECRET)
    await app.run(BO, reviews.request, last)
    before, copy = await app.see(ADA, daily), f"sqlite:///{tmp_path / 'copy.sqlite3'}"
    await app.store.aclose()

    await asyncio.to_thread(backups.copy_database, own_database_url, copy, lambda tx: {})
    assert contents(copy) == contents(own_database_url)

    await asyncio.to_thread(revision.downgrade, own_database_url, to="0024")
    await asyncio.to_thread(revision.upgrade, own_database_url)
    assert await app.see(ADA, daily) == before
    # The downgrade marked Bo's request as answered. Otherwise its review would have been sent to Bo's chat.
    assert await app.store.read(lambda tx: coaching.pending_jobs(tx, 9)) == []
    await app.store.aclose()


async def test_forgetting_a_player_refreshes_the_views_that_show_their_name(app):
    await app.guess(ADA, solo := await app.solo(), SECRET)
    code = (await app.run(ADA, games.share, solo)).challenge_code
    duel, group = (await app.run(BO, games.accept, code)).game.game.id, await app.group()
    await app.guess(in_group(ADA), group, FAR)
    room = await app.run(ADA, rooms.enter)
    watched, topics = [(in_group(BO), group)], set()
    before = await app.batch(views.versions, watched)

    def forget_ada(tx):
        changes.collect(tx, topics)
        forget.forget(tx, players.known_player(tx, ADA.id), "mark", T0, emq.mint, tz="UTC")

    await app.store.transact(forget_ada)

    assert topics >= {changes.room(room.id), changes.game(group), changes.game(duel)}
    assert await app.batch(views.versions, watched) != before
    assert (await app.see(BO, duel)).rival is None
