"""Run the local Telegram as a process: ``python -m codemojex.local.telegram --port N [--state FILE] [--token T]``.

Once it is listening, it prints one line of JSON: ``url`` and ``token`` for the bot, and ``control``, the URL of the
control API including its own token (see ``codemojex.local.telegram.control_api``). It stops on SIGTERM or SIGINT.
Unconfirmed updates stay in this process, so they survive a killed bot.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import signal
import sys
from pathlib import Path

from codemojex.concurrency import runtime
from codemojex.local.access import is_loopback
from codemojex.local.telegram.server import LocalTelegram
from codemojex.local.telegram.world import Options


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python -m codemojex.local.telegram", description="A local Telegram."
    )
    parser.add_argument(
        "--host", default="127.0.0.1", help="loopback address to listen on (default 127.0.0.1)"
    )
    parser.add_argument(
        "--public",
        action="store_true",
        help="allow a --host that other machines can reach; only the tokens protect it",
    )
    parser.add_argument("--port", type=int, default=0, help="port to listen on (default: a free port)")
    parser.add_argument("--state", type=Path, help="file that keeps ids from repeating across restarts")
    parser.add_argument("--token", help="bot token (default: a random token)")
    parser.add_argument("--budgets", action="store_true", help="enforce Telegram's per-chat rate limits")
    parser.add_argument(
        "--global-limit", type=int, default=0, metavar="N", help="allow N messages a second across all chats"
    )
    parser.add_argument(
        "--hold-floods",
        action="store_true",
        help="wait out flood waits of up to 8 s instead of returning 429",
    )
    parser.add_argument(
        "--latency-ms", type=float, default=0, metavar="N", help="round trip of every Bot API request"
    )
    arguments = parser.parse_args()
    if not (arguments.global_limit >= 0 and arguments.latency_ms >= 0):
        parser.error("--global-limit and --latency-ms must be at least 0")
    if not arguments.public and not is_loopback(arguments.host):
        parser.error(f"--host: other machines may reach {arguments.host}. Add --public to allow that.")
    return arguments


async def _serve(arguments: argparse.Namespace) -> int:
    options = Options(
        budgets=arguments.budgets,
        global_limit=arguments.global_limit,
        hold_floods=arguments.hold_floods,
        latency_s=arguments.latency_ms / 1000,
    )
    telegram = LocalTelegram(arguments.token, arguments.state, options=options, control=True)
    try:
        await telegram.start(arguments.host, arguments.port)
    except OSError as error:
        address = f"{arguments.host}:{arguments.port}"
        sys.stderr.write(
            f"The local Telegram cannot listen on {address}: {error.strerror}. Pass another --port.\n"
        )
        return 1
    try:
        announcement = {"url": telegram.url, "token": telegram.token, "control": telegram.control_url}
        sys.stdout.write(json.dumps(announcement) + "\n")
        sys.stdout.flush()
        stop = asyncio.Event()
        for signal_number in (signal.SIGINT, signal.SIGTERM):
            asyncio.get_running_loop().add_signal_handler(signal_number, stop.set)
        await stop.wait()
    finally:
        await telegram.stop()
    return 0


def main() -> int:
    """Serve until SIGINT or SIGTERM and return the exit code. Uses uvloop if it is installed."""
    arguments = _parse_arguments()
    return runtime.run(lambda: _serve(arguments))


if __name__ == "__main__":
    sys.exit(main())
