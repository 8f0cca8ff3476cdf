"""Print results as text or JSON."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict
from datetime import datetime
from typing import Any

from rich.cells import cell_len, set_cell_size

from codemojex.cli import echo
from codemojex.cli.arguments import MAX_INTEGER


def show_json(value: Mapping[str, object]) -> None:
    """Print one line of JSON."""
    from emq.cli.shell import print_json

    print_json(value)


def show_result(as_json: bool, message: str, /, **fields: object) -> None:
    """Print ``fields`` as JSON, or ``message`` as text."""
    if as_json:
        show_json(fields)
    else:
        echo(message)


def show_list(fetch: Callable[[int], Sequence[Any]], limit: int, as_json: bool, if_empty: str) -> None:
    """Print up to ``limit`` dataclasses as a table or as JSON lines, and note on stderr if there are more."""
    records = fetch(min(limit + 1, MAX_INTEGER))
    rows = [asdict(record) for record in records[:limit]]
    if as_json:
        for row in rows:
            show_json(row)
    elif rows:
        show_table(rows)
    else:
        echo(if_empty)
    if len(records) > limit:
        echo(f"Showing the first {limit:,}. Raise --limit to see more.", err=True)


def show_table(rows: Sequence[Mapping[str, object]]) -> None:
    """Print rows in aligned columns, with their keys as the header."""
    table = [list(rows[0]), *([_format_cell(value) for value in row.values()] for row in rows)]
    widths = [max(map(cell_len, column)) for column in zip(*table, strict=True)]
    for line in table:
        echo("  ".join(map(set_cell_size, line, widths)).rstrip())


def _format_cell(value: object) -> str:
    """Format a value on one line, so that a line break in a player's name cannot fake an extra table row."""
    from emq.monitoring.display import printable

    if value is None:
        return "-"
    return (
        format_time(value) if isinstance(value, datetime) else re.sub(r"[\t\n]", " ", printable(str(value)))
    )


def format_time(at: datetime) -> str:
    """Format a UTC time to the millisecond."""
    return at.strftime("%Y-%m-%d %H:%M:%S.%f")[:-3]


def format_minute(at: datetime) -> str:
    """Format a UTC time to the minute."""
    return f"{at:%Y-%m-%d %H:%M} UTC"
