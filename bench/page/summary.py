"""Render the first tables of bench/README.md, which have the headline results. No other section repeats them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from bench.game import CAPACITY_SHARE
from bench.page.markdown import blocks, format_rate, medians, table
from bench.page.ratio import Ratio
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
    """One row of the summary: a run below capacity.

    Attributes:
        capacity: the guesses answered per second under overload.
    """

    label: str
    capacity: float
    options: Raw
    report: Raw


@dataclass(frozen=True, slots=True)
class Standing:
    """One row of the summary's comparison of emq with its peers.

    Attributes:
        among: which kind of peers it is compared with.
        ours: emq's results in each round, by measure.
        peers: the same results for each peer, by name.
    """

    label: str
    among: str
    ours: Sequence[Raw]
    peers: Mapping[str, Sequence[Raw]]

    def against_best(self, measure: str) -> tuple[Ratio, str]:
        """Return emq's ratio to the peer with the best median, and that peer's name."""
        results = medians(self.peers)
        peer = _MEASURES[measure][1](results, key=lambda name: results[name][measure])
        return Ratio.of(measure, self.ours, self.peers[peer]), peer

    def loses(self, measure: str) -> bool:
        """Return whether that peer was better than emq in every round."""
        ratio, _ = self.against_best(measure)
        return ratio.high < 1 if _MEASURES[measure][1] is max else ratio.low > 1


def section(headlines: Sequence[Headline], standings: Sequence[Standing]) -> str:
    """Render the summary, or an empty string if it has no rows."""
    tables = blocks(_headlines(headlines), _standings(standings))
    return tables and blocks("## Summary", tables)


def _headlines(headlines: Sequence[Headline]) -> str:
    rows = [
        [
            line.label,
            format_rate(line.capacity),
            *(f"{line.options[name]:,}" for name in ("players", "rate")),
            format_rate(line.report["rate_in_window"]),
            *(f"{line.report['latencies']['answer'][name]:,.0f}" for name in ("p50", "p99")),
        ]
        for line in headlines
    ]
    if not rows:
        return ""
    return blocks(
        "The game runs with its production defaults. Its **capacity** is the rate of guesses that it answers when "
        f"offered more than it can handle.\nThe other columns come from the next run, at {CAPACITY_SHARE:.0%} of that "
        "capacity. Latency in chats includes the delay to Telegram; the Mini App's players are on loopback.",
        table(("", "Capacity/s", "Players", "Offered/s", "Answered/s", "p50, ms", "p99, ms"), rows),
    )


def _standings(standings: Sequence[Standing]) -> str:
    rows = [
        [standing.label, standing.among, *(_ratio(standing, measure) for measure in _MEASURES)]
        for standing in standings
        if standing.peers
    ]
    if not rows:
        return ""
    return blocks(
        "Each cell below divides emq's result by that of the best peer in its column, and gives the "
        "[median and the range](#method) of the rounds. **Bold** marks where emq loses.",
        table(("emq", "Peers", *(column for column, _ in _MEASURES.values())), rows, labels=2),
    )


def _ratio(standing: Standing, measure: str) -> str:
    if measure not in standing.ours[0]:
        return ""
    ratio, peer = standing.against_best(measure)
    text = ratio.describe(peer)
    return f"**{text}**" if standing.loses(measure) else text
