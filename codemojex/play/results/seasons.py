"""Players' ratings, games played and games won, by month and for all time.

A game counts for the month in which it ended, even if it was closed later. A daily counts for its own day.

In a group everyone sees all guesses, which rewards waiting, so only wins count there. Ratings come from games in which
players see only their own guesses: solo games, rooms of friends and the daily.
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
from codemojex.game.rating import PROVISIONAL, START, Attempt, Puzzle, change
from codemojex.play.outbox.outbox import Draft
from codemojex.play.results import points
from codemojex.play.results.periods import EVER, EVERYBODY, SHARED, month_of
from codemojex.play.results.standings import Place, Standings
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.schema import AnyRow, coachings, finishes, players, seasons
from codemojex.store.statements import listed, upsert


@dataclass(frozen=True, slots=True)
class Ended:
    """A game that this transaction has closed.

    Attributes:
        game: its row, with the ``kind``, ``chat_id`` and ``day`` of its room.
        winner_id: the first player to crack it.
        over_at: when it actually ended; it may have been closed hours later.
        table: the final standings.
    """

    game: AnyRow
    winner_id: int | None
    over_at: datetime
    closed_at: datetime
    table: Standings
    reason: EndReason


@dataclass(slots=True)
class _Rated:
    """A player's rating and number of rated games.

    Attributes:
        named: they have agreed to be named on the global leaderboard.
        coached: the ids of the games being closed in which the coach helped them.
    """

    rating: int
    games: int
    named: bool
    coached: set[int | None] = field(default_factory=set)


class Recorded(NamedTuple):
    """The outcome of `record`.

    Attributes:
        questions: ask each newly ranked player whether the leaderboard may show their name.
        ratings: the new ``rating`` and how far it ``moved``, by game and player. Unrated games are left out.
    """

    questions: list[Draft]
    ratings: dict[tuple[int | None, int], dict[str, int]]


def record(tx: Connection, ended: Sequence[Ended], tz: str) -> Recorded:
    """Store each player's result in these games, and update their ratings, seasons and points.

    Forgotten players are skipped.

    Args:
        tz: DAILY_TZ, an IANA time zone name.
    """
    alone = [each for each in ended if each.game.kind not in SHARED]
    known = _ratings(tx, alone)
    finished: list[dict[str, Any]] = []
    sums: dict[tuple[int, str, int], dict[str, Any]] = {}
    recorded = Recorded([], {})
    for each in sorted(ended, key=lambda each: each.over_at):
        month = month_of(each.game.day or local_day(each.over_at, tz))
        for place in _present(each):
            rated = known.get(place.player_id)
            moved = None if rated is None or each.game.kind in SHARED else _move(rated, each, place)
            finished.append(_finish(each, place, moved))
            if each.game.kind in SHARED:
                _add(sums, each.game.chat_id, month, place, won=place.player_id == each.winner_id)
            elif rated is not None and moved is not None:
                _add(sums, EVERYBODY, month, place, won=place.cracked, moved=moved, rated=rated)
                recorded.ratings[each.game.id, place.player_id] = {"rating": rated.rating, "moved": moved}
                if rated.games == PROVISIONAL and not rated.named:
                    # It names no game, so it is sent even after a game in the Mini App, which cannot ask it.
                    recorded.questions.append(Draft(place.player_id, "ranked", {"rating": rated.rating}))
    if finished:
        tx.execute(_FINISH, finished)
    if sums:
        # Sorted, so that concurrent transactions lock rows in the same order.
        tx.execute(_sum(tx.dialect.name), [sums[key] for key in sorted(sums)])
    points.record(tx, (_result(each, place) for each in ended for place in _present(each)), tz)
    return recorded


def _present(each: Ended) -> list[Place]:
    return [place for place in each.table.places if place.player_id > 0]


def _ratings(tx: Connection, ended: Sequence[Ended]) -> dict[int, _Rated]:
    """Return the current ratings of the players of these games."""
    player_ids = {place.player_id for each in ended for place in _present(each)}
    about = {"players": player_ids, "games": [each.game.id for each in ended]}
    found: dict[int, _Rated] = {}
    for row in tx.execute(_RATINGS, about) if player_ids else ():
        rated = found.setdefault(row.id, _Rated(row.rating, row.games, row.named))
        rated.coached.add(row.coached)  # None if the coach did not help
    return found


def _move(rated: _Rated, each: Ended, place: Place) -> int | None:
    """Apply a game to a player's rating and return the change, or None if the game is unrated."""
    game = each.game
    if game.challenge_id is not None:  # the challenger knows the code
        return None
    puzzle = Puzzle(len(game.secret), len(game.keyboard), game.guess_limit, Mode(game.mode))
    # A game can be cut short by another player, and a daily by midnight.
    others = len(each.table.places) > 1 or game.kind == RoomKind.DAILY
    stopped = others and place.guesses < game.guess_limit
    attempt = Attempt(place.guesses + place.hints, place.cracked, stopped, coached=game.id in rated.coached)
    moved = change(rated.rating, rated.games, puzzle, attempt)
    if moved is not None:
        rated.rating, rated.games = rated.rating + moved, rated.games + 1
    return moved


