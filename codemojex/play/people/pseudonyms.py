"""Pseudonyms: who stands where somebody was who wants to be forgotten, in games that are others' too.

To be forgotten is no way to new guesses and hints. For as long as a game of several is open, a mark says whose place a
pseudonym has there. It is made of the person's id with a key that the database does not have, so it tells nothing to
whoever reads the rows; only when the same person writes again is the same mark made, and they go on where they were.
"""

from __future__ import annotations

import hashlib
import hmac
import secrets
from datetime import datetime

from sqlalchemy import Connection, bindparam, delete, exists, insert, select, union, update

from codemojex.store.locks import lock_games
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import drafts, games, guesses, hints, pseudonyms, votes

# Telegram's ids, of people and of chats, are not below this: they have 52 bits.
LOWEST_CHAT = -(1 << 53)
_MANY = 1 << 60
# Nobody at all: who opens the rounds that begin by themselves.
NOBODY = LOWEST_CHAT - 1 - _MANY


def pseudonym() -> int:
    """An id that tells nothing of whose it is, and that nobody has."""
    return LOWEST_CHAT - 1 - secrets.randbelow(_MANY)


def is_pseudonym(id: int) -> bool:
    """True of an id made here: neither a person nor a chat, and nothing can be sent to it."""
    return id < LOWEST_CHAT


def mark_of(player_id: int, key: bytes) -> str:
    """The same for a person each time, and nothing to whoever has no ``key``."""
    return hmac.new(key, f"codemojex pseudonym {player_id}".encode(), hashlib.sha256).hexdigest()


# What somebody has spent in a game, and how far they are in it.
_SPENT = (guesses, hints, votes, drafts)


def keep(tx: Connection, player_id: int, nobody: int, mark: str) -> None:
    """Remember which open games ``nobody`` takes over from a person, before they do."""
    played = union(*(select(table.c.game_id).where(table.c.player_id == player_id) for table in _SPENT))
    still_open = select(games.c.id).where(games.c.id.in_(played), games.c.state == IS_OPEN)
    kept = [{"game_id": id, "player_id": nobody, "mark": mark} for id in tx.execute(still_open).scalars()]
    if kept:
        tx.execute(insert(pseudonyms), kept)


def take_back(tx: Connection, player_id: int, mark: str, now: datetime) -> None:
    """Give somebody who has just been met the places they had in games that are still open."""
    left = list(tx.execute(_MARKED, {"mark": mark}).scalars())
    if not left:
        return
    lock_games(tx, left, now)
    theirs = delete(pseudonyms).where(pseudonyms.c.mark == mark)
    for game_id, nobody in (tx.execute(theirs.returning(pseudonyms.c.game_id, pseudonyms.c.player_id))).all():
        for table in _SPENT:
            place = table.c.game_id == game_id, table.c.player_id == nobody
            tx.execute(update(table).where(*place).values(player_id=player_id))


def any_left(tx: Connection) -> bool:
    """Whether somebody who is met now may have a place to take back."""
    return bool(tx.execute(_ANY).scalar_one())


_MARKED = select(pseudonyms.c.game_id).where(pseudonyms.c.mark == bindparam("mark"))
_ANY = select(exists(select(pseudonyms.c.game_id)))
