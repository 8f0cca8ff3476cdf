"""Run the fault tests at length: ``python -m tests.faults --minutes 20 --seed 1 --write``.

There are four parts, and each runs only if its option is given: the crash matrix on every pair of database and queue
server, a soak with random faults, a comparison of the queue with its model, and fuzzing of the intake. Seeds are
printed, and the same seed repeats the same choices. With ``--write``, each part that passes updates its summary in
docs/contributing/guarantees.md.
"""

from __future__ import annotations

import argparse
import asyncio
import concurrent.futures
import math
import multiprocessing
import random
import shlex
import sys
import time
import traceback
from dataclasses import dataclass, field
from itertools import product

import emq
from tests.faults import places, report
from tests.faults.fuzzing import process_admitted, send_fuzzed
from tests.faults.matrix import Matrix, Outcome, cases
from tests.faults.report import FaultCounts, Part
from tests.faults.soak import Soak, SoakResult
from tests.faults.stage import Stage
from tests.faults.twin import walk_alone
from tests.support.intake import IntakeHarness
from tests.support.servers import Kind

PAIRS = tuple(product(("sqlite", "postgres"), (Kind.VALKEY, Kind.REDIS7)))
_NEIGHBOUR = 5_000_000_777
_PART_S = 180.0  # a soak is split into parts of at most this length, each on a new deployment


@dataclass
class PartResult:
    """The guarantee violations in one part, and the number of faults injected."""

    violations_found: list[str] = field(default_factory=list)
    broken: FaultCounts = field(default_factory=FaultCounts)

    def note(self, what: str) -> None:
        self.violations_found.append(what)
        print(f"BROKEN {what}", flush=True)

    def count(self, stage: Stage) -> None:
        self.broken.kills += stage.kills
        self.broken.cuts += stage.cuts


async def matrix(args: argparse.Namespace, result: PartResult) -> str:
    """Run the crash matrix and return its summary."""
    lanes, outcomes = asyncio.Semaphore(args.lanes), list[Outcome]()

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
                    trace = traceback.format_exc()
                    result.note(f"{database} {server} seed {seed}: {trace}\n{await stage.explain()}")
                    await stage.repair()
            code, audit = await stage.audit()
            if code:
                result.note(f"{database} {server} seed {seed}: {audit['violations']}")
            result.count(stage)
            seconds = time.monotonic() - began
            print(
                f"matrix {database} {server} seed {seed}: {len(chosen)} cases in {seconds:.0f} s", flush=True
            )

    rounds = range(args.seed, args.seed + args.rounds)
    await asyncio.gather(*(play(*pair, seed) for seed in rounds for pair in PAIRS))
    return report.of_matrix(outcomes, result.broken)


async def soak(args: argparse.Namespace, result: PartResult) -> str:
    """Run the soak, rotating through the pairs of servers, and return its summary."""
    lanes, soaks = asyncio.Semaphore(args.lanes), list[SoakResult]()
    parts = math.ceil(args.minutes * 60 / _PART_S)
    seconds = args.minutes * 60 / parts

    async def play(database: str, server: Kind, seed: int) -> None:
        async with lanes, places.stage(database, server, workers=2, quiet=True) as stage:
            name = f"soak {database} {server} seed {seed}"
            try:
                soaked = await Soak(stage, seed).run(seconds)
            except Exception:
                result.note(f"{name}: {traceback.format_exc()}\n{await stage.explain()}")
                return
            found = soaked.found
            if found.broken or len(found.repeated) > soaked.repeats_possible:
                result.note(f"{name}: {found}")
            soaks.append(soaked)
            result.count(stage)
            print(f"{name}: {found.guesses} guesses, {len(soaked.injected)} faults", flush=True)

    await asyncio.gather(
        *(play(*PAIRS[(args.pair + number) % len(PAIRS)], args.seed + number) for number in range(parts))
    )
    return report.of_soak(soaks, result.broken, seconds * parts)


