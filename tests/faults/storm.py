"""The random faults of a soak. Each is one brief disturbance of a running system."""

from __future__ import annotations

import asyncio
import random
import signal
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field

from tests.faults.actors import Actor
from tests.faults.harms import busy, drop_backends
from tests.faults.stage import LEASE_MS, PLAYERS, Stage
from tests.faults.steps import SEAMS

_CLOCK_OFFSET_S = 120.0


@dataclass(frozen=True, slots=True)
class InjectedFault:
    """An injected fault and its start, in Unix time."""

    fault: str
    at: float


@dataclass
class Storm:
    """Injects random faults until a deadline, then restores the system.

    Args:
        rng: chooses the faults, their targets and their timing. The same seed gives the same sequence.
        pause_s: the shortest and longest pause between two faults.
    """

    stage: Stage
    rng: random.Random
    pause_s: tuple[float, float] = (0.1, 0.6)
    injected: list[InjectedFault] = field(default_factory=list)
    failures: list[str] = field(default_factory=list)

    async def run_until(self, until: float) -> None:
        """Inject faults until this `time.monotonic` deadline."""
        while time.monotonic() < until:
            await self.inject(self.rng.choices(_RANDOM_FAULTS, [fault.weight for fault in _RANDOM_FAULTS])[0])
            await asyncio.sleep(self.rng.uniform(*self.pause_s))
        await self.restore()

    async def inject(self, fault: RandomFault) -> None:
        """Inject one fault, and restart any process that it killed."""
        self.injected.append(InjectedFault(fault.name, time.time()))
        await fault.make(self)
        for actor in self.stage.actors.values():
            await self.repair(actor)

    async def repair(self, actor: Actor) -> None:
        """Restart a process that has exited. Any cause other than SIGKILL is recorded as a failure."""
        if actor.now.code is None:
            return
        if actor.now.code != -signal.SIGKILL:
            self.failures.append(f"{actor.name} ended with {actor.now.code}: {actor.now.output[-1500:]}")
        self.stage.kills += 1
        await self.stage.start(actor)

    async def restore(self) -> None:
        """Remove all faults and make sure that every process is running."""
        for actor in self.stage.actors.values():
            actor.cancel_order()
            actor.proxies.heal()
            actor.now.signal(signal.SIGCONT)
            await self.repair(actor)
        await self.stage.control("DELETE", "faults")

    def random_actor(self) -> Actor:
        return self.rng.choice(list(self.stage.actors.values()))

    def random_worker(self) -> Actor:
        return self.rng.choice([each for each in self.stage.actors.values() if each is not self.stage.bot])


async def _kill(storm: Storm) -> None:
    await storm.stage.replace(storm.random_actor())


async def _kill_at_a_step(storm: Storm) -> None:
    seam = storm.rng.choice(SEAMS)
    actor = storm.stage.bot if seam.who == "bot" else storm.random_worker()
    actor.order(seam.step, "kill", storm.rng.randint(1, 3))
    await asyncio.to_thread(actor.now.process.join, 3)
    if actor.now.code is None:
        actor.cancel_order()


async def _cut(storm: Storm) -> None:
    storm.stage.cut(storm.random_actor())


async def _break_a_burst(storm: Storm) -> None:
    proxy = storm.stage.bot.proxies.queue
    if storm.rng.random() < 0.5:
        proxy.cut_after_commands(storm.rng.randint(0, 1), match=PLAYERS)
    else:
        proxy.swallow_replies(match=PLAYERS)
    storm.stage.cuts += 1
    await asyncio.sleep(1.0)
    proxy.heal()


async def _break_after_bytes(storm: Storm) -> None:
    proxy = storm.rng.choice(storm.random_actor().proxies.all)
    proxy.cut_after_bytes(storm.rng.randint(0, 4_000))
    storm.stage.cuts += 1
    await asyncio.sleep(0.5)
    proxy.heal()


async def _slow_connection(storm: Storm) -> None:
    proxy = storm.rng.choice(storm.random_actor().proxies.all)
    proxy.delay(storm.rng.uniform(0.02, 0.2))
    await asyncio.sleep(1.0)
    proxy.heal()


async def _half_open(storm: Storm) -> None:
    proxy = storm.rng.choice(storm.random_actor().proxies.all)
    proxy.half_open()
    await asyncio.sleep(storm.rng.uniform(0.3, 2.0))
    storm.stage.cuts += proxy.open_connections
    proxy.heal()


async def _freeze(storm: Storm) -> None:
    proxy = storm.rng.choice(storm.random_actor().proxies.all)
    storm.stage.cuts += proxy.open_connections
    proxy.freeze()


async def _queue_restarts(storm: Storm) -> None:
    await storm.stage.kill_server(forget=False)


async def _queue_restarts_empty(storm: Storm) -> None:
    await storm.stage.kill_server(forget=True)


async def _queue_flushed(storm: Storm) -> None:
    await asyncio.to_thread(storm.stage.server.command, "FLUSHALL")


async def _queue_freezes(storm: Storm) -> None:
    storm.stage.server.pause()
    await asyncio.sleep(storm.rng.uniform(0.2, 1.5))
    storm.stage.server.resume()


