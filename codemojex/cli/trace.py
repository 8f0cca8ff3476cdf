"""The `trace` command."""

from __future__ import annotations

from typing import Annotated

import typer

from codemojex.cli import echo
from codemojex.cli.output import JsonLines as Json
from codemojex.cli.output import format_time, show_rows
from codemojex.cli.transaction import transact
from codemojex.settings import BadSettings


def trace(
    guess: Annotated[str, typer.Argument(help="Its id, as logs, the audit and dead jobs have it: JOB….")],
    as_json: Json = False,
) -> None:
    """Say how far a guess has come, from its update to the message that told its result, and when."""
    from codemojex.play.upkeep.reports import steps_of

    steps = transact(lambda tx, _: steps_of(tx, guess))
    if not steps:
        raise BadSettings(f"There is no guess {guess} in this database.")
    if as_json:
        show_rows(steps, as_json, "")
        return
    for step in steps:
        echo(f"{format_time(step.at) if step.at else 'not yet':<23} {step.what:<15} {step.about}".rstrip())
