"""Rank the players of a game by their best guess minus hint costs. The earlier guess breaks a tie.

A correct guess ranks first, whatever its hints cost. Late guesses never count.
A player with no points, before or after hints, has no rank.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import cache, cached_property, reduce
from itertools import groupby
from operator import add
from typing import Any, NamedTuple

from sqlalchemy import (
    BigInteger,
    ColumnElement,
    Connection,
    FromClause,
    case,
    cast,
    false,
    func,
    not_,
    select,
)

from codemojex.game.modes import MODES, ModeSpec
from codemojex.game.scoring import EXACT_POINTS, net_points
from codemojex.play.people.players import full_name
from codemojex.store.predicates import is_crack, is_published
from codemojex.store.records import fetch
from codemojex.store.schema import AnyRow, AnySelect, games, guesses, hints, players
from codemojex.store.statements import in_list


class PlayerStanding(NamedTuple):
    """A player's standing in a game. It includes scores that the mode may hide, so mask it before display.

    Attributes:
        rank: 1-based; None without points.
        best: the value of their best guess, before the cost of hints; None until a guess is scored.
        exact, misplaced: the feedback for that guess.
        cracked: that guess is correct.
        guesses: the number of admitted guesses that are not late, scored or not.
        scored: how many of them are scored.
        hints: the number of hints taken.
    """

    player_id: int
    name: str
    rank: int | None
    best: int | None
    exact: int | None
    misplaced: int | None
    cracked: bool
    guesses: int
    scored: int
    hints: int

    @property
    def net(self) -> int:
        """The value of the best guess less the cost of hints, by which players are ranked."""
        return net_points(self.best, self.hints)


@dataclass(frozen=True)
class Standings:
    """The players of one game, best first, followed by those without points.

    Attributes:
        previous_best: for each requested guess id, the total that it must beat to be a new best. This is the player's
            best among their earlier guesses and those already reported. While an earlier guess is unscored, it is the
            highest possible total.
    """

    players: tuple[PlayerStanding, ...] = ()
    previous_best: Mapping[str, int] = field(default_factory=dict)

    @cached_property
    def ranked_count(self) -> int:
        """The number of players who have a rank."""
        return sum(standing.rank is not None for standing in self.players)

    def of(self, player_id: int) -> PlayerStanding | None:
        """Return a player's standing; None before their first guess."""
        return self._by_player.get(player_id)

    @cached_property
    def _by_player(self) -> dict[int, PlayerStanding]:
        return {standing.player_id: standing for standing in self.players}


def standings(
    tx: Connection, game_ids: Collection[int], unreported: Collection[str] = ()
) -> dict[int, Standings]:
    """Return the standings of these games, in at most two statements. A game without guesses has empty standings.

    Args:
        unreported: the guesses about to be reported, for which `Standings.previous_best` is filled in.
    """
    empty_standings = {game_id: Standings() for game_id in game_ids}
    return empty_standings | _read_standings(tx, {"games": empty_standings.keys()}, unreported)


def published_standings(tx: Connection, game_ids: Collection[int]) -> dict[int, Standings]:
    """Return the standings that players may see, in which a correct guess counts only once its game is settled."""
    rows = fetch(tx, _best_guesses_query(some_players=False, only_published=True), {"games": game_ids})
    return {
        id: Standings(tuple(_rank_players(group))) for id, group in groupby(rows, key=lambda row: row.game_id)
    }


def standings_among(
    tx: Connection, game_ids: Collection[int], player_ids: Collection[int], unreported: Collection[str]
) -> dict[int, Standings]:
    """Return `standings` for these players only, ranked among themselves.

    This avoids reading all the players of a daily, which can have thousands.
    """
    return _read_standings(tx, {"games": game_ids, "players": player_ids}, unreported)


def _read_standings(
    tx: Connection, params: Mapping[str, Collection[Any]], unreported: Collection[str]
) -> dict[int, Standings]:
    rows = fetch(tx, _best_guesses_query("players" in params), params)
    unreported_ids = list(unreported)
    previous_bests: dict[int, dict[str, int]] = {}
    if rows and unreported_ids:
        for row in tx.execute(_SELECT_PREVIOUS_BEST, {"unreported": unreported_ids}):
            previous_bests.setdefault(row.game_id, {})[row.id] = max(row.earlier_best, row.reported_best)
    return {
        game_id: Standings(tuple(_rank_players(group)), previous_bests.get(game_id, {}))
        for game_id, group in groupby(rows, key=lambda row: row.game_id)
    }


# Exceeds the number of guesses in any game, so that a guess's value and its ordinal can be packed into one number.
_ORDINAL_RANGE = 2**32


def guess_value(spec: ModeSpec, guess: FromClause = guesses) -> ColumnElement[int]:
    """Return SQL for the value by which a mode ranks a guess."""
    terms = (guess.c[name] if weight == 1 else guess.c[name] * weight for name, weight in spec.rank.items())
    return reduce(add, terms)


