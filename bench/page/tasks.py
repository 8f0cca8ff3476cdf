"""Render the report that compares emq's tasks with the fastest peers and with an earlier commit."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from statistics import median

from bench.distant.measuring import APP, DJANGO, ROUND_TRIP_MS
from bench.page.markdown import blocks, format_rate, table
from bench.page.queues import TASK_CALLS
from bench.page.ratio import Ratio
from bench.peers.measuring import LOW_LEVEL, RELEASE, TASKS
from bench.peers.roster import EMQ
from bench.records import Raw

BULK_PEERS, HOSTED_PEERS = ("ArdiQ", "BlitzQ"), ("dramatiq", "huey")

# Each ratio's label, emq's row, the measure, and the rows whose highest result divides emq's.
_RATIOS = (
    ("Bulk enqueue: client CPU time (lower is better)", TASKS, "enqueue_cpu", (LOW_LEVEL,)),
    ("Bulk enqueue: rate", TASKS, "enqueue", BULK_PEERS),
    ("Async drain: rate", TASKS, "drain", BULK_PEERS),
    ("Hosted, `emq.App`: enqueue rate", APP.name, "enqueue", HOSTED_PEERS),
    ("Hosted, `emq.App`: empty tasks", APP.name, "drain", HOSTED_PEERS),
    ("Hosted, `emq.App`: busy tasks", APP.name, "busy", HOSTED_PEERS),
    ("Hosted, Django: empty tasks", DJANGO.name, "drain", HOSTED_PEERS),
    ("Hosted, Django: busy tasks", DJANGO.name, "busy", HOSTED_PEERS),
)
_PARTS = {
    "bulk": (
        "## Bulk enqueue and async handlers",
        f"{TASK_CALLS}\nClient CPU time covers all threads, and includes preparing the calls.",
        {"enqueue": "Enqueue, jobs/s", "drain": "Drain, jobs/s", "enqueue_cpu": "Client CPU per enqueue, µs"},
    ),
    "hosted": (
        "## With a hosted server",
        f"The server is {ROUND_TRIP_MS} ms away, behind TLS. CPU time is that of the process that runs the tasks.",
        {
            "enqueue": "Enqueue, calls/s",
            "drain": "Empty tasks/s",
            "busy": "Busy tasks/s",
            "busy_cpu_ms": "CPU per busy task, ms",
            "pickup_ms": "Idle pickup, ms",
        },
    ),
}


def of_release(name: str) -> str:
    """Return the name of the earlier commit's row for one of emq's rows. A peer's name is unchanged."""
    return name.replace(EMQ.name, RELEASE)


def render(parts: Mapping[str, Raw], release: str, provenance: str) -> str:
    """Return the report for the parts that were measured, which are "bulk", "hosted" or both."""
    results = {name: runs for part in parts.values() for name, runs in part["runs"].items()}
    rows = [
        [
            label,
            _ratio(results, measure, ours, others),
            _ratio(results, measure, of_release(ours), [*map(of_release, others)]),
        ]
        for label, ours, measure, others in _RATIOS
        if ours in results
    ]
    text = blocks(
        "# emq's tasks compared with the fastest peers and an earlier release",
        f"Measured at {provenance}.\n"
        f'"{RELEASE}" is the emq of {release}, with the same interpreter and dependencies. All contenders take turns. '
        "bench/README.md describes the workloads.",
        table(("", "This version", "Release"), rows),
        *(_section(part, *_PARTS[name]) for name, part in parts.items()),
    )
    return f"{text}\n"


def _ratio(results: Raw, measure: str, ours: str, others: Sequence[str]) -> str:
    """Return an empty string if any result is missing, because the missing peer may be the best."""
    if any(name not in results or measure not in results[name][0] for name in (ours, *others)):
        return ""
    best = max(others, key=lambda name: median(run[measure] for run in results[name]))
    return Ratio.of(measure, results[ours], results[best]).describe(best)


def _section(part: Raw, title: str, text: str, columns: Mapping[str, str]) -> str:
    rows = [[name, *(_cell(runs, measure) for measure in columns)] for name, runs in part["runs"].items()]
    return blocks(
        title,
        f"{text}\nEach cell has the median and the range of {part['rounds']} runs "
        f"with Python {part['python']} and {part['server']}.",
        table(("", *columns.values()), rows),
        *(f"**{name} is missing:** {reason}" for name, reason in part["absent"].items()),
    )


def _cell(runs: Sequence[Raw], measure: str) -> str:
    if not (values := [run[measure] for run in runs if measure in run]):
        return ""
    middle, low, high = (
        format_rate(value) if value >= 100 else f"{value:.3g}"
        for value in (median(values), min(values), max(values))
    )
    return f"{middle} ({low} to {high})"