async def walk(args: argparse.Namespace, result: PartResult) -> str:
    """Compare the queue with its model on each server, in one process per server, and return the summary."""
    steps, servers = dict[str, int](), (Kind.VALKEY, Kind.REDIS7)
    loop, spawning = asyncio.get_running_loop(), multiprocessing.get_context("spawn")
    with concurrent.futures.ProcessPoolExecutor(len(servers), spawning) as pool:
        walks = [loop.run_in_executor(pool, walk_alone, server, args.seed, args.steps) for server in servers]
        for server, (count, wrong) in zip(servers, await asyncio.gather(*walks), strict=True):
            if wrong:
                result.note(f"walk {server} seed {args.seed} step {count}: {wrong}")
            steps[str(server)] = count
    return report.of_steps(steps, args.seed)


async def fuzz(args: argparse.Namespace, result: PartResult) -> str:
    """Fuzz the intake on each database, and check that another player's guesses are still handled and scored."""
    guesses = 0
    for database in ("sqlite", "postgres"):
        async with (
            places.store(database) as store,
            places.queue(Kind.VALKEY) as url,
            await emq.connect(url) as conn,
        ):
            harness = IntakeHarness(store)
            await harness.private(_NEIGHBOUR, "/new")
            try:
                sent = await send_fuzzed(harness, _NEIGHBOUR, args.updates, random.Random(args.seed))
                outcomes = set(await harness.outcomes(sent))
                assert outcomes <= {"handled", "refused"}, f"a neighbour's guess became {outcomes}"
                await process_admitted(harness, conn, "odd")
            except Exception:
                result.note(f"fuzzing {database} seed {args.seed}: {traceback.format_exc()}")
                continue
            guesses += len(sent)
    return report.of_updates(2 * args.updates, guesses, args.seed)


async def run(args: argparse.Namespace) -> int:
    """Run the requested parts and return the number of violations."""
    print(f"seed {args.seed}", flush=True)
    broken = 0
    source = f"Version {emq.__version__}, with `python -m tests.faults {shlex.join(sys.argv[1:])}`"

    def keep(part: Part, text: str, result: PartResult) -> None:
        nonlocal broken
        broken += len(result.violations_found)
        print(
            f"{part} FAILED; its summary does not hold: {text}" if result.violations_found else text,
            flush=True,
        )
        if args.write and not result.violations_found:
            report.write(part, text, source)

    if args.rounds:
        result = PartResult()
        keep(Part.MATRIX, await matrix(args, result), result)
    if args.minutes:
        result = PartResult()
        keep(Part.SOAK, await soak(args, result), result)
    if args.steps:
        result = PartResult()
        keep(Part.STEPS, await walk(args, result), result)
    if args.updates:
        result = PartResult()
        keep(Part.UPDATES, await fuzz(args, result), result)
    if broken:
        print(f"{broken} guarantee violations; see above", file=sys.stderr)
    return broken


def main() -> int:
    parser = argparse.ArgumentParser(
        prog="python -m tests.faults", description="Run the fault tests at length."
    )
    parser.add_argument("--rounds", type=int, default=0, help="rounds of the matrix on each pair of servers")
    parser.add_argument("--minutes", type=float, default=0, help="total minutes of soak")
    parser.add_argument(
        "--steps", type=int, default=0, help="steps of the queue's model check on each server"
    )
    parser.add_argument("--updates", type=int, default=0, help="fuzzed updates to send to the intake")
    parser.add_argument("--lanes", type=int, default=2, help="deployments to run concurrently")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--pair", type=int, default=0, help="0-3: which pair of servers the soak begins with")
    parser.add_argument(
        "--write", action="store_true", help="update the results in docs/contributing/guarantees.md"
    )
    args = parser.parse_args()
    if not (args.rounds or args.minutes or args.steps or args.updates):
        parser.error("give at least one of --rounds, --minutes, --steps and --updates")
    return int(asyncio.run(run(args)) > 0)


if __name__ == "__main__":
    sys.exit(main())
