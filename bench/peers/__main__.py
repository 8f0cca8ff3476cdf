"""Benchmark emq against every job queue that has a driver, and write bench/results/peers.md."""

from __future__ import annotations

import argparse
import shlex
import shutil
import sys

from bench.peers.comparing import ComparisonOptions, compare
from bench.peers.measuring import JOBS, WARM_UP_JOBS
from bench.peers.roster import PEERS
from bench.records import ROOT
from codemojex.concurrency import runtime
from tests.support.servers import Kind

REPORT = ROOT / "bench/results/peers.md"


async def main() -> None:
    """Install the peers, measure them, and print and write the results."""
    options = _options()
    peers = [peer for peer in PEERS if options.only is None or peer.pins in options.only]
    command = "make bench-peers" + (f' ARGS="{shlex.join(sys.argv[1:])}"' if sys.argv[1:] else "")
    comparison_options = ComparisonOptions(
        peers, options.jobs, options.rounds, options.server, options.leases, options.release
    )
    await compare(comparison_options, command, REPORT if options.write else None)


def _options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.peers", description=__doc__)
    names = [peer.pins for peer in PEERS]
    parser.add_argument("--rounds", type=int, default=5, help="runs of each contender")
    parser.add_argument("--jobs", type=int, default=JOBS, help="the most jobs in a run")
    parser.add_argument(
        "--only", nargs="*", choices=names, metavar="PEER", help=f"none, or any of {', '.join(names)}"
    )
    parser.add_argument(
        "--release",
        metavar="PYTHON",
        help="also measure the emq (with `App`) of this interpreter, which should be the same Python as PEERS_PYTHON",
    )
    parser.add_argument("--leases", action="store_true", help="measure only lease extension")
    parser.add_argument("--server", type=Kind, default=Kind.VALKEY, choices=[Kind.VALKEY, Kind.REDIS7])
    parser.add_argument("--no-write", dest="write", action="store_false", help="only print the results")
    options = parser.parse_args()
    if options.rounds < 1 or options.jobs < 1:
        parser.error("--rounds and --jobs must be at least 1")
    if options.release and not shutil.which(options.release):
        parser.error(f"--release must be a Python executable, not {options.release}")
    if options.jobs > WARM_UP_JOBS:
        options.jobs -= options.jobs % WARM_UP_JOBS
    return options


if __name__ == "__main__":
    sys.exit(runtime.run(main))
