"""Check emq with Windows Python under Wine. Other arguments go to pytest."""

from __future__ import annotations

import argparse
import contextlib
import json
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator

from tests.platforms.windows.wine import ROOT, Wine

CHECKS = (
    "python -m pytest --noconftest -p no:asyncio -c packaging/emq/pyproject.toml --rootdir . "
    "tests/platforms/windows/checks.py"
)
"""The command that the workflow's Windows job runs too. It leaves out the game's fixtures and settings."""


def main() -> None:
    parser = argparse.ArgumentParser("python -m tests.platforms.windows", description=__doc__)
    parser.add_argument("--cmd", action="store_true", help="open cmd instead, with REDIS_URL set to a server")
    parser.add_argument(
        "--fakeredis", action="store_true", help="use no real server, like the workflow's job"
    )
    options, pytest_arguments = parser.parse_known_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that Wine and the server are stopped too
    wine = Wine(ROOT / "build/platforms/windows")
    try:
        with wine.running():
            wine.install()
            with _linux_server() as url:
                if options.cmd:
                    wine.open_cmd(REDIS_URL=url)
                else:
                    wine.run(
                        *CHECKS.split(), *pytest_arguments, EMQ_CHECKS_URL="" if options.fakeredis else url
                    )
    except subprocess.CalledProcessError as error:
        sys.exit(str(error))


@contextlib.contextmanager
def _linux_server() -> Iterator[str]:
    """Run ``emq server`` on a free loopback port, and yield its URL."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        port = probe.getsockname()[1]
    with tempfile.TemporaryDirectory(prefix="emq-") as folder:
        command = [sys.executable, "-m", "emq", "server", "--json", f"--port={port}", f"--dir={folder}"]
        # In its own process group, the server does not receive a Ctrl-C that is typed in cmd.
        with subprocess.Popen(command, stdout=subprocess.PIPE, process_group=0) as server:
            try:
                assert server.stdout is not None
                if not (line := server.stdout.readline()):
                    sys.exit("The queue server did not start.")
                yield json.loads(line)["url"]
            finally:
                server.terminate()


if __name__ == "__main__":
    main()
