"""Detect that a game has changed for a player, at a fraction of the cost of reading its snapshot."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import BigInteger, ColumnElement, Connection, Integer, Table, func, select

from codemojex.play.rooms.games import is_valid_id
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import any_row
from codemojex.store.schema import games, guesses, hints, members, notes, players, rooms, votes
from codemojex.store.statements import in_list, rows_from_json


class Version(NamedTuple):
    """A fingerprint of a game's state. It can reveal an unsettled crack, so it must never leave the server.

    It does not change when a name changes or, in a finished game, when the rating or the daily's player count does.

    Attributes:
        registered: false once the player has been forgotten.
    """

    registered: bool
    own: tuple[object, ...]
    shared: tuple[object, ...] | None


def read(tx: Connection, watched_seats: Sequence[tuple[int | None, int]]) -> list[Version]:
    """Return the version of each (game id or None, player id) pair, in order, in at most two statements."""
    if not watched_seats:
        return []
    seats = [
        {
            "place": index,
            "game_id": game_id if game_id and is_valid_id(game_id) else 0,
            "player_id": player_id,
        }
        for index, (game_id, player_id) in enumerate(watched_seats)
    ]
    rows = tx.execute(_own_state_query(tx.dialect.name), {"seats": seats}).all()
    shared_ids = {seat["game_id"] for seat, row in zip(seats, rows, strict=True) if row.is_shared}
    shared_rows = tx.execute(_SELECT_SHARED_STATE, {"games": shared_ids}) if shared_ids else ()
    shared_states = {row[0]: tuple(row) for row in shared_rows}
    return [
        Version(row[0], row[1:], shared_states.get(seat["game_id"]))
        for seat, row in zip(seats, rows, strict=True)
    ]


def _progress_counter(*conditions: ColumnElement[bool]) -> Any:
    """Return a subquery whose value increases whenever a matching guess is admitted or scored."""
    return select(func.count() + func.count(guesses.c.points)).where(*conditions).scalar_subquery()


@cache
def _own_state_query(dialect: str) -> Any:
    row = rows_from_json(dialect, "seats", place=Integer(), game_id=BigInteger(), player_id=BigInteger())
    seat = select(*row.values()).offset(0).subquery("seat").c

    room_id = (
        select(games.c.room_id).where(games.c.id == seat.game_id).correlate_except(games).scalar_subquery()
    )
    is_shared = select(rooms.c.kind.not_in([RoomKind.PRIVATE, RoomKind.DAILY])).where(rooms.c.id == room_id)

    def is_own_row(table: Table) -> ColumnElement[bool]:
        return (table.c.game_id == seat.game_id) & (table.c.player_id == seat.player_id)

    return (
        select(any_row(players.c.id, players.c.id == seat.player_id), _progress_counter(is_own_row(guesses)))
        .add_columns(select(games.c.state).where(games.c.id == seat.game_id).scalar_subquery())
        .add_columns(select(func.count()).where(is_own_row(hints)).scalar_subquery())
        .add_columns(select(notes.c.locked + notes.c.crossed_out).where(is_own_row(notes)).scalar_subquery())
        .add_columns(is_shared.label("is_shared"))
        .select_from(seat.place.table)
        .order_by(seat.place)
    )


_IS_CURRENT_MEMBER = members.c.room_id == games.c.room_id, members.c.left_at.is_(None)
_SELECT_SHARED_STATE = (
    select(games.c.id, _progress_counter(guesses.c.game_id == games.c.id))
    .add_columns(
        *(
            select(func.count()).where(table.c.game_id == games.c.id).scalar_subquery()
            for table in (hints, votes)
        )
    )
    # Forgetting a player reassigns their guesses to a pseudonym id. This sum of ids detects that change.
    .add_columns(
        select(func.sum(guesses.c.player_id % 2**31)).where(guesses.c.game_id == games.c.id).scalar_subquery()
    )
    .add_columns(select(func.sum(members.c.player_id % 2**31)).where(*_IS_CURRENT_MEMBER).scalar_subquery())
    .where(in_list(games.c.id, "games"))
)
