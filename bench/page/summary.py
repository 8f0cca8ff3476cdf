"""Render the first table of bench/README.md, which has the headline results. No other section repeats them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from bench.page.markdown import blocks, format_rate, table
from bench.records import Raw

LINK = "[summary](#summary)"
"""What another table shows in place of a result that is in this one."""


@dataclass(frozen=True, slots=True)
class Headline:
    """One row of the summary.

    Attributes:
        rate: the guesses answered, or the jobs handled, per second.
        latency: the percentiles in milliseconds. A run at the peak rate has none, as they measure only its backlog.
    """

    label: str
    rate: float
    latency: Raw | None = None
    comparison: str = ""


def section(headlines: Sequence[Headline]) -> str:
    """Render the summary, or an empty string if there are no headlines."""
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
    return blocks("## Summary", table(columns, rows)) if rows else ""
