"""Render the lines of the two front pages that quote the benchmarks."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from bench.baseline.bots import AIOGRAM, OURS
from bench.crowd.subjects import CURRENT, FAR
from bench.databases import SQLITE
from bench.page import crowd, distant, queues
from bench.page.markdown import format_rate
from bench.page.summary import Standing
from bench.records import Raw, Record

FRONT_PAGES = ("README.md", "docs/emq/README.md")
"""The first quotes the game's figures, and the second the queue's."""

_HOSTED_ROWS = {
    "Hosted: empty `def` tasks/s": "drain",
    "Hosted: tasks that wait 10 ms and enqueue another, per second": "busy",
    "Hosted: blocking enqueues/s": "enqueue",
    "Hosted: idle pickup, ms": "pickup_ms",
}
_BULK_ROWS = {"Loopback: bulk enqueue, tasks/s": "enqueue", "Loopback: empty `async def` tasks/s": "drain"}


def read_front_pages(root: Path) -> str:
    """Return the text of both front pages."""
    return "".join((root / page).read_text("utf-8") for page in FRONT_PAGES)


def outdated_lines(readme: str, records: Mapping[str, Record]) -> list[str]:
    """Return the lines that follow from these results, but that ``readme`` lacks."""
    hosted_app, typed_tasks = (
        distant.standings(records["distant"].data)[0],
        queues.standings(records["queues"].data)[1],
    )
    lines = [
        *_tapping(records["crowd"].data["capacity"][CURRENT]),
        _long_rush(records["crowd"].data["long"][CURRENT]),
        *_game(records["load"].data, records["baseline"].data),
        *(_row(label, hosted_app, measure) for label, measure in _HOSTED_ROWS.items()),
        *(_row(label, typed_tasks, measure) for label, measure in _BULK_ROWS.items()),
    ]
    return [line for line in lines if line not in readme]


def _tapping(runs_by_database: Raw) -> list[str]:
    phrases = {SQLITE: "serves about {} tapping players at once on SQLite", FAR: f"and about {{}} with {FAR}"}
    return [
        phrases[database].format(crowd.people_at_once(runs)) for database, runs in runs_by_database.items()
    ]


def _long_rush(runs_by_database: Raw) -> str:
    phrases = {SQLITE: "it served {:g} newcomers a second on SQLite", FAR: f", and {{:g}} with {FAR}"}
    return "".join(
        phrases[database].format(runs[0]["rate"]) for database, runs in runs_by_database.items() if runs
    )


def _game(load: Raw, baseline: Raw) -> list[str]:
    overload, run = load["overload"][0], load["runs"][0]
    peak, quiet_cpu = (
        baseline[part][OURS][measure] / baseline[part][AIOGRAM][measure]
        for part, measure in (("polling", "rate"), ("quiet", "cpu_ms_per_guess"))
    )
    return [
        f"with production defaults, {run['database']} and a simulated Telegram {run['options']['latency-ms']} ms away, "
        f"an overloaded bot answers about {round(overload['report']['rate_in_window'], -1):,.0f} "
        "typed guesses a second.",
        f"At half of that rate, the median answer takes {run['report']['latencies']['answer']['p50']:,.0f} ms. "
        f"The bot's peak rate is {peak:.1f} times that of an aiogram bot that stores nothing, "
        f"but under a light load it uses {quiet_cpu:.1f} times as much CPU.",
    ]


def _row(label: str, standing: Standing, measure: str) -> str:
    best, _ = standing.best_peer(measure)
    ours, theirs = (
        f"{value:.1f}" if measure == "pickup_ms" else format_rate(value)
        for value in (standing.ours[measure], best)
    )
    return f"| {label} | {f'**{ours}**' if standing.loses(measure) else ours} | {theirs} |"
