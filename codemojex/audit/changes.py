"""Find the rows that an incremental audit must check.

A clean audit stores a checkpoint, the time before which all rows were consistent. The next audit checks what may have
changed since then. Checking a fixed number of recent days instead could skip rows that were never checked.
"""

from __future__ import annotations

from datetime import datetime
from functools import partial
from typing import Any

from sqlalchemy import (
    BindParameter,
    ColumnElement,
    Connection,
    Executable,
    bindparam,
    func,
    or_,
    select,
    union_all,
)

from codemojex.play.outbox.outbox import PENDING
from codemojex.play.people.pseudonyms import MIN_CHAT_ID
from codemojex.store.predicates import IS_CLOSED, any_row, is_waiting
from codemojex.store.ranges import RANGE_SIZE, Read, in_range, ranges, whole_range
from codemojex.store.schema import (
    IS_ENDING,
    days,
    finishes,
    games,
    guesses,
    notices,
    players,
    rooms,
    sums,
)
from codemojex.store.statements import in_list

_SINCE: BindParameter[datetime] = bindparam("since")
_ENDED_BEFORE_CHECKPOINT = (games.c.state == IS_CLOSED) & (games.c.closed_at < _SINCE)

IS_GAME_CHANGED = _ENDED_BEFORE_CHECKPOINT.is_not(True) | in_list(games.c.id, "old_games")
"""Matches the games to check. It takes the parameters that `find` returns."""


async def find(read: Read, since: datetime | None) -> dict[str, Any]:
    """Return the bind parameters that select what has changed since a checkpoint, or everything if it is None.

    A closed game normally stops changing once all its notices are delivered. It is checked again, as one of the
    ``old_games``, if it gets a new guess, notice or result, or if one of its players is forgotten.
    """
    if since is None:
        return {"since": None, "since_day": "", "notices_after": ""}
    params: dict[str, Any] = {"since": since}
    old_game_ids: set[int] = set()

    async def values(query: Executable, **more: Any) -> list[Any]:
        return await read(partial(_values, query=query, params=params | more))

    since_guess = await _last_id_before(read, since, guesses.c.id, guesses.c.admitted_at)
    since_notice = await _last_id_before(read, since, notices.c.id, notices.c.created_at)
    for table, after in ((guesses, since_guess), (notices, since_notice)):
        query = select(table.c.game_id).where(in_range(table.c.id), _is_old(table.c.game_id)).distinct()
        async for ids in ranges(read, table.c.id, after=after):
            old_game_ids.update(await values(query, **ids))
    old_game_ids.update(await values(_SELECT_OTHER_OLD_GAMES))
    params |= {"old_games": sorted(old_game_ids), "since_notice": since_notice}
    [first_pending_id], [since_day] = await values(_SELECT_FIRST_PENDING), await values(_SELECT_FIRST_DAY)
    # An id without its last character sorts just before that id.
    notices_after = since_notice if first_pending_id is None else min(since_notice, first_pending_id[:-1])
    return params | {"since_day": since_day, "notices_after": notices_after}


def find_players(tx: Connection, params: dict[str, Any]) -> dict[str, list[int]]:
    """Return the bind parameters that list the players in a range whose results may have changed.

    Retention does not record when it summarized a game, so the ratings of players with a row in `sums` are always
    checked.
    """
    player_ids = set(tx.scalars(_SELECT_CHANGED_PLAYERS, params))
    summarized_ids = tx.scalars(_SELECT_SUMMARIZED_PLAYERS, params)
    return {"players": sorted(player_ids), "season_players": sorted(player_ids.union(summarized_ids))}


async def _last_id_before(
    read: Read, time: datetime, id: ColumnElement[str], created_at: ColumnElement[datetime]
) -> str:
    """Return the highest id among the rows created before ``time``, or "" if there is none.

    Ids sort by creation time, so this walks back from the newest row and reads only those created since.
    """
    page_query = select(id, created_at).where(id < bindparam("before")).order_by(id.desc()).limit(RANGE_SIZE)
    page_rows = page_query.subquery()
    page_id, page_time = page_rows.c
    query = select(func.min(page_id), func.max(page_id).filter(page_time < time))

    def read_page(tx: Connection, before: str) -> tuple[str | None, str | None]:
        first_id, last_id = tx.execute(query, {"before": before}).one()
        return first_id, last_id

    before: str | None = whole_range(id)["range_last"]
    while before is not None:
        before, last_id = await read(partial(read_page, before=before))
        if last_id is not None:
            return last_id
    return ""


def _values(tx: Connection, query: Executable, params: dict[str, Any]) -> list[Any]:
    return list(tx.scalars(query, params))


def _is_old(game_id: ColumnElement[Any]) -> ColumnElement[bool]:
    return any_row(games.c.id, games.c.id == game_id, _ENDED_BEFORE_CHECKPOINT)


_DAILIES = rooms.join(games, games.c.room_id == rooms.c.id)
# For a plain UNION, SQLite 3.54 wants each part sorted, and reads all guesses and notices in the order of their games.
_SELECT_OTHER_OLD_GAMES = union_all(
    select(guesses.c.game_id).where(is_waiting(), _is_old(guesses.c.game_id)),
    select(notices.c.game_id).where(PENDING, _is_old(notices.c.game_id)),
    select(games.c.id)
    .select_from(_DAILIES)
    .where(rooms.c.day > "", IS_ENDING | (rooms.c.results_at >= _SINCE), _ENDED_BEFORE_CHECKPOINT),
    # Forgetting a player creates a new pseudonym row in `players`.
    select(guesses.c.game_id).where(
        guesses.c.player_id.in_(
            select(players.c.id).where(players.c.id < MIN_CHAT_ID, players.c.created_at >= _SINCE)
        )
    ),
)
# The concatenation keeps the planner from scanning all notices in id order.
_SELECT_FIRST_PENDING = select(func.min(notices.c.id + "")).where(PENDING)
# If no daily has changed, fall back to "9", which sorts after every date and so matches no day.
_SELECT_FIRST_DAY = select(func.coalesce(func.min(rooms.c.day), "9")).where(
    rooms.c.day > "", any_row(games.c.id, games.c.room_id == rooms.c.id, IS_GAME_CHANGED)
)
_own_result = finishes.c.player_id == players.c.id
_SELECT_CHANGED_PLAYERS = select(players.c.id).where(
    in_range(players.c.id),
    or_(
        players.c.seen_at >= _SINCE,
        any_row(days.c.day, days.c.player_id == players.c.id, days.c.day >= bindparam("since_day")),
        any_row(
            finishes.c.game_id,
            _own_result,
            (finishes.c.closed_at >= _SINCE) | in_list(finishes.c.game_id, "old_games"),
        ),
    ),
)
_SELECT_SUMMARIZED_PLAYERS = select(sums.c.player_id).where(in_range(sums.c.player_id)).distinct()
