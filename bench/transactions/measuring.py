"""Measures each contender in turn, each in a PostgreSQL database of its own."""

from __future__ import annotations

import asyncio
import contextlib
import os
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

import psycopg

from bench import databases
from bench.everyday import worker as everyday
from bench.everyday.measuring import empty_server
from bench.everyday.worker import Worker
from bench.peers import installing
from bench.peers.driver import Driver, DriverError
from bench.peers.installing import Program
from bench.records import ROOT, Raw
from bench.rig import server_name, tcp_server
from bench.rounds import Rounds
from tests.support.servers import Kind

DRIVERS = Path(__file__).with_name("drivers")

BACKLOG_COSTS = ("send_us", "standing_percent", "wal_mib", "restore_s", "peak_mib")
"""The operations of drivers/relay.py, in the order in which they must run."""

_WARM_UP_JOBS = 20
_SETTLE_S = 0.3  # lets a worker finish acknowledging its backlog before it counts as idle
_DELETION_TIMEOUT_S = 30


@dataclass(frozen=True, slots=True)
class Contender:
    """A library to measure.

    Attributes:
        pins: its section in bench/peers/pins.toml.
        app: the module in drivers/ that defines its `enqueue`.
        worker: the arguments of `python -m` that start its worker, if it has one.
        settings: how its worker differs from the defaults.
    """

    name: str
    pins: str
    app: str
    worker: str = ""
    settings: str = ""


ALONE = Contender("The order alone", "emq-sqlalchemy-dependencies", "shop_alone")
OUTBOX = Contender("emq's outbox", ALONE.pins, "shop_emq", "emq work shop_emq:app default", "defaults")
PEERS = (
    Contender("PgQueuer", "pgqueuer", "shop_pgqueuer", "shop_pgqueuer", "asyncpg, batches of 100"),
    Contender(
        "procrastinate", "procrastinate", "shop_procrastinate", "shop_procrastinate", "concurrency 100"
    ),
    Contender("Oban", "oban", "shop_oban", "shop_oban", "concurrency 500"),
)


@dataclass(frozen=True, slots=True)
class Plan:
    """What to measure.

    Attributes:
        transactions: the number of commits in each run, and so of jobs in its drain.
        pickups: the number of jobs sent to the idle worker in each run.
        backlogs: the numbers of rows at which the relay is measured alone.
        idle_s: how long the idle relay's queries are counted.
    """

    contenders: Sequence[Contender] = (ALONE, OUTBOX, *PEERS)
    rounds: int = 5
    transactions: int = 3_000
    pickups: int = 25
    backlogs: Sequence[int] = (10_000, 100_000)
    idle_s: int = 10


SMOKE = Plan(rounds=1, transactions=50, pickups=2, backlogs=(200, 2_000), idle_s=3)


class Runner:
    """Measures one contender, with a producer that lasts for all runs and a new worker for each."""

    def __init__(self, contender: Contender, python: str, url: str, database: str, folder: Path) -> None:
        self._contender, self._python, self._url, self._database = contender, python, url, database
        self._files = folder / contender.app
        starts = self._files.with_suffix(".starts")
        self._env = {
            # emq itself is imported from this checkout.
            "PYTHONPATH": os.pathsep.join(map(str, (DRIVERS, everyday.DRIVERS, installing.DRIVERS, ROOT))),
            "REDIS_URL": url,
            "BENCH_APP": contender.app,
            "BENCH_DATABASE": database,
            "BENCH_STARTS": str(starts),
        }
        self.producer = self._driver("checkout")
        self._worker = Worker(self._program(contender.worker), starts, self._files.with_suffix(".worker.log"))

    async def prepare(self) -> None:
        """Create the tables, and warm the producer up."""
        await self.producer.seconds("install", 0)
        await self.producer.seconds("commit", _WARM_UP_JOBS)

    async def run(self, plan: Plan) -> Raw:
        """Commit orders without a worker, drain their jobs, and then commit single orders for the idle worker."""
        jobs = plan.transactions
        empty_server(self._url)
        run = {"enqueue": round(jobs / await self.producer.seconds("commit", jobs))}
        if not self._contender.worker:
            return run
        async with self._worker.draining(jobs) as (drain_rate, _):
            await asyncio.sleep(_SETTLE_S)
            if self._contender is OUTBOX:
                drain_rate = jobs / await asyncio.to_thread(self._finish_outbox)
            pickup_s = await self.producer.seconds("pickup", plan.pickups)
        return run | {"drain": round(drain_rate), "pickup_ms": round(1_000 * pickup_s, 2)}

    async def relay(self, plan: Plan) -> Raw:
        """Measure emq's relay alone. Each backlog gets a new process, which has its own peak memory."""
        backlogs = []
        for rows in plan.backlogs:
            empty_server(self._url)
            async with self._driver("relay") as driver:
                await driver.seconds("fill", rows)
                costs = {name: round(await driver.seconds(name, rows), 3) for name in BACKLOG_COSTS}
            backlogs.append({"rows": rows, **costs})
        async with self._driver("relay") as driver:
            idle_rate = await driver.seconds("idle_queries", plan.idle_s)
        return {"backlogs": backlogs, "idle_queries": round(idle_rate, 2)}

    def _finish_outbox(self) -> float:
        """Wait until the worker has deleted every row and receipt, and return the time that the drain took."""
        with psycopg.connect(self._database, autocommit=True) as db:
            _wait_for_no_rows(db, "SELECT 1 FROM emq_outbox LIMIT 1")
        time.sleep(_SETTLE_S)
        return float(Path(f"{self._worker.starts}.relay").read_text())

    def _driver(self, module: str) -> Driver:
        return Driver(self._program(module), self._url, self._files.with_suffix(f".{module}.log"))

    def _program(self, arguments: str) -> Program:
        return Program((self._python, "-m", *arguments.split()), self._env)


async def compare(plan: Plan) -> Raw:
    """Install and measure the contenders, and return every run. A contender that fails is listed under "absent"."""
    if databases.POSTGRES not in databases.available_kinds():
        reason = "it needs PostgreSQL; set CODEMOJEX_TEST_POSTGRES to a running server"
        return {"runs": {}, "absent": {"This comparison": reason}}
    rounds, relay = Rounds(), None
    async with contextlib.AsyncExitStack() as stack:
        url = stack.enter_context(tcp_server(Kind.VALKEY, native=False))
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="emq-transactions-")))
        for contender in plan.contenders:
            with rounds.preparing(contender.name):
                python = installing.install_environment(
                    contender.pins, installing.interpreter_for(contender.pins)
                )
                database = stack.enter_context(databases.empty_database(databases.POSTGRES))
                runner = Runner(contender, python, url, database, folder)
                await stack.enter_async_context(runner.producer)
                await runner.prepare()
                rounds.contenders[contender.name] = partial(runner.run, plan)
                if contender is OUTBOX:
                    outbox_runner = runner
        results = await rounds.run(plan.rounds)
        if OUTBOX.name in results["runs"]:
            with rounds.preparing("The relay alone"):
                relay = await outbox_runner.relay(plan)
        return results | {
            "server": await server_name(url),
            "python": installing.interpreter().version,
            "transactions": plan.transactions,
            "relay": relay,
        }


def _wait_for_no_rows(db: psycopg.Connection, query: str) -> None:
    deadline = time.monotonic() + _DELETION_TIMEOUT_S
    while db.execute(query.encode()).fetchone():
        if time.monotonic() > deadline:
            raise DriverError(f"the relay did not finish in {_DELETION_TIMEOUT_S} s")
        time.sleep(0.004)
