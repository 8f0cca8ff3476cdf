"""`db downgrade` needs a version and a confirmation, and backs up the database before it deletes anything."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from itertools import pairwise
from pathlib import Path

import pytest
from sqlalchemy import NullPool, create_engine, text

from codemojex.cli.downgrade import LOSSES
from codemojex.store import revision
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow

ADD_A_ROOM = "INSERT INTO rooms (id, kind, title, created_at) VALUES (1, 'group', 'a', '2026-01-01 00:00:00')"
ADD_A_CONTEST = "INSERT INTO contests (room_id, posted_day) VALUES (1, '2026-01-01')"


def execute(url, statement):
    with create_engine(url, poolclass=NullPool).begin() as tx:
        result = tx.execute(text(statement))
        return result.all() if result.returns_rows else None


def in_a_terminal(folder, url, typed, *words):
    """Run the command with a terminal as its input, and return its exit code and its prompt."""
    ours, theirs = os.openpty()
    with open(ours, "wb", buffering=0) as keyboard, open(theirs, "rb") as terminal:
        keyboard.write(typed)
        done = subprocess.run(
            [sys.executable, "-m", "codemojex", "db", "downgrade", *words],
            env={"DATABASE_URL": url, "CODEMOJEX_HOME": str(folder)},
            cwd=folder,
            stdin=terminal,
            capture_output=True,
            text=True,
            timeout=100,
        )
    return done.returncode, done.stderr


@pytest.mark.thorough
def test_the_backup_restores_what_a_downgrade_deleted_even_after_a_second_one(own_database_url, tmp_path):
    def run(*words):
        done = run_codemojex(*words, "--json", home=tmp_path, DATABASE_URL=own_database_url)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    execute(own_database_url, ADD_A_ROOM)
    execute(own_database_url, ADD_A_CONTEST)

    backup = run("db", "downgrade", "--to", "0.5.0", "--yes")["backup"]
    run("db", "upgrade")
    assert execute(own_database_url, "SELECT room_id FROM contests") == []
    run("db", "downgrade", "--to", "0.5.0", "--yes")

    run("restore", "--replace", backup)
    assert execute(own_database_url, "SELECT room_id FROM contests") == [(1,)]


def test_a_downgrade_changes_nothing_if_its_backup_fails(own_database_url, tmp_path):
    def downgrade():
        settings = {"DATABASE_URL": own_database_url, "BACKUP_DIR": str(tmp_path / "disk/backups")}
        return run_codemojex("db", "downgrade", "--to", "0.5.0", "--yes", "--json", home=tmp_path, **settings)

    refused = downgrade()
    assert (refused.returncode, revision.revision_at(own_database_url)) == (1, revision.head())
    assert "BACKUP_DIR" in refused.stderr

    (tmp_path / "disk").mkdir()
    assert Path(json.loads(downgrade().stdout)["backup"]).parent == tmp_path / "disk/backups"


def test_every_migration_says_what_its_downgrade_deletes():
    numbers = range(int(revision.RELEASE_REVISIONS["0.3.0"]) + 1, int(revision.head()) + 1)

    assert {f"{number:04}" for number in numbers} <= LOSSES.keys()


def test_a_downgrade_that_has_nothing_to_do_makes_no_backup(sqlite_url, tmp_path):
    revision.downgrade(sqlite_url, to="0037")

    for version, code in (("0.3.0", 0), ("0.4.0", 1)):
        done = run_codemojex("db", "downgrade", "--to", version, home=tmp_path, DATABASE_URL=sqlite_url)
        assert (done.returncode, list(tmp_path.rglob("*.backup"))) == (code, [])


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.parametrize("typed", [b"\n", b"no\n", b"\x04"], ids=["enter", "no", "end of input"])
def test_in_a_terminal_a_downgrade_lists_its_losses_and_needs_a_yes(sqlite_url, tmp_path, typed):
    code, prompt = in_a_terminal(tmp_path, sqlite_url, typed, "--to", "0.3.0")

    assert (code, revision.revision_at(sqlite_url)) == (130, revision.head())
    assert [word for word in ("0.3.0", "weekly contests", "friend requests") if word not in prompt] == []
    assert list(tmp_path.rglob("*.backup")) == []


@pytest.mark.thorough
def test_the_prompt_lists_only_the_losses_of_this_downgrade_and_yes_skips_it(sqlite_url, tmp_path):
    code, prompt = in_a_terminal(tmp_path, sqlite_url, b"y\n", "--to", "0.5.0")
    assert (code, revision.revision_at(sqlite_url)) == (0, "0040")
    assert ("weekly contests" in prompt, "friend" in prompt) == (True, False)

    _, prompt = in_a_terminal(tmp_path, sqlite_url, b"n\n", "--to", "0.3.0")
    assert ("weekly contests" in prompt, "friend" in prompt) == (False, True)

    assert in_a_terminal(tmp_path, sqlite_url, b"", "--to", "0.3.0", "--yes") == (0, "")
    assert revision.revision_at(sqlite_url) == "0037"


@pytest.mark.parametrize("words", ["", "--to 0.1.0", "--to 0.2.0", "--to 0.5"])
def test_a_missing_or_unsupported_version_is_refused_with_the_other_ways_back(sqlite_url, tmp_path, words):
    done = run_codemojex("db", "downgrade", "--yes", *words.split(), home=tmp_path, DATABASE_URL=sqlite_url)

    assert (done.returncode, revision.revision_at(sqlite_url)) == (2, revision.head())
    assert [word for word in ("--to", "0.3.0", "--rollback", "backup") if word not in done.stderr] == []
    assert done.stderr.startswith("codemojex: --to is required") == (not words)


def test_a_database_that_is_older_than_the_version_is_reported_as_older(sqlite_url, tmp_path):
    revision.downgrade(sqlite_url, to="0040")

    done = run_codemojex("db", "downgrade", "--to", "0.11.0", home=tmp_path, DATABASE_URL=sqlite_url)

    assert (done.returncode, revision.revision_at(sqlite_url)) == (1, "0040")
    assert "0040, which is older" in done.stderr


@pytest.mark.parametrize("command", ["db downgrade", "db copy", "deploy"])
def test_help_does_not_keep_the_line_breaks_of_a_docstring(tmp_path, command):
    done = run_codemojex(*command.split(), "--help", home=tmp_path, COLUMNS="1000")

    description = done.stdout.partition("╭")[0].splitlines()
    assert not any(line.strip() and next_line.strip() for line, next_line in pairwise(description))


def test_without_a_terminal_a_downgrade_needs_the_yes_flag(sqlite_url, tmp_path):
    def downgrade(*words):
        command = ("db", "downgrade", "--to", "0.5.0", *words)
        return run_codemojex(*command, home=tmp_path, stdin="y\n", DATABASE_URL=sqlite_url)

    refused = downgrade()
    assert (refused.returncode, revision.revision_at(sqlite_url)) == (1, revision.head())
    assert ("weekly contests" in refused.stderr, "--yes" in refused.stderr) == (True, True)
    assert list(tmp_path.rglob("*.backup")) == []

    assert (downgrade("--yes").returncode, revision.revision_at(sqlite_url)) == (0, "0040")
