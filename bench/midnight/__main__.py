"""End a crowded daily and a month while others play: `python -m bench.midnight`.

Half the players are in the daily, and 15% of those have not finished it. The local Telegram does not know them, so it
rejects their messages. The exit status is 1 if a limit is exceeded or a result is wrong.
"""

from __future__ import annotations

import argparse
import sys
import time
from functools import partial

from bench.crowd.subjects import LATENCY_MS
from bench.databases import POSTGRES, SQLITE, empty_database
from bench.midnight import night
from bench.midnight.night import Outcome, Plan
from codemojex.concurrency import runtime

_DATABASES = {"sqlite": (SQLITE, 100_000), "postgres": (POSTGRES, 1_000_000)}
MAX_P99_RATIO, MAX_TRANSACTION_MS, MAX_MEMORY_MIB = 2.0, 250.0, 256.0


def table_rows(outcome: Outcome) -> list[tuple[str, str, str, bool]]:
    """Return each measure's name, value and limit, and whether it is within the limit."""
    before, during = outcome.latencies()
    if before is None or during is None:
        raise SystemExit("No guess was answered before midnight, or none after it. Raise --lead.")
    ratio, longest_ms = during.p99 / before.p99, outcome.longest.seconds * 1_000
    return [
        *(
            (
                f"Live guesses {name}",
                f"{len(waits):,}; median {each.p50:,.0f} ms, p99 {each.p99:,.0f} ms",
                "",
                True,
            )
            for name, waits, each in (("before", outcome.before, before), ("during", outcome.during, during))
        ),
        ("Their p99, during ÷ before", f"{ratio:.2f}", f"{MAX_P99_RATIO:g}", ratio <= MAX_P99_RATIO),
        (
            "Longest transaction",
            f"{longest_ms:,.0f} ms ({outcome.longest.name})",
            f"{MAX_TRANSACTION_MS:g} ms",
            longest_ms <= MAX_TRANSACTION_MS,
        ),
        *(
            (f"Peak memory, {role}", f"{mib:,.0f} MiB", f"{MAX_MEMORY_MIB:g} MiB", mib <= MAX_MEMORY_MIB)
            for role, mib in outcome.peak_mib.items()
        ),
        (f"Time to record {outcome.daily_players:,} results", f"{outcome.ending_s:,.0f} s", "", True),
        ("Faults and audit violations", "; ".join(outcome.faults) or "none", "none", not outcome.faults),
    ]


def main() -> None:
    """Run the benchmark, and print its table."""
    parser = argparse.ArgumentParser("python -m bench.midnight", description=__doc__)
    parser.add_argument("--database", choices=_DATABASES, default="sqlite")
    parser.add_argument("--players", type=int, help="default: 100,000 on SQLite, 1,000,000 on PostgreSQL")
    parser.add_argument("--kill", action="store_true", help="kill and restart the processes halfway")
    parser.add_argument(
        "--workers", type=int, default=0, help="worker processes; default: one process does all"
    )
    parser.add_argument("--games", type=int, default=0, help="finished solo games per player")
    parser.add_argument("--rate", type=float, default=50.0, help="live guesses per second")
    parser.add_argument("--lead", type=float, default=45.0, help="seconds from the start until midnight")
    parser.add_argument("--latency-ms", type=float, default=LATENCY_MS, help="the round trip to Telegram")
    args, started_at = parser.parse_args(), time.monotonic()
    kind, default_players = _DATABASES[args.database]
    plan = Plan(
        args.players or default_players,
        args.rate,
        args.lead,
        args.kill,
        args.workers,
        args.games,
        args.latency_ms,
    )

    def say(stage: str) -> None:
        print(f"{time.monotonic() - started_at:5.0f} s  {stage}", file=sys.stderr, flush=True)

    with empty_database(kind) as url:
        outcome = runtime.run(partial(night.run, url, plan, say))
    say("done")
    rows = table_rows(outcome)
    print(
        f"| {kind}, {plan.players:,} players{', killed halfway' * plan.kill} | Result | Limit |\n|---|---|---|"
    )
    for name, value, limit, is_within_limit in rows:
        print(f"| {name} | {value} | {limit}{'' if is_within_limit else ', exceeded'} |")
    sys.exit(0 if all(row[-1] for row in rows) else 1)


if __name__ == "__main__":
    main()
