"""Pseudonyms, which replace a forgotten player in games that they shared with others.

Being forgotten must not grant new guesses or hints. While a shared game is open, a mark links the pseudonym to the
person. It is an HMAC of their id with a key that the database does not hold, so the rows reveal nothing. If the
same person plays again, the same mark is computed and they continue where they were. The key is the bot token, so a
new token invalidates every mark.
"""

from __future__ import annotations

import hashlib
import hmac
import secrets
from collections.abc import Mapping, Sequence

from sqlalchemy import Connection, delete, insert, select, union, update

from codemojex.store import changes
from codemojex.store.locks import lock_games
from codemojex.store.predicates import is_still_open
from codemojex.store.schema import drafts, games, guesses, hints, pseudonyms, votes
from codemojex.store.statements import in_list

# Telegram's user and chat ids have at most 52 bits, so no real id is below this value.
MIN_CHAT_ID = -(1 << 53)
_ID_RANGE = 1 << 60
# The player id that is recorded as the opener of games that start automatically.
SYSTEM_PLAYER_ID = MIN_CHAT_ID - 1 - _ID_RANGE


def new_pseudonym() -> int:
    """Return a random id outside Telegram's range."""
    return MIN_CHAT_ID - 1 - secrets.randbelow(_ID_RANGE)


def is_pseudonym(id: int) -> bool:
    """Return whether an id is a pseudonym, to which no message can be sent."""
    return id < MIN_CHAT_ID


def mark_of(player_id: int, key: bytes) -> str:
    """Return a stable hash of a player's id that cannot be linked to them without ``key``."""
    return hmac.new(key, f"codemojex pseudonym {player_id}".encode(), hashlib.sha256).hexdigest()


# The tables that hold a player's progress in a game.
_PROGRESS_TABLES = (guesses, hints, votes, drafts)


def link_open_games(tx: Connection, player_id: int, pseudonym_id: int, mark: str) -> None:
    """Record the open games in which the pseudonym ``pseudonym_id`` is about to replace a player."""
    played_games = union(
        *(select(table.c.game_id).where(table.c.player_id == player_id) for table in _PROGRESS_TABLES)
    )
    open_games = select(games.c.id).where(games.c.id.in_(played_games), is_still_open())
    links = [
        {"game_id": id, "player_id": pseudonym_id, "mark": mark} for id in tx.execute(open_games).scalars()
    ]
    if links:
        tx.execute(insert(pseudonyms), links)


def restore_progress(tx: Connection, new_players: Mapping[str, int]) -> None:
    """Give returning players their guesses, hints, votes and drafts in games that are still open.

    Args:
        new_players: the ids of the players who have just been registered, by their marks.
    """
    game_ids: dict[str, list[int]] = {}
    for game_id, mark in (
        tx.execute(_SELECT_GAMES_BY_MARKS, {"marks": new_players.keys()}) if new_players else ()
    ):
        game_ids.setdefault(mark, []).append(game_id)
    for mark in sorted(game_ids):
        _restore(tx, new_players[mark], mark, game_ids[mark])


def _restore(tx: Connection, player_id: int, mark: str, game_ids: Sequence[int]) -> None:
    lock_games(tx, game_ids)
    changes.note(tx, changes.player(player_id), *map(changes.game, game_ids))
    statement = delete(pseudonyms).where(pseudonyms.c.mark == mark)
    for game_id, pseudonym_id in (
        tx.execute(statement.returning(pseudonyms.c.game_id, pseudonyms.c.player_id))
    ).all():
        for table in _PROGRESS_TABLES:
            conditions = table.c.game_id == game_id, table.c.player_id == pseudonym_id
            tx.execute(update(table).where(*conditions).values(player_id=player_id))


def has_progress(tx: Connection, mark: str) -> bool:
    """Return whether the forgotten player with this mark has restorable progress."""
    return tx.execute(_SELECT_GAMES_BY_MARKS, {"marks": [mark]}).first() is not None


_SELECT_GAMES_BY_MARKS = select(pseudonyms.c.game_id, pseudonyms.c.mark).where(
    in_list(pseudonyms.c.mark, "marks")
)
