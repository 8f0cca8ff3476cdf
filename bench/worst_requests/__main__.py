"""Print the CPU time of each listener's most expensive request.

The client and the game run in this process too, and their time is included. The exit code is 1 if a request
costs more than the target, or fails with a server error.
"""

from __future__ import annotations

import argparse
import sys
import tempfile
import time
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

from bench.worst_requests.cases import Request, worst_case_variants
from bench.worst_requests.listeners import ordinary_requests, send_request
from codemojex.concurrency import runtime
from codemojex.testing.servers import Databases, queue_server
from codemojex.testing.setup import Servers, Setup, running_game

TARGET_MS = 20.0

_RERUN_THRESHOLD_MS = TARGET_MS / 2
_RUNS = 5


class Cost(NamedTuple):
    """The CPU time of one worst-case request, and its ratio to the time of a typical request to the same route."""

    ms: float
    ratio: float
    name: str


async def cpu_ms(request: Request) -> tuple[float, int]:
    """Return a request's CPU time and status. Repeat a slow request, because other tasks can inflate its time."""
    data, best_ms = request.encode(), float("inf")
    for _ in range(_RUNS):
        started_at = time.process_time()
        status = await send_request(request.port, data)
        best_ms = min(best_ms, (time.process_time() - started_at) * 1_000)
        if best_ms < _RERUN_THRESHOLD_MS:
            break
    return best_ms, status


async def measure(servers: Servers, listeners: list[str]) -> bool:
    """Print the results for these listeners, or for all, and return whether they meet the target."""
    costs: dict[str, list[Cost]] = defaultdict(list)
    failures: Counter[str] = Counter()
    setup = Setup(miniapp=True, settings={"log_level": "ERROR"})
    async with running_game(setup, servers) as game, ordinary_requests(game) as requests:
        known = sorted({request.listener for request in requests})
        if unknown := [name for name in listeners if name not in known]:
            print(f"A listener must be one of {known}, not {unknown[0]!r}.", file=sys.stderr)
            return False
        for request in requests:
            if listeners and request.listener not in listeners:
                continue
            ordinary_ms, _ = await cpu_ms(request)
            for part, variant in worst_case_variants(request):
                ms, status = await cpu_ms(variant)
                name = f"{request.method} {request.path[-40:]}: {part!a} ({status})"
                costs[request.listener].append(Cost(ms, ms / ordinary_ms, name))
                if status >= 500 and status != 503:
                    failures[f"{request.listener} {name}"] += 1
    for listener, listener_costs in costs.items():
        print(f"{listener}: {len(listener_costs):,} requests")
        for cost in sorted(listener_costs, reverse=True)[:3]:
            print(f"  {cost.ms:5.1f} ms, {cost.ratio:5.1f} times the ordinary request: {cost.name}")
    print(*(f"server error: {name}" for name in failures), sep="\n")
    return not failures and all(max(listener_costs).ms < TARGET_MS for listener_costs in costs.values())


def main() -> int:
    """Measure the listeners named on the command line, or all of them."""
    parser = argparse.ArgumentParser("python -m bench.worst_requests", description=__doc__)
    parser.add_argument("listeners", nargs="*", metavar="LISTENER", help="such as webhook (default: all)")
    listeners = parser.parse_args().listeners
    with (
        tempfile.TemporaryDirectory() as folder,
        queue_server() as redis_url,
        Databases("sqlite", Path(folder)).fresh() as database_url,
    ):
        servers = Servers(redis_url, "worst", database_url, Path(folder))
        return 0 if runtime.run(lambda: measure(servers, listeners)) else 1


if __name__ == "__main__":
    sys.exit(main())
