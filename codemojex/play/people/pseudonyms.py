"""Pseudonyms, which replace a forgotten player in games that they shared with others.

Being forgotten must not grant new guesses or hints. While a shared game is open, an id hash links the pseudonym to the
person. It is an HMAC of their id with a key that the database does not hold, so the rows reveal nothing. If the
same person plays again, the same hash is computed and they continue where they were. The key is the bot token, so a
new token invalidates every hash. In the database, its columns are called `mark`.

Other players see who is in a game, so a new account alone restores nothing there. The person's next guess, hint or vote
in that game does. Only the daily, in which everyone plays alone, is restored with the account.
"""

from __future__ import annotations

import hashlib
import hmac
import secrets
from collections.abc import Collection, Mapping
from typing import NamedTuple

from sqlalchemy import Connection, delete, exists, func, insert, or_, select, union, update

from codemojex.store import changes
from codemojex.store.locks import lock_games
from codemojex.store.merging import merged
from codemojex.store.predicates import is_seat, is_still_open
from codemojex.store.schema import drafts, games, guesses, hints, pseudonyms, rooms, votes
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


def hash_id(player_id: int, key: bytes) -> str:
    """Return a stable hash of a player's id that cannot be linked to them without ``key``."""
    return hmac.new(key, f"codemojex pseudonym {player_id}".encode(), hashlib.sha256).hexdigest()


class Claim(NamedTuple):
    """A registered player's claim to what they did in a game before they were forgotten."""

    game_id: int
    player_id: int
    id_hash: str


# What a player gets back. The deletion has withdrawn their vote, and emptied their draft.
_RESTORED_TABLES = (guesses, hints)


def link_open_games(tx: Connection, player_id: int, pseudonym_id: int, id_hash: str) -> None:
    """Record the open games in which the pseudonym ``pseudonym_id`` is about to replace a player."""
    tables = (*_RESTORED_TABLES, votes)  # `has_progress` must also know of a player who has only voted
    played_games = union(*(select(table.c.game_id).where(table.c.player_id == player_id) for table in tables))
    open_games = select(games.c.id).where(games.c.id.in_(played_games), is_still_open())
    links = [
        {"game_id": id, "player_id": pseudonym_id, "mark": id_hash} for id in tx.execute(open_games).scalars()
    ]
    if links:
        tx.execute(insert(pseudonyms), links)


def restore_dailies(tx: Connection, new_players: Mapping[str, int]) -> None:
    """Give returning players their guesses and hints in the daily puzzles that are still open.

    Args:
        new_players: the ids of the players who have just been registered, by their hashes.
    """
    links = tx.execute(_SELECT_DAILY_LINKS, {"id_hashes": new_players.keys()}) if new_players else ()
    _restore_all(tx, {Claim(game_id, new_players[id_hash], id_hash) for game_id, id_hash in links})


@merged
def restore_progress(tx: Connection, claims: Collection[Claim]) -> None:
    """Give returning players their guesses and hints in these games. Call this before judging a guess, hint or vote."""
    links = set(map(tuple, tx.execute(_SELECT_LINKS, {"id_hashes": {claim.id_hash for claim in claims}})))
    _restore_all(tx, {claim for claim in claims if (claim.game_id, claim.id_hash) in links})


def _restore_all(tx: Connection, claims: Collection[Claim]) -> None:
    if claims:
        lock_games(tx, {claim.game_id for claim in claims})
    for claim in sorted(claims):
        _restore(tx, *claim)


def _restore(tx: Connection, game_id: int, player_id: int, id_hash: str) -> None:
    # Release 0.12.0 restores games only when it registers a player. If this release has registered them, and that one
    # has admitted their next move, they have two sets of numbered moves, which cannot be joined. The pseudonym then
    # keeps its set. A further deletion leaves two pseudonyms, of which the one with more guesses is restored.
    has_moves = or_(*(exists().where(is_seat(table, game_id, player_id)) for table in _RESTORED_TABLES))
    guess_count = select(func.count()).where(is_seat(guesses, game_id, pseudonyms.c.player_id))
    links = select(pseudonyms.c.player_id).where(
        pseudonyms.c.game_id == game_id, pseudonyms.c.mark == id_hash
    )
    pseudonym_id = tx.scalar(links.where(~has_moves).order_by(guess_count.scalar_subquery().desc()).limit(1))
    if pseudonym_id is None:
        return
    tx.execute(delete(pseudonyms).where(is_seat(pseudonyms, game_id, pseudonym_id)))
    # A draft holds only the positions that hints leave free, so one that was composed without them would shift.
    had_hints = exists().where(is_seat(hints, game_id, pseudonym_id))
    tx.execute(update(drafts).where(is_seat(drafts, game_id, player_id), had_hints).values(symbols=""))
    for table in _RESTORED_TABLES:
        tx.execute(update(table).where(is_seat(table, game_id, pseudonym_id)).values(player_id=player_id))
    changes.note(tx, changes.player(player_id), changes.game(game_id))


def has_progress(tx: Connection, id_hash: str) -> bool:
    """Return whether the forgotten player with this hash has made a move in a game that is still open."""
    return tx.execute(_SELECT_LINKS, {"id_hashes": [id_hash]}).first() is not None


_SELECT_LINKS = select(pseudonyms.c.game_id, pseudonyms.c.mark).where(in_list(pseudonyms.c.mark, "id_hashes"))
_SELECT_DAILY_LINKS = _SELECT_LINKS.where(
    select(rooms.c.day)
    .join_from(games, rooms, rooms.c.id == games.c.room_id)
    .where(games.c.id == pseudonyms.c.game_id)
    .scalar_subquery()
    .is_not(None)
)
