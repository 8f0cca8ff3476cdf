"""Read the rating leaderboards: global or per group, monthly or all-time.

Ranks are counted on demand. If they were stored, one game could change thousands of them. A stored count of the
players with each score would make everyone who finishes with the same score wait for one row.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import Any

from sqlalchemy import Connection, and_, bindparam, case, func, or_, select

from codemojex.game.calendar import day_before, local_day
from codemojex.game.rating import PROVISIONAL_GAMES
from codemojex.play.people.players import full_name
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, month_of, week_of
from codemojex.store.schema import AnyRow, players, seasons

TOP_SIZE = 10
# A rank is found by counting the players ahead, so this limit bounds the query's cost. The Mini App has a copy.
MAX_RANK = 10_000


class Period(StrEnum):
    """The period of a leaderboard. The values are the arguments of ``/top``."""

    TODAY = "today"
    WEEK = "week"
    MONTH = "month"
    LAST = "last"
    ALL = "all"

    @property
    def has_ratings(self) -> bool:
        """Whether the period has a rating leaderboard as well as a points leaderboard."""
        return self not in (Period.TODAY, Period.WEEK)


@dataclass(frozen=True, slots=True)
class Leader:
    """One player on a rating leaderboard.

    Attributes:
        rank: 1-based, and ties share a rank, as in 1, 2, 2, 4. `MAX_RANK` + 1 stands for every later rank.
        name: untrusted text that must be escaped; None if the player has not agreed to be named.
        rating: the rating at the end of the period; None if the player has none, or if it is provisional.
        games_until_ranked: the rated games left if the player has a provisional rating, otherwise 0.
        wins: the number of games won in the group; 0 on the global leaderboard.
    """

    rank: int
    player_id: int
    name: str | None
    rating: int | None
    games_until_ranked: int = 0
    wins: int = 0


@dataclass(frozen=True, slots=True)
class LeaderBoard:
    """A rating leaderboard.

    Attributes:
        rows: the top ten.
        mine: the viewer's row if it is outside the top ten, otherwise None.
    """

    rows: tuple[Leader, ...]
    mine: Leader | None = None


@dataclass(frozen=True, slots=True)
class ViewerStatus:
    """The viewer's own state on the global leaderboard.

    Attributes:
        games_until_ranked: the number of rated games left until their rating is shown.
        is_anonymous: they are registered, and have not agreed to be named.
    """

    games_until_ranked: int = PROVISIONAL_GAMES
    is_anonymous: bool = False


def period_key(period: Period, day: str) -> str:
    """Return the storage key of a period, taking ``day`` as the current day."""
    return {
        Period.TODAY: day,
        Period.WEEK: week_of(day),
        Period.MONTH: month_of(day),
        Period.LAST: month_of(day_before(f"{month_of(day)}-01")),
        Period.ALL: ALL_TIME,
    }[period]


def global_leaderboard(
    tx: Connection, period: Period, at: datetime, tz: str, viewer_id: int | None = None
) -> LeaderBoard:
    """Return the global rating leaderboard. It names only the viewer and the players who agreed to be named."""
    params = {"period": period_key(period, local_day(at, tz))}
    top_rows = tx.execute(_SELECT_TOP_PLAYERS, params).all()

    def as_leader(row: AnyRow, rank: int) -> Leader:
        shows_name = row.named or row.player_id == viewer_id
        return Leader(rank, row.player_id, _player_name(row) if shows_name else None, row.rating)

    leaders = tuple(
        as_leader(row, 1 + sum(other.rating > row.rating for other in top_rows)) for row in top_rows
    )
    if viewer_id is None or len(leaders) < TOP_SIZE or any(row.player_id == viewer_id for row in leaders):
        return LeaderBoard(leaders)
    viewer_row = tx.execute(_SELECT_VIEWER_ROW, params | {"player": viewer_id}).one_or_none()
    if viewer_row is None:
        return LeaderBoard(leaders)
    ahead_count = tx.execute(
        _COUNT_AHEAD, params | {"rating": viewer_row.rating, "max_rows": MAX_RANK}
    ).scalar_one()
    return LeaderBoard(leaders, as_leader(viewer_row, ahead_count + 1))


def group_leaderboard(
    tx: Connection, chat_id: int, period: Period, at: datetime, tz: str, viewer_id: int | None = None
) -> LeaderBoard:
    """Return a group's leaderboard, ordered by rating and then by wins in the group."""
    params = {"chat": chat_id, "period": period_key(period, local_day(at, tz)), "viewer": viewer_id}
    rows = [
        Leader(
            row.place,
            row.player_id,
            _player_name(row),
            row.rating,
            max(0, PROVISIONAL_GAMES - row.rated_games) if row.rated_games and row.rating is None else 0,
            row.wins,
        )
        for row in tx.execute(_SELECT_GROUP_LEADERBOARD, params)
    ]
    viewer_row = rows[TOP_SIZE] if len(rows) > TOP_SIZE else None
    return LeaderBoard(tuple(rows[:TOP_SIZE]), viewer_row)


