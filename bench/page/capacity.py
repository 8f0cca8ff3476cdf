"""Render what the sections on chats and the Mini App share: their headlines, checks and overloaded runs."""

from __future__ import annotations

from collections.abc import Callable, Mapping

from bench import checks
from bench.page.markdown import table
from bench.page.summary import Headline
from bench.records import Raw


def headlines(label: str, data: Raw) -> list[Headline]:
    """Return the capacity on each database, with the run at a share of it."""
    return [
        Headline(
            f"{label}, {run['database']}",
            overload["report"]["rate_in_window"],
            run["options"],
            run["report"],
        )
        for overload, run in zip(data["overload"], data["runs"], strict=True)
    ]


def verdict(data: Raw) -> str:
    """Say whether a section's runs passed their checks."""
    if failures := checks.failures(data):
        return f"**Some runs failed their checks:** {'; '.join(failures)}."
    return "Every guess was answered, no request exceeded a per-chat limit, and every audit was clean."


def overload_table(data: Raw, counts: Mapping[str, Callable[[Raw], int]]) -> str:
    """Return the table of the overloaded runs. ``counts`` has the function that fills each further column."""
    rows = [
        [
            run["database"],
            *(f"{run['options'][name]:,}" for name in ("players", "rate")),
            *(f"{run['report']['latencies']['answer'][name]:,.0f}" for name in ("p50", "p99")),
            *(f"{count(run):,}" for count in counts.values()),
        ]
        for run in data["overload"]
    ]
    return table(("Database", "Players", "Offered/s", "p50, ms", "p99, ms", *counts), rows)
