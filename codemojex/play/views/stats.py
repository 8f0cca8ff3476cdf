"""Read a player's statistics and recent games."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, fields, replace
from datetime import datetime
from functools import reduce

from sqlalchemy import Connection, Executable, bindparam, case, func, or_, select, union_all

from codemojex.game.duels import DuelScore
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.rating import PROVISIONAL_GAMES
from codemojex.play.daily import daily, streaks, unsettled
from codemojex.play.daily.streaks import Streak
from codemojex.play.daily.unsettled import UnsettledDaily
from codemojex.play.friends import rivalries
from codemojex.play.results import trend
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE
from codemojex.play.results.unrated import IS_UNRATED_RESULT, UNRATED_SCOPE
from codemojex.play.rooms import games as games_
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import RoomKind
from codemojex.play.views.boards import FeedLine, delivered_guesses
from codemojex.store.merging import merged
from codemojex.store.predicates import IS_CLOSED
from codemojex.store.schema import AnyRow, finishes, games, rooms, seasons, sums, totals
from codemojex.store.statements import in_list


@dataclass(frozen=True, slots=True)
class Totals:
    """A player's lifetime totals over all games, rated or not; the columns of `totals`."""

    games: int = 0
    wins: int = 0
    cracks: int = 0
    guesses: int = 0
    points: int = 0
    best: int = 0

    @property
    def average(self) -> int:
        """Points per game, rounded."""
        return round(self.points / self.games) if self.games else 0


@dataclass(frozen=True, slots=True)
class LevelStats:
    """A player's games on one level, apart from group games.

    Attributes:
        cracked: the number of cracked codes, keyed by the number of guesses needed.
        missed: the number of codes that were not cracked.
    """

    level: Level
    cracked: Mapping[int, int]
    missed: int

    @property
    def games(self) -> int:
        """The number of games."""
        return sum(self.cracked.values()) + self.missed


@dataclass(frozen=True, slots=True)
class StatsView:
    """Statistics of the games that a player has finished, including a daily that is still open for other players.

    Attributes:
        rating: None until the player has finished a rated game. It is provisional while `games_until_ranked` is not 0.
        trend: the net change over the last ten rated games.
        levels: the levels played, the easiest first.
        group_games, group_wins: the number of group games played, and won.
        duels: the score over all challenges, sent or accepted.
        unrated: how many of the games in ``levels`` were unrated.
    """

    rating: int | None = None
    trend: int = 0
    levels: tuple[LevelStats, ...] = ()
    group_games: int = 0
    group_wins: int = 0
    streak: Streak = field(default_factory=lambda: Streak(0, 0))
    totals: Totals = field(default_factory=Totals)
    duels: DuelScore = field(default_factory=DuelScore)
    unrated: int = 0

    @property
    def games(self) -> int:
        """The number of games on all levels."""
        return sum(each.games for each in self.levels)

    @property
    def rated(self) -> int:
        """The number of rated games."""
        return self.games - self.unrated

    @property
    def plays_only_dailies(self) -> bool:
        """Whether the player has finished a daily, but no rated game, group game or challenge."""
        return self.streak.best > 0 and not (self.rated or self.group_games or self.duels.played)

    @property
    def cracked(self) -> int:
        """The number of games in ``levels`` in which the code was cracked."""
        return self.games - sum(each.missed for each in self.levels)

    @property
    def fastest(self) -> tuple[int, Level] | None:
        """The lowest guess count in a cracked game, and that game's level. A tie goes to the hardest level."""
        fastest_by_level = [(min(each.cracked), each.level) for each in reversed(self.levels) if each.cracked]
        return min(fastest_by_level, key=lambda crack: crack[0], default=None)

    @property
    def games_until_ranked(self) -> int:
        """The number of rated games left until the rating is no longer provisional."""
        return max(0, PROVISIONAL_GAMES - self.rated)


def stats(tx: Connection, player_id: int, today: str) -> StatsView:
    """Return a player's statistics.

    Args:
        today: the local day; a streak that ended before yesterday is broken.
    """
    view = replace(
        _settled_results(tx, [player_id], today)[player_id],
        trend=trend.load_trend(tx, player_id),
        totals=Totals(*tx.execute(_SELECT_TOTALS, {"player": player_id}).one_or_none() or ()),
        duels=rivalries.total_score(tx, player_id),
    )
    return reduce(_with_daily, unsettled.of(tx, player_id), view)


