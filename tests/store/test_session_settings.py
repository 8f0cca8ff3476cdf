"""The defaults of a PostgreSQL server, database or role do not change what the game reads and writes."""

from __future__ import annotations

import json
from datetime import timedelta

import pytest
from sqlalchemy import make_url, select, text

from codemojex.store import backups, revision, schema
from codemojex.store.clock import database_time
from codemojex.store.engine import open_store
from tests.store.backups.support import AWKWARD_NAME, NOW, add_history, contents, execute
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.matrix

UNUSUAL_DEFAULTS = {
    "DateStyle": "German, DMY",
    "TimeZone": "Pacific/Chatham",
    "IntervalStyle": "sql_standard",
    "bytea_output": "escape",
    "extra_float_digits": "-15",
    "standard_conforming_strings": "off",
    "default_transaction_isolation": "repeatable read",
    "client_min_messages": "error",
}
TOKENS = 1 / 3


@pytest.fixture(params=["direct", "pooled"])
def url(request, own_postgres_url):
    add_history(own_postgres_url)
    execute(own_postgres_url, "UPDATE players SET pace_tokens = 1::float / 3")
    for name, value in UNUSUAL_DEFAULTS.items():
        execute(
            own_postgres_url, f"ALTER DATABASE {make_url(own_postgres_url).database} SET {name} = '{value}'"
        )
    return (
        own_postgres_url if request.param == "direct" else request.getfixturevalue("pooled")(own_postgres_url)
    )


async def test_the_store_reads_exact_values(url):
    players = schema.players.c

    def read(tx):
        query = select(players.first_name, players.seen_at, players.pace_tokens).where(players.id == 2**40)
        others = text("SELECT interval '1 day 2 seconds', decode('5c00', 'hex')")
        return *tx.execute(query).one(), *tx.execute(others).one(), database_time(tx).utcoffset()

    store = open_store(url, connections=1)
    try:
        for run in (store.transact, store.read, store.transact):
            assert await run(read) == (AWKWARD_NAME, NOW, TOKENS, timedelta(1, 2), b"\\\0", timedelta(0))
        # Work that follows a row lock must see what the lock's previous holder has committed.
        assert (
            await store.transact(lambda tx: tx.scalar(text("SHOW transaction_isolation"))) == "read committed"
        )
        # Only a warning tells the client that its commit has stopped waiting for a standby.
        assert await store.transact(lambda tx: tx.scalar(text("SHOW client_min_messages"))) == "warning"
    finally:
        await store.aclose()


@pytest.mark.thorough
def test_backups_migrations_and_commands_work(url, own_postgres_url, tmp_path, short_folder):
    def run(*words):
        done = run_codemojex(*words, home=short_folder, DATABASE_URL=url)
        assert (done.returncode, "Traceback" in done.stderr) == (0, False), done
        return done.stdout

    run("maintenance", "on")
    assert json.loads(run("stats", "--json"))["guesses"]
    run("db", "copy", f"sqlite:///{tmp_path}/copy")
    run("backup", str(tmp_path / "game.backup"))
    if url == own_postgres_url:  # a restore refuses to run beside a pooler's idle connections
        assert backups.restore(url, tmp_path / "game.backup", replace=True).maintenance
    revision.downgrade(url, to="0024")
    revision.upgrade(url)

    players = contents(f"sqlite:///{tmp_path}/copy")["players"]
    assert any({AWKWARD_NAME, NOW, TOKENS} <= set(player) for player in players)
