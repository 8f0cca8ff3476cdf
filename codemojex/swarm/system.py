"""Start the system for a load test: a local Telegram in this process, and the bot, workers and servers in others."""

from __future__ import annotations

import asyncio
import contextlib
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import Any

from pydantic import SecretStr

from codemojex.concurrency.runtime import reduced_gc
from codemojex.config.settings import BadSettings, Settings, read_settings
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.process import connections
from codemojex.process.claimant import Claimant
from codemojex.process.connections import usage_of
from codemojex.process.queue_owners import ForeignQueue, QueueOwners
from codemojex.store import revision
from codemojex.swarm.member import MINIAPP_PORT, STARTED
from codemojex.swarm.monitor import Monitor, resident_mib, used_s
from codemojex.swarm.options import SwarmOptions

_START_S = 60.0
_STOP_S = 10.0
_KEPT_IN_GROUPS, _KEPT_IN_PRIVATE = 5_000, 20  # messages per chat; enough to reach back to a game's card
_PASSED_ON = ("PATH", "HOME", "LANG", "LC_ALL", "TMPDIR", "EMQ_SERVER")
_MODULES = ("PYTHONPATH", "VIRTUAL_ENV")
_MINIAPP_URL = "https://miniapp.invalid/"  # appears only in buttons; players connect to the listener
PROGRAM = "codemojex.swarm.member"
"""The module that each process runs; a profiler has its own, which calls that one."""


