"""Arguments and options shared by the administration commands."""

from __future__ import annotations

from collections.abc import Callable
from typing import Annotated

import typer

MAX_INTEGER = 2**63 - 1
"""The largest integer that the databases accept."""


def integer_between(lowest: int, highest: int) -> Callable[[int | list[int] | None], object]:
    """Return a Typer callback that checks that an integer is within a range.

    Typer's own range check is not used, because it would print the 19-digit bounds in the help.
    """

    def check(value: int | list[int] | None) -> object:
        for number in [value] if isinstance(value, int) else value or ():
            if not lowest <= number <= highest:
                raise typer.BadParameter(f"must be between {lowest} and {highest}")
        return value

    return check


def require_utf8(value: str | None) -> str | None:
    """Reject an argument with bytes that are not UTF-8, which the databases cannot store."""
    try:
        (value or "").encode()
    except UnicodeEncodeError:
        raise typer.BadParameter("must be UTF-8 text") from None
    return value


valid_id = integer_between(-MAX_INTEGER, MAX_INTEGER)

JsonLines = Annotated[bool, typer.Option("--json", help="Print one JSON object per line.")]
Limit = Annotated[int, typer.Option(callback=integer_between(1, MAX_INTEGER), help="Maximum number of rows.")]
Yes = Annotated[bool, typer.Option("--yes", "-y", help="Do not ask for confirmation.")]
