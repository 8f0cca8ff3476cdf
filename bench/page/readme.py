"""Compare the figures on the two front pages with the results of the benchmarks."""

from __future__ import annotations

import re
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
from bench.records import Record

FRONT_PAGES = ("README.md", "docs/emq/README.md")
"""The first quotes the game's figures, and the second the queue's."""

_PERFORMANCE_SECTION = re.compile(r"^## Performance$(.*?)(?=^## |\Z)", re.DOTALL | re.MULTILINE)
# A figure is a ratio, a tie, or a number of at least three digits. Smaller numbers describe the setup.
_FIGURE = re.compile(r"\d+\.\d+×|\btie(?=s?\b)|\d[\d,]+\d")

_HOSTED_ROWS = {
    "Hosted: empty `def` tasks/s": "drain",
    "Hosted: tasks that wait 10 ms and enqueue another, per second": "busy",
    "Hosted: blocking enqueues/s": "enqueue",
    "Hosted: idle pickup, ms": "pickup_ms",
}
_BULK_ROWS = {"Loopback: bulk enqueue, tasks/s": "enqueue", "Loopback: empty `async def` tasks/s": "drain"}
_EVERYDAY_ROWS = {"Loopback: blocking enqueues/s": "enqueue", "Loopback: empty `def` tasks/s": "drain"}


def outdated(root: Path, records: Mapping[str, Record]) -> list[str]:
    """Return what to write on the front pages under ``root``, so that they agree with these results."""
    game_page, queue_page = ((root / page).read_text("utf-8") for page in FRONT_PAGES)
    return [*outdated_figures(game_page, records), *outdated_rows(queue_page, records)]


def outdated_figures(page: str, records: Mapping[str, Record]) -> list[str]:
    """Return the game's figures, unless the page's section "Performance" has exactly those, in the same order."""
    figures = _game_figures(records)
    section = "".join(_PERFORMANCE_SECTION.findall(page))
    if _FIGURE.findall(section) == _FIGURE.findall(" ".join(figures.values())):
        return []
    return [f"{label}: {figure}" for label, figure in figures.items()]


def outdated_rows(page: str, records: Mapping[str, Record]) -> list[str]:
    """Return the rows of emq's table that follow from these results, but that the page lacks."""
    tables = (
        (distant.standings(records["distant"].data)[0], _HOSTED_ROWS),
        (queues.standings(records["queues"].data)[1], _BULK_ROWS),
        (everyday.standings(records["everyday"].data)[0], _EVERYDAY_ROWS),
    )
    rows = (
        _row(label, standing, measure) for standing, labels in tables for label, measure in labels.items()
    )
    return [row for row in rows if row not in page]


def _game_figures(records: Mapping[str, Record]) -> dict[str, str]:
    tapping, baseline = records["crowd"].data["capacity"], records["baseline"].data
    ours = {
        database: tapping[CURRENT][database] for database in (SQLITE, FAR) if database in tapping[CURRENT]
    }
    ratios = {
        f"Rate of taps with {database}": Ratio.of("guesses_per_s", runs, tapping[AIOGRAM][""])
        for database, runs in ours.items()
    }
    for label, part, measure in (
        ("Rate of typed guesses", "polling", "rate"),
        ("CPU time under a light load", "quiet", "cpu_ms_per_guess"),
    ):
        ratios[label] = Ratio.of(measure, baseline[part][OURS], baseline[part][AIOGRAM])
    people = {
        f"People tapping with {database}": crowd.people_at_once(runs) for database, runs in ours.items()
    }
    return people | {label: _headline(ratio, AIOGRAM) for label, ratio in ratios.items()}


def _row(label: str, standing: Standing, measure: str) -> str:
    value = median(run[measure] for run in standing.ours)
    ours = f"{value:.1f}" if measure == "pickup_ms" else format_rate(value)
    verdict = _headline(*standing.against_best(measure))
    return f"| {label} | {ours} | {f'**{verdict}**' if standing.loses(measure) else verdict} |"


def _headline(ratio: Ratio, other: str) -> str:
    return f"a tie with {other}" if ratio.is_tie else f"{ratio.median:.2f}× {other}"
