"""Fixtures of the backup tests."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import time
from collections.abc import Iterator

import pytest
from sqlalchemy import make_url

from codemojex.store.backups import access
from tests.system.conftest import deployment  # a fixture

PGBOUNCER = """
[databases]
* = host={url.host} port={port} user={url.username} {password}
[pgbouncer]
unix_socket_dir = {folder}
listen_port = 6432
auth_type = any
pool_mode = transaction
default_pool_size = 4
; Spread the statements of one client over the pool, as traffic would.
server_round_robin = 1
"""


@pytest.fixture
def file(tmp_path):
    return tmp_path / "game.backup"


@pytest.fixture(autouse=True)
def patient(monkeypatch):
    """Give closed connections ample time to disappear on a busy machine."""
    monkeypatch.setattr(access, "DISCONNECT_S", 30)


@pytest.fixture
def impatient(patient, monkeypatch):
    """Do not wait for other clients to disconnect."""
    monkeypatch.setattr(access, "DISCONNECT_S", 0)


@pytest.fixture
def pooled(starts_processes, postgres_url, short_folder) -> Iterator:
    """Start PgBouncer in transaction mode, and yield a function that routes a database URL through it."""
    program = shutil.which("pgbouncer") or shutil.which("/usr/sbin/pgbouncer")
    if program is None:
        pytest.skip("PgBouncer is not installed")
    url, config = make_url(postgres_url), short_folder / "pgbouncer.ini"
    password = f"password={url.password}" if url.password else ""
    config.write_text(
        PGBOUNCER.format(url=url, port=url.port or 5432, password=password, folder=short_folder)
    )
    user = "nobody" if os.getuid() == 0 else None  # PgBouncer does not run as root
    if user:
        shutil.chown(short_folder, user)
        shutil.chown(config, user)
    with subprocess.Popen([program, config], user=user) as process:
        try:
            while not _listens(f"{short_folder}/.s.PGSQL.6432"):
                assert process.poll() is None
                time.sleep(0.01)
            yield (
                lambda direct: (
                    f"postgresql+psycopg://{url.username}@/{make_url(direct).database}?host={short_folder}&port=6432"
                )
            )
        finally:
            process.kill()


def _listens(path: str) -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        return probe.connect_ex(path) == 0
