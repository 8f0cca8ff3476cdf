"""A game in this process with a monitor, whose rounds and clock the test drives."""

from __future__ import annotations

import contextlib
import os
import re
import time
from collections.abc import AsyncIterator
from typing import Any

import pytest

from codemojex.cli.doctor.checks import run_checks
from codemojex.monitoring import probe
from codemojex.monitoring.checks import sources
from codemojex.monitoring.checks.table import DOCTOR
from codemojex.monitoring.console.pages import GamePages
from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.monitor import INTERVAL_S, Monitor
from codemojex.process import alerts
from codemojex.store import heartbeats
from codemojex.testing.game import Game
from codemojex.testing.setup import Servers, Setup, running_game
from emq import console
from tests.emq.control.console import get
from tests.monitoring.makers import heartbeat
from tests.support.timers import NEVER_S

OPERATOR_ID = 4_242


class Watched:
    """A game with a monitor, whose rounds the test runs."""

    def __init__(self, game: Game, operator: Any) -> None:
        self.game, self.settings = game, game.app.settings
        self.findings: list[Finding] = []
        self._operator = operator
        self._now = time.time()
        self.restart()

    def restart(self) -> None:
        """Replace the monitor with one that remembers nothing."""
        alerter = alerts.make_alerter(self.settings)
        alerter._clock = lambda: self._now
        self.monitor = Monitor(self.game.app.watched, alerter)

    async def set_heartbeats(self, dead: str = "") -> None:
        rows = [heartbeat(role, seen_s=90 if role == dead else -30) for role in heartbeats.Role]
        await self.game.app.store.transact(lambda tx: heartbeats.record(tx, rows))

    async def new_messages(self, rounds: int = 4, interval_s: float = INTERVAL_S) -> list[str]:
        """Run the checks several times, and return the messages that the operator received meanwhile."""
        count = len(self._operator.messages)
        for _ in range(rounds):
            self._now += interval_s
            self.findings = await self.monitor.check()
        return [message.text for message in self._operator.messages[count:]]

    async def doctor_failures(self) -> list[Finding]:
        findings = await run_checks(self.settings, DOCTOR)
        return [finding for finding in findings if finding.level is Level.FAILED]

    async def expect_alert(self, name: str, cause: str, fix: str) -> None:
        """Check that `doctor` fails this one check, and that one alert is sent, although the bot restarts."""
        failures = await self.doctor_failures()
        assert {finding.what for finding in failures} == {name}
        (alert,) = await self.new_messages()
        assert alert.startswith(f"🔴 {name}: ")
        assert alert.count("🔴") == 1
        for text in (alert, failures[0].seen + failures[0].cure):
            assert (cause in text, fix in text) == (True, True), text
        self.restart()
        assert await self.new_messages() == []

    async def expect_recovery(self, name: str) -> None:
        """Check that a new process announces the end of the problem, once."""
        self.restart()
        assert [text.partition(":")[0] for text in await self.new_messages()] == [f"✅ {name}"]

    async def console_page(self) -> str:
        site = console.Site(self.game.app.queue, [self.settings.guess_queue])
        site.add(*GamePages(site.known, self.game.app.store, self.settings).sections())
        return (await get(site, "health")).body

    async def banners(self) -> list[tuple[str, str]]:
        """Return the style of each banner on the Health page, and its first clause."""
        return re.findall(r'class="(note[^"]*)">([^:.;]*)', await self.console_page())


@pytest.fixture
def watch(codemojex_queue, tmp_path, monkeypatch):
    monkeypatch.setattr(probe, "CACHE_TTL_S", 0)
    monkeypatch.setattr(sources, "_PUBLIC_INTERVAL_S", 0)

    @contextlib.asynccontextmanager
    async def start(
        database_url: str, redis_url: str = codemojex_queue, *, is_checked: bool = True, **settings: Any
    ) -> AsyncIterator[Watched]:
        setup = Setup(settings={"operator_chat_id": OPERATOR_ID, "sweep_seconds": NEVER_S, **settings})
        async with running_game(
            setup, Servers(redis_url, f"watched.{os.getpid()}.{tmp_path.name}", database_url, tmp_path)
        ) as game:
            await game.app.queue.command("DEL", f"codemojex:{{telegram.{game.app.settings.bot_id}}}:alerts")
            operator = await game.person("Operator", id=OPERATOR_ID)
            await operator.starts()
            watched = Watched(game, operator.person)
            await watched.set_heartbeats()
            assert not is_checked or await watched.new_messages(1) == []
            yield watched

    return start
