"""`emq dead`: the jobs that failed permanently."""

from __future__ import annotations

import shlex
import textwrap
from collections.abc import Sequence
from typing import Annotated

import typer

from ...monitoring.display import describe_lane, format_ago, format_call, format_count, lane_name, text
from ...monitoring.previews import Previews
from ...queue.calls import read_arguments
from ...queue.connector import Connector
from ...queue.lane_names import read_name
from ...queue.search import DeadGroup, DeadSummary, Search
from ...queue.selection import Selection
from ...queue.views import DeadLetter
from ..shell import (
    DEFAULT_URL,
    Json,
    Lane,
    Queue,
    Task,
    Url,
    describe_selection,
    echo,
    print_json,
    program,
    read_from,
    select,
    show,
)
from .rows import FIELD_CHARS, REASON_CHARS, Number, json_fields

_ERRORS_PER_TASK = 5


def dead(
    queue: Queue,
    url: Url = DEFAULT_URL,
    as_json: Json = False,
    number: Number = 20,
    after: Annotated[
        str, typer.Option(help="Show the next page: pass the last ID of the previous page.")
    ] = "",
    task: Task = None,
    lane: Lane = None,
    counts: Annotated[
        bool, typer.Option("--counts", help="Show only the counts by task, error and lane.")
    ] = False,
) -> None:
    """List dead letters, oldest first, and count them by task, error and lane.

    Errors that differ only in numbers, addresses or quoted text count as one.
    Different status codes, error codes and exit codes count separately.
    """
    selection = select(task, lane)

    async def read(conn: Connector) -> list[str]:
        search = Search(conn.queue(queue))
        ids: list[str] = []
        if not counts:
            pages = search.dead_ids(selection, after)
            while len(ids) <= number and (page := await anext(pages, None)):
                ids += page
            async for letter in Previews(conn.queue(queue)).dead_letters(ids[:number]):
                _print_letter(letter, as_json)
        shows_groups = counts or not (as_json or after)
        summary = await search.dead_summary(selection) if shows_groups else DeadSummary([], [], 0)
        groups = summary.tasks
        if as_json:
            for group in groups:
                errors = [_summary(error) for error in group.errors]
                print_json({"task": group.task, **_summary(group), "errors": errors})
        if selection and not (ids or groups or after):
            advice = f"see {program()} dead {queue} --counts"
            echo(f"emq: no dead letter has {describe_selection(selection)}; {advice}", err=True)
        elif shows_groups and not as_json:
            _print_groups(queue, groups, number)
            if summary.lanes and not lane:
                _print_lanes(queue, summary, number)
            _print_advice(queue, summary, selection)
        return ids

    ids = read_from(url, read, queue)
    if len(ids) > number:
        echo(f"emq: there are more: --after {ids[number - 1]}", err=True)


def _print_letter(letter: DeadLetter, as_json: bool) -> None:
    if as_json:
        arguments = read_arguments(letter.payload[:FIELD_CHARS])
        print_json(json_fields(letter) | ({} if arguments is None else {"arguments": arguments}))
        return
    died = f"died {format_ago(letter.died_ms)}, " if letter.died_ms else ""
    name = read_name(letter.group, letter.payload)
    lane = f", lane {describe_lane(letter.group, letter.task_name, name)}" if letter.group else ""
    echo(f"{letter.id}  {died}{format_count(letter.claims, 'claim')}{lane}")
    for detail in (format_call(letter.payload), text(letter.reason, REASON_CHARS)):
        echo(textwrap.indent(detail, "  "))
    echo("")


def _summary(group: DeadGroup) -> dict[str, object]:
    return {"count": group.count, "reason": group.reason, "died_ms": group.died_ms}


def _print_groups(queue: str, groups: Sequence[DeadGroup], number: int) -> None:
    if not groups:
        echo("No dead letters found.")
        return
    rows: list[Sequence[object]] = []
    for group in groups[:number]:
        errors = group.errors[:_ERRORS_PER_TASK]
        rows += [
            (text(group.task), error.count, format_ago(error.died_ms), text(error.reason)) for error in errors
        ]
        if other_count := group.count - sum(error.count for error in errors):
            rows.append((text(group.task), other_count, "-", "other errors"))
    total = format_count(sum(group.count for group in groups), "dead letter")
    show(f"{queue}: {total}", ("task", "jobs", "latest", "its error"), rows)
    if len(groups) > number:
        echo(f"To see {format_count(len(groups) - number, 'more task')}, raise --number.")


def _print_lanes(queue: str, summary: DeadSummary, number: int) -> None:
    rows = [
        (
            describe_lane(lane.group, name=lane.name),
            lane.jobs,
            format_ago(lane.latest.died_ms),
            text(lane.latest.reason),
        )
        for lane in summary.lanes[:number]
    ]
    largest = f"the largest {len(rows):,} of " if len(rows) < summary.lane_count else ""
    show(
        f"{queue}: {largest}{format_count(summary.lane_count, 'lane')}",
        ("lane", "jobs", "latest", "its error"),
        rows,
    )


def _print_advice(queue: str, summary: DeadSummary, selection: Selection | None) -> None:
    if selection and selection.lane:
        task = f" --task {shlex.quote(selection.task)}" if selection.task else ""
        echo(
            f"To retry them: {program()} requeue {queue} --lane {shlex.quote(lane_name(selection.lane))}{task}"
        )
        return
    if summary.tasks:
        echo(f"To retry one task: {program()} requeue {queue} --task NAME")
    if summary.lanes:
        echo(f"To retry one lane: {program()} requeue {queue} --lane LANE")