@merged
def basic_stats(tx: Connection, player_ids: Collection[int], today: str) -> dict[int, StatsView]:
    """Return each player's `stats` with an empty ``trend``, ``totals`` and ``duels``, in at most five statements."""
    dailies = unsettled.of_players(tx, player_ids)
    return {
        id: replace(reduce(_with_daily, dailies[id], view), totals=Totals())
        for id, view in _settled_results(tx, player_ids, today).items()
    }


def _settled_results(tx: Connection, player_ids: Collection[int], today: str) -> dict[int, StatsView]:
    season_rows = _rows_by_player(tx, _SELECT_ALL_TIME_SEASONS, player_ids)
    level_rows = _rows_by_player(tx, _SELECT_RESULTS_BY_LEVEL, player_ids)
    streak_by_id = streaks.load_streaks(tx, player_ids, today)
    return {id: _as_view(season_rows[id], level_rows[id], streak_by_id[id]) for id in player_ids}


def _rows_by_player(
    tx: Connection, query: Executable, player_ids: Collection[int]
) -> dict[int, list[AnyRow]]:
    rows: dict[int, list[AnyRow]] = {id: [] for id in player_ids}
    for row in tx.execute(query, {"players": player_ids}):
        rows[row.player_id].append(row)
    return rows


def _as_view(season_rows: Collection[AnyRow], level_rows: Collection[AnyRow], streak: Streak) -> StatsView:
    groups = [row for row in season_rows if row.scope != GLOBAL_SCOPE]
    levels: dict[Level, tuple[dict[int, int], list[int]]] = {}
    for row in level_rows:
        crack_counts, miss_counts = levels.setdefault(Level(row.level), ({}, []))
        if row.cracked:
            crack_counts[row.guesses] = crack_counts.get(row.guesses, 0) + row.games
        else:
            miss_counts.append(row.games)
    return StatsView(
        rating=next((row.rating for row in season_rows if row.scope == GLOBAL_SCOPE), None),
        levels=tuple(
            LevelStats(level, levels[level][0], sum(levels[level][1])) for level in Level if level in levels
        ),
        group_games=sum(row.games for row in groups),
        group_wins=sum(row.wins for row in groups),
        streak=streak,
        unrated=sum(row.unrated for row in level_rows),
    )


def _with_daily(view: StatsView, result: UnsettledDaily) -> StatsView:
    """Add a finished but unsettled daily to the statistics, in the same way that settlement later does."""
    standing, old_totals = result.place, view.totals
    levels = {stats.level: stats for stats in view.levels}
    old_stats = levels.get(result.level, LevelStats(result.level, {}, 0))
    crack_counts = Counter(old_stats.cracked) + Counter({standing.guesses: int(standing.cracked)})
    levels[result.level] = LevelStats(
        result.level, dict(crack_counts), old_stats.missed + (not standing.cracked)
    )
    totals = replace(
        old_totals,
        games=old_totals.games + 1,
        cracks=old_totals.cracks + standing.cracked,
        guesses=old_totals.guesses + standing.guesses,
        points=old_totals.points + standing.net,
        best=max(old_totals.best, standing.net),
    )
    sorted_levels = tuple(levels[level] for level in Level if level in levels)
    return replace(view, levels=sorted_levels, totals=totals, unrated=view.unrated + 1)


@dataclass(frozen=True, slots=True)
class PlayedGame:
    """One player's result in a finished game.

    Attributes:
        guesses, of: the number of guesses used, and the number allowed.
        won: they were the first to crack the code.
        moved: the change in their rating; None if the game is unrated.
        day: the day of a daily.
        challenge: the code came from a friend, or was sent to one as a rematch.
    """

    game_id: int
    level: Level
    mode: Mode
    guesses: int
    of: int
    cracked: bool
    won: bool
    moved: int | None
    closed_at: datetime
    day: str | None
    challenge: bool = False


HISTORY_PAGE_SIZE = 6


def history(
    tx: Connection, player_id: int, page: int, *, private: bool = False
) -> tuple[list[PlayedGame], bool]:
    """Return a page of a player's finished games, newest first, and whether there are more.

    Args:
        page: 1-based; each page has `HISTORY_PAGE_SIZE` games.
        private: only the player sees the list, so its first page also has their unsettled dailies.
    """
    params = {
        "player": player_id,
        "max_rows": HISTORY_PAGE_SIZE + 1,
        "before": HISTORY_PAGE_SIZE * (page - 1),
    }
    rows = tx.execute(_SELECT_HISTORY, params).all()
    played_games = [_as_played_game(row) for row in rows[:HISTORY_PAGE_SIZE]]
    if private and page == 1:
        played_games += map(_played_daily, unsettled.of(tx, player_id))
        played_games.sort(key=lambda game: game.closed_at, reverse=True)
    return played_games, len(rows) > HISTORY_PAGE_SIZE


