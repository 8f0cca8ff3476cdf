"""The suite's own PostgreSQL server, and what happens without one."""

from __future__ import annotations

import socket
import subprocess
import sys
from pathlib import Path

import psycopg
import pytest

from codemojex.testing.servers import conninfo
from tests.support import postgres
from tests.support.waiting import eventually

pytestmark = pytest.mark.slow

HOLD_A_SERVER = """
from tests.support.postgres import temporary_server
with temporary_server() as url:
    print(url, flush=True)
    input()
"""


def data_folder(url: str) -> Path:
    with psycopg.connect(url) as connection:
        return Path(connection.execute("SHOW data_directory").fetchone()[0])


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def test_temporary_server_stops_and_deletes_its_files():
    with postgres.temporary_server() as url:
        folder = data_folder(conninfo(url))
        assert folder.is_dir()

    assert not is_listening(url.port)
    assert not folder.parent.exists()


def test_temporary_server_ends_if_the_test_process_is_killed():
    command, root = [sys.executable, "-c", HOLD_A_SERVER], Path(__file__).parents[2]
    with (
        postgres.temporary_server(),  # skips this test on a machine without PostgreSQL
        subprocess.Popen(
            command, cwd=root, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        ) as owner,
    ):
        url = owner.stdout.readline().strip()
        folder = data_folder(url)
        owner.kill()

    eventually(lambda: not folder.parent.exists())
    with pytest.raises(psycopg.OperationalError):
        data_folder(url)


def test_a_named_server_is_used_instead_of_starting_one(monkeypatch):
    monkeypatch.setenv(postgres.SERVER, "postgresql://ada@db.example/postgres")
    monkeypatch.delattr(postgres, "temporary_server")

    assert postgres.postgres_server.__wrapped__().host == "db.example"


@pytest.mark.parametrize(("ci", "outcome"), [("true", pytest.fail.Exception), ("", pytest.skip.Exception)])
def test_a_missing_server_fails_in_ci_and_is_skipped_elsewhere(monkeypatch, ci, outcome):
    monkeypatch.setenv("CI", ci)
    monkeypatch.setattr(postgres, "_find_programs", lambda: None)

    with pytest.raises(BaseException, match="lacks PostgreSQL") as raised, postgres.temporary_server():
        pass

    assert raised.type is outcome
