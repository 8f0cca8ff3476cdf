"""The `trace` command."""

from __future__ import annotations

from dataclasses import asdict
from typing import Annotated

import typer

from codemojex.cli.arguments import JsonLines, require_utf8
from codemojex.cli.output import format_time, show_result
from codemojex.cli.transaction import read
from codemojex.config.errors import CommandError


def trace(
    guess: Annotated[
        str, typer.Argument(callback=require_utf8, help="Guess ID (JOB…), from a log or `player trace`.")
    ],
    as_json: JsonLines = False,
) -> None:
    """Show when a guess was received, queued, scored and answered."""
    from codemojex.monitoring.queries.reports import trace_guess

    steps = read(lambda tx, _: trace_guess(tx, guess))
    if not steps:
        raise CommandError(
            f"There is no guess {guess!r}; `codemojex player trace NAME` lists a player's guesses."
        )
    for step in steps:
        line = f"{format_time(step.at) if step.at else 'not yet':<23} {step.label:<15} {step.about}"
        show_result(as_json, line.rstrip(), **asdict(step))
