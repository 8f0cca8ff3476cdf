"""The Days page."""

from __future__ import annotations

import asyncio
from dataclasses import astuple
from functools import partial

from codemojex.config.settings import Settings
from codemojex.monitoring.queries.days import DAYS_SHOWN, RETENTION_NOTE, DayCounter
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store
from emq.console.markup import Html, join, table, tag
from emq.console.once import once
from emq.console.routing import Answer, Page, Request


class DaysPage:
    """Shows the figures of the last seven calendar days."""

    def __init__(self, store: Store, settings: Settings) -> None:
        self._store, self._tz = store, settings.daily_tz
        self._counter = DayCounter(partial(store.read, long=True), self._tz, settings.games_kept_days)

    async def answer(self, request: Request) -> Answer:
        """Count the days, unless the request is a refresh."""
        heading = tag("h1", "Days ", tag("small", f"in {self._tz}"))
        return Page("Days", join(heading, await once("days", request, self._render)), live=False)

    async def _render(self) -> Html:
        now = (await SharedClock.of(self._store))()
        # The first count reads every guess. If the request times out, it continues, so that a reload finds it done.
        days = await asyncio.shield(self._counter.count(now))
        return join(
            table(("Day", "People who guessed", "Newcomers", "Games", "Guesses"), [*map(astuple, days)]),
            tag("p", RETENTION_NOTE, class_="empty") if len(days) < DAYS_SHOWN else None,
        )
