"""The load for each role, which is more than its processes can handle.

A relay puts PostgreSQL so far away that the workers and bots wait instead of computing. A few cores can then run many
processes, and whatever still limits their total rate is serial. A notifier sends hundreds of messages at once, so
distance hardly slows it, and its CPU time is measured instead.
"""

from __future__ import annotations

import asyncio
import math
import signal
import time
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import partial
from typing import Any

import aiohttp
from sqlalchemy import Connection, func, select

import emq
from bench.records import Raw
from bench.scaling.players import Players
from codemojex.audit import audit
from codemojex.local.miniapp_client import MiniAppClient
from codemojex.local.telegram.init_data import sign
from codemojex.monitoring.queries.backlog import has_pending_work
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.wakeups import announce
from codemojex.play.lifecycle import scores
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import Store
from codemojex.store.schema import guesses
from codemojex.swarm.monitor import process_cpu_s
from codemojex.swarm.system import Member, System

ROUND_TRIP_MS = 40
REQUESTS_PER_BOT = 24

_BACKLOG_PER_WORKER = 400  # four batches, so that no worker waits for work
_CHUNK_SIZE = 250
_FASTEST_GUESS_S = 3 * ROUND_TRIP_MS / 1_000
_SAMPLE_INTERVAL_S = 0.03
_IS_UNSCORED = guesses.c.scored_at.is_(None)
_COUNT_UNSCORED = select(func.count()).where(_IS_UNSCORED)
_SELECT_UNSCORED = select(guesses.c.id).where(_IS_UNSCORED).limit(_CHUNK_SIZE)


@dataclass(frozen=True, slots=True)
class Plan:
    """The size of each run.

    Attributes:
        workers, bots, notifiers: the number of processes that is compared with one.
        seconds: how long a rate is measured, after ``warm_up_s``.
        chats: the size of the notifiers' backlog.
    """

    rounds: int = 3
    workers: int = 8
    bots: int = 6
    notifiers: int = 4
    warm_up_s: float = 2
    seconds: float = 6
    chats: int = 3_000


@dataclass(frozen=True, slots=True)
class Loads:
    """Makes one run at a time, with the processes that it is given."""

    plan: Plan
    system: System
    players: Players
    store: Store
    queue: emq.Connector
    http: aiohttp.ClientSession

    async def score(self, workers: Sequence[Member]) -> Raw:
        """Keep a backlog of guesses in the queue, and return the rate at which it is scored."""
        lanes, counting, added_count = GuessLanes(self.queue, "cm"), asyncio.Lock(), 0

        async def feed() -> None:
            nonlocal added_count
            while True:
                while await self._count_unscored() >= _BACKLOG_PER_WORKER * len(workers):  # noqa: ASYNC110
                    await asyncio.sleep(_SAMPLE_INTERVAL_S)
                async with counting:
                    jobs = await self.store.transact(partial(self.players.guess_in_app, count=_CHUNK_SIZE))
                    added_count += len(jobs)
                await lanes.enqueue_many(jobs)

        async def count_scored() -> int:
            async with counting:
                return added_count - await self._count_unscored()

        return await self._measure_rate(count_scored, [feed()])

    async def admit(self, bots: Sequence[Member]) -> Raw:
        """Keep each bot busy with guesses from the Mini App, and return the rate at which they are admitted."""
        telegram, players, admitted_count = self.system.telegram, self.players, 0
        visit_s = _FASTEST_GUESS_S * len(players.wrong_guesses)
        visits_per_client = math.ceil((self.plan.warm_up_s + self.plan.seconds + 1) / visit_s)
        player_count = len(bots) * REQUESTS_PER_BOT * visits_per_client
        ids = await self.store.transact(partial(players.join, count=player_count))

        async def guess(url: str) -> None:
            nonlocal admitted_count
            while True:
                user = telegram.person("Player", ids.pop()).user
                client = MiniAppClient(
                    self.http, url, sign(telegram.token, user.raw(), auth_date=time.time())
                )
                for symbols in players.wrong_guesses:
                    await client.guess(players.game.id, symbols)
                    admitted_count += 1

        async def count_admitted() -> int:
            return admitted_count

        urls = [bot.miniapp_url() for bot in bots] * REQUESTS_PER_BOT
        return await self._measure_rate(count_admitted, [guess(url) for url in urls])

    async def send(self, notifiers: Sequence[Member]) -> Raw:
        """Let a backlog of results form, as in an outage, and return the messages sent per second of CPU time."""
        for notifier in notifiers:
            notifier.process.send_signal(signal.SIGSTOP)
        try:
            await self.store.transact(partial(self.players.guess_in_chat, count=self.plan.chats))
            while notices := await self.store.transact(_score_some):
                await announce(self.queue.queue("cm.notify").lanes, notices)
            # After this time, every notifier finds a message in the database, even if another was woken for it.
            await asyncio.sleep(NotifierOptions(tz="UTC").poll_interval_s)
            cpu_s_before = _mean_cpu_s(notifiers)
        finally:
            for notifier in notifiers:
                notifier.process.send_signal(signal.SIGCONT)
        await self.clear_backlog()
        return {"per_s": round(self.plan.chats / max(_mean_cpu_s(notifiers) - cpu_s_before, 0.01), 1)}

    async def clear_backlog(self) -> None:
        """Score the remaining guesses here, and wait until every message is sent."""
        while await self.store.read(has_pending_work):
            if await self._count_unscored():
                await self.store.transact(_score_some)
            else:
                await asyncio.sleep(0.2)

    async def violations(self) -> list[str]:
        """Return the names of the audit's checks that fail."""
        report = await self.store.read(lambda tx: audit(tx, datetime.now(UTC)), long=True)
        return [violation.name for violation in report.violations]

    async def _count_unscored(self) -> int:
        return await self.store.read(lambda tx: tx.execute(_COUNT_UNSCORED).scalar_one())

    async def _measure_rate(
        self, count: Callable[[], Awaitable[int]], clients: Sequence[Coroutine[Any, Any, None]]
    ) -> Raw:
        """Run the clients, and return the rate at which the count grows."""
        async with asyncio.TaskGroup() as group:
            tasks = [group.create_task(client) for client in clients]
            await asyncio.sleep(self.plan.warm_up_s)
            first_count, started_at = await _next_change(count)
            await asyncio.sleep(self.plan.seconds)
            last_count, ended_at = await _next_change(count)
            for task in tasks:
                task.cancel()
        return {"per_s": round((last_count - first_count) / (ended_at - started_at), 1)}


async def _next_change(count: Callable[[], Awaitable[int]]) -> tuple[int, float]:
    """Return the count's next value and its time. Work ends in batches, which a fixed period would cut in two."""
    before = await count()
    while (after := await count()) == before:  # noqa: ASYNC110
        await asyncio.sleep(_SAMPLE_INTERVAL_S)
    return after, time.monotonic()


def _score_some(tx: Connection) -> list[NoticeRef]:
    return scores.score(tx, tx.scalars(_SELECT_UNSCORED).all(), datetime.now(UTC), emq.mint, "UTC").notices


def _mean_cpu_s(members: Sequence[Member]) -> float:
    return sum(process_cpu_s(member.process.pid) or 0 for member in members) / len(members)
