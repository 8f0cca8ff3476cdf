"""One process of the system under test: ``python -m codemojex.swarm.member [bot] [worker] [notifier] [--lifted]``.

It runs the same roles as `codemojex bot`, `worker` and `notifier`, but exits when its standard input closes, so a
killed load test leaves no processes behind. It reads settings only from the environment.
"""

from __future__ import annotations

import argparse
import os
import signal
import sys
import threading
from dataclasses import replace

from codemojex.concurrency import runtime
from codemojex.config.settings import read_settings
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.process import run
from codemojex.process.wiring import App, Overrides
from codemojex.telemetry.logs import start_logs

READY_LINE = "it runs"
"""The line that a process prints once all of its components have started."""

MINIAPP_PORT_PREFIX = "Mini App port"
"""The prefix of the line that reports the Mini App's port. A bot process prints that line before `READY_LINE`."""


def main() -> None:
    """Run until SIGTERM, or until the parent exits."""
    parser = argparse.ArgumentParser(prog="python -m codemojex.swarm.member", description=__doc__)
    parser.add_argument("roles", nargs="+", choices=("bot", "worker", "notifier"))
    parser.add_argument("--lifted", action="store_true", help="send messages without rate limits")
    args = parser.parse_args()
    runtime.skip_final_collection()
    threading.Thread(target=_exit_with_parent, daemon=True).start()
    settings = read_settings(_env_file=None)
    start_logs(settings)
    budgets = Budgets()
    if args.lifted:  # keep the production delay between edits of a group's board
        budgets = replace(Budgets.loopback(), board_lag_s=budgets.board_lag_s)
    overrides = Overrides(budgets=budgets, simulated=True, monitored=True)
    roles = run.Roles(**dict.fromkeys(args.roles, True))

    def started(app: App, _: object) -> None:
        if (server := app.watched.miniapp) is not None and server.address is not None:
            sys.stdout.write(f"{MINIAPP_PORT_PREFIX} {server.address[1]}\n")
        sys.stdout.write(f"{READY_LINE}\n")
        sys.stdout.flush()

    runtime.run(lambda: run.run(settings, roles, overrides=overrides, started=started))


def _exit_with_parent() -> None:
    sys.stdin.read()
    os.kill(os.getpid(), signal.SIGTERM)


if __name__ == "__main__":
    main()
