"""A test deployment in which every process can be killed and every connection cut."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import time
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx

from codemojex.audit import AuditReport, audit
from codemojex.store.engine import Store, open_store
from tests.faults import host, seams
from tests.faults.actors import Actor, Proxies
from tests.support.forks import Program
from tests.support.proxy import FaultProxy
from tests.support.servers import ServerProcess
from tests.support.waiting import until
from tests.system.deployment import TOKEN

LEASE_MS = 1_000
PLAYERS = "PLR"  # the prefix of lane groups, so it appears in every script call that enqueues guesses
_INHERITED_VARIABLES = ("PATH", "HOME", "LANG")


@dataclass
class Stage:
    """The processes and servers of one deployment.

    Attributes:
        settings: environment variables for every process, which override the stage's defaults.
        own_settings: further variables for single processes, by actor name.
        kills, cuts: the numbers of processes or servers killed, and of connections cut, so far.
    """

    folder: Path
    database_url: str
    server: ServerProcess
    queue: str
    settings: dict[str, str] = field(default_factory=dict)
    own_settings: dict[str, dict[str, str]] = field(default_factory=dict)
    workers: int = 1
    bots: int = 1
    kills: int = 0
    cuts: int = 0
    telegram_url: str = ""
    control_url: str = ""
    telegram: Program | None = None
    actors: dict[str, Actor] = field(default_factory=dict)
    started: int = 0
    http: httpx.AsyncClient = field(default_factory=lambda: httpx.AsyncClient(timeout=60, verify=False))
    _store: Store | None = None

    @property
    def store(self) -> Store:
        """A direct connection to the database, which bypasses the fault proxies."""
        if self._store is None:
            self._store = open_store(self.database_url)
        return self._store

    @property
    def on_postgres(self) -> bool:
        return self.database_url.startswith("postgresql")

    @property
    def bot(self) -> Actor:
        return self.actors["bot"]

    @property
    def worker(self) -> Actor:
        return self.actors["worker"]

    async def open(self) -> None:
        """Start the local Telegram, the bot and the workers."""
        await self._open_telegram()
        names = ["bot", "worker", *(f"worker{n}" for n in range(2, self.workers + 1))]
        names += [f"bot{n}" for n in range(2, self.bots + 1)]
        for name in names:
            role = "bot" if name.startswith("bot") else "worker"
            proxies = await self._start_proxies()
            self.actors[name] = Actor(name, ["codemojex", role], proxies, self.folder / f"{name}.orders")
        await asyncio.gather(*(self.start(actor) for actor in self.actors.values()))

    async def close(self, *, quiet: bool = False) -> None:
        """Stop everything. Unless ``quiet``, print the processes' output, which pytest shows on failure."""
        children = [self.telegram, *(actor.child for actor in self.actors.values())]
        for child in children:
            if child is not None:
                child.kill()
            if child is not None and not quiet:
                print(f"--- {child.name}\n{child.output[-2500:]}")
        for actor in self.actors.values():
            for proxy in actor.proxies.all:
                await proxy.close()
        if self._store is not None:
            await self._store.aclose()
        await self.http.aclose()

    async def start(self, actor: Actor) -> None:
        """Start the process of an actor, and wait until it runs."""
        actor.child = self._spawn(actor.name, actor.words, self._environment(actor))
        child = actor.child

        async def running() -> bool:
            assert child.code is None, f"{actor.name} ended with {child.code}:\n{child.output[-3000:]}"
            return "process.running" in child.output

        await until(running, f"{actor.name} runs", within_s=45)

    async def explain(self) -> str:
        """Return each process's stacks and the end of its output."""
        for actor in self.actors.values():
            actor.now.signal(signal.SIGCONT)
            actor.now.signal(signal.SIGUSR1)
        await asyncio.sleep(1.0)
        return "\n".join(f"--- {actor.name}\n{actor.now.output[-6000:]}" for actor in self.actors.values())

    async def repair(self) -> None:
        """Recover from a failed case: clear all orders and faults, and restart every process."""
        await self.control("DELETE", "faults")
        for actor in self.actors.values():
            actor.cancel_order()
            actor.proxies.heal()
            await self.replace(actor)

    async def kill(self, actor: Actor) -> None:
        """Kill an actor's process with SIGKILL."""
        actor.now.kill()
        self.kills += 1

    async def replace(self, actor: Actor) -> None:
        """Restart an actor's process, killing it first if necessary."""
        if actor.now.code is None:
            await self.kill(actor)
        await self.start(actor)

    async def kill_server(self, *, forget: bool) -> None:
        """Kill the queue server and start it again at the same address."""
        await asyncio.to_thread(self.server.restart, forget=forget)
        self.kills += 1

    def cut(self, actor: Actor) -> None:
        """Cut every connection of a process."""
        self.cuts += sum(proxy.open_connections for proxy in actor.proxies.all)
        actor.proxies.cut()

    async def control(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        """Call the local Telegram's control API."""
        reply = await self.http.request(method, f"{self.control_url}/{path}", json=body)
        assert reply.status_code == 200, reply.text
        return reply.json()

    async def lose_answer(self, method: str = "sendMessage", times: int = 1) -> None:
        """Make Telegram perform the next such request but lose its response."""
        await self.control("POST", "faults", {"kind": "lose", "method": method, "times": times})
        self.cuts += times

    async def audit(self) -> tuple[int, dict[str, Any]]:
        """Run `codemojex audit --all --json` in a subprocess, and return its exit code and report."""
        code, output = await self.run_command("codemojex", "audit", "--all", "--json")
        assert code in (0, 1), output
        return code, json.loads(next(line for line in output.splitlines() if line.startswith("{")))

    async def run_command(self, *words: str) -> tuple[int, str]:
        """Run a command in a subprocess, and return its exit code and output."""
        child = self._spawn(words[0], list(words), self._environment(None))
        return await asyncio.to_thread(child.wait), child.output

    async def examine(self) -> AuditReport:
        """Run the audit in this process, which is faster than `audit`."""
        return await self.store.read(lambda tx: audit(tx, datetime.now(UTC)))

    async def _open_telegram(self) -> None:
        words = ["localtg", "--port", "0", "--token", TOKEN]
        environment = {name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ}
        self.telegram = child = self._spawn("telegram", words, environment)

        async def answers() -> bool:
            assert child.code is None, child.output
            line = child.output.partition("\n")[0]
            if not line.endswith("}"):
                return False
            addresses = json.loads(line)
            self.telegram_url, self.control_url = addresses["url"], addresses["control"]
            return True

        await until(answers, "the local Telegram says where it listens", within_s=45)

    async def _start_proxies(self) -> Proxies:
        database = FaultProxy(self.database_url, resp=False) if self.on_postgres else None
        result = Proxies(FaultProxy(self.server.url), FaultProxy(self.telegram_url, resp=False), database)
        for proxy in result.all:
            await proxy.start()
        return result

    def _spawn(self, name: str, words: list[str], environment: dict[str, str]) -> Program:
        self.started += 1
        log = self.folder / f"{name}-{self.started}.log"
        return Program.start(name, ["tests.faults.host", *words], environment, self.folder, log)

    def _environment(self, actor: Actor | None) -> dict[str, str]:
        proxies = actor.proxies if actor else None
        result = {
            **{name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ},
            "TELEGRAM_TOKEN": TOKEN,
            "TELEGRAM_API_URL": proxies.telegram.url if proxies else self.telegram_url,
            "DATABASE_URL": proxies.database.url if proxies and proxies.database else self.database_url,
            "REDIS_URL": proxies.queue.url if proxies else self.server.url,
            "CODEMOJEX_HOME": str(self.folder / "home"),
            "GUESS_QUEUE": self.queue,
            "NOTIFY_QUEUE": f"{self.queue}.notify",
            "WORKER_LEASE_MS": str(LEASE_MS),
            "SWEEP_SECONDS": "0.4",
            "SWEEP_AFTER_SECONDS": "1.2",
            "GUESSES_ALONE": "1000",
            "GUESSES_GROUP": "1000",
            "GUESSES_PER_SECOND": "0",
            "ACTS_PER_SECOND": "0",
            host.HURRY: "1",
            **self.settings,
        }
        if actor:
            result |= self.own_settings.get(actor.name, {})
            result[seams.ORDERS] = str(actor.orders)
            result[host.CLOCK] = str(actor.clock_s)
        return result


def since(moment: float) -> float:
    """Seconds since a reading of `time.monotonic`."""
    return time.monotonic() - moment
