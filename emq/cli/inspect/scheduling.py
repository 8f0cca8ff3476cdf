"""`emq lanes|repeats`: a queue's limits and schedules."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import Annotated

import typer

from ...connection.connector import Connector
from ...display import format_age, format_rate, format_timestamp, lane_name, text
from ...previews import Previews
from ...queue.admin import Admin
from ...queue.declarations import tasks_of_lanes
from ...queue.repeats import Repeat
from ...queue.views import LaneRow
from ..operate import cancel_repeat
from ..shell import (
    DEFAULT_URL,
    Json,
    Queue,
    Url,
    echo,
    print_json,
    read_from,
    show,
)
from .rows import Number, print_rows


def lanes(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 50,
    offset: Annotated[int, typer.Option(min=0, help="Skip this many lanes.")] = 0,
) -> None:
    """List the lanes that have jobs, have a limit or are paused, largest backlog first."""
    end = offset + number

    async def read(conn: Connector) -> tuple[list[LaneRow], dict[str, str]]:
        found = await Admin(conn, queue).browse_lanes(end + 1)
        return found, await tasks_of_lanes(conn.queue(queue), [lane.group for lane in found[offset:end]])

    lane_rows, tasks = read_from(url, read)
    if as_json:
        for lane in lane_rows[offset:end]:
            print_json(asdict(lane))
    else:
        rows = [
            (
                lane_name(lane.group) + (f" (task {text(tasks[lane.group])})" if lane.group in tasks else ""),
                lane.depth,
                lane.in_flight,
                "1, ordered" if lane.ordered else lane.limit or "-",
                format_rate(lane.rate),
                lane.weight,
                lane.paused,
            )
            for lane in lane_rows[offset:end]
        ]
        show(f"{queue}: lanes", ("lane", "waiting", "active", "limit", "rate", "weight", "paused"), rows)
    if len(lane_rows) > end:
        echo(f"emq: there are more: --offset {end}", err=True)


def repeats(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    cancel: Annotated[
        str | None, typer.Option(metavar="NAME", help="Delete this repeat instead of listing them.")
    ] = None,
) -> None:
    """List a queue's repeats (periodic jobs), soonest first, or cancel one."""
    if cancel is not None:
        cancel_repeat(queue, cancel, url, as_json)
        return

    def cells(repeat: Repeat) -> Sequence[object]:
        schedule = text(repeat.cron) or f"every {format_age(repeat.every_ms)}"
        return (
            text(repeat.name),
            lane_name(repeat.group),
            schedule if repeat.overlap else f"{schedule}, no overlap",
            format_timestamp(repeat.next_ms),
            text(repeat.payload),
        )

    async def read(conn: Connector) -> None:
        previews = Previews(conn.queue(queue)).repeats(await conn.queue(queue).repeats.schedule())
        columns = ("name", "lane", "schedule", "next, UTC", "payload")
        await print_rows(previews, as_json, f"{queue}: repeats", columns, cells)

    read_from(url, read)
