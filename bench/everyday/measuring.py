"""Measures each contender in turn, on one shared server that is emptied before every run."""

from __future__ import annotations

import asyncio
import contextlib
import os
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

from bench import databases, floor
from bench.baseline.usage import Usage
from bench.everyday.roster import CONTENDERS, DATABASE_BACKEND, Contender
from bench.everyday.worker import DRIVERS, Worker
from bench.peers import installing
from bench.peers.driver import Driver
from bench.peers.installing import NotInstalled, Program
from bench.peers.measuring import PAYLOAD
from bench.records import Raw
from bench.rig import server_name, tcp_server
from bench.rounds import Rounds
from tests.support.servers import Kind

SCRIPT_FLOOR, LIST_FLOOR = "Floor: emq's scripts", "Floor: `LPUSH` and `BLPOP`"

_MIN_JOBS = 100
# The fastest workers drain ten times as fast as their producers enqueue. On a backlog of only a few thousand jobs,
# their start-up would hide a third of their rate.
_MAX_FILL_FACTOR = 10
_FLOOR_CALLS_PER_S = 10_000
_SETTLE_S = 0.2  # lets a worker finish acknowledging its backlog before it counts as idle


@dataclass(frozen=True, slots=True)
class Plan:
    """What to measure, and for how long.

    Attributes:
        seconds: the target length of one enqueue run or drain. Filling the queue for a drain may take up to
            `_MAX_FILL_FACTOR` times as long.
        pickups: the number of jobs sent to the idle worker in each run.
    """

    contenders: Sequence[Contender] = CONTENDERS
    rounds: int = 5
    seconds: float = 1.0
    pickups: int = 15


SMOKE = Plan(rounds=1, seconds=0.02, pickups=2)


@dataclass(slots=True)
class Runner:
    """Measures one contender, with a producer that lasts for all runs and a new worker for each.

    Attributes:
        backlog: the number of jobs in a drain.
    """

    url: str
    producer: Driver
    worker: Worker
    backlog: int = _MIN_JOBS

    async def calibrate(self, plan: Plan) -> None:
        """Warm up, and choose the backlog that suits the contender's speed."""
        await self._fill()  # the first call also connects
        enqueue_rate = await self._enqueue_rate(_MIN_JOBS)
        self.backlog = max(_MIN_JOBS, round(enqueue_rate * plan.seconds / 5))
        for _ in range(2):  # the first backlog is so short that it understates a fast worker's rate
            await self._fill()
            async with self.worker.draining(self.backlog) as (drain_rate, _):
                rate = min(drain_rate, _MAX_FILL_FACTOR * enqueue_rate)
                self.backlog = max(_MIN_JOBS, round(rate * plan.seconds))

    async def run(self, plan: Plan) -> Raw:
        """Drain a backlog, send single jobs to the idle worker, and then enqueue without a worker."""
        fill_rate = self.backlog / await self._fill()
        async with self.worker.draining(self.backlog) as (drain_rate, pid):
            await asyncio.sleep(_SETTLE_S)
            pickup_s = await self.producer.seconds("pickup", plan.pickups)
            mib = Usage.of(pid).mib
        return {
            "backlog": self.backlog,
            "enqueue": round(await self._enqueue_rate(max(_MIN_JOBS, round(fill_rate * plan.seconds)))),
            "drain": round(drain_rate),
            "pickup_ms": round(1_000 * pickup_s, 3),
            "mib": round(mib, 1),
        }

    async def _fill(self) -> float:
        await asyncio.sleep(
            _SETTLE_S
        )  # otherwise the last worker's blocking reads could take some of the jobs
        empty_server(self.url)
        return await self.producer.seconds("fill", self.backlog)

    async def _enqueue_rate(self, jobs: int) -> float:
        return jobs / await self.producer.seconds("enqueue", jobs)


async def compare(plan: Plan) -> Raw:
    """Install and measure the contenders, and return every run. A contender that fails is listed under "absent"."""
    rounds, pythons = Rounds(), {}
    async with contextlib.AsyncExitStack() as stack:
        url = stack.enter_context(tcp_server(Kind.VALKEY, native=False))
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="emq-everyday-")))
        database = ""
        if any(one.backend for one in plan.contenders) and databases.POSTGRES in databases.available_kinds():
            database = stack.enter_context(databases.empty_database(databases.POSTGRES))
        for contender in plan.contenders:
            with rounds.preparing(contender.name):
                if contender is DATABASE_BACKEND and not database:
                    raise NotInstalled("it needs PostgreSQL; set CODEMOJEX_TEST_POSTGRES to a running server")
                python = installing.interpreter_for(contender.pins)
                program = installing.install_environment(contender.pins, python)
                runner = make_runner(contender, program, url, database, folder)
                await stack.enter_async_context(runner.producer)
                await runner.calibrate(plan)
                rounds.contenders[contender.name] = partial(runner.run, plan)
                pythons[contender.name] = python.version
        for name, calls in ((SCRIPT_FLOOR, floor.script_calls), (LIST_FLOOR, floor.list_calls)):
            rounds.contenders[name] = partial(_floor, calls, url, plan)
        return await rounds.run(plan.rounds) | {
            "server": await server_name(url),
            "python": installing.interpreter().version,
            "pythons": pythons,
            "postgres": bool(database),
            "payload_bytes": len(PAYLOAD),
        }


def make_runner(contender: Contender, python: str, url: str, database: str, folder: Path) -> Runner:
    """Return the runner of a contender that is installed for ``python``. Its producer is not started yet."""
    starts, logs = folder / f"{contender.key}.starts", folder / contender.key
    env = {
        "PYTHONPATH": os.pathsep.join(map(str, (DRIVERS, installing.DRIVERS, installing.ROOT))),
        "REDIS_URL": url,
        "BENCH_APP": contender.app,
        "BENCH_STARTS": str(starts),
    }
    if contender.backend:  # Celery sets Django up if it finds these
        env |= {
            "DJANGO_SETTINGS_MODULE": "project.settings",
            "BENCH_BACKEND": contender.backend,
            "BENCH_DATABASE": database,
        }
    # Without -P, the emq in the current directory would hide the contender's.
    producer = Driver(Program((python, "-P", "-m", "producer"), env), url, logs.with_suffix(".producer.log"))
    worker = Program((python, "-m", *contender.worker.split()), env)
    return Runner(url, producer, Worker(worker, starts, logs.with_suffix(".worker.log")))


async def _floor(calls: Callable[..., Any], url: str, plan: Plan) -> Raw:
    jobs = max(_MIN_JOBS, round(_FLOOR_CALLS_PER_S * plan.seconds))
    empty_server(url)
    sends, receive = calls(url, "bench", jobs, PAYLOAD)
    pickup_s = floor.pickup_s(url, sends[: plan.pickups], receive)
    rate = floor.round_trip_rate(url, sends[plan.pickups :])
    return {"enqueue": round(rate), "pickup_ms": round(1_000 * pickup_s, 3)}


def empty_server(url: str) -> None:
    """Delete every key."""
    with floor.BareConnection(url) as server:
        server.command("FLUSHALL", "SYNC")
