"""Runs all the idle workers at once, each on its own server, and counts their commands with MONITOR."""

from __future__ import annotations

import asyncio
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
from collections import Counter
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from bench.everyday.worker import DRIVERS
from bench.peers import installing
from bench.peers.driver import DriverError, environment, last_line
from bench.peers.installing import Program
from bench.records import ROOT, Raw
from bench.rig import tcp_server
from bench.rounds import Rounds
from tests.support.servers import Kind

DAY_S = 86_400

_START_TIMEOUT_S = 60


@dataclass(frozen=True, slots=True)
class Contender:
    """An idle worker.

    Attributes:
        worker: the arguments of `python -m` that start it.
        pins: a peer's section in bench/peers/pins.toml.
        features: see drivers/idle_emq.py.
    """

    name: str
    worker: str = "emq work idle_emq:app"
    pins: str = ""
    features: str = ""


CONTENDERS = (
    Contender("emq, one queue"),
    Contender("emq, with a daily cron task", features="cron"),
    Contender("emq, three queues and that task", features="cron queues"),
    Contender(
        "emq, one queue and that task, `--poll 30`", "emq work idle_emq:app --poll 30", features="cron"
    ),
    Contender("emq, one queue and twenty such tasks", features="cron " * 20),
    Contender("emq, one queue and an outbox", features="outbox"),
    Contender("Celery", "celery --app app_celery worker --concurrency 1", "celery"),
    Contender("huey", "huey.bin.huey_consumer app_huey.huey", "huey"),
    Contender("dramatiq", "dramatiq app_dramatiq --queues default --processes 1", "dramatiq"),
)


@dataclass(frozen=True, slots=True)
class Plan:
    """How long to wait after a worker's first command, and how long to count."""

    warm_up_s: float = 25
    seconds: float = 300
    contenders: tuple[Contender, ...] = CONTENDERS


SMOKE = Plan(warm_up_s=2, seconds=3)


async def compare(plan: Plan) -> Raw:
    """Return each contender's commands a day: those that it sent, and those that its scripts ran."""
    rounds, pythons, counts = Rounds(), {}, {}
    for one in plan.contenders:
        with rounds.preparing(one.name):
            pythons[one] = one.pins and installing.install_environment(
                one.pins, installing.interpreter_for(one.pins)
            )

    async def measure(one: Contender) -> None:
        try:
            counts[one.name] = await _measure(one, pythons[one] or sys.executable, plan)
        except DriverError as error:
            rounds.absent[one.name] = str(error)

    await asyncio.gather(*map(measure, pythons))
    return {"seconds": plan.seconds, "absent": rounds.absent, "counts": dict(sorted(counts.items()))}


async def _measure(contender: Contender, python: str, plan: Plan) -> Raw:
    with (
        tcp_server(Kind.VALKEY, native=False) as url,
        tempfile.TemporaryDirectory(prefix="emq-idle-") as folder,
    ):
        path = os.pathsep.join(map(str, (Path(__file__).with_name("drivers"), DRIVERS, ROOT)))
        env = {
            "PYTHONPATH": path,
            "REDIS_URL": url,
            "BENCH_FEATURES": contender.features,
            "BENCH_STARTS": "starts",
        }
        program, log = Program((python, "-m", *contender.worker.split()), env), Path(folder, "worker.log")
        with log.open("wb") as output:  # noqa: ASYNC230
            process = await asyncio.create_subprocess_exec(
                *program.words,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                env=environment(program),
                cwd=folder,
                start_new_session=True,
            )
        try:
            counts = await count_commands(url, plan)
            if process.returncode is not None or counts is None:
                raise DriverError(f"the worker is not running: {last_line(log)}")
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            await process.wait()
    return counts


async def count_commands(url: str, plan: Plan) -> Raw | None:
    """Return the commands a day on a local server, or ``None`` if no client sends any."""
    reader, writer = await asyncio.open_connection("127.0.0.1", urlsplit(url).port, limit=1 << 22)
    with contextlib.closing(writer):
        writer.write(b"MONITOR\r\n")
        await reader.readline()
        try:
            await asyncio.wait_for(reader.readline(), _START_TIMEOUT_S)
        except TimeoutError:
            return None
        await _count(reader, plan.warm_up_s)
        counts = await _count(reader, plan.seconds)
    return {kind: round(counts[kind] * DAY_S / plan.seconds) for kind in ("sent", "in_scripts")}


async def _count(monitor: asyncio.StreamReader, seconds: float) -> Counter[str]:
    counts = Counter[str]()
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            async for line in monitor:
                counts["in_scripts" if line.split()[2] == b"lua]" else "sent"] += 1
    return counts
