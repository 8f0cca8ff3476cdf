"""Row locks, taken in a fixed order to prevent deadlocks.

The order is the acting player, then their group, then the game, then its guesses by id. A transaction that updates
guesses must lock them here first, in one statement, because an UPDATE locks rows in arbitrary order.
A batch that reaches its games in several steps cannot lock them in id order, so it starts with `lock_shared_rooms`.

A deadlock over two games remains possible. PostgreSQL then aborts one transaction, and the store runs it again. It can
happen if the other transaction takes no advisory lock (a settlement, or a Mini App action that touches `OTHERS`), if
both batches play in two dailies just after midnight, or if a batch reaches a game that it could not foresee, such as a
rival's.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from functools import partial

from sqlalchemy import (
    Connection,
    Text,
    bindparam,
    cast,
    func,
    select,
    union,
)
from sqlalchemy.dialects.postgresql import ARRAY

from codemojex.game.admission import GameFacts
from codemojex.game.modes import Mode
from codemojex.store.pipelining import run_pipelined
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import AnySelect, TelegramId, chats, games, guesses, members, players, rooms
from codemojex.store.statements import in_list


def lock_game(tx: Connection, game_id: int, now: datetime) -> GameFacts:
    """Lock a game's row until the transaction ends, and return its state at ``now``."""
    return lock_games(tx, [game_id])[game_id].as_of(now)


def lock_games(tx: Connection, game_ids: Collection[int]) -> dict[int, GameFacts]:
    """Lock the rows of several games in id order, and return the stored state of each, whatever the time."""
    return _game_facts(tx, _LOCK_GAMES, game_ids)


def keep_game_open(tx: Connection, game_id: int, room_id: int, now: datetime, today: str | None) -> GameFacts:
    """Return a game's state at ``now``, and keep the game from closing until the transaction ends.

    Every guess needs the row of its game, which a daily's players all share. For the daily of ``today`` this therefore
    takes a shared lock on the room instead, which only `lock_room` waits for. An earlier daily may be closing at this
    moment, in a transaction that has locked its game and not yet its room, so there the game is locked as usual.

    A shared lock on the game would not do. Closing would then need FOR UPDATE, which blocks every insert that refers to
    the game, and so would deadlock with a worker that is scoring.
    """
    if tx.execute(_SHARE_DAILY_ROOM, {"room": room_id, "day": today}).first() is None:
        return lock_game(tx, game_id, now)
    return _game_facts(tx, _SELECT_GAMES, [game_id])[game_id].as_of(now)


def lock_room(tx: Connection, room_id: int) -> None:
    """Lock a room's row. This waits for the transactions that keep its daily open."""
    tx.execute(_LOCK_ROOM, {"room": room_id})


def _game_facts(tx: Connection, query: AnySelect, game_ids: Collection[int]) -> dict[int, GameFacts]:
    return {
        id: GameFacts(is_open, day, Mode(mode), guess_limit, closes_at)
        for id, is_open, closes_at, day, mode, guess_limit in tx.execute(query, {"games": game_ids}).all()
    }


def lock_guess_ids(tx: Connection, ids: Collection[str]) -> None:
    """Lock several guesses in id order before they are updated. An UPDATE would lock them in arbitrary order.

    This does nothing on SQLite, where a writer locks the whole file.
    """
    if len(ids) > 1 and tx.dialect.name == "postgresql":
        tx.execute(_LOCK_GUESSES, {"ids": ids})


def lock_player(tx: Connection, player_id: int) -> None:
    """Lock a player's row, which serializes their concurrent actions across processes."""
    tx.execute(_LOCK_PLAYER, {"player": player_id})


def lock_players_and_groups(tx: Connection, ids: Collection[int]) -> None:
    """Lock the stored players and then the stored groups among ``ids``, each in id order and in one round trip.

    Pipelined requests reach their rows in no fixed order, so two processes could otherwise deadlock. This does nothing
    on SQLite, or for a single player, whose request takes their lock itself.
    """
    if len(ids) > 1 and tx.dialect.name == "postgresql":
        locks = (_LOCK_PLAYERS, [id for id in ids if id > 0]), (_LOCK_GROUPS, [id for id in ids if id < 0])
        run_pipelined(tx, *(partial(tx.execute, lock, {"ids": some}) for lock, some in locks if some))


