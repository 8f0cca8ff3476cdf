"""Measures each job queue library in turn, on one shared server that is emptied before every run."""

from __future__ import annotations

import asyncio
import contextlib
import statistics
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from dataclasses import dataclass, field
from functools import partial

import emq
from bench import floor
from bench.peers.driver import Driver, DriverError, UnsupportedOperation
from bench.peers.installing import INSTALL_ROOT, NotInstalled, Program, install
from bench.peers.roster import EMQ, Peer
from bench.records import Raw

JOBS = 60_000
LEASES = 1_000
PAYLOAD = b"x" * 100

TARGET_RUN_S = 1
"""The target length of a run. A slow library is given fewer jobs, so that its runs take about this long."""

WARM_UP_JOBS = 1_000
"""The number of jobs in the warm-up run. Later runs use a multiple of it, because drivers enqueue 1,000 at a time."""

BASELINE, RAW, TASKS = "Baseline", "emq, raw payloads", "emq, typed tasks"
BATCH = "emq, batch handler"
SCRIPT = "emq, Lua script"
RELEASE = "release"
NATIVE_FIRST, NATIVE_LATER = "emq, native, first extension", "emq, native, later extensions"

# For each operation, the label of each emq variant and the function in drivers/drive_emq.py that runs it.
_VARIANTS = {
    "enqueue": {RAW: "enqueue", TASKS: "enqueue_tasks"},
    "drain": {RAW: "drain", TASKS: "drain_tasks", BATCH: "drain_batches"},
    "flows": {RAW: "flows"},
    "drain_flows": {RAW: "drain_flows"},
    "extend": {SCRIPT: "extend", NATIVE_FIRST: "extend_native", NATIVE_LATER: "extend_native_again"},
}
_BASELINES = {"enqueue": floor.enqueue_rate, "drain": floor.drain_rate}


@dataclass(slots=True)
class Contender:
    """A library, emq variant or baseline that is being measured, and its results. It is one row of a results table.

    Attributes:
        name: the row's label.
        run: takes a number of jobs and returns the seconds that they took.
        jobs: the number of jobs in each run.
        times_s: the duration of each run.
        memory: the bytes that each run left on the server.
        error: the error that prevented a result, or None.
    """

    name: str
    run: Callable[[int], Awaitable[float]]
    jobs: int = 0
    times_s: list[float] = field(default_factory=list)
    memory: list[int] = field(default_factory=list)
    error: UnsupportedOperation | DriverError | None = None

    @property
    def seconds(self) -> float:
        """The duration of the median run."""
        return statistics.median(self.times_s)

    @property
    def rate(self) -> float:
        """Jobs per second in the median run."""
        return self.jobs / self.seconds

    @property
    def bytes_per_job(self) -> float:
        """The server memory that a job left behind in the median run."""
        return max(0, statistics.median(self.memory)) / self.jobs

    def raw(self) -> Raw:
        """Return the runs as a JSON-compatible dict, which is empty if the library lacks the operation."""
        if self.error is not None:
            return {"error": str(self.error)} if isinstance(self.error, DriverError) else {}
        return {
            "jobs": self.jobs,
            "times_s": [round(time_s, 6) for time_s in self.times_s],
            "bytes_left": self.memory,
        }


@dataclass(frozen=True, slots=True)
class Lineup:
    """Runs comparisons between the installed libraries, using one driver process for each library.

    Attributes:
        conn: the connection used to empty the server and read its memory usage.
        drivers: the running drivers, by library name.
        absent: why a library could not be installed, by name.
    """

    conn: emq.Connector
    drivers: dict[str, Driver] = field(default_factory=dict)
    absent: dict[str, str] = field(default_factory=dict)

    async def compare(self, operation: str, jobs: int, rounds: int) -> list[Contender]:
        """Warm up every contender, then run them in turn ``rounds`` times."""
        contenders = self._contenders(operation)
        for contender in contenders:
            contender.jobs = min(jobs, WARM_UP_JOBS)
            await self._calibrate(contender, jobs)
            if contender.jobs > WARM_UP_JOBS:  # a cold first run understates the rate, especially under a JIT
                await self._calibrate(contender, jobs)
        for _ in range(rounds):
            for contender in contenders:
                if contender.error is None:
                    await self._measure(contender)
        return contenders

    async def _calibrate(self, contender: Contender, max_jobs: int) -> None:
        """Run once without recording the result, and use its rate to choose the number of jobs in later runs."""
        await self._measure(contender)
        if contender.error is None:
            thousands = max(1, round(contender.rate * TARGET_RUN_S / WARM_UP_JOBS))
            contender.jobs, contender.times_s, contender.memory = (
                min(max_jobs, thousands * WARM_UP_JOBS),
                [],
                [],
            )

    def _contenders(self, operation: str) -> list[Contender]:
        contenders = (
            [Contender(BASELINE, partial(self._baseline, operation))] if operation in _BASELINES else []
        )
        for library, driver in self.drivers.items():
            variants = {library: operation}
            if library in (EMQ.name, RELEASE):
                variants = {
                    name.replace(EMQ.name, library): function
                    for name, function in _VARIANTS[operation].items()
                }
            contenders += [
                Contender(name, partial(driver.seconds, driver_operation))
                for name, driver_operation in variants.items()
            ]
        return contenders

    async def _baseline(self, operation: str, jobs: int) -> float:
        return jobs / await asyncio.to_thread(_BASELINES[operation], self.conn.url, "bench", jobs, PAYLOAD)

    async def _measure(self, contender: Contender) -> None:
        await self.conn.command("FLUSHALL", "SYNC")
        memory, changes = await self._info("used_memory"), await self._info("rdb_changes_since_last_save")
        try:
            contender.times_s.append(await contender.run(contender.jobs))
            if await self._info("rdb_changes_since_last_save") - changes < contender.jobs // 2:
                raise DriverError("its jobs did not reach the benchmark's server")
        except (UnsupportedOperation, DriverError) as error:
            contender.error = error
        contender.memory.append(await self._info("used_memory") - memory)

    async def _info(self, name: str) -> int:
        lines = (await self.conn.command("INFO")).decode().splitlines()
        return next(int(line.partition(":")[2]) for line in lines if line.startswith(f"{name}:"))


@contextlib.asynccontextmanager
async def start_lineup(
    conn: emq.Connector, peers: Sequence[Peer], release: Program | None
) -> AsyncIterator[Lineup]:
    """Install emq's dependencies and the peers, and start their drivers. Skip a peer that cannot be installed.

    ``release`` runs emq's driver with another release of emq.
    """
    lineup = Lineup(conn)
    async with contextlib.AsyncExitStack() as stack:
        for peer in (EMQ, *peers):
            print(f"{peer.name} ...", flush=True)
            try:
                program = install(peer)
            except NotInstalled as error:
                if peer is EMQ:
                    raise
                lineup.absent[peer.name] = str(error)
                continue
            driver = Driver(program, conn.url, INSTALL_ROOT / f"{peer.pins}.log")
            lineup.drivers[peer.name] = await stack.enter_async_context(driver)
        if release:
            driver = Driver(release, conn.url, INSTALL_ROOT / f"{RELEASE}.log")
            lineup.drivers[RELEASE] = await stack.enter_async_context(driver)
        yield lineup
