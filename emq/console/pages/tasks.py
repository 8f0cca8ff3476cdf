"""The runs, failures and durations of tasks in the last day."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from urllib.parse import urlencode

from ...monitoring.display import NO_RUNS, format_duration, text
from ...monitoring.journal import HOUR_MS, TaskRow
from ...monitoring.work_names import work_name
from ...queue.selection import Selection
from ..markup import Content, Html, Points, ago, chart, join, sparkline, table, tag
from ..paging import Pager
from .parts import last_run, list_url, queue_link, task_link
from .queues import TABS

ORDERS = {"Runs": "runs", "Failures": "failures", "Median": "median_ms", "p95": "p95_ms"}
"""The columns by which tasks can be sorted, and their fields."""

_BAR_WIDTH_S = 0.75 * HOUR_MS / 1_000
_NO_MATCH = (
    "That is not a job ID, and no task with such a name has a recorded run in the last day. "
    "To find a lane, open its queue's Lanes page."
)


def heading(search: str) -> Html:
    """Render the title and the search form of the list of tasks."""
    field = tag(
        "input", name="name", value=search, placeholder="Task name", aria_label="Find a task", size=16
    )
    form = tag("form", field, tag("button", "Find"), class_="find")
    return tag("header", tag("h1", "Tasks ", tag("small", "in the last day")), form, class_="title")


def tasks(rows: Sequence[TaskRow], pager: Pager, search: str = "") -> Html:
    """Render charts of all these tasks, and one page of them."""
    if not rows:
        return tag("p", _NO_MATCH if search else NO_RUNS, class_="empty")
    slowest = max(rows, key=lambda task: task.total.p95_ms)
    charts = [
        *_count_charts(rows),
        _duration_chart(
            f"Slowest p95: {text(work_name(slowest.queue, slowest.name), 40)}", slowest, "p95_ms"
        ),
    ]
    links = {
        column: "?" + urlencode({"name": pager.query.get("name", ""), "sort": field})
        for column, field in ORDERS.items()
    }
    columns = ("Task", "Queue", *ORDERS, "Last run", "Runs by hour")
    return join(
        tag("div", charts, class_="charts bars"),
        table(columns, [_row(task) for task in pager.rows(rows)], links=links),
        pager.links(len(rows)),
    )


def _row(task: TaskRow) -> Sequence[Content]:
    total = task.total
    share = tag("small", f" {total.failures / max(1, total.runs):.1%}")
    return (
        task_link(task.queue, task.name),
        queue_link(task.queue),
        total.runs,
        [tag("b", total.failures, class_="bad"), share] if total.failures else 0,
        format_duration(total.median_ms),
        format_duration(total.p95_ms),
        ago(task.last_run.ended_ms),
        tag("div", sparkline(_bars([task], "runs"), _bars([task], "failures")), class_="bars"),
    )


def task(queue: str, name: str, row: TaskRow | None, similar: Sequence[TaskRow]) -> Html:
    """Render a task's charts and links to its jobs. If it has no runs, suggest tasks with similar names."""
    links = [
        tag("a", TABS[state], href=list_url(queue, state, Selection(name)), class_="button")
        for state in ("pending", "active", "scheduled", "retrying", "completed", "dead")
    ]
    top = join(
        tag("h2", "Task ", text(work_name(queue, name))), tag("nav", "Its jobs:", links, class_="pager")
    )
    if row is None:
        suggestions = [(task_link(queue, other.name), other.total.runs) for other in similar]
        message = "That is not a job ID, and no task of that name has a recorded run in the last day."
        return join(top, tag("p", message), table(("Similar task", "Runs"), suggestions))
    durations = (
        _duration_chart("Median duration", row, "median_ms"),
        _duration_chart("p95 duration", row, "p95_ms"),
    )
    return join(
        top,
        tag("div", _count_charts([row]), durations, class_="charts bars"),
        tag("div", "Last run:", last_run(queue, row.last_run), class_="pager"),
    )


def _count_charts(rows: Sequence[TaskRow]) -> list[Html]:
    runs, failures = _bars(rows, "runs"), _bars(rows, "failures")
    hourly = "{:,.0f} an hour".format
    return [
        chart("Runs", f"{sum(task.total.runs for task in rows):,}", [runs, failures], hourly),
        chart("Failures", f"{sum(task.total.failures for task in rows):,}", [[], failures], hourly),
    ]


def _duration_chart(title: str, task: TaskRow, field: str) -> Html:
    return chart(title, format_duration(getattr(task.total, field)), [_bars([task], field)], format_duration)


def _bars(rows: Sequence[TaskRow], field: str) -> Points:
    """Sum a field for each hour. Return a line with a gap after each hour, whose filled area looks like bars."""
    sums: Counter[float] = Counter()
    for task in rows:
        for hour in task.hours:
            sums[hour.start_ms / 1_000] += getattr(hour, field)
    points: list[tuple[float, float | None]] = []
    for start, value in sorted(sums.items()):
        end = start + _BAR_WIDTH_S
        points += [(start, value or None), (end, value or None), (end, None)]
    return points
