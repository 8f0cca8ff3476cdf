"""Remember which challenges' secrets a forgotten player has seen, so that they cannot play one again.

A challenge never expires, and a player's games no longer name them after a deletion. Each record is therefore a digest
of the player's hash and the first game with that secret. Without the bot token, it reveals neither, and cannot be
linked to the player's other records; see `pseudonyms`.
"""

from __future__ import annotations

import hashlib

from sqlalchemy import ColumnElement, Connection, select, union

from codemojex.store.schema import challenges, games, monitor_state
from codemojex.store.statements import upsert


def remember(tx: Connection, id_hash: str, is_own_game: ColumnElement[bool]) -> None:
    """Record the secrets of the games that match ``is_own_game``, if they came from a challenge or became one."""
    roots = select(challenges.c.root_id).where(is_own_game)
    accepted = roots.join_from(games, challenges, challenges.c.id == games.c.challenge_id)
    shared = roots.join_from(games, challenges, challenges.c.game_id == games.c.id)
    if names := sorted(_name(id_hash, root_id) for root_id in tx.scalars(union(accepted, shared))):
        rows = [{"name": name, "value": ""} for name in names]
        tx.execute(upsert(tx.dialect.name, monitor_state).on_conflict_do_nothing(), rows)


def is_known(tx: Connection, id_hash: str, root_id: int) -> bool:
    """Return whether the player with this hash saw the secret of the game ``root_id`` before they were forgotten."""
    query = select(monitor_state.c.name).where(monitor_state.c.name == _name(id_hash, root_id))
    return tx.scalar(query) is not None


def _name(id_hash: str, root_id: int) -> str:
    return f"known {hashlib.sha256(f'{id_hash} {root_id}'.encode()).hexdigest()}"[:32]
