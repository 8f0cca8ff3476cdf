"""Render the results of the crowd benchmark."""

from __future__ import annotations

from bench.records import Raw


def report(results: Raw, commit: str | None, source: str) -> str:
    """Return the Markdown of bench/results/crowd.md."""
    return f"Measured at {source}."
