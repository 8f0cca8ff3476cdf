"""One round: start the workers, apply the load while restarting them, wait for the last job, and check."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
import time
import uuid
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

import emq
from emq.queue.views import State
from emq.worker.settler import INTERRUPTED_REASON
from emq.worker.triage import LEASE_EXPIRED_REASON
from tests.faults.workers import journal
from tests.faults.workers.app import LEASE_VARIABLE, Kind
from tests.faults.workers.checks import ENDED, History, violations
from tests.faults.workers.fleet import Service
from tests.faults.workers.load import Job, Load
from tests.proxy import FaultProxy

STUCK_S = 60
"""The round gives up when no job has ended for this long."""


@dataclass(frozen=True)
class Round:
    """The settings of a round.

    Attributes:
        restarts: the load lasts for this many restarts.
        abrupt: restart with SIGKILL, and before every other restart disconnect the workers for longer than a lease.
        healthy: every job succeeds, and none is cancelled.
    """

    seed: int
    restarts: int
    attempts: int
    concurrency: int = 8
    lease_s: float = 1.5
    healthy: bool = False
    abrupt: bool = False
    rerun_interrupted: bool = False


@dataclass(frozen=True)
class Report:
    history: History
    violations: list[str]
    totals: Counter[str]


async def play(plan: Round, url: str, folder: Path) -> Report:
    """Play a round on the server at ``url``. The journal and the workers' logs are written to ``folder``."""
    queues = [f"mixed.{uuid.uuid4().hex[:8]}.{name}" for name in "ab"]
    (path := folder / "journal").touch()
    async with (
        emq.connect(url) as conn,
        FaultProxy(url) if plan.abrupt else contextlib.nullcontext() as proxy,
        asyncio.TaskGroup() as tasks,
    ):
        services = _services(plan, queues, proxy.url if proxy else url, path)
        running = [tasks.create_task(service.run()) for service in services]
        for service in services:
            await service.working()
        load = Load(conn, queues, random.Random(f"{plan.seed} load"), healthy=plan.healthy)
        finished = asyncio.Event()
        loading = tasks.create_task(load.run(finished))
        rng = random.Random(f"{plan.seed} restarts")
        outages = 0
        for service in itertools.islice(itertools.cycle(services), plan.restarts):
            await service.working()
            await asyncio.sleep(rng.uniform(0.3, 1.5))
            if proxy and service is services[0]:
                await proxy.stop()
                await asyncio.sleep(plan.lease_s * 1.2)
                await proxy.start()
                outages += 1
                await asyncio.sleep(rng.uniform(0.3, 1.5))
            await service.restart(kill=plan.abrupt)
        finished.set()
        await loading
        states = await _final_states(conn, load.jobs)
        for task in running:
            task.cancel()
        reasons = {
            letter.id: letter.reason
            for queue in queues
            for letter in await conn.queue(queue).dead_letters.browse(len(load.jobs))
        }
    history = History(
        load.jobs,
        states,
        journal.read(path),
        plan.concurrency,
        reasons,
        at_most_once=plan.attempts == 1 and not plan.rerun_interrupted,
        leases_expired=plan.abrupt or not plan.healthy or any(service.overruns for service in services),
    )
    problems = [problem for service in services for problem in service.problems]
    return Report(history, violations(history) + problems, _totals(history, services, outages))


def _services(plan: Round, queues: list[str], url: str, journal_path: Path) -> list[Service]:
    """Return a single worker process, and a supervisor with two."""
    arguments = [*queues, "--url", url, "--attempts", str(plan.attempts), "--backoff", "0.02:0.1"]
    arguments += ["--concurrency", str(plan.concurrency), "--lease", str(plan.lease_s)]
    arguments += ["--rerun-interrupted"] * plan.rerun_interrupted
    environment = {journal.VARIABLE: str(journal_path), LEASE_VARIABLE: str(plan.lease_s)}
    return [
        Service(
            arguments + more,
            environment,
            journal_path.with_name(f"{name}.log"),
            random.Random(f"{plan.seed} {name}"),
            crashes=not plan.healthy,
        )
        for name, more in (("single", []), ("supervised", ["--processes", "2"]))
    ]


async def _final_states(conn: emq.Connector, jobs: dict[str, Job]) -> dict[str, State]:
    """Wait until every job has ended or the queues are stuck. Return the state of each job."""
    states: dict[str, State] = {}
    unfinished, progress_at = list(jobs.values()), time.monotonic()
    while unfinished and time.monotonic() < progress_at + STUCK_S:
        await asyncio.sleep(0.1)
        for queue in {job.queue for job in unfinished}:
            ids = [job.id for job in unfinished if job.queue == queue]
            states.update(zip(ids, await conn.queue(queue).admin.states(ids), strict=True))
        if len(left := [job for job in unfinished if states[job.id] not in ENDED]) < len(unfinished):
            unfinished, progress_at = left, time.monotonic()
    return states


def _totals(history: History, services: list[Service], outages: int) -> Counter[str]:
    jobs, runs = history.jobs.values(), history.runs
    expired = [id for id, reason in history.reasons.items() if reason == LEASE_EXPIRED_REASON]
    return Counter(
        {
            "jobs": len(jobs),
            **Counter(f"jobs {state}" for state in history.states.values()),
            "jobs dead after a shutdown": sum(
                reason == INTERRUPTED_REASON for reason in history.reasons.values()
            ),
            "jobs dead after an expired lease": len(expired),
            "jobs dead after an expired lease, unstarted": sum(not history.runs_of[id] for id in expired),
            "jobs in lanes": sum(job.lane is not None for job in jobs),
            "jobs with keys": sum(job.key is not None for job in jobs),
            "parents": sum(bool(job.children) for job in jobs),
            "runs": len(runs),
            "runs failed": sum(run.outcome == "failed" for run in runs),
            "runs interrupted": sum(run.outcome == "interrupted" for run in runs),
            "runs ended by a crash": sum(run.outcome is None for run in runs),
            "crashes": sum(history.jobs[run.id].kind == Kind.CRASHING for run in runs),
            "shutdowns that left jobs to expire": sum(service.overruns for service in services),
            "graceful restarts": sum(service.stops for service in services),
            "kills": sum(service.kills for service in services),
            "outages": outages,
        }
    )
