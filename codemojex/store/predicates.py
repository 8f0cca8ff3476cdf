"""SQL conditions on games and guesses that many queries share."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

from sqlalchemy import (
    ColumnElement,
    FromClause,
    TextClause,
    func,
    literal_column,
    select,
)

from codemojex.store.schema import games, guesses, notices

IS_OPEN: ColumnElement[str] = literal_column("'open'")
IS_CLOSED: ColumnElement[str] = literal_column("'closed'")

_DISTANT_PAST, _DISTANT_FUTURE = datetime(1970, 1, 1, tzinfo=UTC), datetime(9999, 1, 1, tzinfo=UTC)


def times_out_between(first: Any = _DISTANT_PAST, last: Any = _DISTANT_FUTURE) -> ColumnElement[bool]:
    """Return SQL that is true for an open game whose time limit is in a range, which includes both ends.

    The range always has two bounds. With one, PostgreSQL would expect a third of the open games to match, and would
    read them all instead of using the partial index ix_games_clock.
    """
    return (games.c.state == IS_OPEN) & games.c.closes_at.between(first, last)


def unindexed(column: ColumnElement[str]) -> ColumnElement[str]:
    """Return a text column's value in a form that no index matches, so that the planner must choose another index."""
    return column.concat(literal_column("''"))


def is_still_open() -> ColumnElement[bool]:
    """Return SQL that is true for an open game, in a query that selects games by id.

    Without statistics, PostgreSQL expects the partial indexes of open games to be nearly empty, and reads one in full.
    """
    return unindexed(games.c.state) == IS_OPEN


def is_crack(guess: FromClause = guesses) -> ColumnElement[bool]:
    """Return SQL that is true if a guess has every symbol in the right place."""
    return guess.c.exact == func.length(guess.c.symbols)


def is_waiting(guess: FromClause = guesses) -> ColumnElement[bool]:
    """Return SQL that is true until a guess's result is delivered or dropped.

    The condition must match that of the partial index ix_guesses_waiting, or queries cannot use the index.
    """
    return guess.c.told_at.is_(None) & guess.c.dropped_at.is_(None)


def is_not_about_a_guess() -> ColumnElement[bool]:
    """Return SQL that is true if a notice reports no guess. SQLite would expect one NULL in the unique index."""
    return unindexed(notices.c.guess_id).is_(None)


def is_published() -> ColumnElement[bool]:
    """Return SQL that is true if players may see a guess's score.

    A correct guess, and every guess after it, gets its notice only when the game is settled. In a closed game all
    scores are visible, even if retention has deleted their notices.
    """
    has_notice = any_row(notices.c.id, notices.c.guess_id == guesses.c.id)
    game = games.alias("its_game")
    is_game_closed = any_row(game.c.id, game.c.id == guesses.c.game_id, game.c.state == IS_CLOSED)
    return guesses.c.told_at.is_not(None) | has_notice | is_game_closed


def is_seat(
    table: FromClause, game_id: ColumnElement[int] | int, player_id: ColumnElement[int] | int
) -> ColumnElement[bool]:
    """Return SQL that is true for a player's rows in one game, and that uses the table's index on both columns.

    With two equalities, PostgreSQL may prefer the smaller index on the player alone, and read a veteran's rows of every
    game. It expects a range to match more rows, so the player is given as a range of one value.
    """
    return (table.c.game_id == game_id) & table.c.player_id.between(player_id, player_id)


def any_row(column: ColumnElement[Any], *conditions: ColumnElement[bool] | TextClause) -> ColumnElement[bool]:
    """Return the equivalent of EXISTS as a subquery that runs once per outer row. ``column`` must be non-null.

    EXISTS is avoided because, inside an OR or a select list, PostgreSQL may evaluate it by hashing the whole table.
    """
    return select(column).where(*conditions).limit(literal_column("1")).scalar_subquery().is_not(None)
