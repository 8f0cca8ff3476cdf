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
from codemojex.config.errors import CommandError
from codemojex.config.settings import BadSettings, Settings, read_settings
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.process import connections
from codemojex.process.claimant import Claimant
from codemojex.process.connections import read_database_usage
from codemojex.process.queue_owners import ForeignQueue, QueueOwners
from codemojex.store import revision
from codemojex.swarm.member import MINIAPP_PORT_PREFIX, READY_LINE
from codemojex.swarm.monitor import Monitor, process_cpu_s, resident_mib
from codemojex.swarm.options import SwarmOptions

_START_TIMEOUT_S = 60.0
_STOP_TIMEOUT_S = 10.0
# The simulated Telegram keeps this many messages for each chat. That is enough for the message with a game's buttons
# not to be discarded.
_GROUP_HISTORY_SIZE, _PRIVATE_HISTORY_SIZE = 5_000, 20
_INHERITED_VARIABLES = ("PATH", "HOME", "LANG", "LC_ALL", "TMPDIR", "EMQ_SERVER")
_IMPORT_VARIABLES = ("PYTHONPATH", "VIRTUAL_ENV")
_MINIAPP_URL = "https://miniapp.invalid/"  # appears only in buttons; players connect to the listener
PROGRAM = "codemojex.swarm.member"
"""The module that each process runs. The profiler replaces it with a wrapper."""


@dataclass(slots=True, eq=False)
class Member:
    """One process of the system under test.

    Attributes:
        spawn_replacement: starts a process with the same roles that runs the current version.
    """

    role: str
    process: subprocess.Popen[bytes]
    log: Path
    spawn_replacement: Callable[[], Member]

    def runs(self) -> bool:
        """Return whether the process has reported that all of its components have started."""
        return READY_LINE in self.output()

    async def end(self) -> None:
        """Terminate the process, and kill it if it has not exited after ten seconds."""
        self.process.terminate()
        try:
            await asyncio.to_thread(self.process.wait, _STOP_TIMEOUT_S)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        if self.process.stdin is not None:
            self.process.stdin.close()

    def output(self) -> str:
        """Return the tail of the process's output."""
        return self.log.read_text("utf-8", errors="replace")[-1_500:].strip()

    def miniapp_url(self) -> str:
        """Return the address of a bot's Mini App listener.

        Raises:
            BadSettings: the bot has no such listener.
        """
        log = self.log.read_text("utf-8", errors="replace")
        if (match := re.search(rf"{MINIAPP_PORT_PREFIX} (\d+)", log)) is None:
            raise BadSettings("--miniapp requires a version with the Mini App, but --python has an older one")
        return f"http://127.0.0.1:{match[1]}/"


