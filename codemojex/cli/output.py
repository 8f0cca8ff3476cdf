"""Print results as text or JSON."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict
from datetime import datetime
from typing import Annotated, Any

import typer

from codemojex.cli import echo

JsonLines = Annotated[bool, typer.Option("--json", help="Print one JSON object a line, for programs.")]


Limit = Annotated[int, typer.Option(min=1, help="How many at most.")]


def show_rows(found: Sequence[Any], as_json: bool, nothing: str) -> None:
    """Rows under the names of their fields, or an object a line."""
    from emq.cli.shell import say_json

    rows = [asdict(each) for each in found]
    if as_json:
        for row in rows:
            say_json(row)
    elif not rows:
        echo(nothing)
    else:
        table = [list(rows[0]), *([_word(value) for value in row.values()] for row in rows)]
        widths = [max(map(len, column)) for column in zip(*table, strict=True)]
        for line in table:
            echo("  ".join(word.ljust(width) for word, width in zip(line, widths, strict=True)).rstrip())


def _word(value: object) -> str:
    return "-" if value is None else format_time(value) if isinstance(value, datetime) else str(value)


def format_time(at: datetime) -> str:
    return at.strftime("%Y-%m-%d %H:%M:%S.%f")[:-3]


def format_minute(at: datetime) -> str:
    return f"{at:%Y-%m-%d %H:%M} UTC"
