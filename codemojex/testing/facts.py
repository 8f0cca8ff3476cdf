"""Database queries for assertions: games with their secrets, guesses and results."""

from __future__ import annotations

import json
from dataclasses import dataclass
from datetime import datetime
from functools import cache
from itertools import compress

from sqlalchemy import BigInteger, ColumnElement, Connection, String, bindparam, exists, or_, select

from codemojex.store.predicates import is_waiting
from codemojex.store.schema import (
    AnySelect,
    cards,
    coachings,
    finishes,
    games,
    guesses,
    metadata,
    players,
    rooms,
)

_FINISH_COLUMNS = ("player_id", "points", "rank", "guesses", "hints", "won")


@dataclass(frozen=True, slots=True)
class StoredGame:
    """A stored game.

    Attributes:
        chat_id, thread_id: the room's chat and topic. Link rooms and daily puzzles have no chat.
        code: a link room's code.
        day: a daily puzzle's day.
        secret: the secret code, as a string of emojis.
        state: open or closed.
    """

    id: int
    room_id: int
    kind: str
    chat_id: int | None
    thread_id: int
    code: str | None
    day: str | None
    mode: str
    level: str
    theme: str
    keyboard: str
    secret: str
    nonce: str
    commitment: str
    state: str
    opened_by: int
    winner_id: int | None
    closed_reason: str | None
    opened_at: datetime
    closes_at: datetime | None
    closed_at: datetime | None

    @property
    def open(self) -> bool:
        """Whether the game accepts guesses."""
        return self.state == "open"


@dataclass(frozen=True, slots=True)
class StoredGuess:
    """A stored guess. ``points`` is None until it is scored."""

    id: str
    game_id: int
    player_id: int
    chat_id: int
    message_id: int
    ordinal: int
    number: int
    symbols: str
    points: int | None
    exact: int | None
    misplaced: int | None
    late: bool


@dataclass(frozen=True, slots=True)
class StoredFinish:
    """A player's result in a closed game.

    ``points`` is the score after hint costs are deducted. ``rank`` is None if the player has no points.
    """

    name: str
    player_id: int
    points: int
    rank: int | None
    guesses: int
    hints: int
    won: bool


_ROOM_COLUMNS = ("kind", "chat_id", "thread_id", "code", "day")
_SELECT_ALL_GAMES = (
    select(*((rooms if name in _ROOM_COLUMNS else games).c[name] for name in StoredGame.__dataclass_fields__))
    .join_from(games, rooms, rooms.c.id == games.c.room_id)
    .order_by(games.c.id)
)


def all_games(tx: Connection) -> list[StoredGame]:
    """Return all games, oldest first."""
    return [StoredGame(*row) for row in tx.execute(_SELECT_ALL_GAMES)]


def guesses_of(tx: Connection, game_id: int) -> list[StoredGuess]:
    """Return a game's guesses in admission order."""
    query = select(*(guesses.c[name] for name in StoredGuess.__dataclass_fields__))
    query = query.where(guesses.c.game_id == game_id).order_by(guesses.c.ordinal)
    return [StoredGuess(**row._mapping) for row in tx.execute(query)]


def finishes_of(tx: Connection, game_id: int) -> list[StoredFinish]:
    """Return the players' results in a closed game, best first."""
    columns = [players.c.first_name.label("name"), *(finishes.c[name] for name in _FINISH_COLUMNS)]
    query = select(*columns).join(players, players.c.id == finishes.c.player_id)
    query = query.where(finishes.c.game_id == game_id).order_by(finishes.c.rank.nulls_last(), players.c.id)
    return [StoredFinish(**row._mapping) for row in tx.execute(query)]


def any_unqueued(tx: Connection) -> bool:
    """Return whether any guess that awaits scoring has not been marked as enqueued."""
    return tx.execute(select(exists().where(is_waiting(), guesses.c.enqueued_at.is_(None)))).scalar_one()


def guess_times(tx: Connection) -> dict[tuple[int, int, str], datetime]:
    """Map (game id, player id, symbols) of every guess to the time of its admission."""
    query = select(guesses.c.game_id, guesses.c.player_id, guesses.c.symbols, guesses.c.admitted_at)
    return {(row.game_id, row.player_id, row.symbols): row.admitted_at for row in tx.execute(query)}


def coach_advice(tx: Connection) -> set[tuple[int, str]]:
    """Return (player id, symbols) for every guess that the coach has recommended, in the chat or in the app."""
    query = select(coachings.c.player_id, coachings.c.review).where(coachings.c.review.is_not(None))
    return {
        (row.player_id, guess["advice"]["symbols"])
        for row in tx.execute(query)
        for guess in json.loads(row.review).get("guesses", ())
        if "advice" in guess
    }


def daily_finish_times(tx: Connection) -> dict[tuple[int, int], datetime]:
    """Map (player id, game id) to when the player finished a daily puzzle, by cracking it or using the last guess."""
    is_final_guess = or_(guesses.c.symbols == games.c.secret, guesses.c.number >= games.c.guess_limit)
    query = (
        select(guesses.c.player_id, guesses.c.game_id, guesses.c.admitted_at)
        .join(games, games.c.id == guesses.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(rooms.c.day.is_not(None), is_final_guess)
        .order_by(guesses.c.number.desc())  # the last row wins in the dict, so the earliest guess is kept
    )
    return {(row.player_id, row.game_id): row.admitted_at for row in tx.execute(query)}


def board_of(tx: Connection, game_id: int) -> int | None:
    """Return the id of the message that shows a group game's board, if any."""
    query = select(cards.c.message_id).where(cards.c.game_id == game_id, cards.c.kind == "board")
    return tx.execute(query).scalars().first()


def mentions_of(tx: Connection, telegram_id: int) -> list[str]:
    """Return each ``table.column`` that contains this Telegram id, as a value or inside text."""
    names, query = _mention_search()
    found = tx.execute(query, {"number": telegram_id, "digits": str(telegram_id)}).one()
    return list(compress(names, found))


@cache
def _mention_search() -> tuple[list[str], AnySelect]:
    """Return the names of the columns that can hold an id, and one query with a result for each of them."""
    conditions: dict[str, ColumnElement[bool]] = {}
    for table in metadata.sorted_tables:
        for column in table.columns:
            name = f"{table.name}.{column.name}"
            if isinstance(column.type, BigInteger):
                conditions[name] = column == bindparam("number")
            elif isinstance(column.type, String):
                conditions[name] = column.contains(bindparam("digits"))
    return list(conditions), select(*(exists().where(condition) for condition in conditions.values()))
