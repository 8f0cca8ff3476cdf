"""Run the fault tests at length: ``python -m tests.faults --minutes 20 --seed 1 --write``.

There are four parts, and each runs only if its option is given: the crash matrix on every pair of database and queue
server, a soak with random faults, a comparison of the queue with its model, and fuzzing of the intake. Seeds are
printed, and the same seed repeats the same choices. With ``--write``, each part that passes updates its summary in
docs/design/guarantees.md.
"""

from __future__ import annotations

import argparse
import asyncio
import concurrent.futures
import math
import multiprocessing
import random
import sys
import time
import traceback
from dataclasses import dataclass, field
from itertools import product

import emq
from tests.bot.desk import Desk
from tests.faults import places, report
from tests.faults.fuzzing import carry_on, pester
from tests.faults.matrix import Matrix, Outcome, cases
from tests.faults.report import Broken, Part
from tests.faults.soak import Soak, Soaked
from tests.faults.stage import Stage
from tests.faults.twin import walk_alone
from tests.servers import Kind

PAIRS = tuple(product(("sqlite", "postgres"), (Kind.VALKEY, Kind.REDIS7)))
_NEIGHBOUR = 5_000_000_777
_PART_S = 180.0  # a soak is split into parts of at most this length, each on a new deployment


@dataclass
class Notes:
    """The guarantee violations in one part, and the number of faults injected."""

    promises: list[str] = field(default_factory=list)
    broken: Broken = field(default_factory=Broken)

    def note(self, what: str) -> None:
        self.promises.append(what)
        print(f"BROKEN {what}", flush=True)

    def count(self, stage: Stage) -> None:
        self.broken.kills += stage.kills
        self.broken.cuts += stage.cuts


async def matrix(asked: argparse.Namespace, notes: Notes) -> str:
    """Run the crash matrix and return its summary."""
    lanes, outcomes = asyncio.Semaphore(asked.lanes), list[Outcome]()

    async def play(database: str, server: Kind, seed: int) -> None:
        async with lanes, places.stage(database, server, quiet=True) as stage:
            began, played = time.monotonic(), Matrix(stage, seed)
            await played.seat()
            chosen = cases()
            random.Random(seed).shuffle(chosen)
            for case in chosen:
                try:
                    outcomes.append(await played.play(case))
                except Exception:
                    said = traceback.format_exc()
                    notes.note(f"{database} {server} seed {seed}: {said}\n{await stage.explain()}")
                    await stage.repair()
            code, audit = await stage.audit()
            if code:
                notes.note(f"{database} {server} seed {seed}: {audit['violations']}")
            notes.count(stage)
            seconds = time.monotonic() - began
            print(
                f"matrix {database} {server} seed {seed}: {len(chosen)} cases in {seconds:.0f} s", flush=True
            )

    rounds = range(asked.seed, asked.seed + asked.rounds)
    await asyncio.gather(*(play(*pair, seed) for seed in rounds for pair in PAIRS))
    return report.of_matrix(outcomes, notes.broken)


async def soak(asked: argparse.Namespace, notes: Notes) -> str:
    """Run the soak, rotating through the pairs of servers, and return its summary."""
    lanes, soaks = asyncio.Semaphore(asked.lanes), list[Soaked]()
    parts = math.ceil(asked.minutes * 60 / _PART_S)
    seconds = asked.minutes * 60 / parts

    async def play(database: str, server: Kind, seed: int) -> None:
        async with lanes, places.stage(database, server, workers=2, quiet=True) as stage:
            name = f"soak {database} {server} seed {seed}"
            try:
                soaked = await Soak(stage, seed).run(seconds)
            except Exception:
                notes.note(f"{name}: {traceback.format_exc()}\n{await stage.explain()}")
                return
            found = soaked.found
            if found.broken or len(found.repeated) > soaked.repeats_possible:
                notes.note(f"{name}: {found}")
            soaks.append(soaked)
            notes.count(stage)
            print(f"{name}: {found.guesses} guesses, {len(soaked.struck)} troubles", flush=True)

    await asyncio.gather(
        *(play(*PAIRS[(asked.pair + number) % len(PAIRS)], asked.seed + number) for number in range(parts))
    )
    return report.of_soak(soaks, notes.broken, seconds * parts)


