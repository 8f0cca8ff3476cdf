"""Delete expired rows, oldest first and in small transactions.

Games are folded: their rows are deleted after their results are added to `sums` and `rating_changes`, so that ratings,
leaderboards and `/stats` do not change. Open games, the last game and the last played game of each room, and games
shared as challenges are never deleted.

Tables are scanned in primary key order, which is also chronological, so retention needs no additional index.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cache
from typing import Any, Generic, TypeVar

from sqlalchemy import (
    ColumnElement,
    Connection,
    Delete,
    FromClause,
    Table,
    and_,
    bindparam,
    case,
    delete,
    exists,
    func,
    literal_column,
    or_,
    select,
)

from codemojex.play.admission.updates import PUT_OFF
from codemojex.play.outbox.outbox import WAITS
from codemojex.play.results import points, trend
from codemojex.play.results.periods import EVERYBODY, SHARED
from codemojex.store.deployment import note_gone
from codemojex.store.predicates import IS_CLOSED, IS_OPEN
from codemojex.store.schema import (
    UNCOUNTED,
    cards,
    challenges,
    coachings,
    drafts,
    entrants,
    finishes,
    games,
    guesses,
    hints,
    notes,
    notices,
    pins,
    poison,
    rooms,
    sums,
    updates,
    votes,
)
from codemojex.store.statements import listed, upsert

Key = TypeVar("Key", int, str)

_A_DAY = timedelta(days=1)
_MOST_PLAYERS = 20
"""The players of one game to fold in one step. A daily puzzle with thousands of players takes many steps."""


@dataclass(frozen=True, slots=True)
class Step(Generic[Key]):
    """The result of one retention step.

    Attributes:
        gone: the number of rows or games deleted.
        after: the key after which the next step continues.
        more: there may be more expired rows after that key.
        guesses: guesses deleted with the games.
    """

    gone: int
    after: Key
    more: bool
    guesses: int = 0


def forget_updates(tx: Connection, older_than: datetime, limit: int) -> int:
    """Delete up to ``limit`` records of updates seen before ``older_than``, and return how many.

    The records detect duplicates, and Telegram redelivers an update for 24 hours.
    """
    return tx.execute(_UPDATES, {"before": older_than, "limit": limit}).rowcount


def forget_poison(tx: Connection, older_than: datetime) -> int:
    """Delete failed updates recorded before ``older_than`` and return how many.

    Held updates share the table and are kept, because they still have to be processed. So is a failed update that
    `updates` still refers to.
    """
    referenced = exists().where(updates.c.update_id == poison.c.update_id)
    return tx.execute(
        delete(poison).where(poison.c.at < older_than, poison.c.error != PUT_OFF, ~referenced)
    ).rowcount


def forget_notices(tx: Connection, older_than: datetime, limit: int, after: str = "") -> Step[str]:
    """Scan ``limit`` notices after the id ``after``, and delete the sent or dropped ones older than ``older_than``.

    The notices of an open game are kept, because its cards depend on them.
    """
    rows = tx.execute(_NOTICES, {"after": after, "limit": limit}).all()
    old = [row for row in rows if row.created_at < older_than]
    gone = [row.id for row in old if row.settled]
    if gone:
        tx.execute(_FORGET, {"ids": gone})
        note_gone(tx, notices_since=older_than)
    return Step(len(gone), old[-1].id if old else after, len(old) == limit)


def fold_games(tx: Connection, older_than: datetime, limit: int, after: int = 0) -> Step[int]:
    """Scan ``limit`` games after the id ``after``, and fold those that ended before ``older_than``.

    For a game with many players, only some players are folded, and the next step starts at the same game.
    """
    rows = tx.execute(_GAMES, {"after": after, "limit": limit, "before": older_than}).all()
    old = [row for row in rows if row.opened_at < older_than]
    # Skip games that another process is folding.
    ready = list(tx.execute(_LOCK, {"games": [row.id for row in old if row.ready]}).all())
    whole, guesses_gone = [], 0
    crowded: int | None = None
    for game in ready:
        some = tx.execute(_SOME, {"game": game.id, "winner": game.winner_id or 0}).scalars().all()
        if len(some) == _MOST_PLAYERS:
            guesses_gone += _fold(tx, older_than, [game.id], some)
            crowded = game.id
            break
        whole.append(game.id)
    if whole:
        guesses_gone += _fold(tx, older_than, whole)
    if ready:
        days_since = (older_than + _A_DAY).date().isoformat()  # a day's margin covers every time zone
        note_gone(tx, days_since=days_since, games=len(whole), guesses=guesses_gone)
    if crowded is not None:
        return Step(len(whole), crowded - 1, more=True, guesses=guesses_gone)
    return Step(len(whole), old[-1].id if old else after, len(old) == limit, guesses_gone)


def _fold(
    tx: Connection, older_than: datetime, game_ids: Sequence[int], player_ids: Collection[int] | None = None
) -> int:
    """Fold these games, or only the given players' rows in them, and return the number of guesses deleted."""
    about = {"games": game_ids, "players": player_ids}
    some = player_ids is not None
    finishers = select(finishes.c.player_id).where(_there(finishes, some=some), finishes.c.player_id > 0)
    affected = set(tx.execute(finishers, about).scalars())
    trend.preserve(tx, game_ids, affected)
    points.expire(tx, affected, older_than)
    for add in _add(tx.dialect.name, some=some):
        tx.execute(add, about)
    gone = [(statement.table, tx.execute(statement, about).rowcount) for statement in _go(some=some)]
    return sum(rows for table, rows in gone if table is guesses)


