"""Play the scenario at two sizes on each database, and print the steps whose reads grow the most."""

from __future__ import annotations

import argparse
import asyncio
import sys

from bench.databases import POSTGRES, SQLITE, empty_database
from codemojex.play.views import leaderboards, points
from codemojex.store import revision
from codemojex.testing.servers import postgres_database, queue_server
from tests.growth import planners
from tests.growth.comparison import EXEMPTIONS, MAX_RATIO, compare, describe_growing
from tests.growth.system import Run, measure
from tests.support.postgres import postgres_server

_DATABASES = {
    "sqlite": (SQLITE, None),
    "sqlite-analyzed": (SQLITE, planners.analyze),
    "sqlite-reindexed": (SQLITE, planners.reverse_sqlite_indexes),
    "postgresql": (POSTGRES, None),
    "postgresql-inflated": (POSTGRES, planners.inflate_postgres_statistics),
}


def main() -> int:
    """Return 1 if a statement exceeds the limit or the scenario misses something."""
    parser = argparse.ArgumentParser(prog="python -m tests.growth", description=__doc__)
    parser.add_argument("--players", type=int, default=10_000, help="the smaller size (default: %(default)s)")
    parser.add_argument(
        "--database", choices=_DATABASES, action="append", help="default: sqlite and postgresql"
    )
    parser.add_argument("--rows", type=int, default=10, help="the steps to print (default: %(default)s)")
    parser.add_argument("--sql", action="store_true", help="also print the growing statements")
    parser.add_argument(
        "--max-rank", type=int, default=1_000, help="count ranks up to this (default: %(default)s)"
    )
    args = parser.parse_args()
    production_max_rank = leaderboards.MAX_RANK
    leaderboards.MAX_RANK = points.MAX_RANK = args.max_rank
    sizes, has_failed = (args.players, 10 * args.players), False
    with queue_server() as queue_url:
        for name in args.database or ["sqlite", "postgresql"]:
            small, large = (_measure(*_DATABASES[name], queue_url, size) for size in sizes)
            steps = compare(small.meter, large.meter, large.kind)
            unit = "virtual machine steps" if large.kind == SQLITE else "rows"
            over_limit = sum(step.ratio > MAX_RATIO for step in steps)
            print(
                f"\n{name}, in {unit}: {over_limit} of {len(steps)} steps grow more than {MAX_RATIO} times\n"
            )
            print(f"| Step | {sizes[0]:,} players | {sizes[1]:,} players | Ratio |\n|---|--:|--:|--:|")
            for step in steps[: args.rows]:
                print(f"| {step.name} | {step.small:,} | {step.large:,} | {step.ratio:.2f} |")
            problems = [*describe_growing(steps), *large.missed]
            print("", *problems, sep="\n", flush=True)
            if args.sql:
                print(
                    *{f"-- {each.caller}\n{each.sql}" for step in steps for each in step.growing}, sep="\n\n"
                )
            has_failed = has_failed or bool(problems or over_limit)
    print(*(f"Not compared: {reason}." for reason in EXEMPTIONS.values()), sep="\n")
    print(f"Ranks were counted up to {args.max_rank:,}; in production, up to {production_max_rank:,}.")
    return int(has_failed)


def _measure(kind: str, prepare: planners.Preparation | None, queue_url: str, players: int) -> Run:
    with empty_database(kind) if kind == SQLITE else postgres_database(postgres_server()) as url:
        revision.upgrade(url)
        return asyncio.run(measure(url, queue_url, players, prepare))


if __name__ == "__main__":
    sys.exit(main())
