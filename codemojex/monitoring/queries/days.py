"""Count the people, games and guesses of recent calendar days.

No index covers the times of these rows, so each table is read in ranges of its primary key, in short transactions.
"""

from __future__ import annotations

import asyncio
from collections import Counter, defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from typing import Any, NamedTuple

from sqlalchemy import Column, ColumnElement, Connection, case, func, literal, select

from codemojex.game.calendar import at_minute, day_end, local_date, local_day
from codemojex.store.ranges import Range, Read, in_range, ranges
from codemojex.store.schema import AnyRow, AnySelect, deployment, games, guesses, players

DAYS_SHOWN = 7
RETENTION_NOTE = "Earlier days are left out, because GAMES_KEPT_DAYS may have deleted some of their games."

_ROWS_PER_QUERY = 20_000
# A row's time precedes its commit, and the clocks that generate ids may disagree. A day is therefore counted again
# until this long after its end.
_SETTLING_TIME = timedelta(hours=1)


@dataclass(frozen=True, slots=True)
class Day:
    """The figures of one calendar day.

    Attributes:
        day: the date, as YYYY-MM-DD.
        newcomers: the people who first used the bot on that day, apart from those who have deleted their data.
        games: the games that started. A daily puzzle is one game, however many people play it.
    """

    day: str
    people_who_guessed: int
    newcomers: int
    games: int
    guesses: int


class _Play(NamedTuple):
    people: int
    games: int
    guesses: int


class DayCounter:
    """Counts recent days, and remembers the games and guesses of those that are over.

    Args:
        tz: DAILY_TZ.
        kept_days: GAMES_KEPT_DAYS.
    """

    def __init__(self, read: Read, tz: str, kept_days: int = 0) -> None:
        self._read, self._tz, self._kept_days = read, tz, kept_days
        self._lock = asyncio.Lock()
        self._reset()

    def _reset(self) -> None:
        self._settled: dict[str, _Play] = {}
        # The rows up to these keys belong to settled days or to older ones.
        self._games_key: int | None = None
        self._guesses_key: str | None = None

    async def count(self, now: datetime) -> list[Day]:
        """Return today and the six days before it, newest first, except those from which retention may have deleted."""
        today = local_date(now, self._tz)
        days = [(today - timedelta(days=age)).isoformat() for age in range(DAYS_SHOWN)]
        async with self._lock:
            if any(day >= days[0] for day in self._settled):  # the clock was set back
                self._reset()
            uncounted_days = [day for day in days if day not in self._settled]
            play = self._settled | await self._count_play(uncounted_days, now)
            newcomers = await self._count_newcomers(days)
        # This is read last, because retention may delete rows while they are counted.
        complete_since = await self._read(partial(_complete_since, now=now, kept_days=self._kept_days))
        return [
            Day(day, play[day].people, newcomers[day], play[day].games, play[day].guesses)
            for day in days
            if complete_since is None or self._start(day) >= complete_since
        ]

    async def _count_play(self, days: Sequence[str], now: datetime) -> dict[str, _Play]:
        """Count the games and guesses of ``days``, and remember the days that are settled."""
        first_unsettled_day = local_day(now - _SETTLING_TIME, self._tz)
        period = self._start(days[-1]), self._start(first_unsettled_day)
        game_ranges, games_key = await self._find(games.c.id, games.c.opened_at, self._games_key, *period)
        guess_ranges, guesses_key = await self._find(
            guesses.c.id, guesses.c.admitted_at, self._guesses_key, *period
        )
        game_counts = await self._count_rows(self._by_day(days, games.c.id, games.c.opened_at), game_ranges)

        people: defaultdict[str, set[int]] = defaultdict(set)
        guess_counts: Counter[str] = Counter()
        query = self._by_day(days, guesses.c.id, guesses.c.admitted_at, guesses.c.player_id)
        for ids in guess_ranges:
            for day, count, player_id in await self._read(partial(_rows, query=query, params=ids)):
                guess_counts[day] += count
                people[day].add(player_id)

        play = {day: _Play(len(people[day]), game_counts[day], guess_counts[day]) for day in days}
        self._settled |= {day: figures for day, figures in play.items() if day < first_unsettled_day}
        self._games_key, self._guesses_key = games_key, guesses_key
        return play

    async def _find(
        self, key: Column[Any], at: Column[datetime], after: Any, since: datetime, next_since: datetime
    ) -> tuple[list[Range], Any]:
        """Return the ranges above ``after`` that have a row dated ``since`` or later, and the next count's ``after``.

        New rows get higher keys. The next count can therefore start at the first range that has a row dated
        ``next_since`` or later, or else at the range that has the newest row.
        """
        query, found = select(func.max(at)).where(in_range(key)), []
        async for ids in ranges(self._read, key, after=after, size=_ROWS_PER_QUERY):
            if newest := (await self._read(partial(_rows, query=query, params=ids)))[0][0]:
                found.append((newest, ids))
        if found:
            after = max(found, key=lambda each: min(each[0], next_since))[1]["range_after"]
        return [ids for newest, ids in found if newest >= since], after

    async def _count_rows(self, query: AnySelect, id_ranges: Sequence[Range]) -> Counter[str]:
        counts: Counter[str] = Counter()
        for ids in id_ranges:
            for day, count in await self._read(partial(_rows, query=query, params=ids)):
                counts[day] += count
        return counts

    async def _count_newcomers(self, days: Sequence[str]) -> Counter[str]:
        """Count the newcomers of all days in one pass, because Telegram's ids do not reveal who joined today."""
        # Forgotten players have negative ids.
        id_ranges = [ids async for ids in ranges(self._read, players.c.id, after=0, size=_ROWS_PER_QUERY)]
        return await self._count_rows(self._by_day(days, players.c.id, players.c.created_at), id_ranges)

    def _by_day(
        self, days: Sequence[str], key: Column[Any], at: Column[datetime], *groups: ColumnElement[Any]
    ) -> AnySelect:
        """Select the day, the number of rows and ``groups``, from a range of ``key``. ``days`` is newest first."""
        day = case(*((at >= self._start(each), literal(each)) for each in days)).label("local_day")
        in_days = (at >= self._start(days[-1])) & (at < day_end(days[0], self._tz))
        return select(day, func.count(), *groups).where(in_range(key), in_days).group_by("local_day", *groups)

    def _start(self, day: str) -> datetime:
        return at_minute(day, 0, self._tz)


def _complete_since(tx: Connection, now: datetime, kept_days: int) -> datetime | None:
    """Return the time from which retention has deleted no game or guess, or None if it has never deleted any."""
    days_since = tx.scalar(select(deployment.c.days_since))
    if days_since is None:
        return None
    # Retention records only the UTC midnight that follows its cutoff. If the present setting gives a cutoff in the day
    # before that midnight, it is the exact one. In any case, no setting deletes anything from the last 24 hours.
    midnight, cutoff = at_minute(days_since, 0, "UTC"), now - timedelta(days=kept_days)
    if kept_days and midnight - timedelta(days=1) <= cutoff < midnight:
        return cutoff
    return min(midnight, now - timedelta(days=1))


def _rows(tx: Connection, query: AnySelect, params: Range) -> Sequence[AnyRow]:
    return tx.execute(query, params).all()
