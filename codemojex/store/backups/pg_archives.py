"""Create, validate and load PostgreSQL backups, which are pg_dump archives.

pg_restore never connects to the database here, because its transaction could not include dropping the tables that an
older backup lacks, or checking the result. It only converts the archive to SQL, which runs in the caller's transaction.
"""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Generator, Iterable
from contextlib import closing, suppress
from itertools import takewhile
from pathlib import Path
from tempfile import TemporaryFile

import psycopg
from psycopg.conninfo import make_conninfo
from sqlalchemy import URL

from codemojex.store import disk_space
from codemojex.store.backups.errors import ClientProgramError, DamagedBackup
from codemojex.store.version_table import Stamp

_SPACE_CHECK_INTERVAL_S = 0.05
_COPY_PATTERN = re.compile(rb"COPY \S+ .*FROM stdin;\n")
_COPY_REVISION_PATTERN = re.compile(rb"COPY \S*\balembic_version .*FROM stdin;\n")
_COPY_OWNER_PATTERN = re.compile(rb"COPY \S*\bdeployment \(id, bot_id, .*FROM stdin;\n")
_NULL = "\\N"
_END_OF_COPY = b"\\.\n"
_SKIPPED_PREFIXES = (
    b"\\restrict ",  # commands for psql
    b"\\unrestrict ",
    b"SET transaction_timeout ",  # pg_restore 17 writes it, and older servers reject it
    # Keep the search path, because an archive that was dumped through a pooler may have unqualified table names.
    b"SELECT pg_catalog.set_config('search_path', '', false);",
)


def is_archive(header: bytes) -> bool:
    """Return whether a file starts like pg_dump's custom or tar format."""
    return header.startswith((b"PGDMP", b"toc.dat\0"))


def dump(url: URL, names: Iterable[str], file: Path) -> None:
    """Write tables to an archive. Never call this through a pooler: pg_dump changes session settings.

    Raises:
        ClientProgramError: pg_dump is missing or has failed.
        OSError: the archive would use its disk's reserve.
    """
    _, parameters = url.get_dialect()().create_connect_args(url)
    environment = dict(os.environ)
    if password := parameters.pop("password", None):
        environment["PGPASSWORD"] = password  # not an argument, which would be visible in the process list
    command = [
        _find_program("pg_dump"),
        *("--no-password", "--format=custom", "--no-owner", "--no-privileges"),
        *(f"--table={name}" for name in names),
        f"--dbname={make_conninfo(**parameters)}",
        f"--file={file}",
    ]
    errors = None
    disk_space.require_step(file)
    with subprocess.Popen(command, env=environment, stderr=subprocess.PIPE) as process:
        try:
            while errors is None:
                with suppress(subprocess.TimeoutExpired):
                    _, errors = process.communicate(timeout=_SPACE_CHECK_INTERVAL_S)
                disk_space.require_step(file)
        finally:
            process.kill()
    if process.returncode:
        reason = _failure_reason(errors, process.returncode)
        fix = " Install client programs as new as the server." if "version mismatch" in reason else ""
        raise ClientProgramError(f"The backup failed ({reason}).{fix}")


def validate(file: Path) -> tuple[str | None, int | None]:
    """Decompress a whole archive, and return its schema revision and its owner's id, each None if it has none.

    Raises:
        DamagedBackup: the archive is not intact.
    """
    backup_revision = owner = None
    with closing(_script_lines(file)) as lines:
        for line in lines:
            if _COPY_REVISION_PATTERN.fullmatch(line) and (row := next(lines)) != _END_OF_COPY:
                values = row.decode(errors="replace").split()[:2]
                backup_revision = Stamp.from_row(*(value for value in values if value != _NULL)).revision
            elif _COPY_OWNER_PATTERN.fullmatch(line) and (row := next(lines)) != _END_OF_COPY:
                owner = int(value) if (value := row.split(b"\t")[1]).isdigit() else None
    return backup_revision, owner


def load(file: Path, connection: psycopg.Connection) -> None:
    """Create and fill an archive's tables inside the connection's transaction."""
    statements = bytearray()
    with closing(_script_lines(file)) as lines, connection.cursor() as cursor:
        for line in lines:
            if _COPY_PATTERN.fullmatch(line):
                cursor.execute(bytes(statements))
                statements.clear()
                with cursor.copy(line) as copy:
                    for row in takewhile(lambda row: row != _END_OF_COPY, lines):
                        copy.write(row)
            elif not line.startswith(_SKIPPED_PREFIXES):
                statements += line
        cursor.execute(bytes(statements))
        # Otherwise a pooler would pass the script's settings on to its next client.
        cursor.execute("RESET ALL")


def _script_lines(file: Path) -> Generator[bytes]:
    """Yield the lines of an archive's SQL script, and raise at the end if it is incomplete."""
    options = ("--clean", "--if-exists", "--no-owner", "--no-privileges", "--file=-")
    command = [_find_program("pg_restore"), *options, str(file.absolute())]
    with TemporaryFile() as errors:
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=errors) as process:
            yield from process.stdout or ()
        if process.returncode:
            errors.seek(0)
            reason = _failure_reason(errors.read(), process.returncode)
            if "unsupported version" in reason:
                raise ClientProgramError(f"{file} needs a newer pg_restore ({reason}).")
            raise DamagedBackup(file, reason)


def _find_program(name: str) -> str:
    if program := shutil.which(name):
        return program
    raise ClientProgramError(
        f"{name} was not found; install PostgreSQL client programs as new as the server (Debian: postgresql-client)."
    )


def _failure_reason(stderr: bytes, code: int) -> str:
    return " ".join(stderr.decode(errors="replace").split())[:500] or f"exit code {code}"
