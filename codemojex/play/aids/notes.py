"""Store players' private notes. They are deleted with the game or the player."""

from __future__ import annotations

from functools import cache
from typing import Any

from sqlalchemy import Connection, select

from codemojex.game.notes import Notes
from codemojex.store import changes, schema
from codemojex.store.statements import upsert

_UNLOCKED_PLACEHOLDER = "_"


def save(tx: Connection, game_id: int, player_id: int, notes: Notes) -> None:
    """Replace a player's notes on a game. The notes must have passed `check_notes`."""
    values = {
        "game_id": game_id,
        "player_id": player_id,
        "crossed_out": "".join(notes.crossed_out),
        "locked": "".join(symbol or _UNLOCKED_PLACEHOLDER for symbol in notes.locked),
    }
    tx.execute(_upsert_notes(tx.dialect.name), values)
    changes.note(tx, changes.player(player_id))


def load(tx: Connection, game_id: int, player_id: int, places: int) -> Notes:
    """Return a player's notes on a game whose code has this many places."""
    columns = schema.notes.c
    is_own = columns.game_id == game_id, columns.player_id == player_id
    row = tx.execute(select(columns.crossed_out, columns.locked).where(*is_own)).one_or_none()
    crossed_out, locked = row or (None, None)
    return as_notes(crossed_out, locked, places)


def as_notes(crossed_out: str | None, locked: str | None, places: int) -> Notes:
    """Build `Notes` from the columns of a `notes` row. The columns are None if the player has made no notes."""
    slots = tuple(
        None if symbol == _UNLOCKED_PLACEHOLDER else symbol
        for symbol in locked or _UNLOCKED_PLACEHOLDER * places
    )
    return Notes(tuple(crossed_out or ""), slots)


@cache
def _upsert_notes(dialect: str) -> Any:
    statement = upsert(dialect, schema.notes)
    changes = {name: statement.excluded[name] for name in ("crossed_out", "locked")}
    return statement.on_conflict_do_update(index_elements=["game_id", "player_id"], set_=changes)
