"""Render the first tables of bench/README.md, which have the headline results. No other section repeats them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from bench.page.markdown import blocks, format_rate, table
from bench.records import Raw

LINK = "[summary](#summary)"
"""What another table shows in place of a result that is in this one."""

# The column of each measure, and the function that picks the best result.
_MEASURES = {
    "enqueue": ("Enqueue rate", max),
    "drain": ("Drain rate", max),
    "busy": ("Busy tasks", max),
    "pickup_ms": ("Idle pickup time", min),
    "mib": ("Worker memory", min),
}


@dataclass(frozen=True, slots=True)
class Headline:
    """One row of the summary.

    Attributes:
        rate: the guesses answered per second.
        latency: the percentiles in milliseconds. A run at the peak rate has none, as they measure only its backlog.
    """

    label: str
    rate: float
    latency: Raw | None = None
    comparison: str = ""


@dataclass(frozen=True, slots=True)
class Standing:
    """One row of the summary's comparison of emq with its peers.

    Attributes:
        among: which kind of peers it is compared with.
        ours: emq's results, by measure.
        peers: the same results for each peer, by name.
    """

    label: str
    among: str
    ours: Mapping[str, float]
    peers: Mapping[str, Mapping[str, float]]


def section(headlines: Sequence[Headline], standings: Sequence[Standing]) -> str:
    """Render the summary, or an empty string if it has no rows."""
    tables = blocks(_headlines(headlines), _standings(standings))
    return tables and blocks("## Summary", tables)


def _headlines(headlines: Sequence[Headline]) -> str:
    rows = [
        [
            line.label,
            format_rate(line.rate),
            *(f"{line.latency[key]:,.0f}" if line.latency else "" for key in ("p50", "p99")),
            line.comparison,
        ]
        for line in headlines
    ]
    columns = ("", "Per second", "p50, ms", "p99, ms", "Compared with")
    return table(columns, rows) if rows else ""


def _standings(standings: Sequence[Standing]) -> str:
    rows = [
        [standing.label, standing.among, *(_ratio(standing, measure) for measure in _MEASURES)]
        for standing in standings
        if standing.peers
    ]
    if not rows:
        return ""
    return blocks(
        "Each cell below divides emq's result by that of the best peer in its column. **Bold** marks where emq loses.",
        table(("emq", "Peers", *(column for column, _ in _MEASURES.values())), rows, labels=2),
    )


def _ratio(standing: Standing, measure: str) -> str:
    if measure not in standing.ours:
        return ""
    pick_best = _MEASURES[measure][1]
    ours = standing.ours[measure]
    best, peer = pick_best((results[measure], name) for name, results in standing.peers.items())
    text = f"{ours / best:.2f}× {peer}"
    return text if pick_best(ours, best) == ours else f"**{text}**"
