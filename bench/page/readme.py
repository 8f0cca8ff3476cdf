"""Render the lines of the two front pages that quote the benchmarks."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from statistics import median

from bench.baseline.bots import AIOGRAM, OURS
from bench.crowd.subjects import CURRENT, FAR
from bench.databases import SQLITE
from bench.page import crowd, distant, everyday, queues
from bench.page.markdown import format_rate
from bench.page.ratio import Ratio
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
_EVERYDAY_ROWS = {"Loopback: blocking enqueues/s": "enqueue", "Loopback: empty `def` tasks/s": "drain"}


def read_front_pages(root: Path) -> str:
    """Return the text of both front pages."""
    return "".join((root / page).read_text("utf-8") for page in FRONT_PAGES)


def outdated_lines(readme: str, records: Mapping[str, Record]) -> list[str]:
    """Return the lines that follow from these results, but that ``readme`` lacks."""
    tables = (
        (distant.standings(records["distant"].data)[0], _HOSTED_ROWS),
        (queues.standings(records["queues"].data)[1], _BULK_ROWS),
        (everyday.standings(records["everyday"].data)[0], _EVERYDAY_ROWS),
    )
    lines = [
        *_tapping(records["crowd"].data["capacity"][CURRENT]),
        *_typing(records["baseline"].data),
        *(_row(label, standing, measure) for standing, rows in tables for label, measure in rows.items()),
    ]
    return [line for line in lines if line not in readme]


def _tapping(runs_by_database: Raw) -> list[str]:
    phrases = {SQLITE: "serves about {} tapping players at once on SQLite", FAR: f"and about {{}} with {FAR}"}
    return [
        phrases[database].format(crowd.people_at_once(runs)) for database, runs in runs_by_database.items()
    ]


def _typing(baseline: Raw) -> list[str]:
    peak, quiet_cpu = (
        Ratio.of(measure, baseline[part][OURS], baseline[part][AIOGRAM])
        for part, measure in (("polling", "rate"), ("quiet", "cpu_ms_per_guess"))
    )
    rate = median(run["rate"] for run in baseline["polling"][OURS])
    return [
        f"answers about {round(rate, -1):,.0f} typed guesses a second",
        f"That is {_headline(peak, 'the rate of an aiogram bot')}",
        f"Under a light load, its CPU time is {_headline(quiet_cpu, 'that of the aiogram bot')}",
    ]


def _row(label: str, standing: Standing, measure: str) -> str:
    value = median(run[measure] for run in standing.ours)
    ours = f"{value:.1f}" if measure == "pickup_ms" else format_rate(value)
    verdict = _headline(*standing.against_best(measure))
    return f"| {label} | {ours} | {f'**{verdict}**' if standing.loses(measure) else verdict} |"


def _headline(ratio: Ratio, other: str) -> str:
    return f"a tie with {other}" if ratio.is_tie else f"{ratio.median:.2f}× {other}"
