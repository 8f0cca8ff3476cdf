"""An operator's machine, on which a real bot runs inside the test, with its embedded queue server and daily backups."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from datetime import timedelta
from pathlib import Path
from typing import Any

from codemojex.config.settings import Settings
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.process.run import ALL_ROLES, open_parts
from codemojex.process.supervisor import Supervisor
from codemojex.process.wiring import Overrides
from codemojex.store import backups
from codemojex.testing.clock import MovableClock
from codemojex.testing.game import Game
from codemojex.testing.logs import kept_log
from tests.support.commands import run_in_folder

BOT_ID = 7000000001


class Machine:
    """Its ``folder`` is the operator's home. Without a ``database_url``, the bot uses the default SQLite file."""

    def __init__(self, folder: Path, database_url: str | None = None) -> None:
        folder.mkdir()
        self.folder, self.home = folder, folder / ".local/share/codemojex"
        self.backups = self.home / "backups"
        self.token = f"{BOT_ID}:{folder.name:x<35}"  # each machine has its own
        self.variables = {"TELEGRAM_TOKEN": self.token, "BACKUPS_KEPT": "2"}
        self.variables |= {"DATABASE_URL": database_url} if database_url else {}
        self.clock = MovableClock(None)

    async def run(self, *words: str | Path, code: int = 0) -> str:
        """Run a command, and return all that it prints."""
        environment = {"HOME": str(self.folder), "PATH": "/usr/bin:/bin", **self.variables}
        done = await asyncio.to_thread(run_in_folder, [*map(str, words)], self.folder, environment)
        assert (done.returncode, "Traceback" in done.stderr) == (code, False), done
        return done.stdout + done.stderr

    @contextlib.asynccontextmanager
    async def running_bot(self) -> AsyncIterator[Game]:
        """Run every role. Telegram keeps counting updates from where it was, even for another machine."""
        state, options = self.folder.parent / "telegram.json", Options(clock=self.clock.unix, budgets=False)
        async with LocalTelegram(self.token, state, options=options) as telegram:
            values = {name.lower(): value for name, value in self.variables.items()}
            values |= {"guesses_per_second": 0, "acts_per_second": 0}  # tests type faster than people
            settings = Settings(None, telegram_api_url=telegram.url, codemojex_home=self.home, **values)
            overrides = Overrides(budgets=Budgets.loopback(), clock=self.clock, catches_up=False)
            async with contextlib.AsyncExitStack() as stack:
                log = stack.enter_context(kept_log(settings))
                app, parts = await open_parts(stack, settings, ALL_ROLES, overrides)
                self._parts, supervisor = {part.name: part for part in parts}, Supervisor(parts)
                running = asyncio.create_task(supervisor.run())
                try:
                    game = Game(telegram, app, self.clock, log)
                    await game.sweep()
                    yield game
                finally:
                    supervisor.stop()
                    await running

    def part(self, name: str) -> Any:
        """Return the component of the running bot that has this name."""
        return self._parts[name]

    async def take_daily_backup(self) -> Path:
        """Let the running bot's next backup fall due, and return it."""
        scheduler, earlier = self.part("BackupScheduler"), set(self.backups.glob("codemojex-*.backup"))
        if earlier:
            self.clock.forward(timedelta(days=1))
        while not (new := set(self.backups.glob("codemojex-*.backup")) - earlier):
            await scheduler.check()  # it does nothing while the check at the bot's start holds the lock
        return new.pop()


async def write_snapshot(url: str, file: Path, *_: object) -> None:
    """Write a daily backup as the bot's child process does, without the time that starting it takes."""
    await asyncio.to_thread(backups.back_up, url, file, require_pg_dump=False)
