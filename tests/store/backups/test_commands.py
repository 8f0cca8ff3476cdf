"""Output and errors of the `db`, `backup` and `restore` commands."""

from __future__ import annotations

import json

import pytest

from codemojex.store import revision
from tests.store.backups.support import add_player
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


@pytest.fixture
def run(sqlite_url, tmp_path):
    (tmp_path / ".env").write_text(f"DATABASE_URL={sqlite_url}\n")
    return lambda line: run_codemojex(*line.split(), home=tmp_path)


def test_json_output_names_the_database_and_settings_file(run, sqlite_url, tmp_path):
    add_player(sqlite_url, 1)
    common = {"database": sqlite_url, "settings_file": str(tmp_path / ".env"), "revision": revision.head()}
    expected = {
        "db upgrade": {},
        "db check": {"ok": True},
        "backup a": {"file": str(tmp_path / "a"), "format": "sqlite", "players": 1},
        "restore --replace a": {"needs_upgrade": False, "damaged_files": None, "players": 1},
        "db copy sqlite:///b": {"target": f"sqlite:///{tmp_path}/b", "violations": {}},
        "db downgrade --to 0.3.0 --yes": {"revision": "0037"},
    }

    for line, fields in expected.items():
        done = run(f"{line} --json")
        assert done.returncode == 0, done.stderr
        assert json.loads(done.stdout).items() >= (common | fields).items()
    behind = run("db check --json")
    assert (behind.returncode, json.loads(behind.stdout)["ok"]) == (1, False)
    assert "db upgrade" in run("db copy sqlite:///c").stderr


def test_commands_warn_when_they_fall_back_to_the_default_database(tmp_path):
    for words in (("db", "upgrade"), ("backup", "a")):
        done = run_codemojex(*words, home=tmp_path, CODEMOJEX_HOME="", HOME=str(tmp_path))

        (default,) = tmp_path.rglob("codemojex.sqlite3")
        assert done.returncode == 0
        assert str(default) in done.stdout
        assert "--env-file" in done.stderr


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("backup --replace .", "must be a file"),
        ("backup --replace game.sqlite3", "database itself"),
        ("backup --replace game.sqlite3-wal", "database itself"),
        ("db copy sqlite:///loop/a", "loop does not exist"),
        ("restore missing", "does not exist"),
        ("restore .", "not a file"),
        ("restore --replace .env", "not a codemojex backup"),
        ("restore --replace game.sqlite3", "database itself"),
        ("db copy --replace sqlite:///game.sqlite3", "Source and target"),
        ("db copy sqlite:///missing/a", "missing does not exist"),
        ("db copy --replace sqlite:///.env", "TARGET_URL"),
        ("db copy user:hush", "TARGET_URL"),
        ("db copy postgresql://user:hush@/db?host={folder}", "TARGET_URL"),
        ("db copy sqlite:///a postgresql://user:hush@/db", "only the target"),
    ],
)
def test_bad_argument_gives_a_one_line_error_without_the_password(run, tmp_path, line, cause):
    (tmp_path / "loop").symlink_to("loop")
    before = {path: path.read_bytes() for path in tmp_path.iterdir() if path.exists()}

    done = run(line.format(folder=tmp_path))

    (error,) = done.stderr.splitlines()
    assert (done.returncode > 0, done.stdout) == (True, "")
    assert cause in error
    assert "hush" not in error
    assert {path: path.read_bytes() for path in tmp_path.iterdir() if path.exists()} == before
