"""Simulated players stay out of a real bot's database and queues."""

import shutil
import sqlite3
from contextlib import closing

import pytest

from codemojex.concurrency import runtime
from codemojex.config.settings import read_settings
from codemojex.local.play_servers import server_overrides
from codemojex.process.connections import read_database_usage
from codemojex.store import deployment
from codemojex.store.usage import Usage
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


@pytest.fixture
def old_database(short_folder):
    """A database from before bots claimed theirs, with a real player."""
    path = short_folder / "old.sqlite3"
    with closing(sqlite3.connect(path)) as connection:
        connection.executescript("CREATE TABLE players (id INTEGER); INSERT INTO players VALUES (42);")
    return path


async def test_play_and_swarm_refuse_a_database_claimed_by_a_bot(cli, store, database_url):
    await store.transact(lambda tx: deployment.claim_owner(tx, 7))

    for words in (["play"], ["play", "--ephemeral"], ["swarm", "--seconds", "1", "--database", database_url]):
        assert "real bot" in (await cli(*words, stdin="/new\n", code=1)).stderr

    assert await read_database_usage(database_url) == Usage(bot_id=7, players=0)


def test_play_does_not_migrate_an_unclaimed_database_with_real_players(short_folder, old_database):
    done = run_codemojex("play", home=short_folder, DATABASE_URL=f"sqlite:///{old_database}")

    assert "real bot" in done.stderr
    with closing(sqlite3.connect(old_database)) as connection:
        assert connection.execute("SELECT name FROM sqlite_master").fetchall() == [("players",)]


@pytest.mark.thorough
def test_play_uses_and_reopens_a_database_of_its_own(short_folder, database_url):
    for _ in range(2):
        done = run_codemojex("play", home=short_folder, stdin="/new\n", DATABASE_URL=database_url)
        assert done.returncode == 0, done.stderr

    usage = runtime.run(lambda: read_database_usage(database_url))
    assert usage.written_at is not None
    assert usage == Usage(players=1, written_at=usage.written_at)


async def test_play_uses_separate_queues_if_a_bot_uses_the_default_database(short_folder, old_database):
    exported = read_settings(
        _env_file=None, codemojex_home=short_folder, database_url=None, redis_url="redis://127.0.0.1:1"
    )
    assert await server_overrides(exported) == {}

    shutil.copy(old_database, short_folder / "codemojex.sqlite3")

    assert await server_overrides(exported) == {"guess_queue": "play.cm", "notify_queue": "play.cm.notify"}