def viewer_status(tx: Connection, player_id: int) -> ViewerStatus:
    """Return what the global leaderboard tells a player about themselves. An unknown player gets the defaults."""
    row = tx.execute(_SELECT_VIEWER_STATUS, {"player": player_id}).one_or_none()
    if row is None:
        return ViewerStatus()
    return ViewerStatus(max(0, PROVISIONAL_GAMES - (row.games or 0)), is_anonymous=not row.named)


def _player_name(row: AnyRow) -> str:
    return full_name(row.first_name, row.last_name)


_NAME_COLUMNS = (players.c.first_name, players.c.last_name, players.c.named)
_SELECT_ROWS = (
    select(seasons.c.player_id, seasons.c.rating, *_NAME_COLUMNS)
    .join(players, players.c.id == seasons.c.player_id)
    .where(players.c.banned_at.is_(None))
)
_SELECT_VIEWER_STATUS = (
    select(players.c.named, seasons.c.games)
    .outerjoin(
        seasons,
        and_(
            seasons.c.scope == GLOBAL_SCOPE, seasons.c.period == ALL_TIME, seasons.c.player_id == players.c.id
        ),
    )
    .where(players.c.id == bindparam("player"))
)
_IS_GLOBALLY_RANKED = and_(
    seasons.c.scope == GLOBAL_SCOPE, seasons.c.period == bindparam("period"), seasons.c.ranked.is_(True)
)
_SELECT_TOP_PLAYERS = (
    _SELECT_ROWS.where(_IS_GLOBALLY_RANKED)
    .order_by(seasons.c.rating.desc(), seasons.c.player_id)
    .limit(TOP_SIZE)
)
_SELECT_VIEWER_ROW = _SELECT_ROWS.where(_IS_GLOBALLY_RANKED, seasons.c.player_id == bindparam("player"))
BANNED_PLAYER_IDS = select(players.c.id).where(players.c.banned_at.is_not(None)).correlate(None)
"""There are few banned players, so excluding them is cheaper than joining `players` for everyone who ranks higher."""
_COUNT_AHEAD = select(func.count()).select_from(
    select(seasons.c.player_id)
    .where(_IS_GLOBALLY_RANKED, seasons.c.rating > bindparam("rating"))
    .where(seasons.c.player_id.not_in(BANNED_PLAYER_IDS))
    # The ordering keeps PostgreSQL from choosing a bitmap scan, which would read every match despite the limit.
    .order_by(seasons.c.rating.desc(), seasons.c.player_id)
    .limit(bindparam("max_rows"))
    .subquery()
)


def _group_query() -> Any:
    """Build the query for a group's top players and the viewer.

    A player who has no rated game in the period is shown with their current rating. A provisional rating is
    neither selected nor used for the order.
    """
    group_season = seasons.alias("here")

    def global_value(name: str, period: Any) -> Any:
        """Look up one value by its key. For a join, PostgreSQL might read the whole global leaderboard."""
        key = seasons.c.scope == GLOBAL_SCOPE, seasons.c.period == period
        return select(seasons.c[name]).where(*key, seasons.c.player_id == players.c.id).scalar_subquery()

    def current_value(name: str) -> Any:
        return func.coalesce(global_value(name, bindparam("period")), global_value(name, ALL_TIME))

    members = (
        select(group_season.c.player_id, group_season.c.wins, *_NAME_COLUMNS)
        .add_columns(
            case((current_value("ranked"), current_value("rating"))).label("rating"),
            global_value("games", ALL_TIME).label("rated_games"),
        )
        .join(players, players.c.id == group_season.c.player_id)
        .where(group_season.c.scope == bindparam("chat"), group_season.c.period == bindparam("period"))
        .where(players.c.banned_at.is_(None))
        .subquery()
    )
    order = (members.c.rating.desc().nulls_last(), members.c.wins.desc())
    candidates = select(
        members,
        func.rank().over(order_by=order).label("place"),
        func.row_number().over(order_by=(*order, members.c.player_id)).label("nth"),
    ).subquery()
    is_shown = or_(candidates.c.nth <= TOP_SIZE, candidates.c.player_id == bindparam("viewer"))
    return select(candidates).where(is_shown).order_by(candidates.c.nth)


_SELECT_GROUP_LEADERBOARD = _group_query()
