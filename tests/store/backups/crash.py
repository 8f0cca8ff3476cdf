"""Run `codemojex` and die halfway through writing a database, with no chance to clean up."""

from __future__ import annotations

import os
import resource
import signal
import sys

import psycopg

from codemojex.cli.main import main

_copy = psycopg.Cursor.copy


def _copy_until_guesses(cursor, statement):
    text = statement.decode() if isinstance(statement, bytes) else statement.as_string()
    if "guesses" in text.split()[1]:
        os.kill(os.getpid(), signal.SIGKILL)
    return _copy(cursor, statement)


if __name__ == "__main__":
    psycopg.Cursor.copy = _copy_until_guesses
    # SQLite writes in one C call, so the kernel does the killing: at the first write beyond this offset.
    sys.dont_write_bytecode = True
    signal.signal(signal.SIGXFSZ, signal.SIG_DFL)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    resource.setrlimit(resource.RLIMIT_FSIZE, (200_000, 200_000))
    main()