@dataclass(slots=True, eq=False)
class Member:
    """A process of the system.

    Attributes:
        again: starts another one like it, of this version.
    """

    role: str
    process: subprocess.Popen[bytes]
    log: Path
    again: Callable[[], Member]

    def runs(self) -> bool:
        """Whether every part of it has begun."""
        return STARTED in self.said()

    async def end(self) -> None:
        """Have it end by itself, which it does within ten seconds."""
        self.process.terminate()
        try:
            await asyncio.to_thread(self.process.wait, _STOP_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        if self.process.stdin is not None:
            self.process.stdin.close()

    def said(self) -> str:
        """The end of what it wrote."""
        return self.log.read_text("utf-8", errors="replace")[-1_500:].strip()


@dataclass(slots=True)
class System:
    """What runs for a swarm.

    Attributes:
        monitor: what its database and its queue say.
        pids: what runs beside the members, by name.
        migrate: brings the tables to this version.
        command: runs `codemojex` with these arguments against this system.
        renewed: processes that were replaced.
        outdated: processes of the version before, which `renew` is to replace.
        upgraded_from: the revision that these work on; None where there are none.
    """

    telegram: LocalTelegram
    monitor: Monitor
    pids: dict[str, int]
    migrate: Callable[[], object]
    command: Callable[..., None]
    members: list[Member] = field(default_factory=list)
    renewed: int = 0
    outdated: int = 0
    upgraded_from: str | None = None
    _ended_s: dict[str, float] = field(default_factory=dict)

    def check(self) -> None:
        """Notice a process that has ended.

        Raises:
            BadSettings: one has; the text is the end of what it said.
        """
        for member in self.members:
            if member.process.poll() is not None:
                raise BadSettings(f"the {member.role} exited: {member.said()}")

    async def renew(self, every_s: float) -> None:
        """Replace one process after the other while everything goes on.

        With processes of an older version, this performs one rolling upgrade and then stops.
        """
        if not self.outdated:
            while True:
                await asyncio.sleep(every_s)
                await self._replace(self.members[0])
        await asyncio.to_thread(self.migrate)
        while self.outdated:
            await asyncio.sleep(every_s)
            await self._replace(self.members[0])
            self.outdated -= 1
        await asyncio.to_thread(self.migrate)  # removes what only the version before needed

    async def _replace(self, old: Member) -> None:
        """The new one runs before the old one ends."""
        self.members.append(new := old.again())
        # Asked again and again, as somebody asks for its /ready.
        await self.until(new.runs, f"the new {new.role} did not start in time")
        self.members.remove(old)
        self.renewed += 1
        if (used := used_s(old.process.pid)) is not None:
            self._ended_s[old.role] = self._ended_s.get(old.role, 0.0) + used
        await old.end()

    async def until(self, done: Callable[[], bool], late: str) -> None:
        """Ask until it is so.

        Raises:
            BadSettings: a process has ended, or it takes too long.
        """
        deadline = time.monotonic() + _START_S
        while not done():
            self.check()
            if time.monotonic() > deadline:
                raise BadSettings(late)
            await asyncio.sleep(0.05)

    async def stop(self) -> None:
        """Stop the bot, workers and notifiers."""
        await asyncio.gather(*(member.end() for member in self.members))

    def memory_mib(self) -> dict[str, float]:
        """Return the resident memory by role, summed over each role's processes."""
        found: dict[str, float] = {}
        for role, pid in self._running():
            if (resident := resident_mib(pid)) is not None:
                found[role] = round(found.get(role, 0.0) + resident, 1)
        return found

    def miniapp_url(self) -> str:
        """Return the address of the bot's Mini App listener.

        Raises:
            BadSettings: the bot has none.
        """
        if (found := re.search(rf"{MINIAPP_PORT} (\d+)", self.bot.said())) is None:
            raise BadSettings("--miniapp requires a version with the Mini App, but --python has an older one")
        return f"http://127.0.0.1:{found[1]}/"

    @property
    def bot(self) -> Member:
        """The oldest process with the bot role."""
        return next(member for member in self.members if member.role == "bot")

    def _running(self) -> list[tuple[str, int]]:
        return [*self.pids.items(), *((member.role, member.process.pid) for member in self.members)]

    async def processor_s(self) -> dict[str, float]:
        """Seconds of processor time by role, also of those that have ended; nothing where the system does not tell."""
        found = dict(self._ended_s)
        for role, pid in self._running():
            if (used := used_s(pid)) is not None:
                found[role] = found.get(role, 0.0) + used
        if (server := await self.monitor.server_s()) is not None:
            found["PostgreSQL"] = server
        return found


@contextlib.asynccontextmanager
async def start(options: SwarmOptions) -> AsyncIterator[System]:
    """Start everything, wait until the bot listens, and stop it all in the end.

    Raises:
        BadSettings, emq.EmqError, StoreError: something does not start; the text says why.
    """
    async with contextlib.AsyncExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="cmx-swarm-")))
        telegram = LocalTelegram(options=_telegram_options(options))
        await stack.enter_async_context(telegram)
        pids = {"swarm and Telegram": os.getpid()}
        settings = _settings(options, home, telegram)
        if (await usage_of(settings.store_url)).bot_id is not None:
            raise BadSettings("--database belongs to a real bot; give the swarm a database of its own.")
        queue, server = await stack.enter_async_context(connections.open_queue_server(settings))
        try:
            await QueueOwners(queue, settings).check(Claimant(None, is_stopped=True))
        except ForeignQueue as error:
            raise BadSettings(
                f"--redis is in use: {error.cause}. Give the swarm a server of its own."
            ) from None
        if server is not None:
            # The members are processes of their own and join this one's.
            settings = settings.model_copy(update={"redis_url": server.url})
            pids["Valkey"] = server.pid
        python = _python(options)
        await asyncio.to_thread(_make_tables, python, settings)
        database = connections.open_database(settings, any_revision=python != sys.executable)
        store = await stack.enter_async_context(database)
        migrate = partial(revision.upgrade, settings.store_url, settings.daily_tz)
        system = System(
            telegram, Monitor(store, queue, settings), pids, migrate, partial(_command, python, settings)
        )
        stack.push_async_callback(system.stop)
        lifted = () if options.limited else ("--lifted",)
        for roles in _processes(options):
            system.members.append(_start_member(python, roles, settings, *lifted))
        if options.older:
            system.outdated, system.upgraded_from = len(system.members), await revision.current(store)
        # The first poll of a bot signals nothing here.
        await system.until(lambda: telegram.polling, "the bot did not start polling in time")
        if options.miniapp:  # its first players must not wait for a worker that is still starting
            await system.until(
                lambda: all(member.runs() for member in system.members), "the bot did not start in time"
            )
        # Telegram and the players are in this process: its pauses would count as the bot's.
        stack.enter_context(reduced_gc())
        yield system


def _python(options: SwarmOptions) -> str:
    """Whose modules run at first; no link is followed, since that of an environment says which modules it has."""
    other = options.older or options.python
    return str(Path(other).absolute()) if other else sys.executable


def _telegram_options(options: SwarmOptions) -> Options:
    return Options(
        privacy=options.privacy,
        budgets=options.limited,
        global_limit=options.global_limit,
        hold_floods=options.hold_floods,
        latency_s=options.latency_ms / 1_000,
        history=False,
        keep_requests=0,
        keep_messages=_KEPT_IN_GROUPS if options.shares.group else _KEPT_IN_PRIVATE,
    )


