"""The parts that several pages share: links, labels and previews."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from urllib.parse import urlencode

from ...ids import is_valid
from ...monitoring.display import (
    UNUSED_LANE_NOTE,
    describe_lane,
    format_count,
    format_run,
    format_timestamp,
    lane_name,
    task_label,
    text,
)
from ...monitoring.journal import Run
from ...monitoring.work_names import work_name
from ...queue.calls import split_call
from ...queue.lane_names import read_name
from ...queue.selection import Selection
from ...queue.views import DeadLetter, Failure, JobRow, LaneRow
from ..markup import (
    Content,
    Html,
    ago,
    button,
    collapsed,
    join,
    table,
    tag,
)

JOBS_PER_PAGE = 25
"""The number of jobs per page."""

PREVIEW_CHARS, DETAIL_CHARS = 300, 20_000

_OPEN_LANES = 6


def job_link(queue: str, id: str, label: str = "") -> Html:
    """Link to a job's page."""
    return tag("a", label or id, href=f"/queue/{queue}/job?id={id}", class_="id")


def task_url(queue: str, task: str) -> str:
    """Return the address of a task's page."""
    return f"/queue/{queue}/task?{urlencode({'name': task})}"


def task_link(queue: str, name: str) -> Html:
    """Link to the page of a task of the journal."""
    return tag("a", text(work_name(queue, name)), href=task_url(queue, task_label(name)))


def queue_link(name: str) -> Html:
    """Link to a queue's page."""
    return tag("a", name, href=f"/queue/{name}")


def search_form(action: str, words: str = "") -> Html:
    """Render the box that finds a job in any queue, or a task."""
    field = tag(
        "input",
        name="id",
        value=words or None,
        placeholder="Job ID or task",
        aria_label="Find a job or a task",
        required=True,
        size=16,
    )
    return tag("form", field, tag("button", "Find"), action=action, class_="find")


def queues_heading(words: str = "") -> Html:
    """Render the title and the search box of the pages that cover all queues."""
    return tag("header", tag("h1", "Queues"), search_form("/queue", words), class_="title")


def last_run(queue: str, run: Run | None) -> Html:
    """Render a run's outcome, time and duration. A failure links to its job."""
    if run is None:
        return tag("small", "unknown")
    title = f"{format_timestamp(run.ended_ms)} UTC"
    if run.outcome == "completed":
        return tag("p", format_run(run), title=title)
    return tag(
        "p", tag("a", format_run(run), href=f"/queue/{queue}/job?id={run.id}", class_="bad"), title=title
    )


def list_url(queue: str, state: str, selection: Selection | None, **cursor: str) -> str:
    """Return the address of a list of jobs."""
    query = cursor
    if selection:
        lane = selection.lane and lane_name(selection.lane)
        query = {"task": selection.task, "error": selection.kind, "lane": lane, **cursor}
    return (
        f"/queue/{queue}/{state}?{urlencode({name: value for name, value in query.items() if value})}".rstrip(
            "?"
        )
    )


def next_page_link(
    queue: str, state: str, selection: Selection | None, rows: Sequence[JobRow | DeadLetter]
) -> Html | None:
    """Link to the next page, if there may be one. Rows beyond a full page are shown only because they are ticked."""
    if len(rows) < JOBS_PER_PAGE:
        return None
    url = list_url(queue, state, selection, before=rows[JOBS_PER_PAGE - 1].id)
    return tag("p", tag("a", "Older jobs", href=url, class_="button"))


def filter_note(queue: str, state: str, selection: Selection | None) -> Html | None:
    """Say which jobs a list is restricted to, if any."""
    if selection is None:
        return None
    error = [" with the error ", tag("b", text(selection.kind))] if selection.kind else None
    task = [" of ", tag("b", text(work_name(queue, selection.task)))] if selection.task else None
    lane = [" in lane ", tag("b", lane_name(selection.lane), class_="lane")] if selection.lane else None
    show_all = tag("a", "Show all", href=list_url(queue, state, None))
    return tag("p", "Only the jobs", task, lane, error, ". ", show_all)


def unused_lane_note(queue: str, lane: str, is_in_use: bool | None) -> Html | None:
    """Warn that a lane may be mistyped. ``is_in_use`` is None if not all of the queue's jobs were examined."""
    if is_in_use:
        return None
    if is_in_use is None:
        return tag("p", f"Lane {lane_name(lane)} {UNUSED_LANE_NOTE}.", class_="note")
    message = f"{queue} has no lane {lane_name(lane)}: it has no job and no setting. Check its spelling and capitals."
    return tag("p", message, class_="note")


def lane_search(queue: str, tab: str, task: str = "") -> Html:
    """Render the box that restricts a page to one lane."""
    field = tag("input", name="lane", placeholder="Lane", aria_label="Name of a lane", required=True, size=16)
    kept = tag("input", type="hidden", name="task", value=task) if task else None
    return tag(
        "form", field, kept, tag("button", "Show lane"), action=f"/queue/{queue}/{tab}", class_="pager"
    )


def lane_table(columns: Sequence[str], rows: Sequence[Sequence[Content]], lane_count: int) -> Html:
    """Render the largest of ``lane_count`` lanes. All but the first few are collapsed."""
    first, others = rows[:_OPEN_LANES], rows[_OPEN_LANES:]
    omitted = f"Only the {len(rows):,} largest are listed. To see another lane, enter its name."
    rest = join(table(columns, others), tag("p", omitted) if lane_count > len(rows) else None)
    label = format_count(lane_count - len(first), "more lane")
    return join(table(columns, first), collapsed(label, rest) if others else None)


def preview(payload: bytes, url: str = "") -> Html:
    """Render the beginning of a payload, or a task's name, linked to ``url``, and the beginning of its arguments."""
    name, arguments = split_call(payload)
    label = tag("b", text(name, PREVIEW_CHARS))
    link = tag("a", label, href=url) if url else label
    return tag("code", name and [link, " "], text(arguments, PREVIEW_CHARS))


def failures(attempts: Sequence[Failure], traceback: str) -> Html:
    """Render a job's traceback and failure history, collapsed."""
    rows = [(ago(failure.at_ms), failure.token, failure.reason) for failure in attempts]
    summary = format_count(len(rows), "failure")
    return join(
        collapsed("Traceback", tag("pre", traceback)) if traceback else None,
        collapsed(summary, table(("When", "Claim", "Reason"), rows)) if rows else None,
    )


def lane_link(
    queue: str,
    tab: str,
    group: str,
    name: str | None,
    task: str | None = None,
    within: Selection | None = None,
) -> Html:
    """Render a lane with its name, task or priority, as a link to its part of a tab that is filtered by ``within``."""
    url = (
        list_url(queue, tab, replace(within or Selection(), lane=name or group)) if is_valid(group) else None
    )
    return tag("a", describe_lane(group, task, name), href=url, title=group, class_="lane")


def job_lane_link(
    queue: str, tab: str, group: str, payload: bytes, task: str | None = None, within: Selection | None = None
) -> Html:
    """Like `lane_link`, with the name in a job's payload."""
    return lane_link(queue, tab, group, read_name(group, payload), task, within)


def lane_label(queue: str, lane: LaneRow, task: str | None) -> Html:
    """Render a lane as a link to its waiting jobs, and whether it is paused."""
    link = lane_link(queue, "pending", lane.group, lane.name, task)
    return tag("span", link, tag("em", "paused") if lane.paused else None)


def pause_button(is_paused: bool) -> Html:
    return button("Resume", "resume", class_="good") if is_paused else button("Pause", "pause")
