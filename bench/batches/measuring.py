"""Measures each contender in turn, on one queue server that is emptied before every run."""

from __future__ import annotations

import asyncio
import contextlib
import os
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from bench import databases
from bench.batches import table
from bench.batches.progress import Progress
from bench.everyday.measuring import empty_server
from bench.everyday.worker import Worker
from bench.peers import installing
from bench.peers.driver import Driver
from bench.peers.installing import Program
from bench.records import ROOT, Raw
from bench.rig import server_name, tcp_server
from bench.rounds import Rounds
from tests.support.servers import Kind

DRIVERS = Path(__file__).with_name("drivers")

COSTS = "emq's CPU time"
"""The name under which the runs of `Rig.costs` are listed."""

_SETTLE_S = 0.3  # lets a worker acknowledge its last batch, or store one again that it should not


@dataclass(frozen=True, slots=True)
class Contender:
    """A library to measure.

    Attributes:
        pins: its section in bench/peers/pins.toml.
        app: the module in drivers/ that defines its `send`.
        worker: the arguments of `python -m` that start its worker.
        settings: how it sends events, and how it differs from its defaults.
    """

    name: str
    pins: str
    app: str
    worker: str
    settings: str

    def on(self, database: str) -> str:
        """Return the name under which its runs with this kind of database are listed."""
        return f"{self.name} with {database}"


EMQ = Contender(
    "emq", "emq-sqlalchemy-dependencies", "ingest_emq", "emq work ingest_emq:app", "`app.buffer()`; defaults"
)
PEERS = (
    Contender(
        "TaskTiger",
        "tasktiger",
        "ingest_tasktiger",
        "ingest_tasktiger --queues events --executor sync",
        "no fork for each batch",
    ),
    Contender(
        "celery-batches",
        "celery-batches",
        "ingest_celery",
        "celery -A ingest_celery worker --pool solo --without-gossip --without-mingle --without-heartbeat",
        "one producer; solo pool, unlimited prefetch, late acknowledgement",
    ),
)


@dataclass(frozen=True, slots=True)
class Plan:
    """What to measure.

    Attributes:
        emq_batches, peer_batches: the size of a backlog, in batches. It must be at least 2. The slower ways to
            enqueue get the smaller backlog, so that every run takes a few seconds.
    """

    contenders: Sequence[Contender] = (EMQ, *PEERS)
    rounds: int = 5
    batch_size: int = 1_000
    emq_batches: int = 50
    peer_batches: int = 10


SMOKE = Plan(rounds=1, batch_size=50, emq_batches=4, peer_batches=3)


class Rig:
    """Starts the processes of one driver module: a producer that lasts for all runs, and a new worker for each."""

    def __init__(self, plan: Plan, python: str, url: str, files: Path, producer: str, **env: str) -> None:
        self._plan, self._python, self._url, self._files = plan, python, url, files
        self._env = env | {
            # emq itself is imported from this checkout.
            "PYTHONPATH": os.pathsep.join(map(str, (DRIVERS, installing.DRIVERS, ROOT))),
            "REDIS_URL": url,
            "BENCH_BATCH_SIZE": str(plan.batch_size),
            "BENCH_PROGRESS": str(files.with_suffix(".progress")),
        }
        self.producer = Driver(self._program(producer), url, files.with_suffix(".producer.log"))

    @classmethod
    def for_storing(cls, plan: Plan, python: str, url: str, files: Path, app: str, database: str) -> Rig:
        return cls(plan, python, url, files, "feeder", BENCH_APP=app, BENCH_DATABASE=database)

    async def store(self, contender: Contender) -> Raw:
        """Send a backlog, let a worker store it, and then send as many events again while that worker runs."""
        plan, database, worker = self._plan, self._env["BENCH_DATABASE"], self._worker(contender.worker)
        events = plan.batch_size * (plan.emq_batches if contender is EMQ else plan.peer_batches)
        await self.producer.seconds("send_backlog", 1)  # the first call also connects
        empty_server(self._url)
        table.reset(database)
        enqueue_s = await self.producer.seconds("send_backlog", events)
        with worker.running() as process:
            drain = await Progress.once_done(events, worker, process)
            await asyncio.sleep(_SETTLE_S)
            started_at = await self.producer.seconds("send_more", events)
            ended_at = (await Progress.once_done(2 * events, worker, process)).ended_at
            await asyncio.sleep(_SETTLE_S)
        return {
            "events": events,
            "enqueue": round(events / enqueue_s),
            "drain": round(drain.events / drain.seconds),
            "stored": round(events / (ended_at - started_at)),
            "wrong": table.count_wrong(database, 2 * events),
        }

    async def costs(self) -> Raw:
        """Return the CPU time for each job, in microseconds, of three ways to enqueue and two kinds of empty task."""
        plan, seconds = self._plan, {}
        few, many = plan.batch_size * plan.peer_batches, plan.batch_size * plan.emq_batches
        await self.producer.seconds("buffer", 1)  # the first call also connects
        seconds["enqueue"] = await self.producer.seconds("enqueue", few) / few
        for method, queue in (("enqueue_many", "task"), ("buffer", "batch")):
            empty_server(self._url)
            seconds[method] = await self.producer.seconds(method, many) / many
            worker = self._worker(f"emq work costs:app {queue}")
            with worker.running() as process:
                drain = await Progress.once_done(many, worker, process)
            seconds[queue] = drain.cpu_s / drain.events
        return {name: round(1e6 * each, 2) for name, each in seconds.items()}

    def _worker(self, arguments: str) -> Worker:
        progress, log = Path(self._env["BENCH_PROGRESS"]), self._files.with_suffix(".worker.log")
        return Worker(self._program(arguments), progress, log)

    def _program(self, arguments: str) -> Program:
        return Program((self._python, "-m", *arguments.split()), self._env)


async def compare(plan: Plan) -> Raw:
    """Install and measure the contenders, and return every run. A contender that fails is listed under "absent"."""
    rounds = Rounds()
    async with contextlib.AsyncExitStack() as stack:
        url = stack.enter_context(tcp_server(Kind.VALKEY, native=False))
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="emq-batches-")))
        for kind in databases.available_kinds():
            database = stack.enter_context(databases.empty_database(kind))
            for contender in plan.contenders:
                with rounds.preparing(name := contender.on(kind)):
                    rig = Rig.for_storing(
                        plan, _install(contender), url, folder / name, contender.app, database
                    )
                    await stack.enter_async_context(rig.producer)
                    rounds.contenders[name] = partial(rig.store, contender)
        with rounds.preparing(COSTS):
            rig = Rig(plan, _install(EMQ), url, folder / "costs", "costs")
            await stack.enter_async_context(rig.producer)
            rounds.contenders[COSTS] = rig.costs
        return await rounds.run(plan.rounds) | {
            "server": await server_name(url),
            "python": installing.interpreter().version,
            "batch_size": plan.batch_size,
        }


def _install(contender: Contender) -> str:
    return installing.install_environment(contender.pins, installing.interpreter_for(contender.pins))
