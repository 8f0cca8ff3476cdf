"""The jobs that wait for another attempt, counted by lane."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from ...monitoring.display import describe_scope, format_count, lane_name, text
from ...queue.search import Retries
from ...queue.selection import Selection
from ..markup import Html, tag
from .jobs import counted_form
from .parts import PREVIEW_CHARS, lane_table, list_url


def actions(
    queue: str, selection: Selection, retries: Retries, to_field: Callable[[Sequence[str]], str]
) -> Html:
    """Render the number of retrying jobs, with buttons that run or remove them."""
    ids, scope = retries.ids, describe_scope(queue, selection)
    jobs, counted = f"{format_count(len(ids), 'retrying job')}{scope}", to_field(ids)
    return tag(
        "div",
        tag("span", jobs),
        counted_form("Retry", "retry-task", f"Run {jobs} now?", len(ids), selection, counted, "good"),
        counted_form(
            "Remove", "remove-task", f"Remove {jobs} permanently?", len(ids), selection, counted, "bad"
        ),
        class_="pager",
    )


def lanes(queue: str, selection: Selection, retries: Retries) -> Html | None:
    """Render the lanes with the most retrying jobs. Each links to its own jobs and buttons."""
    rows = []
    for lane in retries.lanes:
        chosen = lane.name or lane.group
        url = list_url(queue, "retrying", replace(selection, lane=chosen))
        link = tag("a", lane_name(chosen), href=url, title=lane.group, class_="lane")
        rows.append((link, lane.jobs, tag("p", text(lane.latest.reason, PREVIEW_CHARS), class_="bad")))
    if not rows:
        return None
    table = lane_table(("Lane", "Retrying", "Example error"), rows, retries.lane_count)
    return tag("section", tag("h2", "Retrying by lane"), table)
