"""PgBouncer in front of the tests' PostgreSQL server."""

from __future__ import annotations

import contextlib
import os
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from sqlalchemy import make_url

PGBOUNCER = shutil.which("pgbouncer") or shutil.which("/usr/sbin/pgbouncer")
"""The program, or None if it is not installed."""

_CONFIG = """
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


@dataclass(frozen=True)
class Pooler:
    """A running PgBouncer. Call it with a database's URL to get the URL that leads there through the pooler."""

    _folder: Path
    _process: subprocess.Popen[bytes]

    def __call__(self, direct_url: str) -> str:
        url = make_url(direct_url)
        return f"postgresql+psycopg://{url.username}@/{url.database}?host={self._folder}&port=6432"

    def reload(self, postgres_url: str, settings: str = "") -> None:
        """Change the server or the settings, as an operator does: edit the file, and signal the pooler."""
        _write_config(self._folder, postgres_url, settings)
        self._process.send_signal(signal.SIGHUP)


@contextlib.contextmanager
def pooler(postgres_url: str, folder: Path, settings: str = "") -> Iterator[Pooler]:
    """Start PgBouncer in transaction mode. ``settings`` are further lines for its configuration file."""
    assert PGBOUNCER is not None
    config = _write_config(folder, postgres_url, settings)
    user = "nobody" if os.getuid() == 0 else None  # PgBouncer does not run as root
    if user:
        shutil.chown(folder, user)
        shutil.chown(config, user)
    with subprocess.Popen([PGBOUNCER, config], user=user) as process:
        try:
            while not _listens(f"{folder}/.s.PGSQL.6432"):
                assert process.poll() is None
                time.sleep(0.01)
            yield Pooler(folder, process)
        finally:
            process.kill()


def _write_config(folder: Path, postgres_url: str, settings: str) -> Path:
    url, config = make_url(postgres_url), folder / "pgbouncer.ini"
    password = f"password={url.password}" if url.password else ""
    config.write_text(
        _CONFIG.format(url=url, port=url.port or 5432, password=password, folder=folder) + settings
    )
    return config


def _listens(path: str) -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        return probe.connect_ex(path) == 0
