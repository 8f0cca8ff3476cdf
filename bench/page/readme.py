"""Compare the figures on the two front pages with the results of the benchmarks."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import Path
from statistics import median

from bench.crowd.subjects import CURRENT, FAR, LATENCY_MS
from bench.crowd.visitors import THINK_S
from bench.databases import SQLITE
from bench.page import crowd, distant, everyday, queues, scenarios
from bench.page.markdown import format_rate
from bench.page.summary import Standing
from bench.records import Record
from codemojex.miniapp.push.limits import stream_capacity
from codemojex.net.open_files import FileShares

FRONT_PAGES = ("README.md", "docs/emq/README.md")
"""The first quotes the game's figures, and the second the queue's."""

_PERFORMANCE_SECTION = re.compile(r"^## Performance$(.*?)(?=^## |\Z)", re.DOTALL | re.MULTILINE)
_FIGURE = re.compile(r"\d(?:[\d,.]*\d)?")

_HOSTED_ROWS = {
    "Hosted: empty `def` tasks/s": "drain",
    "Hosted: tasks that wait 10 ms and enqueue another, per second": "busy",
}
_BULK_ROWS = {"Loopback: bulk enqueue, tasks/s": "enqueue", "Loopback: empty `async def` tasks/s": "drain"}
_EVERYDAY_ROWS = {"Loopback: blocking enqueues/s": "enqueue", "Loopback: empty `def` tasks/s": "drain"}


def outdated(root: Path, records: Mapping[str, Record]) -> list[str]:
    """Return what to write on the front pages under ``root``, so that they agree with these results."""
    game_page, queue_page = ((root / page).read_text("utf-8") for page in FRONT_PAGES)
    return [*outdated_figures(game_page, records), *outdated_rows(queue_page, records)]


def outdated_figures(page: str, records: Mapping[str, Record]) -> list[str]:
    """Return the game's figures, unless the page's section "Performance" has exactly those numbers, in order."""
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
    """Return the results and their conditions, in the order of the README."""
    tapping, app = (records["crowd"].data[part][CURRENT] for part in ("capacity", "app"))
    databases = [database for database in (SQLITE, FAR) if database in tapping]
    limited = scenarios.limited_run(records["scenarios"].data["runs"])
    return {
        "Thinking, s": f"{THINK_S:g}",
        "Distance to Telegram, ms": f"{LATENCY_MS}",
        "Databases": ", ".join(databases),
        **{f"People tapping with {name}": crowd.people_at_once(tapping[name]) for name in databases},
        **{f"Their wait for a result with {name}, s": crowd.result_s(tapping[name]) for name in databases},
        "Rush in the Mini App, s": f"{app[SQLITE][0]['seconds']:g}",
        **{f"Its arrivals a second with {name}": crowd.held_rate(app[name]) for name in databases},
        "Updates in one poll": f"{crowd.POLL_SIZE}",
        "Bot-wide limit, messages/s": f"{limited['options']['global-limit']}",
        "People tapping under that limit": scenarios.people_at_once(limited),
        "Event streams in one process": f"{stream_capacity(FileShares().miniapp):,}",
    }


def _row(label: str, standing: Standing, measure: str) -> str:
    ours = format_rate(median(run[measure] for run in standing.ours))
    ratio, peer = standing.against_best(measure)
    verdict = f"a tie with {peer}" if ratio.is_tie else f"{ratio.median:.2f}× {peer}"
    return f"| {label} | {ours} | {f'**{verdict}**' if standing.loses(measure) else verdict} |"
