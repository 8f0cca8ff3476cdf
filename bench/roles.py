"""The cost of a guess in each role, and the throughput of one such process: `python -m bench.roles`.

The bot admits one guess per player while the worker and the notifier are stopped. The worker then scores them, and the
notifier sends the results, so each role processes a backlog with no competing load. The first round is discarded,
because new players receive extra messages.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import signal
import statistics
from functools import partial

from bench.databases import databases
from codemojex.concurrency import runtime
from codemojex.swarm.options import Shares, SwarmOptions
from codemojex.swarm.players import Players
from codemojex.swarm.setup import InProcessSetup
from codemojex.swarm.system import System, start

PLAYERS, ROUNDS = 2_000, 4
_STAGES = {"bot": "admitted", "worker": "scored", "notifier": "told"}
_SERVERS = ("PostgreSQL", "Valkey")
_POLL_INTERVAL_S = 0.25

Cost = dict[str, float]
"""CPU microseconds per guess in the role's process (``own``) and in each server."""


def rate(role: str, cost: Cost) -> float:
    """Return the guesses per second that one process can sustain if it and each server have a CPU core of their own.

    A bot or worker waits for each transaction, so the database's time counts too. A notifier sends concurrently, so
    only its own CPU time counts.
    """
    return 1e6 / (cost["own"] if role == "notifier" else cost["own"] + cost["PostgreSQL"])


async def measure(options: SwarmOptions, rounds: int) -> dict[str, list[Cost]]:
    """Return each role's cost in each round."""
    async with start(options) as system:
        crowd = Players(InProcessSetup(system.telegram), options)
        follow_task = asyncio.create_task(crowd.follow(), name="bench: follow")
        await crowd.gather()
        while crowd.closed:
            await crowd.open(100)
            await asyncio.sleep(_POLL_INTERVAL_S)
        costs_by_role: dict[str, list[Cost]] = {role: [] for role in _STAGES}
        for _ in range(rounds):
            while crowd.waiting or not await system.monitor.is_idle():  # noqa: ASYNC110  # there is no event to await
                await asyncio.sleep(_POLL_INTERVAL_S)
            for role, cost in (await _measure_round(system, crowd)).items():
                costs_by_role[role].append(cost)
        follow_task.cancel()
        await asyncio.gather(follow_task, return_exceptions=True)
        return costs_by_role


async def _measure_round(system: System, crowd: Players) -> dict[str, Cost]:
    pids = {member.role: member.process.pid for member in system.members}
    await system.monitor.begin()
    for role in ("worker", "notifier"):
        os.kill(pids[role], signal.SIGSTOP)
    sent_count, costs = 0, {}
    for role, stage in _STAGES.items():
        cpu_s_before = await system.cpu_s_by_role()
        if role == "bot":
            while await crowd.guess():
                sent_count += 1
        else:
            os.kill(pids[role], signal.SIGCONT)
        while getattr(await system.monitor.counts(), stage) < sent_count:  # noqa: ASYNC110
            await asyncio.sleep(_POLL_INTERVAL_S)
        cpu_s_after = await system.cpu_s_by_role()
        cpu_by_process = {
            process: 1e6 * (cpu_s_after.get(process, 0) - cpu_s_before.get(process, 0)) / sent_count
            for process in (role, *_SERVERS)
        }
        costs[role] = {"own": cpu_by_process.pop(role), **cpu_by_process}
    return costs


def main() -> None:
    """Measure the roles, and print a table of each role's cost per guess and throughput."""
    parser = argparse.ArgumentParser("python -m bench.roles", description=(__doc__ or "").split("\n")[0])
    parser.add_argument("--players", type=int, default=PLAYERS)
    players: int = parser.parse_args().players
    with databases() as urls:
        if "PostgreSQL" not in urls:
            parser.exit(1, "this needs a PostgreSQL server; set CODEMOJEX_TEST_POSTGRES to its URL\n")
        url = urls["PostgreSQL"]
        options = SwarmOptions(players=players, shares=Shares(1, 0, 0), notifiers=1, database=url)
        costs = runtime.run(partial(measure, options, ROUNDS))
    print(f"| | own µs | {' µs | '.join(_SERVERS)} µs | guesses/s |\n|---|---:|---:|---:|---:|")
    for role, rounds in costs.items():
        cost = {
            process: statistics.median(round_cost[process] for round_cost in rounds[1:])
            for process in rounds[0]
        }
        print(f"| {role} | {' | '.join(f'{us:,.0f}' for us in cost.values())} | {rate(role, cost):,.0f} |")


if __name__ == "__main__":
    main()
