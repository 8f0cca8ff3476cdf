"""The tests' PostgreSQL server. Each test process starts its own, unless CODEMOJEX_TEST_POSTGRES names one.

That variable takes the URL of a user who may create databases. Under root, our own server runs as `nobody`.
"""

from __future__ import annotations

import atexit
import contextlib
import functools
import os
import pwd
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from sqlalchemy import URL, make_url

from tests.support.ports import held
from tests.support.requirements import missing

SERVER = "CODEMOJEX_TEST_POSTGRES"
"""The variable with the URL of an existing server, whose user must be allowed to create databases."""

# The script reads its input until the test process closes it or dies, so even SIGKILL leaves nothing behind.
# No test crashes the machine, so the server does not need to sync its files.
_SCRIPT = """
bin=$1 options=$2 && shift 2
trap '"$bin/pg_ctl" stop -D data -m immediate >/dev/null 2>&1; rm -rf "$PWD"' EXIT
trap '' PIPE
{
    "$@" -D data --no-sync &&
    "$bin/pg_ctl" start -D data -o "$options" </dev/null
} >log 2>&1 || { cat log; exit 1; }
exec >&-
read -r _
"""


@dataclass(frozen=True)
class OwnServer:
    """A server that its test may stop and start again at the same address."""

    url: URL
    _programs: Path
    _options: str
    _process_options: dict[str, Any]

    def stop(self, mode: str = "fast") -> None:
        """Stop the server. After the mode ``immediate``, the next start has to recover as from a crash."""
        self._control("stop", "-m", mode)

    def start(self) -> None:
        """Start the server and wait until it accepts connections."""
        self._control("start", "-l", "log", "-o", self._options)

    def promote(self) -> None:
        """Turn a standby into a primary, and wait until it accepts writes."""
        self._control("promote")

    def follow(self, primary: OwnServer) -> None:
        """Start this stopped server as a standby of ``primary``."""
        (self._data / "standby.signal").touch()
        with (self._data / "postgresql.auto.conf").open("a") as settings:
            settings.write(f"primary_conninfo = '{primary.url}'\n")
        self.start()

    def freeze(self) -> None:
        """Suspend the server's processes. Its connections stay open and new ones are accepted, but none is answered."""
        self._signal(signal.SIGSTOP, signal.SIGSTOP)

    def thaw(self) -> None:
        """Undo `freeze`, if the server still runs."""
        with contextlib.suppress(FileNotFoundError):
            self._signal(signal.SIGCONT, signal.SIGCONT)

    def kill(self) -> None:
        """Kill every session and helper. The parent only frees its shared memory, and exits."""
        self._signal(signal.SIGQUIT, signal.SIGKILL)

    @property
    def _data(self) -> Path:
        return Path(self._process_options["cwd"], "data")

    def _signal(self, to_parent: signal.Signals, to_children: signal.Signals) -> None:
        parent = int((self._data / "postmaster.pid").read_text().split()[0])
        with contextlib.suppress(ProcessLookupError):
            os.kill(parent, signal.SIGSTOP)  # so that it starts no further child
            children = subprocess.run(["pgrep", "-P", str(parent)], capture_output=True, check=False).stdout
            for child in children.split():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(child), to_children)
            os.kill(parent, to_parent)
            if to_parent != signal.SIGSTOP:
                os.kill(parent, signal.SIGCONT)

    def _control(self, *words: str) -> None:
        command = [self._programs / "pg_ctl", *words, "-D", "data"]
        subprocess.run(
            command, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, **self._process_options
        )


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
    with own_server() as server:
        yield server.url


@contextlib.contextmanager
def own_server(*, standby_of: OwnServer | None = None) -> Iterator[OwnServer]:
    """Like `temporary_server`, but yield the server itself. A standby starts as a copy, and streams the changes."""
    programs = _find_programs() or missing(f"PostgreSQL's server; install it, or set {SERVER}")
    folder, account = tempfile.mkdtemp(prefix="postgres-"), {}
    if os.geteuid() == 0:  # PostgreSQL refuses to run as root
        nobody = pwd.getpwnam("nobody")
        os.chown(folder, nobody.pw_uid, nobody.pw_gid)
        account = {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
    environment = {"PATH": os.defpath, "LC_ALL": "C", "TZ": "UTC"}
    process_options = {"cwd": folder, "env": environment, "start_new_session": True, **account}
    create = [programs / "initdb", "--username=postgres", "--auth=trust", "--encoding=UTF8", "--no-locale"]
    if standby_of:
        source = f"--dbname={standby_of.url}"
        create = [programs / "pg_basebackup", source, "--write-recovery-conf", "--checkpoint=fast"]
    with held() as port:
        options = f"-F -h 127.0.0.1 -p {port} -k '' -c full_page_writes=off"
        with subprocess.Popen(
            ["sh", "-c", _SCRIPT, "sh", programs, options, *create],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            **process_options,
        ) as script:
            if log := script.stdout.read():
                raise RuntimeError(f"PostgreSQL did not start:\n{log}")
            url = make_url(f"postgresql://postgres@127.0.0.1:{port}/postgres")
            yield OwnServer(url, programs, options, process_options)


def _find_programs() -> Path | None:
    """Return the folder of the server's programs. Debian keeps them off PATH, in one folder for each version."""
    if on_path := shutil.which("postgres"):
        return Path(on_path).resolve().parent
    folders = [program.parent for program in Path("/usr/lib/postgresql").glob("*/bin/postgres")]
    return max(folders, key=lambda folder: float(folder.parent.name), default=None)


def psycopg_url(url: str) -> str:
    """Convert a SQLAlchemy URL to one that psycopg accepts."""
    return make_url(url).set(drivername="postgresql", query={}).render_as_string(hide_password=False)
