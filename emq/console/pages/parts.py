"""The parts that several pages share: links, labels and previews."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import urlencode

from ...display import format_count, lane_name, text
from ...queue.dead_letter_log import task_name
from ...queue.views import DeadLetter, Failure, JobRow, LaneRow
from ..markup import (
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


def job_link(queue: str, id: str, label: str = "") -> Html:
    """Link to a job's page."""
    return tag("a", label or id, href=f"/queue/{queue}/job?id={id}", class_="id")


def next_page_link(rows: Sequence[JobRow | DeadLetter], name: str) -> Html | None:
    """Link to the next page, if there may be one."""
    if len(rows) < JOBS_PER_PAGE:
        return None
    return tag("p", tag("a", "Older jobs", href="?" + urlencode({name: rows[-1].id}), class_="button"))


def preview(payload: bytes) -> Html:
    """Render the beginning of a payload, or a task's name and the beginning of its arguments."""
    name, (_, separator, arguments) = task_name(payload), payload.partition(b'","arguments":')
    if name is None or not separator:
        return tag("code", text(payload, PREVIEW_CHARS))
    return tag(
        "code", tag("b", text(name, PREVIEW_CHARS)), " ", text(arguments.removesuffix(b"}"), PREVIEW_CHARS)
    )


def failures(attempts: Sequence[Failure], traceback: str) -> Html:
    """Render a job's traceback and failure history, collapsed."""
    rows = [(ago(failure.at_ms), failure.token, failure.reason) for failure in attempts]
    summary = format_count(len(rows), "failure")
    return join(
        collapsed("Traceback", tag("pre", traceback)) if traceback else None,
        collapsed(summary, table(("When", "Claim", "Reason"), rows)) if rows else None,
    )


def lane_label(lane: LaneRow, task: str | None) -> Html:
    name = f"task {text(task)}" if task else lane_name(lane.group)
    return tag("span", name, tag("em", "paused") if lane.paused else None, title=lane.group)


def pause_button(is_paused: bool) -> Html:
    return button("Resume", "resume", class_="good") if is_paused else button("Pause", "pause")
