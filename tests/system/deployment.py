"""A deployment of real processes (the local Telegram, bots and workers) that tests can kill and restart."""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import subprocess
import sys
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx
import pytest

from codemojex.audit import AuditReport, audit
from codemojex.store.engine import Store, open_store
from tests.support.forks import Program
from tests.support.ports import free_port
from tests.support.waiting import until

on_sqlite = pytest.mark.parametrize("database_url", ["sqlite"], indirect=True)
"""Marks a test whose behaviour does not depend on the database backend."""

TOKEN = "7000000001:systemTestTokenOfNoBotInTheWorld00"
# A player cannot repeat a guess within a game.
GUESSES = tuple("".join(six) for six in itertools.islice(itertools.permutations("🍎🍌🍇🍓🍒🍍"), 10))


@dataclass
class Deployment:
    """The processes of one test, the addresses of their servers, and a client for the local Telegram."""

    folder: Path
    database_url: str
    redis_url: str
    settings: dict[str, str] = field(default_factory=dict)
    processes: list[Program] = field(default_factory=list)
    telegram_url: str = ""
    control_url: str = ""
    http: httpx.AsyncClient = field(default_factory=lambda: httpx.AsyncClient(timeout=60, verify=False))
    _stores: dict[str, Store] = field(default_factory=dict, init=False)

    @property
    def environment(self) -> dict[str, str]:
        keep = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
        return {
            **keep,
            "PYTHONUNBUFFERED": "1",
            "PYTHONIOENCODING": "utf-8",
            "TELEGRAM_TOKEN": TOKEN,
            "TELEGRAM_API_URL": self.telegram_url,
            "DATABASE_URL": self.database_url,
            "REDIS_URL": self.redis_url,
            "CODEMOJEX_HOME": str(self.folder / "home"),
            "SWEEP_SECONDS": "0.5",
            "SWEEP_AFTER_SECONDS": "2",
            **self.settings,
        }

    def run(self, name: str, *words: str) -> Program:
        """Start ``python -m`` with these arguments, and capture its output."""
        log = self.folder / f"{name}-{len(self.processes)}.log"
        process = Program.start(name, words, self.environment, self.folder, log)
        self.processes.append(process)
        return process

    def start(self, command: str, *options: str) -> Program:
        """Start ``codemojex bot``, ``worker``, ``notifier`` or ``up``."""
        return self.run(command, "codemojex", command, *options)

    async def start_telegram(self, *options: str) -> None:
        """Start the local Telegram in a process of its own, which outlives every bot."""
        process = self.run("telegram", "codemojex.local.telegram", "--port", "0", "--token", TOKEN, *options)

        async def answers() -> bool:
            assert process.code is None, process.output
            line = process.output.partition("\n")[0]
            if not line.endswith("}"):
                return False
            addresses = json.loads(line)
            self.telegram_url, self.control_url = addresses["url"], addresses["control"]
            return True

        await until(answers, "the local Telegram says where it listens")

    async def control(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        reply = await self.http.request(method, f"{self.control_url}/{path}", json=body)
        assert reply.status_code == 200, reply.text
        return reply.json()

    async def person(self, name: str) -> SimulatedUser:
        made = await self.control("POST", "people", {"name": name, "language_code": "en"})
        return SimulatedUser(self, made["id"], name)

    async def pending(self) -> int:
        return int((await self.control("GET", "health"))["pending"])

    async def audit(self) -> AuditReport:
        """Audit the database, as `codemojex audit` does."""
        # Tests poll this, and a new store would have to connect and compile every query again.
        if self.database_url not in self._stores:
            self._stores[self.database_url] = open_store(self.database_url)
        return await self._stores[self.database_url].read(lambda tx: audit(tx, datetime.now(UTC)))

    async def close(self) -> None:
        for process in self.processes:
            process.kill()
            # pytest shows this only if the test failed.
            print(f"--- {process.name}: {process.code}\n{process.output[-3000:]}")
        for store in self._stores.values():
            await store.aclose()
        with contextlib.suppress(RuntimeError):
            await self.http.aclose()


@dataclass(frozen=True)
class SimulatedUser:
    """A simulated user in a private chat with the bot."""

    deployment: Deployment
    id: int
    name: str

    async def send(self, text: str) -> None:
        await self.deployment.control("POST", f"people/{self.id}/send", {"text": text})

    async def inbox(self) -> list[str]:
        """Return the texts that the bot has sent, oldest first."""
        events = await self.deployment.control("GET", f"people/{self.id}/inbox")
        return [event["text"] for event in events if event["kind"] in ("message", "edited") and event["text"]]

    async def wait_for_message(self, words: str, within_s: float = 90.0) -> str:
        """Wait for a message with ``words``."""

        async def received() -> bool:
            return any(words in text for text in await self.inbox())

        await until(received, f"{self.name} receives {words!r}", within_s=within_s)
        return next(text for text in await self.inbox() if words in text)


def codemojex(
    *words: str, home: Path, stdin: str | None = None, **settings: str
) -> subprocess.CompletedProcess[str]:
    keep = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
    return subprocess.run(
        [sys.executable, "-m", "codemojex.cli.main", *words],
        env={**keep, "CODEMOJEX_HOME": str(home), "PYTHONIOENCODING": "utf-8", **settings},
        cwd=home,
        input=stdin,
        stdin=subprocess.DEVNULL if stdin is None else None,
        capture_output=True,
        text=True,
        timeout=200,
        check=False,
    )


async def all_delivered(deployment: Deployment, guesses: int) -> bool:
    counts = (await deployment.audit()).counts
    return counts["admitted"] == counts["told"] == guesses and await deployment.pending() == 0


def with_webhook(deployment: Deployment) -> None:
    """Configure the deployment's bots to use a webhook."""
    port = free_port()
    deployment.settings |= {
        "WEBHOOK_URL": f"http://127.0.0.1:{port}/telegram/4f6b",
        "WEBHOOK_LISTEN": f"127.0.0.1:{port}",
    }
