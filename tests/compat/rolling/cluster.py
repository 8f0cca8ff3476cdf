"""Bots, workers and a notifier on one database, each of which can run either release."""

from __future__ import annotations

import asyncio
import contextlib
import signal
from collections.abc import AsyncIterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import aiohttp

from codemojex.local.miniapp_client import open_http
from codemojex.local.telegram import LocalTelegram, Options, WebhookRetries
from tests.compat.rolling.balancer import Balancer
from tests.compat.rolling.processes import Launcher, Process
from tests.support.ports import free_port, held
from tests.support.releases import NEW, OLD, Release

BOTS = ("bot 1", "bot 2")
SLOTS = (*BOTS, "worker", "notifier")
_MINIAPP_URL = "https://miniapp.invalid/"  # appears only in buttons; players connect to the balancer


@dataclass(frozen=True)
class Setup:
    """How the cluster is configured.

    Attributes:
        webhook: Telegram posts updates to both bots in turn. Otherwise one bot polls and the other stands by.
        bots_send: the bots send messages too. Otherwise the notifier must send whatever either release writes.
        rate_limits: senders keep Telegram's rate limits, so that notices stay pending for seconds.
    """

    webhook: bool
    bots_send: bool = False
    rate_limits: bool = False
    bots: int = len(BOTS)

    @property
    def bot_slots(self) -> list[str]:
        return [f"bot {number}" for number in range(1, self.bots + 1)]


class Cluster:
    def __init__(
        self,
        setup: Setup,
        telegram: LocalTelegram,
        http: aiohttp.ClientSession,
        launchers: Mapping[Release, Launcher],
        environment: Mapping[str, str],
    ) -> None:
        self.setup, self.telegram, self.http = setup, telegram, http
        self.running: dict[str, Process] = {}
        self.webhook, self.miniapp = Balancer(http), Balancer(http)
        self._launchers = launchers
        self._environment = environment

    def __str__(self) -> str:
        return ", ".join(
            f"{each.launcher.release.name} {slot}" for slot, each in sorted(self.running.items())
        )

    async def command(self, release: Release, *words: str) -> str:
        """Run a command that must succeed, and return its output."""
        process = self._start(release, words)
        await process.succeeds()
        return process.output

    async def start(self, slot: str, release: Release) -> None:
        role = slot.split()[0]
        words = (role, "--no-notifier") if role == "bot" and not self.setup.bots_send else (role,)
        listeners = {}
        if role == "bot":
            listeners["MINIAPP_LISTEN"] = f"127.0.0.1:{self.miniapp.ports[slot]}"
            listeners["WEBHOOK_LISTEN"] = f"127.0.0.1:{self.webhook.ports[slot]}"
        process = self.running[slot] = self._start(release, words, **listeners)
        await process.until_logged(
            "webhook.set" if role == "bot" and self.setup.webhook else "process.running"
        )

    async def stop(self, slot: str) -> None:
        process = self.running.pop(slot)
        process.send(signal.SIGTERM)
        await process.succeeds()

    def problems(self) -> list[str]:
        """Describe each process that exited by itself, and each error that a process logged."""
        found = [f"{each} exited with {each.code}" for each in self.running.values() if each.code is not None]
        for launcher in self._launchers.values():
            found += [f"{each} logged {error}" for each in launcher.processes for error in each.errors()]
        return found

    def _start(self, release: Release, words: tuple[str, ...], **settings: str) -> Process:
        environment = {**self._environment, **settings}
        if self.setup.webhook:
            environment["WEBHOOK_URL"] = f"{self.webhook.url}telegram"
        return self._launchers[release].start(words, environment, self.setup.rate_limits)


@contextlib.asynccontextmanager
async def open_cluster(setup: Setup, folder: Path, servers: Mapping[str, str]) -> AsyncIterator[Cluster]:
    """Yield a cluster in which nothing runs yet. ``servers`` has the settings for the database and the queues."""
    async with contextlib.AsyncExitStack() as stack:
        retries = WebhookRetries(pause_s=0.05, longest_pause_s=0.5)
        telegram = await stack.enter_async_context(
            LocalTelegram(options=Options(patience=retries, main_web_app=_MINIAPP_URL))
        )
        environment = {
            **servers,
            "TELEGRAM_TOKEN": telegram.token,
            "TELEGRAM_API_URL": telegram.url,
            "CODEMOJEX_HOME": str(folder / "home"),
            "DAILY_TZ": f"Etc/GMT{datetime.now(UTC).hour - 12:+d}",  # around noon, so that no daily ends
            "MINIAPP_URL": _MINIAPP_URL,
            "GUESSES_PER_SECOND": "0",
            "ACTS_PER_SECOND": "0",
            "LOG_FORMAT": "json",
        }
        launchers: dict[Release, Launcher] = {}
        cluster = Cluster(
            setup, telegram, await stack.enter_async_context(open_http()), launchers, environment
        )
        for balancer in (cluster.webhook, cluster.miniapp):
            await stack.enter_async_context(balancer.listening())
            for slot in setup.bot_slots:
                balancer.ports[slot] = free_port()
                stack.enter_context(held(balancer.ports[slot]))
        for release in (OLD, NEW):
            launchers[release] = stack.enter_context(contextlib.closing(Launcher(release, folder)))
        await asyncio.gather(*(launcher.verify() for launcher in launchers.values()))
        yield cluster
