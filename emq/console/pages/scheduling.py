"""A queue's lanes and repeats."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from urllib.parse import quote

from ...display import format_age, format_rate, lane_name, text
from ...limits import REPEAT_CHARS
from ...queue.repeats import Repeat
from ...queue.views import LaneRow
from ..markup import (
    Html,
    ago,
    button,
    collapsed,
    row_form,
    table,
)
from .parts import (
    PREVIEW_CHARS,
    lane_label,
    pause_button,
    preview,
)


def lanes(lane_rows: Sequence[LaneRow], tasks: Mapping[str, str]) -> Html:
    """Render the lanes that have jobs or restrictions, with pause and resume buttons."""
    rows = [
        (
            lane_label(lane, tasks.get(lane.group)),
            lane.depth,
            lane.in_flight,
            lane.limit,
            format_rate(lane.rate) if lane.rate else None,
            lane.weight if lane.weight > 1 else None,
            row_form("group", lane.group, pause_button(lane.paused)),
        )
        for lane in lane_rows
    ]
    columns = ("Lane", "Waiting", "Active", "Limit", "Rate", "Weight", "")
    return table(columns, rows, "No lane has jobs, a limit or a pause.")


def repeats(repeat_rows: Sequence[Repeat]) -> Html:
    """Return a table of repeats, each with a button to cancel it."""
    cancel = collapsed("Cancel", button("Cancel this repeat", "cancel", class_="bad"))
    rows = [
        (
            text(repeat.name, PREVIEW_CHARS),
            text(repeat.cron, PREVIEW_CHARS) or f"every {format_age(repeat.every_ms)}",
            ago(repeat.next_ms),
            repeat.group and lane_name(repeat.group),
            preview(repeat.payload),
            # Percent-encode the name, so that control characters survive the round trip through the form.
            row_form("quoted_name", quote(repeat.name), cancel) if len(repeat.name) <= REPEAT_CHARS else None,
        )
        for repeat in repeat_rows
    ]
    return table(("Name", "Schedule", "Next", "Lane", "Payload", ""), rows, "No repeats.")
