"""A PostgreSQL server as a provider runs it: with its own certificate authority, and reachable only over TLS."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path

import psycopg

from codemojex.testing.servers import conninfo
from tests.emq.core.tls_servers import Authority
from tests.support.postgres import own_server


@contextlib.contextmanager
def tls_server() -> Iterator[tuple[str, dict[str, str]]]:
    """Start a server that requires a client certificate. Yield its URL, and the client's files by name."""
    with own_server() as server:
        with psycopg.connect(conninfo(server.url), autocommit=True) as admin:
            folder = Path(admin.execute("SHOW data_directory").fetchone()[0])
            admin.execute("CREATE ROLE codemojex LOGIN")
            admin.execute("CREATE DATABASE codemojex OWNER codemojex")
        server.stop()
        authority = Authority(folder)
        authority.issue("server", "DNS:localhost")  # PostgreSQL's default names are server.crt and server.key
        shutil.chown(folder / "server.key", folder.owner())
        (folder / "server.key").chmod(0o600)
        authority.issue("codemojex", "DNS:codemojex")
        (folder / "postgresql.auto.conf").write_text(f"ssl = on\nssl_ca_file = '{authority.certificate}'\n")
        (folder / "pg_hba.conf").write_text("hostssl all all 127.0.0.1/32 cert\n")
        server.start()
        files = {"ca.pem": "authority.crt", "client.crt": "codemojex.crt", "client.key": "codemojex.key"}
        yield (
            f"postgresql://codemojex@localhost:{server.url.port}/codemojex",
            {name: (folder / source).read_text() for name, source in files.items()},
        )
