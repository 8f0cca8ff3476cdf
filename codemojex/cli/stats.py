"""The `stats` command."""

from __future__ import annotations

from codemojex.cli import echo
from codemojex.cli.output import JsonLines as Json
from codemojex.cli.transaction import transact


def stats(as_json: Json = False) -> None:
    """Count players, games and guesses, in all and lately, and say how large the database is. It reads every row.

    Today is the last 24 hours, this month the last 30 days.
    """
    from codemojex.play.upkeep.reports import totals
    from emq.cli.shell import say_json

    found = transact(totals, long=True)
    if as_json:
        say_json(found)
        return
    for name, count in found.items():
        echo(f"{name.replace('_', ' '):<20} {count:>15,}")
