"""Measures the everyday benchmark's contenders with TLS, and a relay between them and the server."""

from __future__ import annotations

import asyncio
import contextlib
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from bench.everyday import roster
from bench.everyday.measuring import Runner, empty_server, make_runner
from bench.everyday.roster import Contender
from bench.peers import installing
from bench.records import Raw
from bench.rig import server_name
from bench.rounds import Rounds
from tests.support.relay import distant
from tests.support.topologies import tls_server

ROUND_TRIP_MS = 2
THREADS = 16

APP, DJANGO = roster.APP, replace(roster.DJANGO_WITH_LOG, name=roster.DJANGO.name)
PEERS = tuple(
    replace(peer, worker=peer.worker.replace(" 8", f" {THREADS}"))
    for peer in roster.CONTENDERS
    if peer.key in ("cauli", "dramatiq", "huey", "celery")
)

_MIN_JOBS = 100
_WARM_UP_JOBS = 300  # enough for each of a worker's threads to connect
_SETTLE_S = 0.2


@dataclass(frozen=True, slots=True)
class Plan:
    """What to measure, and for how long.

    Attributes:
        seconds: the target length of one enqueue run or drain.
        pickups: the number of jobs sent to the idle worker in each run.
    """

    contenders: Sequence[Contender] = (APP, DJANGO, *PEERS)
    rounds: int = 5
    seconds: float = 2.0
    pickups: int = 15


SMOKE = Plan(rounds=1, seconds=0.02, pickups=2)


class DistantRunner:
    """Measures one contender through ``far``. Backlogs are enqueued through ``near``, which skips the relay."""

    def __init__(self, near: Runner, far: Runner) -> None:
        self._near, self._far = near, far
        self._rates = {"fill": 0.0, "fill_busy": 0.0, "enqueue": 0.0}

    async def run(self, plan: Plan) -> Raw:
        """Take every measure once. The rates of one run choose the number of jobs in the next."""
        rates, producer = self._rates, self._far.producer
        for operation in ("fill_busy", "fill"):
            backlog = _WARM_UP_JOBS + max(_MIN_JOBS, round(rates[operation] * plan.seconds))
            # The last worker's connections must close first, or its blocking reads would take some of the jobs.
            await asyncio.sleep(_SETTLE_S)
            empty_server(self._near.url)
            await self._near.producer.seconds(operation, backlog)
            async with self._far.worker.draining(backlog, warm_up=_WARM_UP_JOBS) as (rates[operation], _):
                if operation == "fill":
                    await asyncio.sleep(_SETTLE_S)
                    pickup_s = await producer.seconds("pickup", plan.pickups)
        calls = max(_MIN_JOBS, round(rates["enqueue"] * plan.seconds))
        rates["enqueue"] = calls / await producer.seconds("enqueue", calls)
        return {
            "enqueue": round(rates["enqueue"]),
            "drain": round(rates["fill"]),
            "busy": round(rates["fill_busy"]),
            "pickup_ms": round(1_000 * pickup_s, 2),
        }


async def compare(plan: Plan) -> Raw:
    """Install and measure the contenders, and return every run. A contender that fails is listed under "absent"."""
    rounds = Rounds()
    async with contextlib.AsyncExitStack() as stack:
        _, url, tls_url = stack.enter_context(tls_server())
        distant_url = stack.enter_context(distant(tls_url, ROUND_TRIP_MS))
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="emq-distant-")))
        for contender in plan.contenders:
            with rounds.preparing(contender.name):
                python = installing.install_environment(
                    contender.pins, installing.interpreter_for(contender.pins)
                )
                near = make_runner(replace(contender, key=f"{contender.key}-near"), python, url, "", folder)
                far = make_runner(contender, python, distant_url, "", folder)
                await stack.enter_async_context(near.producer)
                await stack.enter_async_context(far.producer)
                await (runner := DistantRunner(near, far)).run(SMOKE)
                rounds.contenders[contender.name] = partial(runner.run, plan)
        return await rounds.run(plan.rounds) | {
            "server": await server_name(url),
            "python": installing.interpreter().version,
        }
