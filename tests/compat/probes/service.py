"""The bot as a service: what it tells systemd, how it stops, and what `doctor` reports afterwards."""

import contextlib
import socket

from codemojex.local.telegram import LocalTelegram

from . import internals


async def describe(terminal):
    database, address = terminal.folder / "service.db", str(terminal.folder / "notify")
    states = set()
    async with LocalTelegram() as telegram:
        variables = {
            "TELEGRAM_API_URL": telegram.url,
            "TELEGRAM_TOKEN": telegram.token,
            "DATABASE_URL": f"sqlite:///{database}",
            **{name: f"{terminal.variables[name]}.service" for name in ("GUESS_QUEUE", "NOTIFY_QUEUE")},
        }
        await terminal.run("codemojex up", "no schema", **variables)
        await terminal.run("codemojex db upgrade", "a new database", **variables)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind(address)
            systemd.setblocking(False)

            def is_ready():
                with contextlib.suppress(BlockingIOError):
                    while True:
                        states.add(systemd.recv(100).decode())
                return "WATCHDOG=1" in states and internals.has_heartbeats(database)

            watched = variables | {"NOTIFY_SOCKET": address, "WATCHDOG_USEC": "60000000"}
            async with terminal.running("codemojex up", "SIGTERM", ready=is_ready, **watched):
                pass
            is_ready()
        internals.damage(database, "old heartbeats")
        await terminal.run("codemojex doctor --json", "a stopped bot", **variables)
        await terminal.run("codemojex doctor", "a stopped bot, as text", **variables)
        await terminal.run("codemojex doctor --preflight", "a stopped bot, --preflight", **variables)
    return [
        "variable WATCHDOG_USEC enables the watchdog",
        *(f"variable NOTIFY_SOCKET receives {state}" for state in states),
    ]
