"""Compares `emq work` with earlier releases on a server in another region, and counts its connections."""

from __future__ import annotations

import os
import tarfile
import tempfile
from dataclasses import dataclass
from pathlib import Path

import emq
from bench import floor
from bench.everyday.measuring import empty_server
from bench.everyday.roster import APP
from bench.everyday.worker import DRIVERS, Worker
from bench.peers import installing
from bench.peers.installing import Program
from bench.records import ROOT, Raw, git
from tests.support.relay import distant
from tests.support.topologies import tls_server

ROUND_TRIP_MS = 13
CURRENT = "This version"
RELEASES = {"0.3.0": "e6a05434", "0.4.0": "a21040f7"}

_MIN_JOBS = 48


@dataclass(frozen=True, slots=True)
class Workload:
    """A backlog of one task from drivers/app_workloads.py.

    Attributes:
        rate: about how many jobs a second to expect, which sets the size of the backlog.
    """

    name: str
    task: str
    rate: int
    queues: tuple[str, ...] = ("a",)


WORKLOADS = (
    Workload("Three busy queues", "wait", 800, ("a", "b", "c")),
    Workload("Each task enqueues five others", "fan_out", 120),
    Workload("Each task reports progress five times", "report", 80),
)


async def compare(rounds: int, seconds: float) -> dict[str, dict[str, list[Raw]]]:
    """Return the runs of each workload, by version. A release that the Git history lacks is left out."""
    python = installing.install_environment(APP.pins, installing.interpreter_for(APP.pins))
    runs: dict[str, dict[str, list[Raw]]] = {}
    with (
        tempfile.TemporaryDirectory(prefix="emq-releases-") as folder,
        tls_server() as (_, url, tls_url),
        distant(tls_url, ROUND_TRIP_MS) as distant_url,
    ):
        sources = {name: export(commit, Path(folder, name)) for name, commit in RELEASES.items()}
        for _ in range(rounds):
            for workload in WORKLOADS:
                for version, source in (sources | {CURRENT: ROOT}).items():
                    if source is not None:
                        worker = _worker(workload, python, source, distant_url, Path(folder))
                        run = await _run(workload, worker, url, seconds)
                        runs.setdefault(workload.name, {}).setdefault(version, []).append(run)
    return runs


def export(commit: str, folder: Path) -> Path | None:
    """Unpack a commit's emq into a new folder and return that folder, or None if Git lacks the commit."""
    folder.mkdir()
    archive = folder / "source.tar"
    git(ROOT, "archive", "--output", str(archive), commit, "emq", "lua")
    if not archive.exists() or not archive.stat().st_size:
        return None
    with tarfile.open(archive) as files:
        files.extractall(folder)  # noqa: S202 - this repository's own files
    return folder


def _worker(workload: Workload, python: str, source: Path, url: str, folder: Path) -> Worker:
    starts = folder / "starts"
    env = {"PYTHONPATH": f"{DRIVERS}{os.pathsep}{source}", "REDIS_URL": url, "BENCH_STARTS": str(starts)}
    words = (python, "-m", "emq", "work", "app_workloads:handler", *workload.queues, "--url", url)
    return Worker(Program(words, env), starts, folder / "worker.log")


async def _run(workload: Workload, worker: Worker, url: str, seconds: float) -> Raw:
    per_queue = max(_MIN_JOBS, round(workload.rate * seconds / len(workload.queues)))
    backlog, payload = per_queue * len(workload.queues), f'{{"task":"{workload.task}","arguments":{{}}}}'
    empty_server(url)
    async with emq.connect(url) as conn:
        for name in workload.queues:
            await conn.queue(name).enqueue_many((id, payload) for id in emq.mint_many("JOB", per_queue))
    async with worker.draining(backlog, warm_up=backlog // 5) as (rate, _):
        with floor.BareConnection(url) as server:
            connections = len(server.command("CLIENT", "LIST").splitlines()) - 1
    return {"rate": round(rate), "connections": connections}
