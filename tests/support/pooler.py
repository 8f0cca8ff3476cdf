"""PgBouncer in front of the tests' PostgreSQL server."""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import subprocess
import time
from collections.abc import Callable, Iterator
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


@contextlib.contextmanager
def pooler(postgres_url: str, folder: Path) -> Iterator[Callable[[str], str]]:
    """Start PgBouncer in transaction mode, and yield a function that routes a database URL through it."""
    assert PGBOUNCER is not None
    url, config = make_url(postgres_url), folder / "pgbouncer.ini"
    password = f"password={url.password}" if url.password else ""
    config.write_text(_CONFIG.format(url=url, port=url.port or 5432, password=password, folder=folder))
    user = "nobody" if os.getuid() == 0 else None  # PgBouncer does not run as root
    if user:
        shutil.chown(folder, user)
        shutil.chown(config, user)
    with subprocess.Popen([PGBOUNCER, config], user=user) as process:
        try:
            while not _listens(f"{folder}/.s.PGSQL.6432"):
                assert process.poll() is None
                time.sleep(0.01)
            yield (
                lambda direct: (
                    f"postgresql+psycopg://{url.username}@/{make_url(direct).database}?host={folder}&port=6432"
                )
            )
        finally:
            process.kill()


def _listens(path: str) -> bool:
    with socket.socket(socket.AF_UNIX) as probe:
        return probe.connect_ex(path) == 0
