"""The `stats` command."""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING

from codemojex.cli.common import Json, read_admin_settings
from codemojex.cli.output import show_result
from codemojex.cli.transaction import with_store

if TYPE_CHECKING:
    from codemojex.monitoring.queries.engagement import Engagement, Returns
    from codemojex.store.engine import Store


def stats(as_json: Json = False) -> None:
    """Count players, games and guesses, and show the size of the database and whether people come back.

    "Today" is the last 24 hours and "this month" the last 30 days. "This week" is the last seven calendar days,
    including the current one. The command reads every row.
    """
    from codemojex.monitoring.queries.engagement import engagement
    from codemojex.monitoring.queries.reports import totals

    tz = read_admin_settings().daily_tz

    async def gather(store: Store, now: datetime) -> tuple[dict[str, int], Engagement]:
        return await totals(store.read, now), await engagement(store.read, now, tz)

    counts, recent = with_store(gather)
    counts |= {"groups_this_week": recent.groups_this_week, "dailies_this_week": recent.dailies_this_week}
    returns = {"returned_after_day": recent.after_day, "returned_after_week": recent.after_week}
    values = {name: f"{count:>15,}" for name, count in counts.items()}
    values |= {name: _describe(each) for name, each in returns.items()}
    text = "\n".join(f"{name.replace('_', ' '):<20} {value}" for name, value in values.items())
    shares = {
        name: {"share": each.share, "returned": each.returned, "new_players": each.new_players}
        for name, each in returns.items()
    }
    show_result(as_json, text, **counts, **shares)


def _describe(returns: Returns) -> str:
    if returns.share is None:
        return f"{'-':>15}  (no new player has had the time)"
    return f"{returns.share:>15.0%}  ({returns.returned:,} of {returns.new_players:,} new players)"