def _played_daily(result: UnsettledDaily) -> PlayedGame:
    return PlayedGame(
        game_id=result.game_id,
        level=result.level,
        mode=result.mode,
        guesses=result.place.guesses,
        of=result.limit,
        cracked=result.place.cracked,
        won=False,
        moved=None,
        closed_at=result.finished_at,
        day=result.day,
    )


def _as_played_game(row: AnyRow) -> PlayedGame:
    return PlayedGame(**{**row._mapping, "level": Level(row.level), "mode": Mode(row.mode)})


def replay(
    tx: Connection, player_id: int, game_id: int, *, private: bool = False
) -> tuple[GameView, list[FeedLine]] | None:
    """Return a game that the player has finished, with its code and their guesses; None for any other game.

    Args:
        private: whether only the player sees the replay. If so, an unsettled daily is allowed.
    """
    game = games_.game(tx, game_id)
    if game is not None and private:
        day = next((each.day for each in unsettled.of(tx, player_id) if each.game_id == game_id), None)
        if day is not None and (finished_daily := daily.result_of(tx, player_id, day)) is not None:
            return replace(game, secret=tuple(finished_daily.code)), delivered_guesses(tx, game, player_id)
    conditions = finishes.c.game_id == game_id, finishes.c.player_id == player_id
    if game is None or tx.execute(select(finishes.c.game_id).where(*conditions)).first() is None:
        return None
    return game, delivered_guesses(tx, game, player_id)


_SELECT_ALL_TIME_SEASONS = select(
    seasons.c.player_id, seasons.c.scope, seasons.c.rating, seasons.c.games, seasons.c.wins
).where(in_list(seasons.c.player_id, "players"), seasons.c.period == ALL_TIME)
_SELECT_RESULTS_BY_LEVEL = union_all(
    select(games.c.level, finishes.c.cracked, finishes.c.guesses, func.count().label("games"))
    .add_columns(func.count().filter(finishes.c.moved.is_(None)).label("unrated"), finishes.c.player_id)
    .join(games, games.c.id == finishes.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(
        in_list(finishes.c.player_id, "players"),
        finishes.c.moved.is_not(None) | games.c.challenge_id.is_not(None) | IS_UNRATED_RESULT,
    )
    .group_by(finishes.c.player_id, games.c.level, finishes.c.cracked, finishes.c.guesses),
    # Totals of the games that retention has deleted. Challenge games are never deleted.
    select(sums.c.level, sums.c.guesses > 0, sums.c.guesses, sums.c.games)
    .add_columns(case((sums.c.scope == UNRATED_SCOPE, sums.c.games), else_=0), sums.c.player_id)
    .where(sums.c.scope.in_([GLOBAL_SCOPE, UNRATED_SCOPE]), in_list(sums.c.player_id, "players")),
).order_by("guesses")
_SELECT_TOTALS = select(*(totals.c[each.name] for each in fields(Totals))).where(
    totals.c.player_id == bindparam("player")
)
_SELECT_HISTORY = (
    select(finishes.c.game_id, finishes.c.guesses, finishes.c.cracked, finishes.c.won, finishes.c.moved)
    .add_columns(
        finishes.c.closed_at, games.c.level, games.c.mode, games.c.guess_limit.label("of"), rooms.c.day
    )
    .add_columns(or_(games.c.challenge_id.is_not(None), games.c.rematch_of.is_not(None)).label("challenge"))
    .join(games, games.c.id == finishes.c.game_id)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(finishes.c.player_id == bindparam("player"))
    .order_by(finishes.c.closed_at.desc(), finishes.c.game_id.desc())
    .limit(bindparam("max_rows"))
    .offset(bindparam("before"))
)


def last_ended_game(tx: Connection, player_id: int, room_ids: Collection[int]) -> GameView | None:
    """Return the most recently closed game among these rooms' games and the player's dailies, if any."""
    dailies = (
        select(finishes.c.game_id)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(finishes.c.player_id == player_id, rooms.c.kind == RoomKind.DAILY)
    )
    room_games = select(games.c.id).where(games.c.room_id.in_(room_ids))
    query = (
        select(games.c.id)
        # With OR instead of a union, PostgreSQL would read every game.
        .where(games.c.state == IS_CLOSED, games.c.id.in_(union_all(room_games, dailies)))
        .order_by(games.c.closed_at.desc(), games.c.id.desc())
        .limit(1)
    )
    game_id = tx.execute(query).scalar_one_or_none()
    return None if game_id is None else games_.game(tx, game_id)
