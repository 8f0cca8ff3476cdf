"""Hints: one symbol that is in the secret. Two a game and player; each costs 60 of their final best."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from sqlalchemy import Connection, exists, func, insert, select

from codemojex.game.refusals import AlreadySolved, GameOver, NoHintsLeft, OutOfGuesses
from codemojex.game.secret import Dice
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView
from codemojex.store.locks import lock_game
from codemojex.store.schema import games, guesses, hints

EACH: Final = 2


@dataclass(frozen=True, slots=True)
class Hint:
    """A symbol of the secret, for one player only.

    Attributes:
        number: nth hint of this player in this game.
        left: how many they may still ask for.
    """

    symbol: str
    number: int
    left: int


def ask(tx: Connection, game: GameView, player: Player, now: datetime, dice: Dice) -> Hint:
    """Give ``player`` a symbol of the secret that they were not given before.

    Raises:
        GameOver, DayOver: the game takes no guesses any more, or none that would not be too late.
        NoHintsLeft: they have had both.
        OutOfGuesses, AlreadySolved: they have no use for one.
    """
    # Locked as for a guess: no hint is given, and none is paid, once the game is settled.
    held = lock_game(tx, game.id, now)
    held.check_open()
    had = given(tx, game.id, player.id)
    if len(had) >= EACH:
        raise NoHintsLeft(EACH)
    if _guesses(tx, game.id, player.id) >= game.guess_limit:
        raise OutOfGuesses(game.guess_limit)
    if held.day is None and _cracked(tx, game.id):
        raise GameOver
    if held.day is not None and _cracked(tx, game.id, player.id):
        raise AlreadySolved
    symbol = _draw(tx, game, had, dice)
    number = len(had) + 1
    values = {"game_id": game.id, "player_id": player.id, "number": number, "symbol": symbol, "asked_at": now}
    tx.execute(insert(hints), values)
    return Hint(symbol, number, EACH - number)


def given(tx: Connection, game_id: int, player_id: int) -> list[str]:
    """The symbols a player was given in a game, in order."""
    query = select(hints.c.symbol).where(hints.c.game_id == game_id, hints.c.player_id == player_id)
    return list(tx.execute(query.order_by(hints.c.number)).scalars())


def _cracked(tx: Connection, game_id: int, player_id: int | None = None) -> bool:
    """Whether somebody, or this player, has cracked a game, scored or not.

    The database compares: the secret is not read.
    """
    crack = exists().where(
        games.c.id == game_id, guesses.c.game_id == games.c.id, guesses.c.symbols == games.c.secret
    )
    query = select(crack if player_id is None else crack.where(guesses.c.player_id == player_id))
    return bool(tx.execute(query).scalar_one())


def _guesses(tx: Connection, game_id: int, player_id: int) -> int:
    query = select(func.count()).where(guesses.c.game_id == game_id, guesses.c.player_id == player_id)
    return tx.execute(query).scalar_one()


def _draw(tx: Connection, game: GameView, had: Collection[str], dice: Dice) -> str:
    """One more symbol of the secret, in the keyboard's order before the dice fall: no position is in it.

    This reads the secret of an open game; it stays here.
    """
    secret = tx.execute(select(games.c.secret).where(games.c.id == game.id)).scalar_one()
    [symbol] = dice.sample([char for char in game.keyboard.chars if char in secret and char not in had], 1)
    return symbol