@dataclass(slots=True)
class System:
    """The processes and servers of a load test.

    Attributes:
        monitor: reads the database and the queue.
        pids: the ids of the processes that are not in ``members``, by name.
        migrate: upgrades the schema to this version.
        command: runs `codemojex` with these arguments against this system.
        renewed: the number of processes replaced so far.
        outdated_count: the number of processes of an older version that `renew` has yet to replace.
        upgraded_from: the schema revision of that version, or None if there is no upgrade.
    """

    telegram: LocalTelegram
    monitor: Monitor
    pids: dict[str, int]
    migrate: Callable[[], object]
    command: Callable[..., None]
    members: list[Member] = field(default_factory=list)
    renewed: int = 0
    outdated_count: int = 0
    upgraded_from: str | None = None
    _exited_cpu_s: dict[str, float] = field(default_factory=dict)

    def check(self) -> None:
        """Check that every process is still running.

        Raises:
            CommandError: a process has exited. The message includes the end of its output.
        """
        for member in self.members:
            if member.process.poll() is not None:
                raise CommandError(f"the {member.role} exited: {member.output()}")

    async def renew(self, every_s: float) -> None:
        """Replace the processes one at a time, as in a rolling restart.

        With processes of an older version, this performs one rolling upgrade and then stops.
        """
        if not self.outdated_count:
            while True:
                await asyncio.sleep(every_s)
                await self._replace(self.members[0])
        await asyncio.to_thread(self.migrate)
        while self.outdated_count:
            await asyncio.sleep(every_s)
            await self._replace(self.members[0])
            self.outdated_count -= 1

    async def _replace(self, old_member: Member) -> None:
        """Start a replacement, and stop the old process once the new one is ready."""
        self.members.append(new_member := old_member.spawn_replacement())
        # Poll until the new process reports that it has started, as a readiness probe would.
        await self.until(new_member.runs, f"the new {new_member.role} did not start in time")
        self.members.remove(old_member)
        self.renewed += 1
        if (cpu_s := process_cpu_s(old_member.process.pid)) is not None:
            self._exited_cpu_s[old_member.role] = self._exited_cpu_s.get(old_member.role, 0.0) + cpu_s
        await old_member.end()

    async def until(self, is_done: Callable[[], bool], timeout_message: str) -> None:
        """Poll until ``is_done`` returns True.

        Raises:
            CommandError: a process has exited, or the wait timed out.
        """
        deadline = time.monotonic() + _START_TIMEOUT_S
        while not is_done():
            self.check()
            if time.monotonic() > deadline:
                raise CommandError(timeout_message)
            await asyncio.sleep(0.05)

    async def stop(self) -> None:
        """Stop the bot, workers and notifiers."""
        await asyncio.gather(*(member.end() for member in self.members))

    def memory_mib(self) -> dict[str, float]:
        """Return the resident memory by role, summed over each role's processes."""
        mib_by_role: dict[str, float] = {}
        for role, pid in self._pids_by_role():
            if (mib := resident_mib(pid)) is not None:
                mib_by_role[role] = round(mib_by_role.get(role, 0.0) + mib, 1)
        return mib_by_role

    def miniapp_url(self) -> str:
        """Return the address of the oldest bot's Mini App listener."""
        return self.bot.miniapp_url()

    @property
    def bot(self) -> Member:
        """The oldest process with the bot role."""
        return next(member for member in self.members if member.role == "bot")

    def _pids_by_role(self) -> list[tuple[str, int]]:
        return [*self.pids.items(), *((member.role, member.process.pid) for member in self.members)]

    async def cpu_s_by_role(self) -> dict[str, float]:
        """Return CPU seconds by role, including replaced processes. Empty if the system does not report them."""
        totals = dict(self._exited_cpu_s)
        for role, pid in self._pids_by_role():
            if (cpu_s := process_cpu_s(pid)) is not None:
                totals[role] = totals.get(role, 0.0) + cpu_s
        if (postgres_cpu_s := await self.monitor.postgres_cpu_s()) is not None:
            totals["PostgreSQL"] = postgres_cpu_s
        return totals


@contextlib.asynccontextmanager
async def start(options: SwarmOptions) -> AsyncIterator[System]:
    """Start the system, wait until the bot is polling, and stop everything on exit.

    Raises:
        CommandError, emq.EmqError, StoreError: a component failed to start.
    """
    async with contextlib.AsyncExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="cmx-swarm-")))
        telegram = LocalTelegram(options=telegram_options(options))
        await stack.enter_async_context(telegram)
        pids = {"swarm and Telegram": os.getpid()}
        settings = _settings(options, home, telegram)
        if (await read_database_usage(settings.store_url)).bot_id is not None:
            raise BadSettings("--database belongs to a real bot; give the swarm a database of its own.")
        queue, server = await stack.enter_async_context(connections.open_queue_server(settings))
        try:
            await QueueOwners(queue, settings).check(Claimant(None))
        except ForeignQueue as error:
            raise BadSettings(
                f"--redis is in use: {error.cause}. Give the swarm a server of its own."
            ) from None
        if server is not None:
            # The other processes connect to the embedded server that this one started.
            settings = settings.model_copy(update={"redis_url": server.url})
            pids["Valkey"] = server.pid
        python = _python(options)
        await asyncio.to_thread(_create_schema, python, settings)
        database = connections.open_database(settings, any_revision=python != sys.executable)
        store = await stack.enter_async_context(database)
        migrate = partial(revision.upgrade, settings.store_url, settings.daily_tz)
        system = System(
            telegram, Monitor(store, queue, settings), pids, migrate, partial(_run_command, python, settings)
        )
        stack.push_async_callback(system.stop)
        limit_flags = () if options.limited else ("--lifted",)
        for roles in _roles_per_process(options):
            system.members.append(_start_member(python, roles, settings, *limit_flags))
        if options.older:
            system.outdated_count, system.upgraded_from = len(system.members), await revision.current(store)
        # No event signals the bot's first getUpdates, so poll for it.
        await system.until(lambda: telegram.polling, "the bot did not start polling in time")
        if options.miniapp:  # the first players must not wait for a worker that is still starting
            await system.until(
                lambda: all(member.runs() for member in system.members), "the bot did not start in time"
            )
        # Telegram and the players run in this process, so its GC pauses would count as the bot's latency.
        stack.enter_context(reduced_gc())
        yield system