async def _queue_full(storm: Storm) -> None:
    server = storm.stage.server
    await asyncio.to_thread(server.command, "CONFIG", "SET", "maxmemory-policy", "noeviction")
    await asyncio.to_thread(server.command, "CONFIG", "SET", "maxmemory", "1")
    await asyncio.sleep(storm.rng.uniform(0.5, 1.5))
    await asyncio.to_thread(server.command, "CONFIG", "SET", "maxmemory", "0")


async def _worker_sleeps(storm: Storm) -> None:
    await _sleep(storm.random_worker(), LEASE_MS / 1000 + storm.rng.uniform(0.2, 1.0))


async def _bot_sleeps(storm: Storm) -> None:
    await _sleep(storm.stage.bot, storm.rng.uniform(0.5, 3.5))


async def _sleep(actor: Actor, seconds: float) -> None:
    actor.now.signal(signal.SIGSTOP)
    await asyncio.sleep(seconds)
    actor.now.signal(signal.SIGCONT)


async def _clock_wrong(storm: Storm) -> None:
    actor = storm.random_worker()
    actor.clock_s = storm.rng.choice((-_CLOCK_OFFSET_S, 0.0, _CLOCK_OFFSET_S))
    await storm.stage.replace(actor)


async def _database_drops(storm: Storm) -> None:
    if storm.stage.on_postgres:
        storm.stage.cuts += await asyncio.to_thread(drop_backends, storm.stage.database_url)
    else:
        with busy(storm.stage.database_url, 2.0):
            await asyncio.sleep(storm.rng.uniform(0.3, 2.0))


async def _answers_lost(storm: Storm) -> None:
    method = storm.rng.choice(("sendMessage", "sendMessage", "editMessageText", "getUpdates"))
    await storm.stage.lose_answer(method, storm.rng.randint(1, 3))


async def _telegram_refuses(storm: Storm) -> None:
    status = storm.rng.choice((500, 502, 429))
    fault = {"kind": "refuse", "method": "sendMessage", "status": status, "times": 2}
    await storm.stage.control("POST", "faults", fault | ({"retry_after_s": 1} if status == 429 else {}))


async def _telegram_drops(storm: Storm) -> None:
    fault = {"kind": "drop", "method": storm.rng.choice(("sendMessage", "getUpdates")), "times": 2}
    await storm.stage.control("POST", "faults", fault)
    storm.stage.cuts += 2


async def _telegram_unavailable(storm: Storm) -> None:
    page = {"kind": "intercept", "status": storm.rng.choice((200, 403, 404, 502)), "body": "<html></html>"}
    fault = storm.rng.choice(({"kind": "hang", "method": None}, page))
    await storm.stage.control("POST", "faults", fault | {"times": 1_000_000})
    await asyncio.sleep(storm.rng.uniform(1.0, 4.0))
    await storm.stage.control("DELETE", "faults")


@dataclass(frozen=True, slots=True)
class RandomFault:
    """One kind of random fault. The description appears in reports."""

    name: str
    description: str
    make: Callable[[Storm], Awaitable[None]]
    weight: int = 2


_RANDOM_FAULTS = (
    RandomFault("kill", "kill -9 of the bot or a worker", _kill, 8),
    RandomFault("kill_at_a_step", "kill -9 at a step of the path, by name", _kill_at_a_step, 8),
    RandomFault("cut", "all connections of a process are cut", _cut, 6),
    RandomFault(
        "break_a_burst", "a burst breaks off after k jobs, or its replies are lost", _break_a_burst, 3
    ),
    RandomFault("break_after_bytes", "a connection breaks after n bytes", _break_after_bytes, 3),
    RandomFault("slow_line", "a connection delays its replies", _slow_connection, 1),
    RandomFault("half_open", "a connection stays open but carries nothing", _half_open, 2),
    RandomFault("freeze", "a connection dies silently; new connections work", _freeze, 2),
    RandomFault("queue_restarts", "the queue server is killed, its data stays", _queue_restarts, 3),
    RandomFault("queue_forgets", "the queue server is killed, its data is gone", _queue_restarts_empty, 3),
    RandomFault("queue_flushed", "FLUSHALL", _queue_flushed, 3),
    RandomFault("queue_stands_still", "the queue server is stopped (SIGSTOP) and resumed", _queue_freezes, 1),
    RandomFault("queue_full", "the queue server is full (maxmemory, noeviction)", _queue_full, 2),
    RandomFault(
        "worker_sleeps", "a worker is stopped (SIGSTOP) for longer than its lease", _worker_sleeps, 3
    ),
    RandomFault("bot_sleeps", "the bot is stopped (SIGSTOP) and resumed", _bot_sleeps, 2),
    RandomFault("clock_wrong", "a worker's clock is two minutes off", _clock_wrong, 2),
    RandomFault(
        "database_drops", "PostgreSQL ends all connections; SQLite is held by others", _database_drops, 3
    ),
    RandomFault("answers_lost", "Telegram's answers are lost", _answers_lost, 3),
    RandomFault("telegram_refuses", "Telegram answers 500, 502 or 429", _telegram_refuses, 2),
    RandomFault(
        "telegram_drops", "Telegram closes connections without handling the request", _telegram_drops, 2
    ),
    RandomFault("telegram_away", "Telegram is silent, or a proxy answers for it", _telegram_unavailable, 2),
)
RANDOM_FAULTS = {fault.name: fault for fault in _RANDOM_FAULTS}
