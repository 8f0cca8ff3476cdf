"""A queue's lanes and repeats."""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from urllib.parse import quote

from ...limits import REPEAT_CHARS
from ...monitoring.display import (
    DECLARED_REPEAT_ADVICE,
    format_due,
    format_rate,
    format_schedule,
    format_timestamp,
    is_overdue,
    lane_name,
    lane_of_job,
    text,
)
from ...monitoring.journal import Run
from ...queue.repeats import Repeat
from ...queue.views import LaneRow
from ..markup import (
    Content,
    Html,
    button,
    collapsed,
    join,
    row_form,
    table,
    tag,
)
from .parts import (
    PREVIEW_CHARS,
    lane_label,
    last_run,
    pause_button,
    preview,
    unused_lane_note,
)


def lanes(queue: str, lane_rows: Sequence[LaneRow], tasks: Mapping[str, str]) -> Html:
    """Render the lanes that have jobs or restrictions, with pause and resume buttons."""
    rows = [
        (
            lane_label(queue, lane, tasks.get(lane.group)),
            lane.depth,
            lane.in_flight,
            lane.limit,
            format_rate(lane.rate) if lane.rate else None,
            lane.weight if lane.weight > 1 else None,
            row_form(pause_button(lane.paused), group=lane.name or lane.group),
        )
        for lane in lane_rows
    ]
    columns = ("Lane", "Waiting", "Active", "Limit", "Rate", "Weight", "")
    return table(columns, rows, "No lane has waiting or active jobs, a limit or a pause.")


def lane(queue: str, chosen: str, row: LaneRow, tasks: Mapping[str, str], is_in_use: bool | None) -> Html:
    """Render the counts and settings of one lane."""
    return join(
        tag(
            "p",
            "Only lane ",
            tag("b", lane_name(chosen)),
            ". ",
            tag("a", "Show all", href=f"/queue/{queue}/lanes"),
        ),
        unused_lane_note(queue, chosen, is_in_use),
        lanes(queue, [row], tasks),
    )


def repeats(
    queue: str, repeat_rows: Sequence[Repeat], runs: Mapping[str, Run], declared: Container[str]
) -> Html:
    """Return a table of repeats, each with its last run and its buttons. A ``declared`` one cannot be cancelled."""
    cancel = collapsed("Cancel", button("Cancel this repeat", "cancel", class_="bad"))
    advice = collapsed("Set in code", tag("p", f"A task declares this repeat. {DECLARED_REPEAT_ADVICE}"))
    rows = [
        (
            text(repeat.name, PREVIEW_CHARS),
            *_times(queue, repeat, runs.get(repeat.name)),
            [
                preview(repeat.payload),
                repeat.group and tag("small", f"lane {lane_of_job(repeat.group, repeat.payload)}"),
            ],
            # Percent-encode the name, so that control characters survive the round trip through the form.
            row_form(
                button("Run now", "run"),
                advice if repeat.name in declared else cancel,
                quoted_name=quote(repeat.name),
            )
            if len(repeat.name) <= REPEAT_CHARS
            else None,
        )
        for repeat in repeat_rows
    ]
    return table(("Name", "Schedule", "Next", "Last run", "Payload", ""), rows, "No repeats.")


def all_repeats(repeat_rows: Sequence[tuple[str, Repeat, Run | None]]) -> Html | None:
    """Render the repeats of several queues, each given with its queue and its last run."""
    rows = [
        (tag("a", text(repeat.name), href=f"/queue/{queue}/repeats"), queue, *_times(queue, repeat, run))
        for queue, repeat, run in repeat_rows
    ]
    columns = ("Name", "Queue", "Schedule", "Next", "Last run")
    return tag("section", tag("h2", "Repeats"), table(columns, rows)) if rows else None


def _times(queue: str, repeat: Repeat, run: Run | None) -> tuple[Content, ...]:
    style = "bad" if is_overdue(repeat.next_ms) else None
    due = tag(
        "time", format_due(repeat.next_ms), title=f"{format_timestamp(repeat.next_ms)} UTC", class_=style
    )
    return format_schedule(repeat), due, last_run(queue, run)
