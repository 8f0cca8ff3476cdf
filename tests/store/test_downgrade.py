"""Downgrading to revision 0024, and what migration 0025 rebuilds from a database at that revision."""

from __future__ import annotations

import asyncio
import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from sqlalchemy import NullPool, create_engine, text

from codemojex.audit import audit
from codemojex.game.keyboards import Level
from codemojex.play.outbox import outbox
from codemojex.store import revision, schema
from codemojex.store.engine import open_store
from codemojex.store.errors import SchemaError
from codemojex.store.version_table import read_revision
from codemojex.upkeep.retention import Retention, RetentionTimes
from tests.play.histories import TZ, play_history
from tests.play.makers import mint
from tests.support.commands import run_codemojex
from tests.support.statements import rows

pytestmark = pytest.mark.slow


@pytest.fixture
async def store(own_database_url):
    opened = open_store(own_database_url)
    yield opened
    await opened.aclose()


async def test_downgrade_then_upgrade_restores_every_row(store, own_database_url):
    # This history crosses New Year in ISO week 53.
    await store.transact(lambda tx: play_history(tx, 2, 30))
    # A downgrade deletes the positions of hints, as the upgrade guide says. It also drops three columns that only
    # schedule work: the priority of a notice, and the progress of a daily.
    for reset in (
        schema.hints.update().values(position=None),
        schema.notices.update().values(priority=0),
        schema.rooms.update().values(results_at=None),
        schema.tallies.update().values(credited=0),
    ):
        await store.transact(lambda tx, reset=reset: tx.execute(reset))
    before = {table.name: await rows(store, table) for table in schema.metadata.sorted_tables}

    await asyncio.to_thread(revision.downgrade, own_database_url, to="0024")
    assert await revision.current(store) == "0024"
    assert "already" in await asyncio.to_thread(revision.downgrade, own_database_url, to="0024")
    await store.aclose()
    await asyncio.to_thread(revision.upgrade, own_database_url, TZ)

    assert {table.name: await rows(store, table) for table in schema.metadata.sorted_tables} == before
    assert await store.read(revision.differences) == []


async def test_downgrade_turns_pending_pictures_into_text(store, own_database_url):
    """Version 0.1.0 fails on a picture with newer fields, and then sends nothing more to that chat."""
    now = datetime(2026, 3, 1, tzinfo=UTC)
    data = {
        "text": "Cracked",
        "card": {"rows": [[4, 0]], "places": 4, "limit": 10, "cracked": True, "hints": 1},
    }
    drafts = [
        outbox.NewNotice(7, "picture", data),
        outbox.NewNotice(8, "picture", data),
        outbox.NewNotice(9, "safe", {}),
    ]
    _, sent, _ = await store.transact(lambda tx: outbox.write_many(tx, mint, now, drafts))
    await store.transact(lambda tx: outbox.mark_delivered(tx, [sent.id], 1, now))

    await asyncio.to_thread(revision.downgrade, own_database_url, to="0024")

    query = text("SELECT kind, data FROM notices ORDER BY chat_id")
    notices = await store.read(lambda tx: tx.execute(query).all())
    assert [notice.kind for notice in notices] == ["text", "picture", "safe"]
    assert json.loads(notices[0].data)["text"] == "Cracked"


async def test_upgrade_estimates_the_points_of_deleted_games(store, own_database_url):
    now = await store.transact(lambda tx: play_history(tx, 3, 30))
    await Retention(store, RetentionTimes(games=timedelta(days=10))).delete_expired(now)
    await asyncio.to_thread(revision.downgrade, own_database_url, to="0024")

    await store.aclose()
    await asyncio.to_thread(revision.upgrade, own_database_url, TZ)

    sums, finishes = await rows(store, schema.sums), await rows(store, schema.finishes)
    given_up = {game.id for game in await rows(store, schema.games, closed_reason="gave_up")}
    exact = sum(row.points for row in finishes if row.game_id not in given_up)
    estimated = sum(row.games * 100 * Level(row.level).places for row in sums if row.guesses)
    totals = await rows(store, schema.totals)
    assert estimated > 0
    assert sum(row.points for row in totals) == exact + estimated
    assert sum(row.games for row in totals) == len(finishes) + sum(row.games for row in sums)
    assert (await store.read(lambda tx: audit(tx, now))).violations == []


async def test_downgrade_raises_schema_error_if_the_database_is_newer_than_the_code(store, own_database_url):
    await store.transact(lambda tx: tx.execute(text("UPDATE alembic_version SET version_num = '9999'")))

    with pytest.raises(SchemaError, match="found 9999"):
        await asyncio.to_thread(revision.downgrade, own_database_url, to="0024")


def test_downgrade_command_refuses_a_database_in_use(own_database_url, tmp_path):
    def downgrade():
        return run_codemojex(
            "db", "downgrade", "--to", "0.3.0", "--yes", home=tmp_path, DATABASE_URL=own_database_url
        )

    engine = create_engine(own_database_url, poolclass=NullPool)
    with engine.connect() as other:
        assert read_revision(other) == revision.head()
        other.rollback()
        refused = downgrade()
        assert (refused.returncode, read_revision(other)) == (1, revision.head())
        assert "Stop bots" in refused.stderr

    # PostgreSQL lists a closed connection until its server process has exited.
    assert any(downgrade().returncode == 0 for _ in range(20))
    with engine.connect() as other:
        assert read_revision(other) == "0037"


def test_an_interrupted_migration_leaves_no_partial_copy_under_the_documented_name(sqlite_url, monkeypatch):
    revision.downgrade(sqlite_url, to="0030")
    kept_copy = Path(f"{sqlite_url.removeprefix('sqlite:///')}.0030")

    def interrupted_copy(source, target):
        Path(target).write_bytes(Path(source).read_bytes()[:5_000])
        raise KeyboardInterrupt

    with monkeypatch.context() as patch:
        patch.setattr(revision, "copy", interrupted_copy)
        with pytest.raises(KeyboardInterrupt):
            revision.upgrade(sqlite_url)
    assert not list(kept_copy.parent.glob(f"{kept_copy.name}*"))

    for left_by_a_kill in (".partial", ".partial-journal", "-journal"):
        Path(f"{kept_copy}{left_by_a_kill}").write_bytes(b"x" * 5_000)
    revision.upgrade(sqlite_url)

    assert list(kept_copy.parent.glob(f"{kept_copy.name}*")) == [kept_copy]
    assert revision.revision_at(f"sqlite:///{kept_copy}") == "0030"
