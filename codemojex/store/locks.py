"""Row locks, taken in a fixed order to prevent deadlocks.

The order is the acting player, then the game, then its guesses by id. A transaction that updates guesses must
lock them here first, in one statement, because an UPDATE locks rows in arbitrary order.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime

from sqlalchemy import (
    Connection,
    Text,
    bindparam,
    cast,
    func,
    select,
)
from sqlalchemy.dialects.postgresql import ARRAY

from codemojex.game.admission import GameFacts
from codemojex.game.modes import Mode
from codemojex.store.predicates import IS_OPEN
from codemojex.store.schema import TelegramId, games, guesses, players, rooms
from codemojex.store.statements import in_list


def lock_game(tx: Connection, game_id: int, now: datetime) -> GameFacts:
    """Lock a game's row until the transaction ends, and return its state at ``now``."""
    return lock_games(tx, [game_id], now)[game_id]


def lock_games(tx: Connection, game_ids: Collection[int], now: datetime) -> dict[int, GameFacts]:
    """Lock the rows of several games in id order, and return the state of each at ``now``."""
    rows = tx.execute(_LOCK_GAMES, {"games": game_ids}).all()
    return {
        id: GameFacts(is_open and (closes_at is None or now < closes_at), day, Mode(mode), guess_limit)
        for id, is_open, closes_at, day, mode, guess_limit in rows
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
_LOCK_GAMES = (
    select(games.c.id, (games.c.state == IS_OPEN).label("open"), games.c.closes_at)
    .add_columns(rooms.c.day, games.c.mode, games.c.guess_limit)
    .join(rooms, rooms.c.id == games.c.room_id)
    .where(in_list(games.c.id, "games"))
    .order_by(games.c.id)
    .with_for_update(of=games, key_share=True)
)

_LOCK_GUESSES = (
    select(guesses.c.id)
    .where(in_list(guesses.c.id, "ids"))
    .order_by(guesses.c.id)
    .with_for_update(key_share=True)
)

_LOCK_PLAYER = select(players.c.id).where(players.c.id == bindparam("player")).with_for_update(key_share=True)

# unnest returns rows in array order, so all transactions take the locks in the same order.
_PLAYER_IDS = func.unnest(cast(bindparam("players"), ARRAY(TelegramId))).column_valued("id")
_LOCK_PLAYERS_FOR_SCORING = select(cast(func.pg_advisory_xact_lock(_PLAYER_IDS), Text))