def _settled() -> ColumnElement[bool]:
    is_on = exists().where(games.c.id == notices.c.game_id, games.c.state == IS_OPEN)
    return and_(~WAITS, ~is_on)


_NOTICES = (
    select(notices.c.id, notices.c.created_at, _settled().label("settled"))
    .where(notices.c.id > bindparam("after"))
    .order_by(notices.c.id)
    .limit(bindparam("limit"))
)
_FORGET = delete(notices).where(listed(notices.c.id, "ids"))
_UPDATES = delete(updates).where(
    updates.c.update_id.in_(
        select(updates.c.update_id)
        .where(updates.c.seen_at < bindparam("before"))
        .order_by(updates.c.seen_at)
        .limit(bindparam("limit"))
    )
)


def _ready() -> ColumnElement[bool]:
    """Build the condition for a game that can be folded: it has expired, and its rows are no longer needed."""
    later = games.alias("later")

    def was_played(game: FromClause) -> ColumnElement[bool]:
        return exists().where(finishes.c.game_id == game.c.id).correlate_except(finishes)

    followed = exists().where(
        later.c.room_id == games.c.room_id,
        later.c.id > games.c.id,
        later.c.state == IS_CLOSED,
        was_played(later) | ~was_played(games),  # the last played game sets the level of the next one
    )
    untold = guesses.c.told_at.is_(None) & guesses.c.dropped_at.is_(None)
    return and_(
        games.c.state == IS_CLOSED,
        games.c.closed_at < bindparam("before"),
        or_(followed, exists().where(rooms.c.id == games.c.room_id, rooms.c.day.is_not(None))),
        games.c.challenge_id.is_(None),
        ~exists().where(challenges.c.game_id == games.c.id),
        ~exists().where(notices.c.game_id == games.c.id, WAITS),
        ~exists().where(guesses.c.game_id == games.c.id, untold),
        ~exists().where(finishes.c.game_id == games.c.id, UNCOUNTED),
    )


_GAMES = (
    select(games.c.id, games.c.opened_at, _ready().label("ready"))
    .where(games.c.id > bindparam("after"))
    .order_by(games.c.id)
    .limit(bindparam("limit"))
)
_LOCK = (
    select(games.c.id, games.c.winner_id)
    .where(listed(games.c.id, "games"))
    .order_by(games.c.id)
    .with_for_update(skip_locked=True)
)
# Fold the winner last, because without the winning guess the remaining guesses would imply a different result.
_SOME = (
    select(guesses.c.player_id)
    .where(guesses.c.game_id == bindparam("game"), guesses.c.player_id != bindparam("winner"))
    .distinct()
    .order_by(guesses.c.player_id)
    .limit(_MOST_PLAYERS)
)


def _there(table: Table, *, some: bool) -> ColumnElement[bool]:
    """Build the condition for the rows of the given games, optionally restricted to the given players."""
    here = listed(table.c.game_id, "games")
    return and_(here, listed(table.c.player_id, "players")) if some else here


@cache
def _add(dialect: str, *, some: bool) -> Sequence[Any]:
    """Build the upserts that add finishes to their players' sums on the global and group leaderboards."""
    these = _there(finishes, some=some) & (finishes.c.player_id > 0)
    return [
        _sum(
            dialect, literal_column(str(EVERYBODY)), finishes.c.cracked, these & finishes.c.moved.is_not(None)
        ),
        _sum(
            dialect,
            func.max(rooms.c.chat_id),
            finishes.c.won,
            these & rooms.c.kind.in_(SHARED),
            rooms.c.chat_id,
        ),
    ]


def _sum(
    dialect: str,
    scope: ColumnElement[Any],
    won: ColumnElement[bool],
    these: ColumnElement[bool],
    *by: ColumnElement[Any],
) -> Any:
    took = case((finishes.c.cracked, finishes.c.guesses), else_=literal_column("0"))
    key = (finishes.c.player_id, games.c.level, took)
    summed = (
        func.count(),
        func.sum(case((won, 1), else_=0)),
        func.sum(func.coalesce(finishes.c.moved, 0)),
    )
    rows = (
        select(scope, *key, *summed)
        .select_from(finishes)
        .join(games, games.c.id == finishes.c.game_id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(these)
        .group_by(*by, *key)
        .order_by(*by, *key)
    )
    put = upsert(dialect, sums).from_select([column.name for column in sums.c], rows)
    more = {name: sums.c[name] + put.excluded[name] for name in ("games", "wins", "moved")}
    return put.on_conflict_do_update(index_elements=list(sums.primary_key.columns), set_=more)


@cache
def _go(*, some: bool) -> Sequence[Delete]:
    """Build the statements that delete games' rows, ordered so that referencing rows are deleted first."""
    return list(_deleted(some=some))


def _deleted(*, some: bool) -> Iterator[Delete]:
    told = select(guesses.c.id).where(_there(guesses, some=some))
    theirs = select(cards.c.id).where(_there(cards, some=some))
    yield delete(notices).where(notices.c.guess_id.in_(told))
    yield delete(entrants).where(entrants.c.card_id.in_(theirs))
    for table in (notices, cards, hints, pins, notes, votes, drafts, coachings, finishes, guesses):
        yield delete(table).where(_there(table, some=some))
    if not some:
        yield delete(games).where(listed(games.c.id, "games"))
