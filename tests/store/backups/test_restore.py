"""A restore brings back exactly what was backed up, or changes nothing."""

from __future__ import annotations

import os
import shutil
import sys
from pathlib import Path
from subprocess import PIPE, Popen

import pytest
from sqlalchemy import make_url

from codemojex.store import backups, deployment, revision, schema
from codemojex.store.backups import pg_archives
from codemojex.store.backups.errors import BadBackup, DamagedBackup, InUse, NotABackup, NotEmpty
from codemojex.store.errors import SchemaAhead, StoreError
from tests.store.backups.support import (
    NOW,
    add_history,
    add_player,
    connected,
    contents,
    crash_during,
    execute,
    released_backup,
)

pytestmark = pytest.mark.slow


KEEP_OPEN = """
import sqlite3, sys
connection = sqlite3.connect(sys.argv[1])
print(connection.execute("SELECT * FROM players").fetchall(), flush=True)
sys.stdin.read()
"""


def test_restore_returns_every_row_of_a_backup_taken_while_in_use(own_database_url, file):
    url = own_database_url
    add_history(url)
    before = contents(url)
    with connected(url) as writer:
        writer.exec_driver_sql("UPDATE players SET first_name = 'not committed yet'")
        backups.back_up(url, file)
    later = contents(url)
    with pytest.raises(BadBackup, match="already exists"):
        backups.back_up(url, file)
    with pytest.raises(NotEmpty):
        backups.restore(url, file)
    assert contents(url) == later != before

    restored = backups.restore(url, file, replace=True)

    assert (restored.revision, restored.players) == (revision.head(), len(before["players"]))
    assert contents(url) == before
    with connected(url) as tx:
        assert revision.differences(tx) == []
    assert list(file.parent.glob("*backup*")) == [file]
    assert file.stat().st_mode & 0o777 == 0o600


def test_the_empty_tables_that_init_creates_need_no_replace_flag(own_database_url, file):
    file.write_bytes(released_backup(own_database_url))
    with connected(own_database_url) as tx:
        deployment.claim_owner(tx, 7)

    restored = backups.restore(own_database_url, file)

    assert (restored.players > 0, restored.replaced_players) == (True, None)
    with pytest.raises(NotEmpty):
        backups.restore(own_database_url, file)


def test_another_programs_empty_table_in_a_sqlite_file_needs_the_replace_flag(sqlite_url, file):
    file.write_bytes(released_backup(sqlite_url))
    execute(sqlite_url, "CREATE TABLE unrelated (id INTEGER)")

    with pytest.raises(NotEmpty):
        backups.restore(sqlite_url, file)


def test_restore_refuses_a_database_in_use(own_database_url, file, impatient):
    file.write_bytes(released_backup(own_database_url))
    with connected(own_database_url) as other:
        other.exec_driver_sql("SELECT * FROM players").all()
        with pytest.raises(InUse):
            backups.restore(own_database_url, file, replace=True)


def test_restoring_a_damaged_backup_of_an_older_revision_changes_nothing(own_database_url, file):
    add_player(own_database_url, 1)
    before, whole = contents(own_database_url), released_backup(own_database_url)
    late = len(whole) * 9 // 10
    zeroed = whole[:late] + bytes(5_000) + whole[late + 5_000 :]

    for damaged in (whole[:-60], whole[:-4096], whole[:late], whole[:20], zeroed, b"", b"some text"):
        file.write_bytes(damaged)
        with pytest.raises((DamagedBackup, NotABackup)):
            backups.restore(own_database_url, file, replace=True)

    assert contents(own_database_url) == before


def test_checksum_detects_a_corrupt_value_but_allows_an_edit(sqlite_url, file):
    add_player(sqlite_url, 1, "Lovelace")
    backups.back_up(sqlite_url, file)
    file.write_bytes(file.read_bytes().replace(b"Lovelace", b"Lovelacf"))
    with pytest.raises(DamagedBackup, match="checksum"):
        backups.restore(sqlite_url, file, replace=True)

    add_player(f"sqlite:///{file}", 2)

    assert backups.restore(sqlite_url, file, replace=True).players == 2


def test_restoring_a_backup_with_a_missing_table_changes_nothing(own_database_url, file):
    execute(own_database_url, "ALTER TABLE bans RENAME TO hidden")
    backups.back_up(own_database_url, file)
    execute(own_database_url, "ALTER TABLE hidden RENAME TO bans")
    add_player(own_database_url, 1)
    before = contents(own_database_url)

    with pytest.raises(DamagedBackup, match="bans"):
        backups.restore(own_database_url, file, replace=True)

    assert contents(own_database_url) == before


def test_killed_restore_changes_nothing(own_database_url, file):
    add_player(own_database_url, 1)
    before = contents(own_database_url)
    file.write_bytes(released_backup(own_database_url))

    crash_during("restore", "--replace", str(file), url=own_database_url, folder=file.parent)

    assert contents(own_database_url) == before


