"""A bot and a worker that a test stops and starts. Unlike the ``game`` fixture, they wait after an outage."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from datetime import timedelta

from codemojex.audit import audit
from codemojex.bot.raw_updates import RawUpdate
from codemojex.config.settings import Settings
from codemojex.local.telegram import LocalTelegram, Person
from codemojex.monitoring.queries import backlog
from codemojex.outbound.limits.rate_limits import Budgets
from codemojex.play.admission import updates
from codemojex.process.run import Roles, open_parts
from codemojex.process.supervisor import Supervisor
from codemojex.process.wiring import App, Overrides
from codemojex.store import schema
from codemojex.store.deployment import set_maintenance
from codemojex.store.schema import AnyRow
from codemojex.testing.clock import MovableClock
from tests.support.statements import rows
from tests.support.waiting import WITHIN_S, until

BOT, WORKER = Roles(bot=True, notifier=True), Roles(worker=True)
SWEEP_INTERVAL_S, PROFILE_INTERVAL_S = 5, 20

_stranger_ids = itertools.count(5_000_000)


@dataclass
class Process:
    """The parts of one process, running in the test's event loop."""

    app: App
    supervisor: Supervisor
    task: asyncio.Task[None]
    connections: contextlib.AsyncExitStack

    async def stop(self) -> None:
        self.supervisor.stop()
        await self.task
        await self.connections.aclose()


class Site:
    """A deployment whose time passes only when the test says so.

    Attributes:
        uptime_s: what the processes' monotonic clock shows.
        before_batch: runs when the bot has received a batch, before it processes it.
    """

    worker: Process

    def __init__(self, telegram: LocalTelegram, settings: Settings, clock: MovableClock) -> None:
        self.telegram, self.settings, self.clock = telegram, settings, clock
        self.uptime_s = 0.0
        self.catch_up_s = 60 if settings.webhook_url is None else 150
        self.bot: Process | None = None
        self.before_batch: Callable[[Sequence[RawUpdate]], Awaitable[None]] | None = None

    async def start(self, roles: Roles) -> Process:
        """Start a process. It sweeps before it has received any update, as a real one may."""
        stack = contextlib.AsyncExitStack()
        overrides = Overrides(budgets=Budgets.loopback(), clock=self.clock)
        app, parts = await open_parts(stack, self.settings, roles, overrides)
        await app.sweeper.once()
        supervisor = Supervisor([part for part in parts if part.name != "Sweeper"])
        return Process(app, supervisor, asyncio.create_task(supervisor.run()), stack)

    async def start_bot(self) -> None:
        self.bot = await self.start(BOT)
        await self.until_listening()

    async def until_listening(self) -> None:
        parts = self.bot.app.watched.bot
        await until(lambda: parts.entry.is_listening and parts.intake.is_open, "the bot listens")
        await self.rest()
        await self.pass_time(0)

    async def stop_bot(self) -> None:
        bot, self.bot = self.bot, None
        if bot is not None:
            await bot.stop()

    async def set_maintenance(self, is_on: bool) -> None:
        await self.worker.app.store.transact(lambda tx: set_maintenance(tx, self.clock() if is_on else None))
        intake = self.bot.app.watched.bot.intake
        async with intake._lock:
            await intake._refresh_gate()

    def move_clocks(self, seconds: float) -> None:
        self.clock.forward(timedelta(seconds=seconds))
        self.uptime_s += seconds

    async def pass_time(self, seconds: float) -> None:
        """Move the clocks, and let every running process sweep."""
        self.move_clocks(seconds)
        for process in filter(None, [self.worker, self.bot]):
            await process.app.sweeper.once()

    async def pass_deadline(self, game: AnyRow, by_s: float) -> None:
        await self.pass_time((game.closes_at - self.clock()).total_seconds() + by_s)

    def read_slowly(self, updates_per_s: float) -> None:
        """Make time pass while the bot reads updates, with the sweeps and checks of the webhook that would run."""
        origin = self.clock() - timedelta(seconds=self.uptime_s)

        async def take_time(batch: Sequence[RawUpdate]) -> None:
            started_s = self.uptime_s
            self.uptime_s += len(batch) / updates_per_s
            # The game's clock also runs by itself, so it is moved only as far as it has fallen behind.
            self.clock.forward(max(timedelta(0), origin + timedelta(seconds=self.uptime_s) - self.clock()))
            if started_s // PROFILE_INTERVAL_S < self.uptime_s // PROFILE_INTERVAL_S:
                await self.bot.app.watched.bot.record.check()
            if started_s // SWEEP_INTERVAL_S < self.uptime_s // SWEEP_INTERVAL_S:
                await self.pass_time(0)

        self.before_batch = take_time

    def flood(self, kind: str, count: int) -> None:
        """Queue ``count`` "messages" or "taps", each from a stranger in a group of their own."""
        date = int(self.clock.unix())
        for id in itertools.islice(_stranger_ids, count):
            sender = {"id": id, "is_bot": False, "first_name": "Stranger"}
            chat = {"id": -id, "type": "group", "title": "Strangers"}
            message = {"message_id": 1, "date": date, "chat": chat, "from": sender}
            tap = {"id": str(id), "from": sender, "chat_instance": "1", "data": "?", "message": message}
            self.telegram.inject(
                {"callback_query": tap} if kind == "taps" else {"message": message | {"text": "hello"}}
            )

    async def rest(self, within_s: float = WITHIN_S) -> None:
        async def is_idle() -> bool:
            return not self.telegram.pending() and not await self.worker.app.store.read(
                lambda tx: backlog.has_pending_work(tx) or updates.held_updates(tx)
            )

        await until(is_idle, "every update is answered", within_s=within_s)

    async def begin(self, person: Person, command: str, where=None) -> AnyRow:
        """Send a command that opens a game, and return the newest game."""
        await person.say(where, command)
        await self.rest()
        return max(await rows(self.worker.app.store, schema.games), key=lambda game: game.id)

    async def state_of(self, game: AnyRow) -> tuple[str | None, int | None]:
        """Return why a game has ended, and its winner."""
        [row] = await rows(self.worker.app.store, schema.games, id=game.id)
        return row.closed_reason, row.winner_id

    async def rating_change(self, game: AnyRow, person: Person) -> int | None:
        [row] = await rows(self.worker.app.store, schema.finishes, game_id=game.id, player_id=person.id)
        return row.moved

    async def violations(self) -> list[str]:
        report = await self.worker.app.store.read(lambda tx: audit(tx, self.clock()))
        return [each.name for each in report.violations]
