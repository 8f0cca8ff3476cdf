"""Measure emq with many lanes, beside the previous release, and write bench/results/growth.md: `make bench-growth`."""

from __future__ import annotations

import argparse
import contextlib
import logging
import statistics
import sys
from collections import defaultdict
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Any

from bench import records
from bench.growth import lanes
from bench.rig import server, server_name
from codemojex.concurrency import runtime
from tests.support.releases import NEW, OLD, import_emq

PAGE = Path(__file__).parents[1] / "results/growth.md"
FEW_LANES, JOBS_PER_LANE = 1_000, 10


async def main() -> None:
    """Run the benchmark and print its page. Write it to growth.md unless --no-write is given."""
    args = _parse_args()
    logging.disable()  # the scenes dead-letter jobs
    sizes = [FEW_LANES, *(max(FEW_LANES, args.most // JOBS_PER_LANE // share) for share in (10, 1))]
    samples: dict[tuple[str, str, int], list[float]] = defaultdict(list)
    async with contextlib.AsyncExitStack() as stack:
        queues: dict[tuple[str, int], Any] = {}
        for size in dict.fromkeys(sizes):
            url = await stack.enter_async_context(server())
            for release in (OLD, NEW):
                conn = await stack.enter_async_context(
                    import_emq(release).connect(f"{url}&socket_timeout=60")
                )
                queues[release.version, size] = conn.queue("lanes")
            drained = 3 * args.rounds * lanes.JOBS_PER_DRAIN // size
            await lanes.fill(conn.queue("lanes"), size, JOBS_PER_LANE + drained, mixed=True)
        environment = (
            f"{records.machine()}, {await server_name(url)} on a Unix socket, commit {records.commit()}"
        )
        for _ in range(args.rounds):
            for (version, size), queue in queues.items():
                everyday = await lanes.plain_steps(queue) | {"Jobs a second": await lanes.drain_rate(queue)}
                for name, value in everyday.items():
                    samples[name, version, size].append(value)
        for _ in range(args.rounds):
            for (version, size), queue in queues.items():
                if size in sizes[1:]:
                    print(f"{version} with {size:,} lanes ...", flush=True)
                    for name, ms in (await lanes.slowest_calls(queue)).items():
                        samples[f"`{name}`", version, size].append(ms)

    scripts = sorted({name for name, _, _ in samples if name.startswith("`")})
    columns = [*queues]
    fast = [name for name in scripts if max(_medians(samples, name, columns)) < 2]
    page = (
        Path(__file__)
        .with_name("page.md.in")
        .read_text(encoding="utf-8")
        .format(
            environment=environment,
            depth=JOBS_PER_LANE,
            rounds=args.rounds,
            batch=lanes.LANES_PER_SCENE,
            few=FEW_LANES,
            fast=", ".join(fast),
            slowest=_table(samples, [name for name in scripts if name not in fast], columns[-4:]),
            everyday=_table(samples, everyday, columns),
        )
    )
    print(page)
    if args.write:
        PAGE.write_text(page, encoding="utf-8")


def _medians(samples: dict[Any, list[float]], name: str, columns: Sequence[tuple[str, int]]) -> list[float]:
    return [statistics.median(samples.get((name, *column)) or [0]) for column in columns]


def _table(samples: dict[Any, list[float]], names: Iterable[str], columns: Sequence[tuple[str, int]]) -> str:
    columns = sorted(columns, key=lambda column: column[0] == NEW.version)
    rows = [
        ["", *(f"{version}, {size:,} lanes" for version, size in columns)],
        ["---", *["--:"] * len(columns)],
    ]
    rows += [
        [name, *(f"{value:,.0f}" if value >= 1 else "-" for value in _medians(samples, name, columns))]
        for name in names
    ]
    return "\n".join(f"| {' | '.join(row)} |" for row in rows)


def _parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.growth", description=__doc__)
    parser.add_argument("--rounds", type=int, default=3, help="repetitions of each step")
    parser.add_argument("--most", type=int, default=1_000_000, help="the number of jobs in the largest queue")
    parser.add_argument("--no-write", dest="write", action="store_false", help="only print the results")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(runtime.run(main))