async def walk(asked: argparse.Namespace, notes: Notes) -> str:
    """Compare the queue with its model on each server, in one process per server, and return the summary."""
    steps, servers = dict[str, int](), (Kind.VALKEY, Kind.REDIS7)
    loop, spawning = asyncio.get_running_loop(), multiprocessing.get_context("spawn")
    with concurrent.futures.ProcessPoolExecutor(len(servers), spawning) as pool:
        walks = [
            loop.run_in_executor(pool, walk_alone, server, asked.seed, asked.steps) for server in servers
        ]
        for server, (count, wrong) in zip(servers, await asyncio.gather(*walks), strict=True):
            if wrong:
                notes.note(f"walk {server} seed {asked.seed} step {count}: {wrong}")
            steps[str(server)] = count
    return report.of_steps(steps, asked.seed)


async def fuzz(asked: argparse.Namespace, notes: Notes) -> str:
    """Fuzz the intake on each database, and check that another player's guesses are still handled and scored."""
    guesses = 0
    for database in ("sqlite", "postgres"):
        async with (
            places.store(database) as store,
            places.queue(Kind.VALKEY) as url,
            await emq.connect(url) as conn,
        ):
            desk = Desk(store)
            await desk.private(_NEIGHBOUR, "/new")
            try:
                sent = await pester(desk, _NEIGHBOUR, asked.updates, random.Random(asked.seed))
                outcomes = set(await desk.outcomes(sent))
                assert outcomes <= {"handled", "refused"}, f"a neighbour's guess became {outcomes}"
                await carry_on(desk, conn, "odd")
            except Exception:
                notes.note(f"fuzzing {database} seed {asked.seed}: {traceback.format_exc()}")
                continue
            guesses += len(sent)
    return report.of_updates(2 * asked.updates, guesses, asked.seed)


async def run(asked: argparse.Namespace) -> int:
    """Run the requested parts and return the number of violations."""
    print(f"seed {asked.seed}", flush=True)
    broken = 0

    def keep(part: Part, text: str, notes: Notes) -> None:
        nonlocal broken
        broken += len(notes.promises)
        print(f"{part} FAILED; its summary does not hold: {text}" if notes.promises else text, flush=True)
        if asked.write and not notes.promises:
            report.write(part, text, report.current_commit())

    if asked.rounds:
        notes = Notes()
        keep(Part.MATRIX, await matrix(asked, notes), notes)
    if asked.minutes:
        notes = Notes()
        keep(Part.SOAK, await soak(asked, notes), notes)
    if asked.steps:
        notes = Notes()
        keep(Part.STEPS, await walk(asked, notes), notes)
    if asked.updates:
        notes = Notes()
        keep(Part.UPDATES, await fuzz(asked, notes), notes)
    if broken:
        print(f"{broken} notes on broken promises, see above", file=sys.stderr)
    return broken


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.faults", description="Break everything, at length."
    )
    parser.add_argument("--rounds", type=int, default=0, help="of the matrix, on each pair of servers")
    parser.add_argument("--minutes", type=float, default=0, help="of soak, over all pairs")
    parser.add_argument(
        "--steps", type=int, default=0, help="of a walk through the queue's states, on each server"
    )
    parser.add_argument("--updates", type=int, default=0, help="fuzzed, given to the intake")
    parser.add_argument("--lanes", type=int, default=2, help="deployments side by side")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--pair", type=int, default=0, help="0-3: which pair of servers the soak begins with")
    parser.add_argument(
        "--write", action="store_true", help="update the results in docs/design/guarantees.md"
    )
    asked = parser.parse_args()
    if not (asked.rounds or asked.minutes or asked.steps or asked.updates):
        parser.error("nothing is asked for: see --rounds, --minutes, --steps and --updates")
    return int(asyncio.run(run(asked)) > 0)


if __name__ == "__main__":
    sys.exit(main())
