"""A long run: ``python -m tests.faults.outbox --minutes 20 --database postgres --seed 1``.

The seed fixes the transactions and the order of each process's faults, but not how they interleave. The journal and
logs of a failed run are kept.
"""

from __future__ import annotations

import argparse
import shutil
import sys
import tempfile
from pathlib import Path

from tests.faults.outbox.crashes import PRODUCER_STEPS, WORKER_STEPS
from tests.faults.outbox.outages import DATABASE_OUTAGES, LOSSES, QUEUE_OUTAGES
from tests.faults.outbox.soak import soak

SHOWN = 20

ALL_FAULTS_MINUTES = 10
"""A run of this length fails if some kind of fault has not happened."""


def expected_totals(database: str) -> list[str]:
    outages = (*LOSSES, *QUEUE_OUTAGES, *(DATABASE_OUTAGES if database == "postgres" else ()))
    signals = ("SIGKILL", "SIGTERM", "SIGSTOP")
    return [
        *(f"kills: {step}" for step in PRODUCER_STEPS + WORKER_STEPS),
        *(f"signals: {name} to a {role}" for name in signals for role in ("producer", "worker")),
        *(f"outages: {kind}" for kind in outages),
        "lost jobs that were restored",
        "runs that the next loss must not repeat",
        "runs under a rate",
        "jobs committed: key with a ttl",
        "cancellations that must hold",
        "cron times that must run once",
    ]


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.faults.outbox", description=__doc__)
    parser.add_argument("--minutes", type=float, default=2, help="run transactions for this long")
    parser.add_argument("--database", choices=["postgres", "sqlite"], default="postgres")
    parser.add_argument("--seed", type=int, default=1)
    arguments = parser.parse_args()
    folder = Path(tempfile.mkdtemp(prefix="emq-"))
    print(f"Seed {arguments.seed} on {arguments.database}; the journal and logs are in {folder}", flush=True)
    report = soak(arguments.database, arguments.minutes * 60, arguments.seed, folder)
    print(f"\nTotals after {arguments.minutes:g} minutes:")
    for name, count in [*sorted(report.totals.items()), ("violations", len(report.violations))]:
        print(f"{count:>10,}  {name}")
    if missing := [name for name in expected_totals(arguments.database) if not report.totals[name]]:
        print("These never happened:", "; ".join(missing))
    if report.violations:
        print(*report.violations[:SHOWN], sep="\n")
        return 1
    shutil.rmtree(folder)
    return int(bool(missing) and arguments.minutes >= ALL_FAULTS_MINUTES)


if __name__ == "__main__":
    sys.exit(main())