def test_killed_backup_keeps_the_previous_one(sqlite_url, file):
    backups.back_up(sqlite_url, file)
    previous = file.read_bytes()
    add_player(sqlite_url, 1)

    crash_during("backup", "--replace", str(file), url=sqlite_url, folder=file.parent)

    assert file.read_bytes() == previous


def test_restore_reports_a_dependent_view_instead_of_dropping_it(own_postgres_url, file):
    execute(own_postgres_url, "CREATE VIEW report AS SELECT * FROM totals")
    file.write_bytes(released_backup(own_postgres_url))

    with pytest.raises(BadBackup, match="report"):
        backups.restore(own_postgres_url, file, replace=True)


@pytest.mark.parametrize("size", [50, 5_000, 200_000])
def test_damaged_sqlite_database_is_moved_aside(sqlite_url, file, size):
    path = Path(make_url(sqlite_url).database)
    add_player(sqlite_url, 1)
    before = contents(sqlite_url)
    backups.back_up(sqlite_url, file)
    os.truncate(path, size)
    damaged = path.read_bytes()
    with pytest.raises(StoreError):
        backups.back_up(sqlite_url, file, replace=True)
    with pytest.raises(BadBackup, match="--replace"):
        backups.restore(sqlite_url, file)

    restored = backups.restore(sqlite_url, file, replace=True)

    assert contents(sqlite_url) == before
    assert (restored.damaged_files / path.name).read_bytes() == damaged


@pytest.mark.parametrize("size", [0, 10, 5_000])
def test_damaged_sqlite_database_in_use_is_not_replaced(sqlite_url, file, impatient, size):
    backups.back_up(sqlite_url, file)
    path = make_url(sqlite_url).database
    with Popen([sys.executable, "-c", KEEP_OPEN, path], stdin=PIPE, stdout=PIPE) as other:
        assert other.stdout.readline()
        os.truncate(path, size)
        with pytest.raises(InUse):
            backups.restore(sqlite_url, file, replace=True)


def test_restore_reads_the_wal_file_next_to_a_copied_database(sqlite_url, file):
    path = make_url(sqlite_url).database
    with connected(sqlite_url) as keeps_the_log:
        keeps_the_log.exec_driver_sql("SELECT * FROM players").all()
        add_player(sqlite_url, 1)
        for suffix in ("", "-wal"):
            shutil.copy(f"{path}{suffix}", f"{file}{suffix}")

    assert backups.restore(sqlite_url, file, replace=True).players == 1


def test_older_sqlite_backup_upgrades_to_the_same_rows_on_postgresql(sqlite_url, empty_postgres_url, file):
    file.write_bytes(released_backup(sqlite_url))

    for url in (sqlite_url, empty_postgres_url):
        assert backups.restore(url, file, replace=True).revision == "0024"
        revision.upgrade(url)

    assert contents(sqlite_url)["points"]
    assert contents(empty_postgres_url) == contents(sqlite_url)


def test_backup_of_a_newer_version_is_refused(sqlite_url, file):
    backups.back_up(sqlite_url, file)
    execute(f"sqlite:///{file}", "UPDATE alembic_version SET version_num = '9999'")

    with pytest.raises(SchemaAhead, match="9999"):
        backups.restore(sqlite_url, file, replace=True)


def test_missing_pg_dump_error_names_the_package_to_install(postgres_url, monkeypatch, file):
    monkeypatch.setenv("PATH", str(file.parent))

    with pytest.raises(BadBackup, match="postgresql-client"):
        backups.back_up(postgres_url, file)


@pytest.mark.parametrize(
    ("url", "expected"),
    [("u@/db", "from-environment"), ("u:hu%40sh@/db", "hu@sh"), ("u@/db?password=hush", "hush")],
)
def test_pg_dump_gets_the_password_only_in_its_environment(url, expected, monkeypatch, tmp_path, file):
    recorder = tmp_path / "pg_dump"
    recorder.write_text(f'#!/bin/sh\nprintf "%s\\n" "$PGPASSWORD" "$*" > "{file}"')
    recorder.chmod(0o700)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("PGPASSWORD", "from-environment")

    pg_archives.dump(make_url(f"postgresql+psycopg://{url}"), ["players"], file)

    password, arguments = file.read_text().splitlines()
    assert password == expected
    assert expected not in arguments


def test_restore_discards_the_process_records_of_the_backed_up_deployment(own_database_url, file):
    process = {"process_id": "a", "role": "bot", "host": "old", "pid": 1, "version": "0.2.0", "reason": ""}
    with connected(own_database_url) as tx:
        tx.execute(schema.heartbeats.insert().values(**process, state="ready", started_at=NOW, seen_at=NOW))
    backups.back_up(own_database_url, file)

    backups.restore(own_database_url, file, replace=True)

    assert contents(own_database_url)["heartbeats"] == set()
