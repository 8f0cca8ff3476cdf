"""The tests' PostgreSQL server. Each test process starts its own, unless CODEMOJEX_TEST_POSTGRES names one."""

from __future__ import annotations

import atexit
import contextlib
import functools
import os
import pwd
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from sqlalchemy import URL, make_url

from tests.ports import held
from tests.requirements import missing

SERVER = "CODEMOJEX_TEST_POSTGRES"
"""The variable with the URL of an existing server, whose user must be allowed to create databases."""

# The script reads its input until the test process closes it or dies, so even SIGKILL leaves nothing behind.
# No test crashes the server, so it does not need to sync its files.
_SCRIPT = """
bin=$1 port=$2
trap '"$bin/pg_ctl" stop -D data -m immediate >/dev/null 2>&1; rm -rf "$PWD"' EXIT
trap '' PIPE
{
    "$bin/initdb" -D data --username postgres --auth trust --encoding UTF8 --no-locale --no-sync &&
    "$bin/pg_ctl" start -D data -o "-F -h 127.0.0.1 -p $port -k '' -c full_page_writes=off" </dev/null
} >log 2>&1 || { cat log; exit 1; }
exec >&-
read -r _
"""


@functools.cache
def postgres_server() -> URL:
    """Return the server's URL. The first call starts the server, which then runs until this process ends."""
    if url := os.environ.get(SERVER):
        return make_url(url)
    stack = contextlib.ExitStack()
    atexit.register(stack.close)
    return stack.enter_context(temporary_server())


@contextlib.contextmanager
def temporary_server() -> Iterator[URL]:
    """Start an empty server on a free loopback port and yield its URL. Then stop it and delete its files."""
    programs = _find_programs() or missing(f"PostgreSQL's server; install it, or set {SERVER}")
    folder, account = tempfile.mkdtemp(prefix="postgres-"), {}
    if os.geteuid() == 0:  # PostgreSQL refuses to run as root
        nobody = pwd.getpwnam("nobody")
        os.chown(folder, nobody.pw_uid, nobody.pw_gid)
        account = {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
    with (
        held() as port,
        subprocess.Popen(
            ["sh", "-c", _SCRIPT, "sh", programs, str(port)],
            cwd=folder,
            env={"PATH": os.defpath, "LC_ALL": "C", "TZ": "UTC"},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            start_new_session=True,
            **account,
        ) as script,
    ):
        if log := script.stdout.read():
            raise RuntimeError(f"PostgreSQL did not start:\n{log}")
        yield make_url(f"postgresql://postgres@127.0.0.1:{port}/postgres")


def _find_programs() -> Path | None:
    """Return the folder of the server's programs. Debian keeps them off PATH, in one folder for each version."""
    if on_path := shutil.which("postgres"):
        return Path(on_path).resolve().parent
    folders = [program.parent for program in Path("/usr/lib/postgresql").glob("*/bin/postgres")]
    return max(folders, key=lambda folder: float(folder.parent.name), default=None)
