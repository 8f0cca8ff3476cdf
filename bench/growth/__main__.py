"""Measure emq with many lanes, and write bench/results/growth.md: `make bench-growth`."""

from __future__ import annotations

import argparse
import contextlib
import logging
import statistics
import sys
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

import emq
from bench import records
from bench.growth import lanes
from bench.page.markdown import table
from bench.rig import server, server_name
from codemojex.concurrency import runtime

PAGE = Path(__file__).parents[1] / "results/growth.md"
FEW_LANES, JOBS_PER_LANE = 1_000, 10

Samples = Mapping[tuple[str, int], Sequence[float]]
"""Each round's result, by row and number of lanes. The row of a script is its name in backticks."""


async def main() -> None:
    """Run the benchmark and print its page. Write it to growth.md unless --no-write is given."""
    args = _parse_args()
    logging.disable()  # the scenes dead-letter jobs
    sizes = [FEW_LANES, *(max(FEW_LANES, args.most // JOBS_PER_LANE // share) for share in (10, 1))]
    samples: dict[tuple[str, int], list[float]] = defaultdict(list)
    async with contextlib.AsyncExitStack() as stack:
        queues = {}
        for size in dict.fromkeys(sizes):
            url = await stack.enter_async_context(server())
            conn = await stack.enter_async_context(emq.connect(f"{url}&socket_timeout=60"))
            queues[size] = conn.queue("lanes")
            drained = 3 * args.rounds * lanes.JOBS_PER_DRAIN // size
            await lanes.fill(queues[size], size, JOBS_PER_LANE + drained, mixed=True)
        environment = (
            f"{records.machine()}, {await server_name(url)} on a Unix socket, commit {records.commit()}"
        )
        for _ in range(args.rounds):
            for size, queue in queues.items():
                everyday = await lanes.plain_steps(queue) | {"Jobs a second": await lanes.drain_rate(queue)}
                for name, value in everyday.items():
                    samples[name, size].append(value)
        for _ in range(args.rounds):
            for size in dict.fromkeys(sizes[1:]):
                print(f"{size:,} lanes ...", flush=True)
                for name, ms in (await lanes.slowest_calls(queues[size])).items():
                    samples[f"`{name}`", size].append(ms)

    page = _render(samples, environment, args.rounds)
    print(page)
    if args.write:
        PAGE.write_text(page, encoding="utf-8")


def _render(samples: Samples, environment: str, rounds: int) -> str:
    names = dict.fromkeys(name for name, _ in samples)
    scripts = sorted(name for name in names if name.startswith("`"))
    fast = [name for name in scripts if max(_medians(samples, name).values()) < 2]
    template = Path(__file__).with_name("page.md.in").read_text(encoding="utf-8")
    return template.format(
        environment=environment,
        depth=JOBS_PER_LANE,
        rounds=f"the median of {rounds} rounds" if rounds > 1 else "from a single round",
        batch=lanes.LANES_PER_SCENE,
        few=FEW_LANES,
        fast=", ".join(fast),
        slowest=_table(samples, [name for name in scripts if name not in fast]),
        everyday=_table(samples, [name for name in names if name not in scripts]),
    )


def _medians(samples: Samples, name: str) -> dict[int, float]:
    return {size: statistics.median(values) for (row, size), values in samples.items() if row == name}


def _table(samples: Samples, names: Iterable[str]) -> str:
    medians = {name: _medians(samples, name) for name in names}
    sizes = sorted({size for row in medians.values() for size in row})
    rows = (
        [name, *(f"{row[size]:,.0f}" if row[size] >= 1 else "-" for size in sizes)]
        for name, row in medians.items()
    )
    return table(("", *(f"{size:,} lanes" for size in sizes)), rows)


def _parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.growth", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="repetitions of each step")
    parser.add_argument("--most", type=int, default=1_000_000, help="the number of jobs in the largest queue")
    parser.add_argument("--no-write", dest="write", action="store_false", help="only print the results")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(runtime.run(main))
