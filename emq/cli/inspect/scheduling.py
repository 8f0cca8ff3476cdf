"""`emq lanes|repeats`: a queue's limits and schedules."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from typing import Annotated

import typer

from ...keys import Keyspace
from ...monitoring.display import (
    describe_lane,
    format_call,
    format_due,
    format_rate,
    format_run,
    format_schedule,
    format_timestamp,
    lane_of_job,
    text,
)
from ...monitoring.journal import read_last_runs
from ...monitoring.previews import Previews
from ...queue.admin import Admin
from ...queue.connector import Connector
from ...queue.dead_letter_log import task_name
from ...queue.declarations import tasks_of_lanes
from ...queue.lane_report import LaneReport
from ...queue.repeats import Repeat
from ...queue.search import LaneJobs, Search
from ...queue.views import LaneRow
from ..operate import cancel_repeat, run_repeat
from ..shell import (
    DEFAULT_URL,
    Json,
    Lane,
    Queue,
    Url,
    echo,
    print_json,
    read_from,
    select,
    show,
    warn_of_unused_lane,
)
from .rows import Number, print_rows


def lanes(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 50,
    offset: Annotated[int, typer.Option(min=0, help="Skip this many lanes.")] = 0,
    lane: Lane = None,
    retrying: Annotated[
        bool,
        typer.Option(
            "--retrying", help="Count the retrying jobs of the 100 lanes that have the most instead."
        ),
    ] = False,
) -> None:
    """List the lanes that have waiting or active jobs, have a limit or are paused, largest backlog first."""
    if retrying:
        retries = read_from(url, lambda conn: Search(conn.queue(queue)).retries(select(None, lane)), queue)
        _print_retrying(queue, retries.lanes[offset : offset + number], as_json)
        if retries.lane_count > min(offset + number, len(retries.lanes)):
            echo(f"emq: {retries.lane_count:,} lanes have retrying jobs", err=True)
        return

    async def read(conn: Connector) -> tuple[list[LaneRow], dict[str, str]]:
        if lane:
            await warn_of_unused_lane(conn, queue, lane)
            found = [await LaneReport(conn, queue).row(lane)]
        else:
            found = await Admin(conn, queue).browse_lanes(number + 1, offset=offset)
        if not (lane or as_json) and await conn.command("EXISTS", Keyspace(queue).schedule):
            echo("emq: scheduled jobs are not counted here; to count the retries, add --retrying", err=True)
        return found, await tasks_of_lanes(conn.queue(queue), [row.group for row in found])

    lane_rows, tasks = read_from(url, read, queue)
    if as_json:
        for row in lane_rows[:number]:
            fields = asdict(row)
            name = fields.pop("name")
            print_json(fields | ({"lane_name": name} if name else {}))
    else:
        rows = [
            (
                describe_lane(row.group, tasks.get(row.group), row.name),
                row.depth,
                row.in_flight,
                "1, ordered" if row.ordered else row.limit or "-",
                format_rate(row.rate),
                row.weight,
                row.paused,
            )
            for row in lane_rows[:number]
        ]
        show(f"{queue}: lanes", ("lane", "waiting", "active", "limit", "rate", "weight", "paused"), rows)
    if len(lane_rows) > number:
        echo(f"emq: there are more: --offset {offset + number}", err=True)


def _print_retrying(queue: str, lanes: Sequence[LaneJobs], as_json: bool) -> None:
    if as_json:
        for group, name, count, example in lanes:
            fields = {"group": group, "retrying": count, "reason": example.reason}
            print_json(fields | ({"lane_name": name} if name else {}))
    else:
        rows = [
            (describe_lane(lane.group, name=lane.name), lane.jobs, text(lane.latest.reason)) for lane in lanes
        ]
        show(f"{queue}: retrying jobs", ("lane", "retrying", "example error"), rows)


def repeats(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    cancel: Annotated[
        str | None, typer.Option(metavar="NAME", help="Delete this repeat instead of listing them.")
    ] = None,
    run: Annotated[
        str | None, typer.Option(metavar="NAME", help="Enqueue this repeat's job now; its schedule stays.")
    ] = None,
    at: Annotated[
        str | None,
        typer.Option(
            metavar="TIME",
            help="With --run, the past occurrence to run again, like 2026-03-28 or 2026-03-28T23:55 "
            "in the schedule's time zone.",
        ),
    ] = None,
) -> None:
    """List a queue's repeats (periodic jobs) with their last runs, soonest first, or run or cancel one."""
    if cancel is not None and run is not None:
        raise typer.BadParameter("give either --run or --cancel")
    if at is not None and run is None:
        raise typer.BadParameter("--at applies only with --run")
    if cancel is not None:
        cancel_repeat(queue, cancel, url, as_json)
    elif run is not None:
        run_repeat(queue, run, at, url, as_json)
    else:
        read_from(url, lambda conn: _print_repeats(conn, queue, as_json), queue)


async def _print_repeats(conn: Connector, queue: str, as_json: bool) -> None:
    schedule = await conn.queue(queue).repeats.schedule()
    runs = await read_last_runs(conn.queue(queue), [name.decode(errors="replace") for name, _ in schedule])

    def cells(repeat: Repeat) -> Sequence[object]:
        lane = repeat.group and f"lane {lane_of_job(repeat.group, repeat.payload)}"
        payload = (
            "" if task_name(repeat.payload) == repeat.name.rpartition(":")[2] else format_call(repeat.payload)
        )
        return (
            "\n".join(filter(None, (text(repeat.name), payload, lane))),
            format_schedule(repeat),
            f"{format_timestamp(repeat.next_ms)}\n{format_due(repeat.next_ms)}",
            format_run(runs[repeat.name]) if repeat.name in runs else "unknown",
        )

    await print_rows(
        Previews(conn.queue(queue)).repeats(schedule),
        as_json,
        f"{queue}: repeats",
        ("name", "schedule", "next, UTC", "last run"),
        cells,
        lambda repeat: {"last_run": asdict(runs[repeat.name])} if repeat.name in runs else {},
    )
