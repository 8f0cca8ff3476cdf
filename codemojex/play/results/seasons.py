"""Players' ratings, games played and games won, by month and for all time.

A game counts for the month in which play ended, even if it was settled later.

Ratings come from solo games and friends' rooms; see `unrated.is_unrated`. Group games count only towards the games
played and won in their group.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, case, func, select

from codemojex.game.calendar import local_day
from codemojex.game.modes import Mode
from codemojex.game.rating import INITIAL_RATING, PROVISIONAL_GAMES, Attempt, Puzzle, compute_rating_change
from codemojex.play.outbox import kinds, payloads
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.results import points
from codemojex.play.results.periods import ALL_TIME, GLOBAL_SCOPE, GROUP_ROOM_KINDS, month_of
from codemojex.play.results.standings import PlayerStanding, Standings
from codemojex.play.results.unrated import is_unrated
from codemojex.play.rooms import members
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.schema import AnyRow, coachings, finishes, players, seasons
from codemojex.store.statements import in_list, rows_from_json, upsert


@dataclass(frozen=True, slots=True)
class EndedGame:
    """A closed game whose results are to be recorded.

    Attributes:
        game: its row, with the ``kind``, ``chat_id`` and ``day`` of its room.
        winner_id: the first player to crack it.
        over_at: when it actually ended; it may have been closed hours later.
        standings: the final standings or, in a daily, one batch of them.
        is_excused: an outage or the operator may have kept its players from finishing it, so it is unrated.
    """

    game: AnyRow
    winner_id: int | None
    over_at: datetime
    closed_at: datetime
    standings: Standings
    reason: EndReason
    is_excused: bool = False

    @property
    def is_rated(self) -> bool:
        """Whether the game can change a rating."""
        return not (self.is_excused or is_unrated(self.game))


@dataclass(slots=True)
class _Rating:
    """A player's rating and number of rated games.

    Attributes:
        named: they have agreed to be named on the global leaderboard.
        room_id: the friends' room that they play in; see `members.unpaused_room_id`.
        coached: the ids of the games being closed in which the coach helped them.
    """

    rating: int
    games: int
    named: bool
    room_id: int | None
    coached: set[int | None] = field(default_factory=set)


class RecordedResults(NamedTuple):
    """The notices to send and the rating changes that result from `record`.

    Attributes:
        questions: notices that ask each newly ranked player whether the leaderboard may show their name.
        ratings: the new ``rating`` and how far it ``moved``, by game and player. Unrated games are left out.
    """

    questions: list[NewNotice]
    ratings: dict[tuple[int | None, int], payloads.RatingChange]


def record(tx: Connection, ended_games: Sequence[EndedGame], tz: str) -> RecordedResults:
    """Store each player's result in these games, and update their ratings, seasons and points.

    Forgotten players are skipped.

    Args:
        tz: DAILY_TZ, an IANA time zone name.
    """
    rated_games = [ending for ending in ended_games if ending.is_rated]
    ratings = _load_ratings(tx, rated_games)
    finish_rows: list[dict[str, Any]] = []
    sums: dict[tuple[int, str, int], dict[str, Any]] = {}
    results = RecordedResults([], {})
    for ending in sorted(ended_games, key=lambda ending: ending.over_at):
        month = month_of(local_day(ending.over_at, tz))
        for standing in _registered_standings(ending):
            player_rating = ratings.get(standing.player_id)
            delta = (
                None
                if player_rating is None or not ending.is_rated
                else _apply_rating(player_rating, ending, standing)
            )
            finish_rows.append(_finish_row(ending, standing, delta))
            if ending.game.kind in GROUP_ROOM_KINDS:
                _add_to_sums(
                    sums, ending.game.chat_id, month, standing, won=standing.player_id == ending.winner_id
                )
            elif player_rating is not None and delta is not None:
                _add_to_sums(
                    sums,
                    GLOBAL_SCOPE,
                    month,
                    standing,
                    won=standing.cracked,
                    delta=delta,
                    player_rating=player_rating,
                )
                results.ratings[ending.game.id, standing.player_id] = {
                    "rating": player_rating.rating,
                    "moved": delta,
                }
                if player_rating.games == PROVISIONAL_GAMES and not player_rating.named:
                    # The notice has no game id, so it goes to the chat even after a Mini App game. The app cannot ask
                    # this question itself.
                    results.questions.append(
                        kinds.RANKED.to(standing.player_id, {"rating": player_rating.rating})
                    )
    if finish_rows:
        tx.execute(_insert_finishes(tx.dialect.name), {"rows": finish_rows})
    if sums:
        # Sorted, so that concurrent transactions lock rows in the same order.
        tx.execute(_upsert_seasons(tx.dialect.name), [sums[key] for key in sorted(sums)])
    points.record(
        tx,
        (
            _points_result(ending, standing)
            for ending in ended_games
            for standing in _registered_standings(ending)
        ),
        tz,
    )
    return results


def _registered_standings(ending: EndedGame) -> list[PlayerStanding]:
    return [standing for standing in ending.standings.players if standing.player_id > 0]


def _load_ratings(tx: Connection, ended_games: Sequence[EndedGame]) -> dict[int, _Rating]:
    """Return the current ratings of the players of these games."""
    player_ids = {standing.player_id for ending in ended_games for standing in _registered_standings(ending)}
    params = {"players": player_ids, "games": [ending.game.id for ending in ended_games]}
    ratings: dict[int, _Rating] = {}
    for row in tx.execute(_SELECT_RATINGS, params) if player_ids else ():
        player_rating = ratings.setdefault(row.id, _Rating(row.rating, row.games, row.named, row.room_id))
        player_rating.coached.add(row.coached)  # None if the coach did not help
    return ratings


def _apply_rating(player_rating: _Rating, ending: EndedGame, standing: PlayerStanding) -> int | None:
    """Apply a game to a player's rating and return the change, or None if the result cannot be rated."""
    game = ending.game
    puzzle = Puzzle(len(game.secret), len(game.keyboard), game.guess_limit, Mode(game.mode))
    # A room's game in which nobody else has guessed is rated like a solo game, unless its player has left it.
    is_contested = len(ending.standings.players) > 1
    has_left = game.kind == RoomKind.LINK and player_rating.room_id != game.room_id
    was_stopped = (is_contested or has_left) and standing.guesses < game.guess_limit
    attempt = Attempt(
        standing.guesses + standing.hints,
        standing.cracked,
        was_stopped,
        coached=game.id in player_rating.coached,
    )
    delta = compute_rating_change(player_rating.rating, player_rating.games, puzzle, attempt)
    if delta is not None:
        player_rating.rating, player_rating.games = player_rating.rating + delta, player_rating.games + 1
    return delta


