"""The `stats` command."""

from __future__ import annotations

from codemojex.cli.common import Json
from codemojex.cli.output import show_result
from codemojex.cli.transaction import with_store


def stats(as_json: Json = False) -> None:
    """Count players, games and guesses, and show the size of the database.

    "Today" is the last 24 hours and "this month" the last 30 days. The command reads every row.
    """
    from codemojex.monitoring.queries.reports import totals

    counts = with_store(lambda store, now: totals(store.read, now))
    lines = (f"{name.replace('_', ' '):<20} {count:>15,}" for name, count in counts.items())
    show_result(as_json, "\n".join(lines), **counts)
