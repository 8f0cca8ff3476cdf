"""The list of queues, and one queue's heading and overview."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from difflib import get_close_matches
from itertools import groupby
from operator import attrgetter

from ...monitoring.display import format_age, format_count, format_rate
from ...monitoring.facts import Snapshot
from ...monitoring.findings import Finding, Kind
from ...monitoring.status import Status
from ...queue.selection import Selection
from ...queue.views import LaneRow
from ..history import History
from ..markup import (
    Html,
    button,
    chart,
    definition_list,
    join,
    row_form,
    sparkline,
    table,
    tag,
)
from ..trends import Trends, oldest_waiting_ms, read_trends
from .parts import (
    lane_label,
    list_url,
    pause_button,
    queue_link,
    search_form,
)

TABS = {
    "": "Overview",
    "pending": "Waiting",
    "active": "Active",
    "scheduled": "Scheduled",
    "retrying": "Retrying",
    "parents": "Flows",
    "completed": "Completed",
    "dead": "Dead letters",
    "lanes": "Lanes",
    "repeats": "Repeats",
}

LIST_TABS = ("pending", "active", "scheduled", "retrying", "parents", "dead")
"""The tabs that list jobs, and can be filtered by task and by lane."""


def queues(history: History, status: Status) -> Html:
    """Render what is wrong, and then all queues, those with problems first."""
    latest, troubled = history.latest(), {problem.queue for problem in status.problems}
    workers = Counter(name for worker in status.workers if worker.alive for name in worker.queues)
    abandoned = {problem.queue for problem in status.problems if problem.kind is Kind.NO_WORKER}
    cards = [
        tag(
            "li",
            _card(
                name,
                latest[name],
                read_trends(history, status, name, latest[name]),
                workers[name],
                name in abandoned,
            ),
        )
        for name in sorted(
            latest, key=lambda name: (name not in troubled, -latest[name].counts.waiting, name)
        )
    ]
    is_well = not (status.problems or history.errors_by_queue or history.more)
    for name, reason in sorted(history.errors_by_queue.items()):
        problem = tag("p", f"Cannot count its jobs: {reason}", class_="note")
        cards.append(tag("li", tag("div", tag("h2", name), problem, class_="card")))
    overflow_note = f"{history.more:,} more queues are not shown. To see them, give the console their names."
    empty_message = "No queues yet. A queue appears here when it gets its first job."
    return join(
        tag("p", status.summary, class_="note calm") if is_well else None,
        _notices(status.notices),
        tag("ul", cards, class_="cards") if cards else tag("p", empty_message, class_="empty"),
        tag("p", overflow_note, class_="note") if history.more else None,
    )


def _notices(notices: Sequence[Finding]) -> Html:
    sections = []
    for is_urgent, group in groupby(notices, attrgetter("urgent")):
        style = "urgent" if is_urgent else None
        items = [tag("li", tag("p", each.message), _details_link(each), class_=style) for each in group]
        heading = tag("h2", "Needs attention" if is_urgent else "Worth knowing")
        sections.append(tag("section", heading, tag("ul", items, class_="notices")))
    return join(*sections)


def _details_link(notice: Finding) -> Html:
    if notice.job:
        return tag("a", "Job", href=f"/queue/{notice.queue}/job?id={notice.job}")
    if notice.topic == "repair":  # the console has no such action
        return tag("code", notice.command())
    if notice.topic == "workers":
        return tag("a", "Workers", href="/workers")
    tab = notice.topic if notice.topic in TABS else ""
    selection = Selection(notice.task) if notice.task else None
    return tag("a", TABS[tab], href=list_url(notice.queue, tab, selection).rstrip("/"))


def _card(name: str, sample: Snapshot, trends: Trends, worker_count: int, is_abandoned: bool) -> Html:
    counts = sample.counts
    return tag(
        "a",
        tag(
            "h2",
            name,
            tag("em", "paused") if sample.paused else None,
            tag("em", "no worker", class_="bad") if is_abandoned else None,
        ),
        tag("p", tag("strong", counts.waiting), " waiting", class_="figure"),
        sparkline(trends.waiting),
        tag(
            "p",
            tag("span", format_count(worker_count, "worker")) if worker_count else None,
            tag("span", counts.active, " active"),
            tag("span", f"{trends.throughput} completed {trends.period}"),
            tag("span", counts.dead, " dead", class_="bad") if counts.dead else None,
        ),
        href=f"/queue/{name}",
        class_="card",
    )


def head(
    name: str, tab: str, sample: Snapshot, selection: Selection | None = None, is_lane_paused: bool = False
) -> Html:
    """Render a queue's name, controls and tabs.

    On a filtered page, the tabs and the button keep to the filter, and the whole queue's counts are left out.
    """
    counts = sample.counts
    totals = {
        "pending": counts.waiting,
        "active": counts.active,
        "scheduled": counts.scheduled,
        "parents": counts.parents,
        "dead": counts.dead,
    }
    tabs = [
        tag(
            "a",
            label,
            [" ", tag("b", totals[path], class_="bad" if path == "dead" else None)]
            if totals.get(path) and selection is None
            else None,
            href=_tab_url(name, path, selection),
            aria_current="page" if path == tab else None,
        )
        for path, label in TABS.items()
    ]
    return join(
        tag(
            "header",
            tag("p", tag("a", "Queues", href="/queue"), " /"),
            tag("h1", name),
            tag("em", "paused") if sample.paused else None,
            search_form(f"/queue/{name}/job"),
            _pause_form(name, tab, sample, selection, is_lane_paused),
            class_="title",
        ),
        tag("nav", tag("div", tabs), class_="tabs", aria_label="Pages of this queue"),
    )


def _tab_url(name: str, tab: str, selection: Selection | None) -> str:
    if selection and tab in (*LIST_TABS, "completed"):
        return list_url(name, tab, Selection(selection.task, lane=selection.lane))
    if selection and tab == "lanes":
        return list_url(name, tab, Selection(lane=selection.lane))
    return f"/queue/{name}/{tab}".rstrip("/")


def _pause_form(
    name: str, tab: str, sample: Snapshot, selection: Selection | None, is_lane_paused: bool
) -> Html | None:
    if selection is None:
        return tag("form", pause_button(sample.paused), method="post", action=f"/queue/{name}")
    if (
        selection.task or tab == "lanes"
    ):  # a task cannot be paused, and a lane's settings have their own button
        return None
    submit = (
        button("Resume lane", "resume-lane", class_="good")
        if is_lane_paused
        else button("Pause lane", "pause-lane")
    )
    return row_form(submit, lane=selection.lane)


def unknown_note(name: str, known_names: Iterable[str]) -> Html:
    """Warn that a queue may be mistyped, and link to the one that was probably meant."""
    similar = [
        [" Did you mean ", queue_link(other), "?"] for other in get_close_matches(name, known_names, 1)
    ]
    return tag("p", f"This server has no queue {name}: it has no jobs or workers.", similar, class_="note")


def overview(
    name: str,
    sample: Snapshot,
    trends: Trends,
    status: Status,
    lanes: Sequence[LaneRow],
    tasks: Mapping[str, str],
) -> Html:
    """Render a queue's problems, charts and job counts."""
    counts, ages = sample.counts, sample.ages
    oldest = format_age(oldest_waiting_ms(sample))
    charts = [
        chart("Waiting", f"{counts.waiting:,}", [trends.waiting]),
        chart("Oldest waiting job", oldest, [trends.oldest_s], _format_seconds) if trends.oldest_s else None,
        chart(
            f"Completed {trends.period}",
            trends.throughput,
            [trends.completed, trends.failed],
            trends.scale.format,
            tooltip="Red: permanent failures.",
        ),
    ]
    facts = [
        ("Waiting", counts.pending, ages.pending),
        ("Waiting in lanes", counts.in_lanes, ages.in_lanes),
        ("Active", counts.active, ages.active),
        ("Scheduled", counts.scheduled, ages.scheduled),
        ("Waiting for children", counts.parents, ages.parents),
        ("Dead letters", counts.dead, ages.dead),
        ("Total completed", counts.completed, None),
        ("Total failed", counts.failed, None),
    ]
    lane_rows = [
        (lane_label(name, lane, tasks.get(lane.group)), lane.depth, lane.in_flight) for lane in lanes
    ]
    return join(
        _notices(status.notices),
        tag("p", f"Rate limit: {format_rate(sample.rate)}.", class_="note calm") if sample.rate else None,
        tag("div", charts, class_="charts"),
        definition_list(
            (label, [f"{jobs:,}", tag("small", f" oldest {format_age(oldest_ms)}") if oldest_ms else None])
            for label, jobs, oldest_ms in facts
        ),
        tag("section", tag("h2", "Deepest lanes"), table(("Lane", "Waiting", "Active"), lane_rows))
        if lane_rows
        else None,
    )


def _format_seconds(seconds: float) -> str:
    return f"{seconds:,.0f} s" if 100 <= seconds <= 1_000 else format_age(round(seconds * 1_000))
