"""Prints lists of jobs, dead letters and repeats."""

from __future__ import annotations

from collections.abc import AsyncIterable, Callable, Mapping, Sequence
from dataclasses import asdict
from typing import Annotated, TypeVar

import typer

from ...monitoring.display import text
from ...queue.dead_letter_log import task_name
from ...queue.lane_names import read_name
from ...queue.repeats import Repeat
from ...queue.views import DeadLetter, JobRow
from ..shell import (
    print_json,
    show,
)

FIELD_CHARS = 10_000
"""The maximum number of characters shown for a field in `emq job`, and for a payload in JSON output."""

REASON_CHARS = 2_000

_MAX_TABLE_ROWS = 1_000  # a longer list is printed as several tables

Number = Annotated[int, typer.Option("--number", "-n", min=1, max=10_000, help="Maximum number of rows.")]

Row = TypeVar("Row", JobRow, DeadLetter, Repeat)


def json_fields(row: Row) -> dict[str, object]:
    """Return a row's fields for ``--json``, with its ``task`` and its ``lane_name`` if it has them."""
    task = task_name(row.payload)
    fields = {**asdict(row), "payload": text(row.payload, FIELD_CHARS), **({"task": task} if task else {})}
    return fields | lane_fields(row.group, row.payload)


def lane_fields(group: str | None, payload: bytes) -> dict[str, str]:
    """Return the field ``lane_name``, or no field if the job's lane has no name."""
    return {"lane_name": name} if (name := read_name(group, payload)) else {}


async def print_rows(
    rows: AsyncIterable[Row],
    as_json: bool,
    title: str,
    columns: Sequence[str],
    cells: Callable[[Row], Sequence[object]],
    extra_fields: Callable[[Row], Mapping[str, object]],
) -> None:
    """Print rows as they arrive, so that a long list needs no more memory than a short one."""
    page: list[Sequence[object]] = []
    async for row in rows:
        if as_json:
            print_json({**json_fields(row), **extra_fields(row)})
            continue
        if len(page) == _MAX_TABLE_ROWS:
            show(title, columns, page)
            page.clear()
        page.append(cells(row))
    if not as_json:
        show(title, columns, page)
