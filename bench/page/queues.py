"""Render the section of bench/README.md that compares emq with other job queues."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from statistics import median

from bench.page.markdown import blocks, format_rate, not_measured_note, table
from bench.peers.measuring import BASELINE, NATIVE_FIRST, NATIVE_LATER, RAW, SCRIPT, TASKS
from bench.peers.roster import PEERS
from bench.records import Raw

_TITLE = "## emq compared with other job queues"
_REPORT = (
    "The [full report](results/peers.md) has the spread between runs, batch handlers, flows, and each "
    "library's settings and guarantees."
)
_TASK_FRAMEWORKS = frozenset({TASKS, *(peer.name for peer in PEERS if peer.tasks)})


def section(data: Raw | None) -> str:
    """Render this section from the "queues" benchmark's results."""
    if data is None:
        return blocks(_TITLE, not_measured_note("This", "queues"), _REPORT)
    results = {
        operation: {name: runs for name, runs in runs_by_library.items() if "times_s" in runs}
        for operation, runs_by_library in data["operations"].items()
    }
    enqueue_rates, drain_rates = (
        {name: runs["jobs"] / median(runs["times_s"]) for name, runs in results[operation].items()}
        for operation in ("enqueue", "drain")
    )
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
        _TITLE,
        f"One process enqueues jobs of {data['payload_bytes']} bytes, using the library's bulk call if it has one. "
        "One worker then drains them, with one handler call per job.\n"
        "The handler does nothing, so real handlers narrow the differences. Each result is the median of "
        f"{data['rounds']} runs "
        f"with {data['setup']}, without persistence.",
        table(columns, rows, labels=2),
        _ratios(names, enqueue_rates, drain_rates),
        "**Bytes left** is server memory still in use after the drain. emq keeps a marker for each "
        "completed job for `remember_ms`, "
        "so that a repeated enqueue is recognized as a duplicate.\n"
        "Budget for that many bytes times the jobs completed in that period.",
        _leases(data["leases"], extend_ms),
        *_absence_notes(data),
        _REPORT,
    )


def _ratios(
    names: Sequence[str], enqueue_rates: Mapping[str, float], drain_rates: Mapping[str, float]
) -> str:
    peers = [name for name in names if name not in (BASELINE, RAW, TASKS)]
    frameworks = [name for name in peers if name in _TASK_FRAMEWORKS]

    def speedup(emq_variant: str, others: Sequence[str], rates: Mapping[str, float]) -> str:
        fastest_peer = max(others, key=rates.__getitem__)
        return f"{rates[emq_variant] / rates[fastest_peer]:.2f}× as fast as {fastest_peer}"

    lines = []
    if RAW in names and peers:
        lines.append(
            f"- Against the fastest peer of any kind, emq with raw payloads "
            f"enqueues {speedup(RAW, peers, enqueue_rates)} "
            f"and drains {speedup(RAW, peers, drain_rates)}."
        )
    if TASKS in names and frameworks:
        lines.append(
            "- Task frameworks also encode arguments and dispatch by name. Against the fastest of them, "
            "emq's typed tasks "
            f"enqueue {speedup(TASKS, frameworks, enqueue_rates)} and drain {speedup(TASKS, frameworks, drain_rates)}."
        )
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