def _processes(options: SwarmOptions) -> list[tuple[str, ...]]:
    """The roles of each process, in the order in which they are replaced: who polls comes last."""
    bot = ["bot"]
    if not options.notifiers:
        bot.append("notifier")
    if not options.workers:
        bot.append("worker")
    return [*[("worker",)] * options.workers, *[("notifier",)] * options.notifiers, tuple(bot)]


def _settings(options: SwarmOptions, home: Path, telegram: LocalTelegram) -> Settings:
    return read_settings(
        _env_file=None,
        codemojex_home=home,
        telegram_token=SecretStr(telegram.token),
        telegram_api_url=telegram.url,
        telegram_proxy=None,
        database_url=options.database or f"sqlite:///{home / 'codemojex.sqlite3'}",
        redis_url=options.redis,
        webhook_url=None,
        miniapp_url=_MINIAPP_URL if options.miniapp else None,
        guesses_per_second=1.0 if options.limited else 0.0,
        acts_per_second=1.0 if options.limited else 0.0,
        guess_queue="cm",
        guess_shards=options.shards,
        notify_queue="cm.notify",
    )


def _make_tables(python: str, settings: Settings) -> None:
    """Have an installation make the tables that it works on.

    Raises:
        BadSettings: it does not.
    """
    if python == sys.executable:
        revision.upgrade(settings.store_url)
        return
    try:
        _command(python, settings, "db", "upgrade")
    except BadSettings as error:
        raise BadSettings(f"--from and --python need an installation of codemojex: {error}") from None


def _command(python: str, settings: Settings, *words: str) -> None:
    """Run a `codemojex` command, away from any settings file in the current directory.

    Raises:
        BadSettings: it failed.
    """
    command = [python, "-m", "codemojex.cli.main", *words]
    surroundings = _surroundings(python, settings) | {"cwd": settings.home}
    try:
        done = subprocess.run(command, **surroundings, capture_output=True, text=True)
    except OSError as error:
        raise BadSettings(f"cannot run {python} ({error.strerror})") from None
    if done.returncode:
        last = done.stderr.strip().rpartition("\n")[2]
        raise BadSettings(f"`codemojex {words[0]}` failed with {python} ({last})")


def _start_member(python: str, roles: tuple[str, ...], settings: Settings, *more: str) -> Member:
    role = roles[0]
    log = settings.home / f"{role}.{time.monotonic_ns()}.log"
    command = [python, "-m", PROGRAM, *roles, *more]
    with log.open("wb") as said:
        process = subprocess.Popen(
            command, **_surroundings(python, settings), stdin=subprocess.PIPE, stdout=said, stderr=said
        )
    return Member(role, process, log, partial(_start_member, sys.executable, roles, settings, *more))


def _surroundings(python: str, settings: Settings) -> dict[str, Any]:
    """Where a process runs, and with what environment: one of another installation must not find modules of this."""
    environment = _environment(settings)
    if python != sys.executable:
        return {"env": environment, "cwd": settings.home}  # `-m` looks there first
    return {"env": environment | {name: os.environ[name] for name in _MODULES if name in os.environ}}


def _environment(settings: Settings) -> dict[str, str]:
    """What a process needs to know; nothing of this one's environment that could lead it elsewhere."""
    return {name: os.environ[name] for name in _PASSED_ON if name in os.environ} | {
        "TELEGRAM_TOKEN": settings.token(),
        "TELEGRAM_API_URL": settings.telegram_api_url,
        "DATABASE_URL": settings.store_url,
        "REDIS_URL": settings.redis_url or "",
        "CODEMOJEX_HOME": str(settings.home),
        "GUESS_QUEUE": settings.guess_queue,
        "NOTIFY_QUEUE": settings.notify_queue,
        "GUESS_SHARDS": str(settings.guess_shards),
        "GUESSES_PER_SECOND": str(settings.guesses_per_second),
        "ACTS_PER_SECOND": str(settings.acts_per_second),
        "LOG_LEVEL": "WARNING",
        **(
            {"MINIAPP_URL": settings.miniapp_url, "MINIAPP_LISTEN": "127.0.0.1:0"}
            if settings.miniapp_url
            else {}
        ),
    }
