"""Render the part of bench/README.md that compares emq with other job queues in bulk and async code."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from statistics import median

from bench.page.markdown import blocks, format_rate, table
from bench.page.summary import Standing
from bench.peers.measuring import BASELINE, BATCH, NATIVE_FIRST, NATIVE_LATER, RAW, SCRIPT, TASKS
from bench.peers.roster import PEERS
from bench.records import Raw

TITLE = "## emq compared with other job queues"
_PATH = "[Bulk and async](#bulk-enqueue-and-async-handlers)"
_REPORT = "The [appendix](results/peers.md) has flows, and each library's settings and guarantees."
TASK_CALLS = (
    "Typed tasks use the calls that the manual teaches: `task.prepare`, the blocking `app.enqueue_many`, and a worker "
    "for `emq.tasks(app)`."
)
_TASK_FRAMEWORKS = frozenset({TASKS, *(peer.name for peer in PEERS if peer.tasks)})


def standings(data: Raw) -> list[Standing]:
    """Compare raw payloads with all peers, and typed tasks with the task frameworks."""
    enqueues, drains = _measured(data, "enqueue"), _measured(data, "drain")
    results = {
        name: [
            {"enqueue": enqueues[name]["jobs"] / enqueue_s, "drain": drains[name]["jobs"] / drain_s}
            for enqueue_s, drain_s in zip(enqueues[name]["times_s"], drains[name]["times_s"], strict=True)
        ]
        for name in enqueues.keys() & drains.keys()
    }
    peers = {peer.name: results[peer.name] for peer in PEERS if peer.name in results}
    frameworks = {name: rates for name, rates in peers.items() if name in _TASK_FRAMEWORKS}
    rows = ((RAW, "raw payloads", "all", peers), (TASKS, "typed tasks", "task frameworks", frameworks))
    return [
        Standing(f"{_PATH}: {label}", among, results[name], others)
        for name, label, among, others in rows
        if name in results
    ]


def section(data: Raw) -> str:
    """Render this section from the "queues" benchmark's results."""
    results = {operation: _measured(data, operation) for operation in ("enqueue", "drain", "extend")}
    enqueue_rates, drain_rates = _rates(data, "enqueue"), _rates(data, "drain")
    extend_ms = {name: 1_000 * median(runs["times_s"]) for name, runs in results["extend"].items()}
    names = sorted(
        enqueue_rates.keys() & drain_rates.keys(),
        key=lambda name: (name in _TASK_FRAMEWORKS, -drain_rates[name], name),
    )
    rows = [
        [
            name,
            "tasks" if name in _TASK_FRAMEWORKS else "payloads",
            format_rate(enqueue_rates[name]),
            format_rate(drain_rates[name]),
            f"{max(0, median(results['drain'][name]['bytes_left'])) / results['drain'][name]['jobs']:.0f}",
            f"{extend_ms[lease]:.1f}" if (lease := SCRIPT if name == RAW else name) in extend_ms else "",
        ]
        for name in names
    ]
    columns = ("", "Jobs are", "Enqueue, jobs/s", "Drain, jobs/s", "Bytes left per job", "Extend leases, ms")
    return blocks(
        TITLE,
        "### Bulk enqueue and async handlers",
        f"One process enqueues jobs of {data['payload_bytes']} bytes, using the library's bulk call if it has one. "
        "One worker then drains them, with one handler call per job, async where the library supports it.\n"
        "The handler does nothing, so real handlers narrow the differences. Each result is the median of "
        f"{data['rounds']} runs with {data['setup']}, without persistence.",
        table(columns, rows, labels=2),
        _notes(names, enqueue_rates, drain_rates),
        "**Bytes left** is server memory still in use after the drain. emq keeps a marker for each "
        "completed job for `remember_ms`, "
        "so that a repeated enqueue is recognized as a duplicate.\n"
        "Budget for that many bytes times the jobs completed in that period.",
        _leases(data["leases"], extend_ms),
        *_absence_notes(data),
        _REPORT,
    )


def _measured(data: Raw, operation: str) -> Raw:
    return {name: runs for name, runs in data["operations"][operation].items() if "times_s" in runs}


def _rates(data: Raw, operation: str) -> dict[str, float]:
    return {name: runs["jobs"] / median(runs["times_s"]) for name, runs in _measured(data, operation).items()}


def _notes(names: Sequence[str], enqueue_rates: Mapping[str, float], drain_rates: Mapping[str, float]) -> str:
    lines = ["- Task frameworks also encode arguments and dispatch by name.", f"- {TASK_CALLS}"]
    if BATCH in drain_rates:
        lines.append(f"- With a batch handler, emq drains {format_rate(drain_rates[BATCH])} jobs/s.")
    if RAW in names:
        lines.append(
            "- The baseline sends emq's own batched script calls, packed in advance, over a bare socket: "
            "enqueue calls for one column, "
            "claim and complete calls for the other.\n"
            "  It shows what the server can do when the client costs nothing. emq reaches "
            f"{enqueue_rates[RAW] / enqueue_rates[BASELINE]:.0%} "
            f"of it when enqueueing and {drain_rates[RAW] / drain_rates[BASELINE]:.0%} when draining.\n"
            "  A worker is timed from its first handler call to its last, which leaves out the first claim and the "
            "last completions.\n  A share near 100%, or just above it, therefore means that the server is the limit."
        )
    return "\n".join(lines)


def _leases(count: int, extend_ms: Mapping[str, float]) -> str:
    text = (
        f"**Extend leases** is the time to renew {count:,} leases with the library's own call, where it has one. "
        "pydocket does not check that the worker still owns the jobs."
    )
    if NATIVE_FIRST not in extend_ms or NATIVE_LATER not in extend_ms:
        return text
    return (
        f"{text}\nemq's row uses a Lua script. The optional [native module](../docs/contributing/emq/native.md) takes "
        f"{extend_ms[NATIVE_FIRST]:.1f} ms for the first extension, which writes to each job, and "
        f"{extend_ms[NATIVE_LATER]:.1f} ms after that."
    )


def _absence_notes(data: Raw) -> list[str]:
    reasons = dict(data["absent"])
    for runs_by_library in data["operations"].values():
        reasons |= {name: runs["error"] for name, runs in runs_by_library.items() if "error" in runs}
    return [f"**{name} is missing or incomplete:** {reason}" for name, reason in reasons.items()]
