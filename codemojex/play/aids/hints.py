"""Hints, each of which reveals one symbol of the secret. A player gets two per game, at 60 points each."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from sqlalchemy import Connection, exists, func, insert, select

from codemojex.game.refusals import AlreadySolved, GameOver, NoHintsLeft, OutOfGuesses
from codemojex.game.secret import RandomSource
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView
from codemojex.store import changes
from codemojex.store.locks import lock_game
from codemojex.store.schema import games, guesses, hints

MAX_HINTS: Final = 2


@dataclass(frozen=True, slots=True)
class Hint:
    """A symbol of the secret, for one player only.

    Attributes:
        number: the 1-based position among this player's hints in this game.
        remaining_count: the number of hints remaining.
    """

    symbol: str
    number: int
    remaining_count: int


def ask(tx: Connection, game: GameView, player: Player, now: datetime, rng: RandomSource) -> Hint:
    """Give the player a symbol of the secret that they have not been given yet.

    Raises:
        GameOver, DayOver: the game no longer takes guesses, or any further guess would be late.
        NoHintsLeft: they have used all their hints.
        OutOfGuesses, AlreadySolved: they have no further guess to make, so a hint would be useless.
    """
    # The lock ensures that no hint is given, or charged, after the game is settled.
    locked_game = lock_game(tx, game.id, now)
    locked_game.check_open()
    known_symbols = revealed_symbols(tx, game.id, player.id)
    if len(known_symbols) >= MAX_HINTS:
        raise NoHintsLeft(MAX_HINTS)
    if _count_guesses(tx, game.id, player.id) >= game.guess_limit:
        raise OutOfGuesses(game.guess_limit)
    if locked_game.day is None and _is_cracked(tx, game.id):
        raise GameOver
    if locked_game.day is not None and _is_cracked(tx, game.id, player.id):
        raise AlreadySolved
    symbol = _draw(tx, game, known_symbols, rng)
    number = len(known_symbols) + 1
    values = {"game_id": game.id, "player_id": player.id, "number": number, "symbol": symbol, "asked_at": now}
    tx.execute(insert(hints), values)
    # In a shared game, a hint can change everyone's rank.
    changes.note(tx, changes.game(game.id) if locked_game.day is None else changes.player(player.id))
    return Hint(symbol, number, MAX_HINTS - number)


def revealed_symbols(tx: Connection, game_id: int, player_id: int) -> list[str]:
    """Return the symbols that a player was given in a game, in order."""
    query = select(hints.c.symbol).where(hints.c.game_id == game_id, hints.c.player_id == player_id)
    return list(tx.execute(query.order_by(hints.c.number)).scalars())


def _is_cracked(tx: Connection, game_id: int, player_id: int | None = None) -> bool:
    """Return whether anyone, or the given player, has cracked a game, even if that guess is not scored yet.

    The comparison runs in the database, so the secret is not read.
    """
    crack = exists().where(
        games.c.id == game_id, guesses.c.game_id == games.c.id, guesses.c.symbols == games.c.secret
    )
    query = select(crack if player_id is None else crack.where(guesses.c.player_id == player_id))
    return bool(tx.execute(query).scalar_one())


def _count_guesses(tx: Connection, game_id: int, player_id: int) -> int:
    query = select(func.count()).where(guesses.c.game_id == game_id, guesses.c.player_id == player_id)
    return tx.execute(query).scalar_one()


def _draw(tx: Connection, game: GameView, known_symbols: Collection[str], rng: RandomSource) -> str:
    """Draw another symbol of the secret. Candidates are in keyboard order, so the draw reveals no position.

    This reads the secret of an open game, which must not leave this function.
    """
    secret = tx.execute(select(games.c.secret).where(games.c.id == game.id)).scalar_one()
    [symbol] = rng.sample(
        [char for char in game.keyboard.chars if char in secret and char not in known_symbols], 1
    )
    return symbol