# The value of a guess for ranking. The query must join the guess to its game.
GUESS_VALUE: ColumnElement[int] = case(
    *((games.c.mode == mode, guess_value(spec)) for mode, spec in MODES.items())
)


@cache
def _best_guesses_query(some_players: bool, only_published: bool = False) -> AnySelect:
    """Build the query for each player's best guess in each game.

    Value and ordinal are packed into one number, whose maximum is the earliest guess with the highest value. This reads
    each guess once in index order, whereas a window function would sort and copy them all.
    """
    condition = in_list(games.c.id, "games")
    if some_players:
        condition &= in_list(guesses.c.player_id, "players")
    raw_value = case((is_published(), GUESS_VALUE)) if only_published else GUESS_VALUE
    value = cast(func.coalesce(raw_value, -1) + 1, BigInteger)
    ordinal = cast(guesses.c.ordinal, BigInteger)
    per_player = (
        select(
            guesses.c.game_id,
            guesses.c.player_id,
            func.max(value * _ORDINAL_RANGE + (_ORDINAL_RANGE - 1 - ordinal)).label("best"),
            func.count().label("guesses"),
            func.count(guesses.c.points).label("scored"),
        )
        .join(games, games.c.id == guesses.c.game_id)
        .where(condition, guesses.c.late.is_(False))
        .group_by(guesses.c.game_id, guesses.c.player_id)
        .subquery()
    )
    best_guess = guesses.alias()
    hint_count = (
        select(func.count())
        .where(hints.c.game_id == per_player.c.game_id, hints.c.player_id == per_player.c.player_id)
        .scalar_subquery()
    )
    return (
        select(per_player.c.game_id, per_player.c.player_id, per_player.c.guesses, per_player.c.scored)
        .add_columns(func.nullif(per_player.c.best // _ORDINAL_RANGE - 1, -1).label("best"))
        .add_columns(
            best_guess.c.exact, best_guess.c.misplaced, best_guess.c.ordinal, hint_count.label("hints")
        )
        .add_columns(func.coalesce(is_crack(best_guess), false()).label("cracked"))
        .add_columns(players.c.first_name, players.c.last_name)
        .join(
            best_guess,
            (best_guess.c.game_id == per_player.c.game_id)
            & (best_guess.c.ordinal == _ORDINAL_RANGE - 1 - per_player.c.best % _ORDINAL_RANGE),
        )
        .join(players, players.c.id == per_player.c.player_id)
        .order_by(per_player.c.game_id)
    )


def _previous_best_query() -> AnySelect:
    """Build the query for `Standings.previous_best`.

    Guesses are scored in any order, so a later guess that was already reported counts too.
    """
    requested_guess, earlier_guess, reported_guess = guesses.alias(), guesses.alias(), guesses.alias()
    earlier_best = select(
        func.max(func.coalesce(earlier_guess.c.points, func.length(earlier_guess.c.symbols) * EXACT_POINTS))
    ).where(
        *_same_player_and_game(earlier_guess, requested_guess),
        earlier_guess.c.number < requested_guess.c.number,
    )
    reported_best = select(func.max(func.coalesce(reported_guess.c.points, 0))).where(
        *_same_player_and_game(reported_guess, requested_guess),
        not_(in_list(reported_guess.c.id, "unreported")),
    )
    return select(
        requested_guess.c.game_id,
        requested_guess.c.id,
        func.coalesce(earlier_best.scalar_subquery(), 0).label("earlier_best"),
        func.coalesce(reported_best.scalar_subquery(), 0).label("reported_best"),
    ).where(in_list(requested_guess.c.id, "unreported"), requested_guess.c.late.is_(False))


def _same_player_and_game(first: FromClause, second: FromClause) -> tuple[ColumnElement[bool], ...]:
    """Match the guesses in ``first`` that are not late and have the same player and game as ``second``."""
    return (
        first.c.game_id == second.c.game_id,
        first.c.player_id == second.c.player_id,
        first.c.late.is_(False),
    )


_SELECT_PREVIOUS_BEST = _previous_best_query()


def _rank_players(best_guesses: Iterable[AnyRow]) -> Iterator[PlayerStanding]:
    """Turn each player's best guess into a standing, best first."""
    for rank, row in enumerate(sorted(best_guesses, key=_rank_key), 1):
        yield PlayerStanding(
            player_id=row.player_id,
            name=full_name(row.first_name, row.last_name),
            rank=rank if net_points(row.best, row.hints) else None,
            best=row.best,
            exact=None if row.best is None else row.exact,
            misplaced=None if row.best is None else row.misplaced,
            cracked=row.best is not None and row.cracked,
            guesses=row.guesses,
            scored=row.scored,
            hints=row.hints,
        )


def _rank_key(row: AnyRow) -> tuple[bool, int, bool, int, int]:
    has_cracked = row.best is not None and row.cracked  # an unpublished crack has no value yet
    return not has_cracked, -net_points(row.best, row.hints), row.best is None, row.ordinal, row.player_id