def _python(options: SwarmOptions) -> str:
    """Return the Python interpreter that runs the first processes.

    Symlinks are not resolved, because that would bypass the interpreter's virtual environment.
    """
    other_python = options.older or options.python
    return str(Path(other_python).absolute()) if other_python else sys.executable


def telegram_options(options: SwarmOptions) -> Options:
    """Return the options of the local Telegram for a load test."""
    return Options(
        privacy=options.privacy,
        budgets=options.limited,
        global_limit=options.global_limit,
        hold_floods=options.hold_floods,
        latency_s=options.latency_ms / 1_000,
        history=False,
        keep_requests=0,
        keep_messages=_GROUP_HISTORY_SIZE if options.shares.group else _PRIVATE_HISTORY_SIZE,
    )


def _roles_per_process(options: SwarmOptions) -> list[tuple[str, ...]]:
    """Return the roles of each process, in the order of replacement. The bot process comes last."""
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


def _create_schema(python: str, settings: Settings) -> None:
    """Create the schema with the installation that ``python`` belongs to.

    Raises:
        BadSettings: that interpreter has no working installation.
    """
    if python == sys.executable:
        revision.upgrade(settings.store_url)
        return
    try:
        _run_command(python, settings, "db", "upgrade")
    except CommandError as error:
        raise BadSettings(f"--from and --python need an installation of codemojex: {error}") from None


def _run_command(python: str, settings: Settings, *words: str) -> None:
    """Run a `codemojex` command in the test's home folder, so that it reads no .env file from the current directory.

    Raises:
        CommandError: the command failed.
    """
    command = [python, "-m", "codemojex.cli.main", *words]
    process_options: dict[str, Any] = _process_options(python, settings) | {"cwd": settings.home}
    try:
        result = subprocess.run(command, **process_options, capture_output=True, text=True)
    except OSError as error:
        raise CommandError(f"cannot run {python} ({error.strerror})") from None
    if result.returncode:
        last_line = result.stderr.strip().rpartition("\n")[2]
        raise CommandError(f"`codemojex {words[0]}` failed with {python} ({last_line})")


def _start_member(python: str, roles: tuple[str, ...], settings: Settings, *extra_args: str) -> Member:
    role = roles[0]
    log = settings.home / f"{role}.{time.monotonic_ns()}.log"
    command = [python, "-m", PROGRAM, *roles, *extra_args]
    with log.open("wb") as output:
        process = subprocess.Popen(
            command, **_process_options(python, settings), stdin=subprocess.PIPE, stdout=output, stderr=output
        )
    return Member(role, process, log, partial(_start_member, sys.executable, roles, settings, *extra_args))


def _process_options(python: str, settings: Settings) -> dict[str, Any]:
    """Return a subprocess's ``env`` and ``cwd``. Another installation must not import this one's modules."""
    environment = _environment(settings)
    if python != sys.executable:
        return {"env": environment, "cwd": settings.home}  # `-m` searches the working directory first
    return {"env": environment | {name: os.environ[name] for name in _IMPORT_VARIABLES if name in os.environ}}


def _environment(settings: Settings) -> dict[str, str]:
    """Return a minimal environment, so that no inherited variable can point a process at a real deployment."""
    return {name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ} | {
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
