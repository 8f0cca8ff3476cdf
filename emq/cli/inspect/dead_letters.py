"""`emq dead`: the jobs that failed permanently."""

from __future__ import annotations

import textwrap
from collections.abc import Sequence
from typing import Annotated

import typer

from ...monitoring.display import describe_lane, format_ago, format_call, format_count, text
from ...monitoring.previews import Previews
from ...queue.connector import Connector
from ...queue.dead_letter_log import task_name
from ...queue.search import DeadGroup, Search
from ...queue.views import DeadLetter
from ..shell import (
    DEFAULT_URL,
    Json,
    Queue,
    Task,
    Url,
    echo,
    print_json,
    program,
    read_from,
    show,
)
from .rows import REASON_CHARS, Number, json_fields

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
    counts: Annotated[bool, typer.Option("--counts", help="Show only the counts by task and error.")] = False,
) -> None:
    """List dead letters, oldest first, and count them by task and error."""

    async def read(conn: Connector) -> list[str]:
        search = Search(conn.queue(queue))
        ids: list[str] = []
        if not counts:
            pages = search.dead_ids(task, after)
            while len(ids) <= number and (page := await anext(pages, None)):
                ids += page
            async for letter in Previews(conn.queue(queue)).dead_letters(ids[:number]):
                _print_letter(letter, as_json)
        shows_groups = counts or not (as_json or after)
        groups = await search.dead_groups(task) if shows_groups else []
        if as_json:
            for group in groups:
                errors = [_summary(error) for error in group.errors]
                print_json({"task": group.task, **_summary(group), "errors": errors})
        if task and not (ids or groups or after):
            advice = f"see {program()} dead {queue} --counts"
            echo(f"emq: no dead letter has the task {task.task}; {advice}", err=True)
        elif shows_groups and not as_json:
            _print_groups(queue, groups, number)
        return ids

    ids = read_from(url, read, queue)
    if len(ids) > number:
        echo(f"emq: there are more: --after {ids[number - 1]}", err=True)


def _print_letter(letter: DeadLetter, as_json: bool) -> None:
    if as_json:
        print_json(json_fields(letter))
        return
    died = f"died {format_ago(letter.died_ms)}, " if letter.died_ms else ""
    lane = f", lane {describe_lane(letter.group, task_name(letter.payload))}" if letter.group else ""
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
    echo(f"To retry one task: {program()} requeue {queue} --task NAME")