def _finish_row(ending: EndedGame, standing: PlayerStanding, delta: int | None) -> dict[str, Any]:
    return {
        "game_id": ending.game.id,
        "player_id": standing.player_id,
        "points": standing.net,
        "rank": standing.rank,
        "guesses": standing.guesses,
        "hints": standing.hints,
        "won": standing.player_id == ending.winner_id,
        "cracked": standing.cracked,
        "moved": delta,
        "closed_at": ending.closed_at,
        "counted": True,
    }


def _points_result(ending: EndedGame, standing: PlayerStanding) -> points.Result:
    return points.Result(
        player_id=standing.player_id,
        group_id=ending.game.chat_id if ending.game.kind in GROUP_ROOM_KINDS else None,
        closed_at=ending.closed_at,
        reason=ending.reason,
        score=standing.net,
        guesses=standing.guesses,
        won=standing.player_id == ending.winner_id,
        cracked=standing.cracked,
        day=ending.game.day,
    )


def _add_to_sums(
    sums: dict[tuple[int, str, int], dict[str, Any]],
    scope: int,
    month: str,
    standing: PlayerStanding,
    *,
    won: bool,
    delta: int = 0,
    player_rating: _Rating | None = None,
) -> None:
    """Add a player's result to their monthly and all-time rows in ``sums``."""
    for period in (month, ALL_TIME):
        key = {"scope": scope, "period": period, "player_id": standing.player_id}
        row = sums.setdefault((scope, period, standing.player_id), key | {"games": 0, "wins": 0, "by": 0})
        row["games"] += 1
        row["wins"] += won
        row["by"] += delta
        row["rating"] = None if player_rating is None else player_rating.rating
        row["ranked"] = player_rating is not None and player_rating.games >= PROVISIONAL_GAMES


_SELECT_RATINGS = (
    select(players.c.id, players.c.named, coachings.c.game_id.label("coached"))
    .add_columns(func.coalesce(seasons.c.rating, INITIAL_RATING).label("rating"))
    .add_columns(func.coalesce(seasons.c.games, 0).label("games"))
    .add_columns(members.unpaused_room_id(players.c.id).label("room_id"))
    .outerjoin(
        seasons,
        (seasons.c.player_id == players.c.id)
        & (seasons.c.scope == GLOBAL_SCOPE)
        & (seasons.c.period == ALL_TIME),
    )
    .outerjoin(
        coachings,
        (coachings.c.player_id == players.c.id) & coachings.c.helped & in_list(coachings.c.game_id, "games"),
    )
    .where(in_list(players.c.id, "players"))
)


@cache
def _insert_finishes(dialect: str) -> Any:
    row = rows_from_json(dialect, "rows", **{column.name: column.type for column in finishes.c})
    return finishes.insert().from_select(list(row), select(*row.values()))


@cache
def _upsert_seasons(dialect: str) -> Any:
    """Build a statement that adds to the season totals.

    The all-time rating is incremented, so concurrent settlements both count.
    """
    statement = upsert(dialect, seasons)
    summed_counts = {name: seasons.c[name] + statement.excluded[name] for name in ("games", "wins")}
    new_rating = case(
        (seasons.c.period == ALL_TIME, seasons.c.rating + bindparam("by")), else_=statement.excluded.rating
    )
    changes = summed_counts | {"rating": new_rating, "ranked": statement.excluded.ranked}
    return statement.on_conflict_do_update(index_elements=["scope", "period", "player_id"], set_=changes)
