"""Whether people come back: active groups, finished dailies, and new players who return.

The numbers are derived from the rows of play, in short transactions. Nothing is stored for them.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial

from sqlalchemy import Connection, func, select

from codemojex.game.calendar import at_minute, local_date
from codemojex.play.outbox.cards import CardKind
from codemojex.store.predicates import any_row
from codemojex.store.ranges import Range, Read, in_range, ranges
from codemojex.store.schema import (
    AnyRow,
    AnySelect,
    cards,
    contest_wins,
    entrants,
    games,
    guesses,
    players,
    rooms,
    tallies,
)

_WEEK_DAYS = 7
_NEW_PLAYER_DAYS = 30  # a player counts as new for this long after the day on which they joined
_ROOMS_PER_QUERY = 200


@dataclass(slots=True)
class Returns:
    """How many new players came back ``days`` or more after the day on which they joined.

    Attributes:
        new_players: those for whom the first such day is over.
    """

    days: int
    new_players: int = 0
    returned: int = 0

    @property
    def share(self) -> float | None:
        """The share who returned, from 0 to 1; None if it is too early to tell."""
        return round(self.returned / self.new_players, 3) if self.new_players else None


@dataclass(frozen=True, slots=True)
class Engagement:
    """The result of `engagement`. "This week" is today and the six days before it."""

    groups_this_week: int
    dailies_this_week: int
    after_day: Returns
    after_week: Returns


async def engagement(read: Read, now: datetime, tz: str) -> Engagement:
    """Return the numbers as of ``now``. Days are calendar days in ``tz``, which is DAILY_TZ."""
    first_day = (local_date(now, tz) - timedelta(days=_WEEK_DAYS - 1)).isoformat()
    groups, groups_query = 0, _active_groups_query(first_day, at_minute(first_day, 0, tz))
    # Groups have negative ids.
    async for ids in ranges(read, rooms.c.chat_id, last=-1, size=_ROOMS_PER_QUERY):
        groups += len(await read(partial(_rows, query=groups_query, params=ids)))
    dailies_query = select(func.coalesce(func.sum(tallies.c.players), 0)).where(tallies.c.day >= first_day)
    dailies = await read(lambda tx: tx.execute(dailies_query).scalar_one())
    return Engagement(groups, dailies, *await _returns(read, now, tz))


def _active_groups_query(first_day: str, since: datetime) -> AnySelect:
    """Select the groups in which someone has guessed in a race, pressed Play on a post, or won a day's contest."""
    has_race = any_row(
        games.c.id,
        games.c.room_id == rooms.c.id,
        games.c.closed_at.is_(None) | (games.c.closed_at >= since),
        any_row(guesses.c.id, guesses.c.game_id == games.c.id, guesses.c.admitted_at >= since),
    )
    has_entrant = any_row(
        cards.c.id,
        cards.c.kind == CardKind.POST,
        cards.c.chat_id == rooms.c.chat_id,
        any_row(entrants.c.card_id, entrants.c.card_id == cards.c.id, entrants.c.entered_at >= since),
    )
    has_winner = any_row(
        contest_wins.c.day, contest_wins.c.room_id == rooms.c.id, contest_wins.c.day >= first_day
    )
    is_active = has_winner | has_entrant | has_race
    return select(rooms.c.chat_id).where(in_range(rooms.c.chat_id), is_active).distinct()


async def _returns(read: Read, now: datetime, tz: str) -> tuple[Returns, Returns]:
    today, results = local_date(now, tz), (Returns(1), Returns(_WEEK_DAYS))
    since = at_minute((today - timedelta(days=_NEW_PLAYER_DAYS)).isoformat(), 0, tz)
    query = select(players.c.created_at, players.c.seen_at).where(
        in_range(players.c.id), players.c.created_at >= since
    )
    async for ids in ranges(read, players.c.id, after=0):  # forgotten players have negative ids
        for created_at, seen_at in await read(partial(_rows, query=query, params=ids)):
            joined_on, last_seen_on = local_date(created_at, tz), local_date(seen_at, tz)
            for result in results:
                if (today - joined_on).days > result.days:
                    result.new_players += 1
                    result.returned += (last_seen_on - joined_on).days >= result.days
    return results


def _rows(tx: Connection, query: AnySelect, params: Range) -> list[AnyRow]:
    return list(tx.execute(query, params))
