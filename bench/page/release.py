"""Render the section of bench/README.md that compares this version with an earlier release."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from statistics import median

from bench.page.markdown import blocks, format_failure_warning, table
from bench.page.ratio import Ratio
from bench.records import Raw

_TITLE = "## Compared with the previous release"


def section(data: Raw) -> str:
    """Render this section from the "release" benchmark's results."""
    peak_pairs = [pair for pair in data["pairs"] if pair["case"] == "peak"]
    steady_pairs: dict[str, list[Raw]] = {}
    for pair in data["pairs"]:
        if pair["case"] == "steady":
            steady_pairs.setdefault(pair["current"]["database"], []).append(pair)
    rows = [_row("Peak guesses/s, SQLite", peak_pairs, lambda report: report["rate_in_window"])]
    for database, pairs in steady_pairs.items():
        label = f"p99 at {pairs[0]['current']['options']['rate']} guesses/s, {database}, ms"
        rows.append(_row(label, pairs, lambda report: report["latencies"]["answer"]["p99"]))
    if peak_pairs[0]["current"]["report"]["memory"]:
        rows += [
            _row(
                "Bot memory at the peak, MiB", peak_pairs, lambda report: report["memory"][-1]["mib"]["bot"]
            ),
            _row(
                "Worker memory at the peak, MiB",
                peak_pairs,
                lambda report: report["memory"][-1]["mib"]["worker"],
            ),
        ]
    return blocks(
        _TITLE,
        "**Rate limits are off here, and Telegram answers instantly,** so this table shows the cost of "
        "the code, not what players get.\n"
        "The same simulated players drive both versions, in private chats, groups and the daily puzzle.\n"
        f"The versions alternate in {len(peak_pairs)} pairs "
        f"of {peak_pairs[0]['current']['options']['seconds']} s runs, "
        "and each ratio is computed within a pair.",
        table(["", data["release"], "Current", "Ratio"], rows),
        format_failure_warning(pair[version] for pair in data["pairs"] for version in ("release", "current")),
    )


def _row(label: str, pairs: Sequence[Raw], metric: Callable[[Raw], float]) -> list[str]:
    old, new = (
        [{label: metric(pair[version]["report"])} for pair in pairs] for version in ("release", "current")
    )
    values = (f"{median(run[label] for run in runs):,.0f}" for runs in (old, new))
    return [label, *values, Ratio.of(label, new, old).describe()]
