"""The `stats` command."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict, astuple
from datetime import datetime
from typing import TYPE_CHECKING

from codemojex.cli.common import Json, read_admin_settings
from codemojex.cli.output import show_result
from codemojex.cli.transaction import with_store

if TYPE_CHECKING:
    from codemojex.monitoring.queries.days import Day
    from codemojex.monitoring.queries.engagement import Engagement, Returns
    from codemojex.store.engine import Store


# These JSON keys cover a sliding period rather than a calendar day, and count players who did not guess.
_LABELS = {
    "players_today": "visitors in 24 hours",
    "players_this_month": "visitors in 30 days",
    "games_today": "games in 24 hours",
    "guesses_this_hour": "guesses in 1 hour",
    "guesses_today": "guesses in 24 hours",
}


def stats(as_json: Json = False) -> None:
    """Show the last seven days, the totals, the size of the database and whether people come back.

    Days are calendar days in DAILY_TZ. Visitors are all who used the bot, whether or not they guessed. A game counts
    on the day it started, and a daily puzzle is one game. The command reads every row.
    """
    from codemojex.monitoring.queries.days import DayCounter
    from codemojex.monitoring.queries.engagement import engagement
    from codemojex.monitoring.queries.reports import totals

    settings = read_admin_settings()
    tz = settings.daily_tz

    async def gather(store: Store, now: datetime) -> tuple[list[Day], dict[str, int], Engagement]:
        days = await DayCounter(store.read, tz, settings.games_kept_days).count(now)
        return days, await totals(store.read, now), await engagement(store.read, now, tz)

    days, counts, recent = with_store(gather)
    counts |= {"groups_this_week": recent.groups_this_week, "dailies_this_week": recent.dailies_this_week}
    returns = {"returned_after_day": recent.after_day, "returned_after_week": recent.after_week}
    values = {name: f"{count:>15,}" for name, count in counts.items()}
    values |= {name: _describe(each) for name, each in returns.items()}
    lines = [f"{_LABELS.get(name, name.replace('_', ' ')):<20} {value}" for name, value in values.items()]
    shares = {
        name: {"share": each.share, "returned": each.returned, "new_players": each.new_players}
        for name, each in returns.items()
    }
    text = "\n".join([*_day_lines(days, tz), "", *lines])
    show_result(as_json, text, **counts, **shares, time_zone=tz, days=[asdict(day) for day in days])


def _day_lines(days: Sequence[Day], tz: str) -> list[str]:
    from codemojex.monitoring.queries.days import DAYS_SHOWN, RETENTION_NOTE

    heading, row = f"day in {tz}", "{:<{width}}{:>20}{:>11}{:>11}{:>12}"
    rows = [
        (heading, "people who guessed", "newcomers", "games", "guesses"),
        *((day, *(f"{count:,}" for count in counts)) for day, *counts in map(astuple, days)),
    ]
    lines = [row.format(*cells, width=max(len(heading), 16)) for cells in rows]
    return lines if len(days) == DAYS_SHOWN else [*lines, RETENTION_NOTE]


def _describe(returns: Returns) -> str:
    if returns.share is None:
        return f"{'-':>15}  (no new player has had the time)"
    return f"{returns.share:>15.0%}  ({returns.returned:,} of {returns.new_players:,} new players)"
