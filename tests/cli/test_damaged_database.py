"""`doctor` and `db check` on a damaged SQLite file."""

import json
import sqlite3
from contextlib import closing

import pytest

from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


@pytest.fixture
def database(tmp_path):
    assert run_codemojex("db", "upgrade", home=tmp_path).returncode == 0
    return tmp_path / "codemojex.sqlite3"


def assert_recommends_restore(command, database):
    done = run_codemojex(*command.split(), "--json", home=database.parent)
    assert done.returncode == 1
    assert json.loads(done.stdout)["ok"] is False
    assert "codemojex restore" in done.stdout


@pytest.mark.parametrize("command", ["doctor --preflight", "db check"])
@pytest.mark.parametrize("page", [0, 1])
def test_zeroed_page_is_detected(database, command, page):
    with database.open("r+b") as file:
        file.seek(4096 * page)
        file.write(bytes(4096))
    assert_recommends_restore(command, database)


def test_emptied_file_is_detected(database):
    database.write_bytes(b"")
    assert_recommends_restore("doctor", database)


def test_db_check_detects_an_index_that_disagrees_with_its_table(database):
    with closing(sqlite3.connect(database)) as connection:
        connection.executescript("CREATE TABLE extra (name UNIQUE); INSERT INTO extra VALUES ('needle')")
    database.write_bytes(database.read_bytes().replace(b"needle", b"noodle", 1))
    assert_recommends_restore("db check", database)
