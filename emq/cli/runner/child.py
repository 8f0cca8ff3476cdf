"""The entry point of a supervised worker process.

It reads its `Config` from a socket and answers with JSON lines: ``ready`` once startup has succeeded, then
``totals`` after a clean exit, or ``error`` with a message.
"""

from __future__ import annotations

import json
import socket
import sys

from ...errors import EmqError
from ...worker.subprocesses import die_with_parent
from .config import Config
from .loading import LoadError
from .process import run_process

USAGE_ERROR_EXIT_CODE = 2


def main() -> None:
    """Run a supervised worker. The command-line arguments are the descriptors of two sockets to the supervisor."""
    channel = socket.socket(fileno=int(sys.argv[1]))
    channel.set_inheritable(False)
    die_with_parent(int(sys.argv[2]))
    with channel.makefile("rb") as stream:
        fields, sys.argv = json.loads(stream.readline())
    fields |= {name: tuple(value) for name, value in fields.items() if isinstance(value, list)}
    config = Config(**fields)

    def report(**message: object) -> None:
        channel.sendall(json.dumps(message).encode() + b"\n")

    try:
        report(totals=run_process(config, lambda: report(ready=True)))
    except (EmqError, OSError) as error:
        report(error=str(error))
        sys.exit(USAGE_ERROR_EXIT_CODE if isinstance(error, LoadError) else 1)