def _finish(each: Ended, place: Place, moved: int | None) -> dict[str, Any]:
    return {
        "game_id": each.game.id,
        "player_id": place.player_id,
        "points": place.net,
        "rank": place.rank,
        "guesses": place.guesses,
        "hints": place.hints,
        "won": place.player_id == each.winner_id,
        "cracked": place.cracked,
        "moved": moved,
        "closed_at": each.closed_at,
        "counted": True,
    }


def _result(each: Ended, place: Place) -> points.Result:
    return points.Result(
        player_id=place.player_id,
        group_id=each.game.chat_id if each.game.kind in SHARED else None,
        closed_at=each.closed_at,
        reason=each.reason,
        score=place.net,
        guesses=place.guesses,
        won=place.player_id == each.winner_id,
        cracked=place.cracked,
    )


def _add(
    sums: dict[tuple[int, str, int], dict[str, Any]],
    scope: int,
    month: str,
    place: Place,
    *,
    won: bool,
    moved: int = 0,
    rated: _Rated | None = None,
) -> None:
    """Add a game to its month and to all time."""
    for period in (month, EVER):
        here = {"scope": scope, "period": period, "player_id": place.player_id}
        row = sums.setdefault((scope, period, place.player_id), here | {"games": 0, "wins": 0, "by": 0})
        row["games"] += 1
        row["wins"] += won
        row["by"] += moved
        row["rating"] = None if rated is None else rated.rating
        row["ranked"] = rated is not None and rated.games >= PROVISIONAL


_RATINGS = (
    select(players.c.id, players.c.named, coachings.c.game_id.label("coached"))
    .add_columns(func.coalesce(seasons.c.rating, START).label("rating"))
    .add_columns(func.coalesce(seasons.c.games, 0).label("games"))
    .outerjoin(
        seasons,
        (seasons.c.player_id == players.c.id) & (seasons.c.scope == EVERYBODY) & (seasons.c.period == EVER),
    )
    .outerjoin(
        coachings,
        (coachings.c.player_id == players.c.id) & coachings.c.helped & listed(coachings.c.game_id, "games"),
    )
    .where(listed(players.c.id, "players"))
)
_FINISH = finishes.insert()


@cache
def _sum(dialect: str) -> Any:
    """Build the upsert of season totals. The all-time rating is incremented, so concurrent settlements both count."""
    new = upsert(dialect, seasons)
    summed = {name: seasons.c[name] + new.excluded[name] for name in ("games", "wins")}
    moved = case((seasons.c.period == EVER, seasons.c.rating + bindparam("by")), else_=new.excluded.rating)
    changed = summed | {"rating": moved, "ranked": new.excluded.ranked}
    return new.on_conflict_do_update(index_elements=["scope", "period", "player_id"], set_=changed)
