"""The history of completed jobs: its search, and one job's record."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from urllib.parse import urlencode

from ...monitoring.display import format_duration, format_timestamp, lane_name, text
from ...monitoring.history import format_value
from ...queue.completed_job import CompletedJob
from ..markup import Content, Html, ago, definition_list, join, table, tag
from .jobs import log
from .parts import JOBS_PER_PAGE, PREVIEW_CHARS, job_link, task_link

FILTERS = {"text": "Text, such as an address", "task": "Task", "lane": "Lane"}
"""The query parameters of a search, and their labels."""


def search(queue: str, filters: Mapping[str, str], jobs: Sequence[CompletedJob], coverage: str) -> Html:
    """Render the search form, one page of the jobs that match it, and what the history covers."""

    def url(**changes: str) -> str:
        query = {name: value for name, value in {**filters, **changes}.items() if value}
        return f"/queue/{queue}/completed?{urlencode(query)}"

    boxes = [
        tag(
            "input",
            name=name,
            value=filters[name],
            placeholder=label,
            aria_label=label,
            size=max(12, len(label)),
        )
        for name, label in FILTERS.items()
    ]
    rows = [
        (
            job_link(queue, job.id),
            job.lane and tag("a", lane_name(job.lane), href=url(lane=lane_name(job.lane)), class_="lane"),
            _time(job.finished_ms),
            job.attempts,
            _call(job, url(task=job.task)),
        )
        for job in jobs
    ]
    older = tag("a", "Older jobs", href=url(before=jobs[-1].cursor), class_="button") if jobs else None
    return join(
        tag("form", boxes, tag("button", "Search"), action=f"/queue/{queue}/completed", class_="pager"),
        table(("Job", "Lane", "Finished", "Attempts", "Call"), rows, "No record matches."),
        tag("p", older) if len(jobs) == JOBS_PER_PAGE else None,
        tag("p", coverage, class_="empty" if jobs else "note"),
    )


def _call(job: CompletedJob, task_url: str) -> Content:
    task = tag("a", tag("b", text(job.task, PREVIEW_CHARS)), href=task_url)
    result = tag("code", tag("small", "returned "), text(format_value(job.result), PREVIEW_CHARS))
    return [
        tag("code", task, " ", text(format_value(job.arguments), PREVIEW_CHARS)),
        None if job.result is None else result,
    ]


def _time(ms: int) -> Html:
    return join(ago(ms), tag("p", tag("small", format_timestamp(ms), " UTC")))


def record(queue: str, job: CompletedJob) -> Html:
    """Render everything that the history has about a job."""
    facts: list[tuple[str, Content]] = [
        ("State", "completed"),
        ("Task", task_link(queue, job.task)),
        ("Lane", job.lane and lane_name(job.lane)),
        ("Enqueued", _time(job.enqueued_ms)),
        ("Finished", _time(job.finished_ms)),
        ("Duration", format_duration(job.run_ms)),
        ("Attempts", job.attempts),
    ]
    values = [
        tag("section", tag("h2", title), tag("pre", format_value(value, 2)))
        for title, value in (("Arguments", job.arguments), ("Result", job.result))
        if value is not None
    ]
    return join(tag("h2", job.id, class_="id"), definition_list(facts), values, log(job.log))
