"""Copying a deployment between SQLite and PostgreSQL."""

from __future__ import annotations

import json

import pytest
from sqlalchemy import inspect, make_url, select
from sqlalchemy.exc import OperationalError

from codemojex.store import backups, ranges, revision, schema
from codemojex.store.backups import transfer
from codemojex.store.backups.errors import BadBackup, InUse, NotEmpty
from tests.store.backups.support import add_history, add_player, connected, contents, crash_during, execute
from tests.support.commands import run_codemojex
from tests.support.waiting import until
from tests.system.deployment import on_sqlite
from tests.system.messages import HARD_GAME_STARTED

pytestmark = pytest.mark.slow


def copy(source, target, audit=lambda tx: {}, **options):
    return backups.copy_database(source, target, audit, **options)


@pytest.fixture
def new_url(tmp_path):
    return f"sqlite:///{tmp_path / 'new.sqlite3'}"


@pytest.mark.matrix
def test_round_trip_copy_preserves_every_value(sqlite_url, empty_postgres_url, new_url, monkeypatch):
    monkeypatch.setattr(transfer, "BATCH_ROWS", 7)
    monkeypatch.setenv("PGTZ", "Asia/Kathmandu")
    add_history(sqlite_url)
    before, reports = contents(sqlite_url), []

    there = copy(sqlite_url, empty_postgres_url, progress=lambda _, *counts: reports.append(counts))
    back = copy(empty_postgres_url, new_url)

    total = sum(map(len, before.values()))
    assert there == back
    assert reports == sorted(reports)
    assert reports[-1] == (total, total)
    for url in (sqlite_url, empty_postgres_url, new_url):
        assert contents(url) == before
        with connected(url) as tx:
            assert revision.differences(tx) == []


@pytest.mark.thorough
@on_sqlite
async def test_open_and_new_games_work_after_a_copy(own_postgres_url, deployment):
    bot = deployment.start("up")
    ada = await deployment.person("Ada")
    await ada.send("/new hard classic")
    await ada.wait_for_message(HARD_GAME_STARTED)
    assert bot.stop() == 0
    with connected(deployment.database_url) as tx:
        secret = tx.scalar(select(schema.games.c.secret))

    command = deployment.start("db", "copy", own_postgres_url)

    assert command.wait() == 0, command.output
    assert contents(deployment.database_url)["heartbeats"]
    assert not contents(own_postgres_url)["heartbeats"]
    deployment.database_url = own_postgres_url
    deployment.start("up")
    await ada.send(secret)
    await (await deployment.person("Bert")).send("/new")

    async def played():
        counts = (await deployment.audit()).counts
        return counts["games_closed"] == counts["games_open"] == counts["told"] == 1

    await until(played, "Ada has won and Bert has a game")
    assert (await deployment.audit()).violations == []


def test_non_empty_target_requires_the_replace_flag(sqlite_url, new_url):
    add_player(sqlite_url, 1)
    copy(sqlite_url, new_url)
    execute(new_url, "CREATE TABLE unrelated AS SELECT 1")
    add_player(new_url, 2)
    with pytest.raises(NotEmpty):
        copy(sqlite_url, new_url)
    assert len(contents(new_url)["players"]) == 2

    copy(sqlite_url, new_url, replace=True)

    assert contents(new_url) == contents(sqlite_url)
    with connected(new_url) as tx:
        assert inspect(tx).has_table("unrelated")


def test_source_database_in_use_is_refused(database_url, new_url, impatient):
    with connected(database_url) as bot:
        bot.exec_driver_sql("SELECT * FROM players").all()
        with pytest.raises(InUse):
            copy(database_url, new_url)


def test_source_rejects_writes_during_the_copy(own_database_url, new_url):
    url = make_url(own_database_url)
    no_wait = {"timeout": "0"} if url.drivername == "sqlite" else {"options": "-clock_timeout=1"}

    def write(*_):
        with pytest.raises(OperationalError, match="lock"):
            add_player(url.set(query=no_wait), 2)

    add_player(url, 1)
    assert copy(own_database_url, new_url, progress=write).rows["players"] == 1


def test_copy_command_audits_every_batch_of_games(sqlite_url, new_url, tmp_path, monkeypatch):
    monkeypatch.setattr(ranges, "RANGE_SIZE", 2)
    add_history(sqlite_url)
    execute(sqlite_url, "UPDATE games SET nonce = 'changed'")

    done = run_codemojex("db", "copy", "--json", new_url, home=tmp_path, DATABASE_URL=sqlite_url)

    assert json.loads(done.stdout)["violations"]["secret_does_not_match"] == 3


def test_copy_is_rolled_back_only_for_violations_that_are_not_in_the_source(sqlite_url, new_url):
    assert copy(sqlite_url, new_url, lambda tx: {"old": 1}).violations == {"old": 1}
    before = contents(new_url)
    add_player(sqlite_url, 1)

    with pytest.raises(BadBackup, match="lost"):
        copy(sqlite_url, new_url, lambda tx: {"lost": 1} if tx.engine.url == make_url(new_url) else {})

    assert contents(new_url) == before


@pytest.mark.matrix
@pytest.mark.parametrize(
    ("change", "named"),
    [
        ("UPDATE players SET locale = 'longer than eight'", "Table players"),
        ("UPDATE players SET seen_at = 'yesterday'", "Table players"),
        ("ALTER TABLE players ADD note TEXT", "players.note"),
    ],
)
def test_data_that_does_not_fit_rolls_the_copy_back(sqlite_url, empty_postgres_url, change, named):
    add_player(sqlite_url, 1)
    execute(sqlite_url, change)

    with pytest.raises(BadBackup, match=named):
        copy(sqlite_url, empty_postgres_url)

    assert revision.is_new(empty_postgres_url)


def test_killed_copy_changes_nothing(sqlite_url, own_postgres_url, tmp_path):
    add_history(sqlite_url)
    add_player(own_postgres_url, 1)
    before = contents(sqlite_url), contents(own_postgres_url)

    crash_during("db", "copy", "--replace", own_postgres_url, url=sqlite_url, folder=tmp_path)

    assert (contents(sqlite_url), contents(own_postgres_url)) == before
