"""Measure scaling and write bench/results/growth.md: `make bench-growth`, or `python -m bench.growth --help`."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import AsyncIterator, Sequence
from pathlib import Path

from bench import records
from bench.databases import databases
from bench.growth import game, queue
from bench.growth.tables import format_batch_table, format_depth_table
from bench.rig import server, server_name
from codemojex.concurrency import runtime

PAGE = Path(__file__).parents[1] / "results/growth.md"

HEAD = """# Growth

These tables show how each operation scales with the amount of stored data and with its batch size.
`make bench-growth` generates them. The sizes take turns within a run, and each result is the median of {rounds} rounds.
Only the ratios carry over to other machines.

{machine}
"""

QUEUE_DEPTH_SECTION = """## The queue, by number of jobs

{jobs:,} jobs of 100 bytes are enqueued, claimed in batches of 100, and completed. Each column heading is the
number of other jobs that are waiting or active. Each lane has ten
waiting jobs.
"""

QUEUE_BATCH_SECTION = """## The queue, by batch size

The time per job for a single call at each batch size.
"""

DATABASE_SIZE_SECTION = """## The game on {name}, by database size

{batch} players each make one guess. The guesses are admitted, scored and answered in batches, and {ended} games
end because their players give up. Each column heading is the number of stored guesses. The database holds one player
per four guesses, and half of the players are in today's daily. The median player is ranked
halfway down the /top leaderboard, which computes ranks only for the first 10,000 places. The full audit has to read
every row.
"""

GUESS_BATCH_SECTION = """## The game on {name}, by batch size

The time per guess at each batch size.
"""


async def main() -> None:
    """Run the scaling benchmarks and print their tables. Write them to growth.md unless --no-write is given."""
    args = _parse_args()
    parts = []
    async for part in _sections(args.rounds, args.most):
        print(part, "\n", flush=True)
        parts.append(part.strip())
    if args.write:
        PAGE.write_text("\n\n".join(parts) + "\n", encoding="utf-8")


async def _sections(rounds: int, limit: int) -> AsyncIterator[str]:
    async with server() as url:
        environment = (
            f"{records.machine()}, {await server_name(url)} on a Unix socket, commit {records.commit()}"
        )
        yield HEAD.format(rounds=rounds, machine=f"Measured on {environment}.")
        yield QUEUE_DEPTH_SECTION.format(jobs=queue.JOBS_PER_ROUND)
        yield format_depth_table(
            "by stored jobs", await queue.measure_depths(url, _sizes_up_to(limit, queue.DEPTHS), rounds)
        )
        yield QUEUE_BATCH_SECTION
        yield format_batch_table(await queue.measure_batch_sizes(url, queue.BATCH_SIZES, rounds))
    with contextlib.ExitStack() as stack:
        sizes = _sizes_up_to(limit, game.DATABASE_SIZES)
        urls_by_size = {size: stack.enter_context(databases()) for size in sizes}
        for name in urls_by_size[sizes[0]]:
            yield DATABASE_SIZE_SECTION.format(
                name=name, batch=game.DEFAULT_BATCH_SIZE, ended=game.GAMES_ENDED_PER_ROUND
            )
            urls = {size: urls_by_kind[name] for size, urls_by_kind in urls_by_size.items()}
            yield format_depth_table("by stored guesses", await game.measure_database_sizes(urls, rounds))
    with databases() as empty_urls:
        for name, url in empty_urls.items():
            yield GUESS_BATCH_SECTION.format(name=name)
            yield format_batch_table(await game.measure_batch_sizes(url, game.BATCH_SIZES, rounds))


def _sizes_up_to(limit: int, sizes: Sequence[int]) -> list[int]:
    """Return the sizes that do not exceed ``limit``. The smallest size is always included."""
    return [size for size in sizes if size <= max(limit, min(sizes))]


def _parse_args() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.growth", description=__doc__)
    parser.add_argument("--rounds", type=int, default=7, help="repetitions of each step")
    parser.add_argument(
        "--most", type=int, default=1_000_000, help="the maximum number of stored jobs or guesses"
    )
    parser.add_argument("--no-write", dest="write", action="store_false", help="only print the results")
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(runtime.run(main))
