"""Store players' private notes. They are deleted with the game or the player."""

from __future__ import annotations

from collections.abc import Collection
from functools import cache
from typing import Any

from sqlalchemy import Connection, select

from codemojex.game.notes import Notes
from codemojex.store import changes, schema
from codemojex.store.merging import merged
from codemojex.store.predicates import is_seat
from codemojex.store.statements import rows_from_json, upsert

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
    seat = game_id, player_id
    crossed_out, locked = _load_columns(tx, [seat])[seat]
    return as_notes(crossed_out, locked, places)


@merged
def _load_columns(
    tx: Connection, seats: Collection[tuple[int, int]]
) -> dict[tuple[int, int], tuple[str | None, str | None]]:
    given = [{"game": game_id, "player": player_id} for game_id, player_id in seats]
    rows = tx.execute(_select_notes(tx.dialect.name), {"seats": given})
    return {(game_id, player_id): (crossed_out, locked) for game_id, player_id, crossed_out, locked in rows}


def as_notes(crossed_out: str | None, locked: str | None, places: int) -> Notes:
    """Build `Notes` from the columns of a `notes` row. The columns are None if the player has made no notes."""
    slots = tuple(
        None if symbol == _UNLOCKED_PLACEHOLDER else symbol
        for symbol in locked or _UNLOCKED_PLACEHOLDER * places
    )
    return Notes(tuple(crossed_out or ""), slots)


@cache
def _select_notes(dialect: str) -> Any:
    """Build a query with subqueries for each seat, because with a join the database might scan all of `notes`."""
    notes, row = schema.notes, rows_from_json(dialect, "seats", game=schema.RowId, player=schema.TelegramId())
    seat = select(*row.values()).offset(0).subquery("seat")
    columns = (select(notes.c[name]).where(is_seat(notes, *seat.c)) for name in ("crossed_out", "locked"))
    return select(*seat.c, *(column.scalar_subquery() for column in columns))


@cache
def _upsert_notes(dialect: str) -> Any:
    statement = upsert(dialect, schema.notes)
    changes = {name: statement.excluded[name] for name in ("crossed_out", "locked")}
    return statement.on_conflict_do_update(index_elements=["game_id", "player_id"], set_=changes)
