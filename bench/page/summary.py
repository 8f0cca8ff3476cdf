"""Render the first table of bench/README.md, which compares emq with its best peers."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from bench.page.markdown import blocks, medians, table
from bench.page.ratio import Ratio
from bench.records import Raw

# The column of each measure, and the function that picks the best result.
_MEASURES = {
    "enqueue": ("Enqueue rate", max),
    "drain": ("Drain rate", max),
    "busy": ("Busy tasks", max),
    "pickup_ms": ("Idle pickup time", min),
    "mib": ("Worker memory", min),
}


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


def section(standings: Sequence[Standing]) -> str:
    """Render the summary, or an empty string if it has no rows."""
    rows = [
        [standing.label, standing.among, *(_ratio(standing, measure) for measure in _MEASURES)]
        for standing in standings
        if standing.peers
    ]
    if not rows:
        return ""
    return blocks(
        "## Summary",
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
