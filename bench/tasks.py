"""Measure emq's tasks beside the fastest peers and an earlier commit, and print the results."""

from __future__ import annotations

import argparse
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

import emq
from bench import records
from bench.distant import measuring as distant
from bench.distant.releases import export
from bench.page import tasks as page
from bench.peers.driver import DriverError
from bench.peers.installing import install, interpreter
from bench.peers.measuring import JOBS, WARM_UP_JOBS, start_lineup
from bench.peers.roster import EMQ, PEERS
from bench.records import Raw
from bench.rig import server_name, tcp_server
from codemojex.concurrency import runtime
from tests.support.servers import Kind

_BULK_PEERS = [peer for peer in PEERS if peer.name in page.BULK_PEERS]
_HOSTED_PEERS = [peer for peer in distant.PEERS if peer.name in page.HOSTED_PEERS]


def main() -> int:
    """Measure, and print the report. Return 1 if a contender is missing."""
    parser = argparse.ArgumentParser("python -m bench.tasks", description=__doc__)
    parser.add_argument("release", metavar="COMMIT", help="the commit to compare with, 0.5.0 or later")
    parser.add_argument("--rounds", type=int, default=5, help="runs of each contender; twice as many in bulk")
    parser.add_argument("--only", choices=("bulk", "hosted"), help="measure one part")
    parser.add_argument("--smoke", action="store_true", help="run briefly")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error(f"--rounds must be at least 1, not {options.rounds}")
    plan = distant.SMOKE if options.smoke else distant.Plan(rounds=options.rounds)
    jobs, commit, parts = WARM_UP_JOBS if options.smoke else JOBS, records.commit(), {}
    with tempfile.TemporaryDirectory(prefix="emq-tasks-") as folder:
        if (source := export(options.release, Path(folder, "release"))) is None:
            parser.error(f"COMMIT must be a commit of this repository, not {options.release}")
        if options.only != "hosted":
            parts["bulk"] = runtime.run(lambda: _bulk(source, jobs, 2 * plan.rounds))
        if options.only != "bulk":
            parts["hosted"] = runtime.run(lambda: _hosted(source, plan))
    print(page.render(parts, options.release, f"commit {commit} on {records.machine()}"))
    return int(any(part["absent"] for part in parts.values()))


async def _bulk(source: Path, jobs: int, rounds: int) -> Raw:
    """Return the runs in the same form as `distant.compare`."""
    release = replace(install(EMQ), env={"PYTHONPATH": str(source)})
    runs: dict[str, list[Raw]] = {}
    with tcp_server(Kind.VALKEY, native=True) as url:
        async with emq.connect(url) as conn, start_lineup(conn, _BULK_PEERS, release) as lineup:
            for operation in ("enqueue", "enqueue_cpu", "drain"):
                for one in await lineup.compare(operation, jobs, rounds):
                    if isinstance(one.error, DriverError):
                        lineup.absent[one.name] = str(one.error)
                    elif one.error is None:
                        own_runs = runs.setdefault(one.name, [{} for _ in range(rounds)])
                        for run, time_s in zip(own_runs, one.times_s, strict=True):
                            rate = one.jobs / time_s
                            run[operation] = 1e6 / rate if operation == "enqueue_cpu" else rate
        setup = {"server": await server_name(url), "python": interpreter().version}
    return {"rounds": rounds, "absent": lineup.absent, "runs": runs} | setup


async def _hosted(source: Path, plan: distant.Plan) -> Raw:
    contenders = list(_HOSTED_PEERS)
    for one in (distant.APP, distant.DJANGO):
        contenders += [
            one,
            replace(one, key=f"{one.key}-release", name=page.of_release(one.name), source=source),
        ]
    return await distant.compare(replace(plan, contenders=contenders))


if __name__ == "__main__":
    sys.exit(main())