def lock_shared_rooms(
    tx: Connection,
    chat_ids: Collection[int] = (),
    codes: Collection[str] = (),
    game_ids: Collection[int] = (),
) -> None:
    """Let one batch at a time play in each group and friends' room. This must be the transaction's first lock.

    Two batches that run at once then share no game but the daily, so they may reach their games in any order. The locks
    are advisory: a group's game, if locked this early, would deadlock with a transaction that locks it after the daily.

    Args:
        chat_ids: groups, and private chats, which stand for their player's friends' room.
        codes: the codes of friends' rooms.
        game_ids: games, which stand for their group or friends' room.
    """
    if (chat_ids or game_ids) and tx.dialect.name == "postgresql":
        tx.execute(_LOCK_SHARED_ROOMS, {"chats": chat_ids, "codes": codes, "games": game_ids})


def locked_players(tx: Connection, ids: Collection[int]) -> set[int]:
    """Return the players among ``ids`` whose rows another transaction has locked. Always empty on SQLite."""
    if tx.dialect.name != "postgresql":
        return set()
    query = select(players.c.id).where(in_list(players.c.id, "players"))
    existing_ids = set(tx.execute(query, {"players": ids}).scalars())
    unlocked_ids = tx.execute(query.with_for_update(key_share=True, skip_locked=True), {"players": ids})
    return existing_ids - set(unlocked_ids.scalars())


def lock_players_for_scoring(tx: Connection, player_ids: Collection[int]) -> None:
    """Take a lock per player, so that only one worker at a time scores that player's guesses.

    Otherwise two workers that score a player's last two guesses would each see the other guess as unscored. This is an
    advisory lock that only scoring takes, so it never waits for a player's own actions.
    """
    if tx.dialect.name == "postgresql":
        tx.execute(_LOCK_PLAYERS_FOR_SCORING, {"players": sorted(player_ids)})


# These frequently used statements are built only once, because on SQLite building one takes longer than running it.
_SELECT_GAMES = (
    select(games.c.id, (games.c.state == IS_OPEN).label("open"), games.c.closes_at)
    .add_columns(rooms.c.day, games.c.mode, games.c.guess_limit)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(in_list(games.c.id, "games"))
    .order_by(games.c.id)
)
_LOCK_GAMES = _SELECT_GAMES.with_for_update(of=games, key_share=True)

_SELECT_ROOM = select(rooms.c.id).where(rooms.c.id == bindparam("room"))
_LOCK_ROOM = _SELECT_ROOM.with_for_update(key_share=True)
_SHARE_DAILY_ROOM = _SELECT_ROOM.where(rooms.c.day == bindparam("day")).with_for_update(read=True)

_LOCK_PLAYERS, _LOCK_GROUPS = (
    select(table.c.id).where(in_list(table.c.id, "ids")).order_by(table.c.id).with_for_update(key_share=True)
    for table in (players, chats)
)

_LOCK_GUESSES = (
    select(guesses.c.id)
    .where(in_list(guesses.c.id, "ids"))
    .order_by(guesses.c.id)
    .with_for_update(key_share=True)
)

_LOCK_PLAYER = select(players.c.id).where(players.c.id == bindparam("player")).with_for_update(key_share=True)

# A key is a group's id or a negated room id. Private rooms have positive keys and are skipped, because scoring locks
# the players' ids.
_ROOM_KEY = func.coalesce(rooms.c.chat_id, -rooms.c.id)
_ROOM_KEYS = union(
    select(func.coalesce(chats.c.moved_to, chats.c.id).label("key")).where(in_list(chats.c.id, "chats")),
    select(-members.c.room_id).where(in_list(members.c.player_id, "chats"), members.c.left_at.is_(None)),
    select(_ROOM_KEY).where(in_list(rooms.c.code, "codes")),
    select(_ROOM_KEY)
    .join_from(games, rooms, rooms.c.id == games.c.room_id)
    .where(in_list(games.c.id, "games"), rooms.c.day.is_(None)),
).subquery()
# PostgreSQL calls a volatile function in the select list after it has sorted the rows.
_LOCK_SHARED_ROOMS = (
    select(cast(func.pg_advisory_xact_lock(_ROOM_KEYS.c.key), Text))
    .where(_ROOM_KEYS.c.key < 0)
    .order_by(_ROOM_KEYS.c.key)
)

# unnest returns rows in array order, so all transactions take the locks in the same order.
_PLAYER_IDS = func.unnest(cast(bindparam("players"), ARRAY(TelegramId))).column_valued("id")
_LOCK_PLAYERS_FOR_SCORING = select(cast(func.pg_advisory_xact_lock(_PLAYER_IDS), Text))
