"""Render the part of bench/README.md that measures batch tasks and the buffer."""

from __future__ import annotations

from statistics import median

from bench.batches.measuring import COSTS, EMQ, PEERS
from bench.databases import POSTGRES, SQLITE
from bench.page.markdown import blocks, format_rate, medians, table
from bench.page.ratio import Ratio
from bench.peers.installing import version
from bench.records import Raw

TITLE = "### Batch tasks and the buffer"

_RATES = {"enqueue": "Enqueue", "drain": "Drain", "stored": "End to end"}

_COST_LABELS = {
    "buffer": "`buffer.add`",
    "enqueue_many": "`enqueue_many`",
    "enqueue": "`enqueue`",
    "batch": "An empty `def` batch task",
    "task": "An empty `def` task",
}
_COMPARED_COSTS = (("buffer", "enqueue_many"), ("buffer", "enqueue"), ("batch", "task"))


def section(data: Raw) -> str:
    """Render this section from the "batches" benchmark's results."""
    missing = [f"**{name} is missing:** {reason}" for name, reason in data["absent"].items()]
    if not (runs := data["runs"]):
        return blocks(TITLE, *missing)
    return blocks(TITLE, _storing(data), *missing, _costs(runs[COSTS]) if COSTS in runs else "")


def _storing(data: Raw) -> str:
    runs, results = data["runs"], medians(data["runs"])
    rows = [
        [
            f"{one.name} {version(one.pins)}" if one in PEERS else one.name,
            database,
            one.settings,
            *(format_rate(results[one.on(database)][rate]) for rate in _RATES),
        ]
        for database in (SQLITE, POSTGRES)
        for one in (EMQ, *PEERS)
        if one.on(database) in results
    ]
    wrong = {name: sum(run.get("wrong", 0) for run in own_runs) for name, own_runs in runs.items()}
    problems = [f"**{name} lost or repeated {count:,} events.**" for name, count in wrong.items() if count]
    return blocks(
        f"One producer sends small events, each as a job. One worker process stores up to {data['batch_size']:,} of "
        f"them in each durable transaction, with the same function for every library. {data['server']} runs without "
        "persistence, and all servers are on loopback. "
        f"Each result is the median of {data['rounds']} runs with Python {data['python']}, in events a second.",
        table(("", "Database", "Settings", *_RATES.values()), rows, labels=3),
        "\n".join(filter(None, (_standing(runs, database) for database in (SQLITE, POSTGRES)))),
        "**Enqueue** runs without a worker, and **drain** without a producer. **End to end** has both, and lasts from "
        "the first enqueue until the last commit. Neither peer has a call that enqueues many jobs in one round trip.",
        *(problems or ["Each event was stored exactly once in every run."]),
    )


def _standing(runs: Raw, database: str) -> str:
    """Compare emq with the best peer for each rate."""
    peers = {peer.name: runs[peer.on(database)] for peer in PEERS if peer.on(database) in runs}
    if not peers or EMQ.on(database) not in runs:
        return ""
    parts = []
    for rate, label in _RATES.items():
        _, best = max((median(run[rate] for run in peer_runs), name) for name, peer_runs in peers.items())
        parts.append(f"{label.lower()} {Ratio.of(rate, runs[EMQ.on(database)], peers[best]).describe(best)}")
    return f"- With {database}: {'; '.join(parts)}."


def _costs(runs: list[Raw]) -> str:
    def of(cost: str) -> list[Raw]:
        return [{"us": run[cost]} for run in runs]

    rows = [
        [
            _COST_LABELS[ours],
            _COST_LABELS[other],
            *(f"{median(run[cost] for run in runs):.1f}" for cost in (ours, other)),
            Ratio.of("us", of(ours), of(other)).describe(),
        ]
        for ours, other in _COMPARED_COSTS
    ]
    return blocks(
        "emq's CPU time for each job covers all threads of the producer or the worker, but not the server. "
        "A producer's time includes preparing the calls.",
        table(("", "Compared with", "µs", "The other, µs", "Ratio"), rows, labels=2),
    )
