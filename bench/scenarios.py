"""Measure a bot-wide rate limit and a broadcast. Each run is one `codemojex swarm --json`, on a new SQLite file."""

from __future__ import annotations

import json
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from bench.checks import RunFailed
from bench.crowd.subjects import LATENCY_MS
from bench.databases import SQLITE, empty_database
from bench.records import ROOT, Raw

GLOBAL_LIMIT = 30


@dataclass(frozen=True, slots=True)
class Plan:
    """The size of each run.

    Attributes:
        capped_s: the length of a run under a bot-wide limit. It must span several backoffs to show their cost.
    """

    capped_s: int = 60
    broadcast_s: int = 25
    settle_s: int = 10
    tappers: int = 200
    audience: int = 800


SMOKE = Plan(capped_s=8, broadcast_s=8, settle_s=2, tappers=10, audience=10)


def measure(plan: Plan) -> Raw:
    """Run a bot-wide rate limit with one sender and with three, and players who tap during a broadcast."""
    common = {"limits": True, "latency-ms": LATENCY_MS, "daily": 0, "groups": 0, "settle": plan.settle_s}
    capped = {
        "seconds": plan.capped_s,
        "global-limit": GLOBAL_LIMIT,
        "rate": 2 * GLOBAL_LIMIT,
        "players": 100,
    }
    tapping = {"seconds": plan.broadcast_s, "taps": True, "players": plan.tappers, "broadcast": plan.audience}
    with ThreadPoolExecutor() as pool:  # these two use little CPU, so they run concurrently
        capped_runs = list(pool.map(_swarm, (common | capped, common | capped | {"notifiers": 3})))
    return {"runs": [*capped_runs, _swarm(common | tapping)]}


def _swarm(options: Raw) -> Raw:
    """Run a swarm with these command-line options, and return the options, the database kind and the report.

    Raises:
        RunFailed: the swarm could not run. A run that loses guesses or fails its audit still has a report.
    """
    flags = [f"--{name}" if value is True else f"--{name}={value}" for name, value in options.items()]
    print(f"  codemojex swarm {' '.join(flags)}", flush=True)
    with empty_database(SQLITE) as url:
        command = [sys.executable, "-m", "codemojex", "swarm", "--json", f"--database={url}", *flags]
        result = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    if not result.stdout.strip():
        raise RunFailed(result.stderr.strip() or f"the swarm exited with {result.returncode}")
    report = json.loads(result.stdout)
    if "sent" not in report:
        raise RunFailed(result.stdout.strip())
    if report["latencies"]["answer"] is None:
        raise RunFailed("no guess was answered")
    print(
        f"    {report['rate_in_window']}/s, p99 {report['latencies']['answer']['p99']} ms, {report['lost']} lost",
        *report["broken"],
        flush=True,
    )
    return {"options": options, "database": SQLITE, "report": report}
