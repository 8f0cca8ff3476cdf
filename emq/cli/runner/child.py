"""The entry point of a supervised worker process.

It reads its `Config` from a socket and answers with JSON lines, each with one of these keys:

- ``script_error``: why the supervisor's script has not reached its command, or null once it has.
- ``ready``: startup has succeeded. ``extra_shutdown_s`` comes with it, and extends the time allowed for stopping.
- ``stuck``: a heartbeat, with the reason if the process is stuck.
- ``retiring``: the process has stopped claiming, and must be replaced when it exits.
- ``handed_over``: the process has closed its ports, and must be replaced now.
- ``finishing``: the workers have ended, and so have the heartbeats.
- ``totals`` or ``error``: the job counts or a message, just before the process exits.
"""

from __future__ import annotations

import contextlib
import faulthandler
import json
import signal
import socket
import sys
import threading

from ...errors import EmqError
from ...support.subprocesses import die_with_parent
from .config import Config
from .loading import LoadError
from .process import run_process
from .script import run_inside_script

USAGE_ERROR_EXIT_CODE = 2

DUMP_SIGNAL = getattr(signal, "SIGVTALRM", signal.SIGTERM)  # Windows lacks it, but has no supervisor either
"""Makes a worker process print its threads' stacks and die, even while a C call holds the interpreter lock.
Applications rarely use this signal, and it leaves no core dump."""


def main() -> None:
    """Run a supervised worker. The command-line arguments are the descriptors of two sockets to the supervisor."""
    channel = socket.socket(fileno=int(sys.argv[1]))
    channel.set_inheritable(False)
    die_with_parent(int(sys.argv[2]))
    with channel.makefile("rb") as stream:
        fields, sys.argv = json.loads(stream.readline())
    fields |= {name: tuple(value) for name, value in fields.items() if isinstance(value, list)}
    config = Config(**fields)
    lock = threading.Lock()
    with contextlib.suppress(RuntimeError):  # there is no stderr
        faulthandler.register(DUMP_SIGNAL, chain=True)

    def report(**message: object) -> None:
        with lock, contextlib.suppress(ConnectionError):  # this process dies with its supervisor
            channel.sendall(json.dumps(message).encode() + b"\n")

    def serve() -> None:
        try:
            report(totals=run_process(config, report))
        except (EmqError, OSError) as error:
            report(error=str(error))
            sys.exit(USAGE_ERROR_EXIT_CODE if isinstance(error, LoadError) else 1)

    run_inside_script(serve, report)
