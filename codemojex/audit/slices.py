"""Split the audit into slices of a few thousand rows.

Every check is one statement that holds in any snapshot, so each slice may be read in a transaction of its own while
people play. A slice is a set of bind parameters for the condition that `restrict` adds to a query.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from enum import Enum, auto
from functools import partial
from typing import Any

from sqlalchemy import ColumnElement, Connection, Table, bindparam, func, select

from codemojex.audit import changes
from codemojex.play.outbox.outbox import PENDING
from codemojex.store import ranges as key_ranges
from codemojex.store.ranges import Read, in_range, ranges, whole_range
from codemojex.store.schema import (
    AnyRow,
    AnySelect,
    days,
    finishes,
    games,
    guesses,
    hints,
    members,
    notes,
    notices,
    pins,
    players,
    points,
    rooms,
    seasons,
    totals,
    updates,
)
from codemojex.store.statements import in_list

Parameters = dict[str, Any]


class Scope(Enum):
    """What a slice consists of."""

    WHOLE = auto()
    """There is only one slice, because the query reads a small table or only pending rows."""
    GAMES = auto()
    SEATS = auto()
    """Everything that the players of some games did there. A crowded game is split into ranges of players."""
    DAILIES = auto()
    """One daily puzzle whose statistics look wrong; see `daily.suspect_dailies`."""
    PLAYERS = auto()
    NOTICES = auto()
    ROOMS = auto()
    UPDATES = auto()


def in_seats(table: Table) -> ColumnElement[bool]:
    """Return SQL that is true for the rows of ``table`` in a slice of `Scope.SEATS`."""
    return in_list(table.c.game_id, "games") & in_range(table.c.player_id)


def restrict(query: AnySelect, key: ColumnElement[Any], *, is_full_audit: bool) -> tuple[Scope, AnySelect]:
    """Return the scope that the column ``key`` belongs to, and the query restricted to one slice of that scope."""
    scope, condition = _CONDITIONS[key]
    if not is_full_audit:
        condition = _INCREMENTAL_CONDITIONS.get(key, condition)
    return scope, query.where(condition)


_PLAYER_TABLES = (days, finishes, members, points, seasons, totals)
_CONDITIONS: dict[ColumnElement[Any], tuple[Scope, ColumnElement[bool]]] = {
    games.c.id: (Scope.GAMES, in_range(games.c.id)),
    guesses.c.id: (Scope.SEATS, in_seats(guesses)),
    **{table.c.game_id: (Scope.SEATS, in_seats(table)) for table in (finishes, guesses, hints, notes, pins)},
    players.c.id: (Scope.PLAYERS, in_range(players.c.id)),
    **{table.c.player_id: (Scope.PLAYERS, in_range(table.c.player_id)) for table in _PLAYER_TABLES},
    notices.c.id: (Scope.NOTICES, in_range(notices.c.id)),
    rooms.c.id: (Scope.ROOMS, in_range(rooms.c.id)),
    updates.c.update_id: (Scope.UPDATES, in_range(updates.c.update_id)),
}
_INCREMENTAL_CONDITIONS: dict[ColumnElement[Any], ColumnElement[bool]] = {
    games.c.id: in_range(games.c.id) & changes.IS_GAME_CHANGED,
    **{table.c.player_id: in_list(table.c.player_id, "players") for table in (finishes, points, totals)},
    seasons.c.player_id: in_list(seasons.c.player_id, "season_players"),
    notices.c.id: in_range(notices.c.id) & ((notices.c.id > bindparam("since_notice")) | PENDING),
}


async def whole(_read: Read, _params: Parameters) -> AsyncIterator[Parameters]:
    """Yield the only slice of `Scope.WHOLE`."""
    yield {}


async def of_seats(read: Read, params: Parameters) -> AsyncIterator[Parameters]:
    """Yield slices with a bounded number of guesses, in the order of game ids."""
    query = _SELECT_GAMES if params["since"] is None else _SELECT_GAMES.where(changes.IS_GAME_CHANGED)
    async for id_range in ranges(read, games.c.id):
        page = await read(partial(fetch, query=query, params=params | id_range))
        for game_ids, guess_count in _group_games(page):
            if guess_count <= key_ranges.RANGE_SIZE:
                yield {"games": game_ids, **whole_range(guesses.c.player_id)}
            else:
                async for seats in seats_of_game(read, *game_ids):
                    yield seats


async def seats_of_game(read: Read, game_id: int) -> AsyncIterator[Parameters]:
    """Split one game into ranges of players."""
    async for player_ids in ranges(read, guesses.c.player_id, where=guesses.c.game_id == game_id):
        yield {"games": [game_id], **player_ids}


async def of_players(read: Read, params: Parameters) -> AsyncIterator[Parameters]:
    """Yield ranges of players. They are sized by the players' rows, because a few players have most of the history."""
    columns = players.c.id, *(table.c.player_id for table in (days, finishes, points, seasons))
    async for player_ids in ranges(read, *columns):
        if params["since"] is None:
            yield player_ids
        else:
            yield player_ids | await read(partial(changes.find_players, params=params | player_ids))


def of_notices(read: Read, params: Parameters) -> AsyncIterator[Parameters]:
    """Yield ranges of notices, from the first one that may have changed."""
    return ranges(read, notices.c.id, after=params["notices_after"])


def of_table(key: ColumnElement[Any]) -> Callable[[Read, Parameters], AsyncIterator[Parameters]]:
    """Return a function that yields ranges of a whole table."""
    return lambda read, _params: ranges(read, key)


def fetch(tx: Connection, query: AnySelect, params: Parameters) -> Sequence[AnyRow]:
    """Return all rows of a query."""
    return tx.execute(query, params).all()


def _group_games(page: Sequence[AnyRow]) -> Iterator[tuple[list[int], int]]:
    """Group games into slices, and yield each with its number of guesses. A game that exceeds a slice is alone."""
    game_ids: list[int] = []
    guess_count = 0
    for game in page:
        if game_ids and guess_count + game.guesses > key_ranges.RANGE_SIZE:
            yield game_ids, guess_count
            game_ids, guess_count = [], 0
        game_ids.append(game.id)
        guess_count += game.guesses
    if game_ids:
        yield game_ids, guess_count


_last_ordinal = select(func.max(guesses.c.ordinal)).where(guesses.c.game_id == games.c.id).scalar_subquery()
_SELECT_GAMES = (
    select(games.c.id, func.coalesce(_last_ordinal, 0).label("guesses"))
    .where(in_range(games.c.id))
    .order_by(games.c.id)
)
