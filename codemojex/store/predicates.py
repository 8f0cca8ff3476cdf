"""SQL conditions on games and guesses that many queries share."""

from __future__ import annotations

from sqlalchemy import (
    ColumnElement,
    FromClause,
    exists,
    func,
    literal_column,
)

from codemojex.store.schema import games, guesses, notices

IS_OPEN: ColumnElement[str] = literal_column("'open'")
IS_CLOSED: ColumnElement[str] = literal_column("'closed'")


def is_crack(guess: FromClause = guesses) -> ColumnElement[bool]:
    """Whether a guess has every symbol in its place."""
    return guess.c.exact == func.length(guess.c.symbols)


def is_waiting(guess: FromClause = guesses) -> ColumnElement[bool]:
    """Whether a guess is to be queued, scored or told; spelled as in ix_guesses_waiting, which finds them."""
    return guess.c.told_at.is_(None) & guess.c.dropped_at.is_(None)


def is_published() -> ColumnElement[bool]:
    """Whether players may see a guess's score. The query must join the guess to its game.

    A crack, and every guess after it, gets its notice only when the game is settled. Retention deletes the notices
    of closed games.
    """
    return (games.c.state == IS_CLOSED) | exists().where(notices.c.guess_id == guesses.c.id)
