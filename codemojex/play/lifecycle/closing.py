"""The statements that close games: lock them, find their winning guesses, and mark the guesses that came too late."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime

from sqlalchemy import Connection, bindparam, delete, func, select, update

from codemojex.play.lifecycle.scores import (
    SELECT_RESULTS,
    result_data,
    stored_result,
)
from codemojex.play.outbox import kinds, outbox
from codemojex.play.results.result import Result
from codemojex.play.results.standings import Standings
from codemojex.play.rooms.games import EndReason, GameState
from codemojex.store.predicates import any_row, is_crack, is_still_open
from codemojex.store.schema import (
    AnyRow,
    chats,
    games,
    guesses,
    notices,
    pseudonyms,
    rooms,
)
from codemojex.store.statements import in_list


def lock(tx: Connection, game_ids: Collection[int]) -> list[AnyRow]:
    """Lock those of the given games that are still open, in id order, and return their rows.

    The rows include the secrets, because the game-over notices reveal them.
    """
    return list(tx.execute(_LOCK_OPEN_GAMES, {"games": game_ids}))


def earliest_cracks(tx: Connection, game_ids: Collection[int]) -> dict[int, AnyRow]:
    """Return each game's earliest admitted correct guess, by game id. Only scored guesses are considered."""
    crack_by_game: dict[int, AnyRow] = {}
    for row in tx.execute(_SELECT_CRACKS, {"games": game_ids}) if game_ids else ():
        crack_by_game.setdefault(row.game_id, row)
    return crack_by_game


def guess_counts(tx: Connection, game_ids: Collection[int]) -> dict[int, int]:
    """Return the number of admitted guesses by game id. Games without guesses are omitted."""
    rows = tx.execute(_SELECT_GUESS_COUNTS, {"games": game_ids}) if game_ids else ()
    return {row.game_id: row.guesses for row in rows}


def lock_game_guesses(tx: Connection, game_ids: Collection[int]) -> None:
    """Lock every guess of these games; see `store.locks`. On SQLite, the transaction already locks the whole file."""
    if tx.dialect.name == "postgresql":
        tx.execute(_LOCK_GUESSES, {"games": game_ids})


def mark_late(tx: Connection, cracks: Mapping[int, AnyRow]) -> None:
    """Mark the guesses that were admitted after their game's crack as late."""
    if cracks:
        params = [{"game": id, "crack": crack.ordinal} for id, crack in cracks.items()]
        tx.execute(_MARK_LATE, params)


def last_guess_times(tx: Connection, game_ids: Collection[int]) -> dict[int, datetime]:
    """Return when each game's last guess was admitted. Games without guesses are omitted."""
    return {row.game_id: row.at for row in tx.execute(_SELECT_LAST_GUESS_TIMES, {"games": game_ids})}


def close(
    tx: Connection,
    causes: Mapping[int, EndReason],
    cracks: Mapping[int, AnyRow],
    now: datetime,
    last_guess_at: Mapping[int, datetime],
) -> None:
    """Close the games for the given reasons. The mappings are by game id."""
    rows = []
    for game_id, cause in causes.items():
        crack = cracks.get(game_id)
        # ``now`` may have been read before another transaction took the lock and admitted a guess.
        at = max(now, last_guess_at.get(game_id, now))
        params = {"game": game_id, "now": at, "cause": cause}
        winner = {"winner": crack and crack.player_id, "guess": crack and crack.id}
        rows.append(params | winner)
    tx.execute(_CLOSE_GAME, rows)
    tx.execute(_DELETE_PSEUDONYM_LINKS, {"games": causes.keys()})


def results_without_notice(tx: Connection, game_ids: Collection[int]) -> list[Result]:
    """Return the results that have no notice yet, ordered by game and admission."""
    return [stored_result(row) for row in tx.execute(_SELECT_RESULTS_WITHOUT_NOTICE, {"games": game_ids})]


def mark_notices_late(
    tx: Connection, game_ids: Collection[int], standings_by_game: Mapping[int, Standings]
) -> None:
    """Turn the result notices of late guesses into ``late`` notices, unless they were already passed to Telegram."""
    params = []
    for row in tx.execute(_SELECT_LATE_NOTICES, {"games": game_ids}) if game_ids else ():
        data = result_data(stored_result(row), standings_by_game[row.game_id])
        params.append({"notice": row.notice_id, "payload": outbox.dump_data(data)})
    if params:
        tx.execute(_MARK_NOTICE_LATE, params)


_IN_GAMES = in_list(guesses.c.game_id, "games")

_LOCK_OPEN_GAMES = (
    select(games, rooms.c.kind, rooms.c.chat_id, rooms.c.thread_id, rooms.c.day, chats.c.settings)
    .join(rooms, rooms.c.id == games.c.room_id)
    .outerjoin(chats, chats.c.id == rooms.c.chat_id)
    .where(in_list(games.c.id, "games"), is_still_open())
    .order_by(games.c.id)
    .with_for_update(of=games, key_share=True)
)
_SELECT_CRACKS = (
    select(guesses.c.game_id, guesses.c.id, guesses.c.player_id, guesses.c.ordinal, guesses.c.in_app)
    .where(_IN_GAMES, is_crack())
    .order_by(guesses.c.game_id, guesses.c.ordinal)
)
_SELECT_GUESS_COUNTS = (
    select(guesses.c.game_id, func.count().label("guesses")).where(_IN_GAMES).group_by(guesses.c.game_id)
)
_LOCK_GUESSES = select(guesses.c.id).where(_IN_GAMES).order_by(guesses.c.id).with_for_update(key_share=True)
_MARK_LATE = (
    update(guesses)
    .where(guesses.c.game_id == bindparam("game"), guesses.c.ordinal > bindparam("crack"))
    .values(late=True)
)
_SELECT_LAST_GUESS_TIMES = (
    select(guesses.c.game_id, func.max(guesses.c.admitted_at).label("at"))
    .where(_IN_GAMES)
    .group_by(guesses.c.game_id)
)
_CLOSE_GAME = (
    update(games)
    .where(games.c.id == bindparam("game"))
    .values(
        state=GameState.CLOSED,
        closed_at=bindparam("now"),
        closed_reason=bindparam("cause"),
        winner_id=bindparam("winner"),
        winning_guess_id=bindparam("guess"),
    )
)
# A forgotten player cannot return to a closed game, so the link to their pseudonym is deleted.
_DELETE_PSEUDONYM_LINKS = delete(pseudonyms).where(in_list(pseudonyms.c.game_id, "games"))
# These two use subqueries, because with a join PostgreSQL may start from all notices.
_IS_ITS_NOTICE = notices.c.guess_id == guesses.c.id
_SELECT_RESULTS_WITHOUT_NOTICE = SELECT_RESULTS.where(
    _IN_GAMES, ~any_row(notices.c.id, _IS_ITS_NOTICE)
).order_by(guesses.c.game_id, guesses.c.ordinal)
_UNSENT_NOTICE_ID = select(notices.c.id).where(_IS_ITS_NOTICE, notices.c.sends == 0).scalar_subquery()
_SELECT_LATE_NOTICES = SELECT_RESULTS.add_columns(_UNSENT_NOTICE_ID.label("notice_id")).where(
    _IN_GAMES, guesses.c.late, _UNSENT_NOTICE_ID.is_not(None)
)
_MARK_NOTICE_LATE = (
    update(notices)
    .where(notices.c.id == bindparam("notice"), notices.c.sends == 0)
    .values(kind=kinds.LATE.name, data=bindparam("payload"))
)
