"""Markdown helpers for the benchmark page."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from statistics import median

from bench.records import Raw


def blocks(*parts: str) -> str:
    """Join the non-empty parts as paragraphs."""
    return "\n\n".join(part.strip() for part in parts if part)


def table(columns: Sequence[str], rows: Iterable[Sequence[str]], labels: int = 1) -> str:
    """Return a table whose first ``labels`` columns are text and whose other columns are right-aligned numbers."""
    rule = ["---"] * labels + ["---:"] * (len(columns) - labels)
    return "\n".join(f"| {' | '.join(row)} |" for row in (columns, rule, *rows))


def medians(runs: Mapping[str, Sequence[Raw]]) -> dict[str, dict[str, float]]:
    """Return the median of each measure, for each contender's list of runs."""
    return {
        name: {measure: median(run[measure] for run in own_runs) for measure in own_runs[0]}
        for name, own_runs in runs.items()
    }


def format_rate(rate: float) -> str:
    """Format a rate to three significant digits."""
    return f"{float(f'{rate:.3g}'):,.0f}"
