"""Score the guesses that a command depends on, if the worker has not reached them yet.

A command that overtook the worker would find a game still open after its winning guess, or would send a new board that
the previous game's result then pushes up the chat. The guesses' jobs still run, and find nothing left to do.
"""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from typing import Any, NamedTuple

from sqlalchemy import Connection, false, or_, select, true, union_all

from codemojex.play.lifecycle import closing, scores, settlement
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.rooms.rooms import RoomKind
from codemojex.store.predicates import IS_OPEN, is_seat
from codemojex.store.schema import games, guesses, members, players, rooms
from codemojex.store.statements import in_list


class OutstandingGuess(NamedTuple):
    """A guess in an open game, whose outcome the worker has yet to record."""

    id: str
    game_id: int
    player_id: int
    is_daily: bool


def find(tx: Connection, chat_ids: Collection[int]) -> dict[int, list[OutstandingGuess]]:
    """Return the guesses that each chat's commands depend on, in at most one statement.

    These are the guesses that have ended a game of the chat or of its player's friends' room, and in a private chat
    also the player's own unscored guesses.
    """
    found: dict[int, list[OutstandingGuess]] = {}
    for row in tx.execute(_SELECT_OUTSTANDING, {"chats": chat_ids}) if chat_ids else ():
        guess = OutstandingGuess(row.id, row.game_id, row.player_id, row.is_daily)
        found.setdefault(row.chat_id, []).append(guess)
    return found


def settle(
    tx: Connection, outstanding: Collection[OutstandingGuess], now: datetime, mint: Mint, tz: str
) -> list[NoticeRef]:
    """Score these guesses and settle the games that they have ended, as the worker would. Return the notices."""
    # A game must be locked before its guesses; see `store.locks`. No guess ends a daily, so its row stays free.
    closing.lock(tx, {guess.game_id for guess in outstanding if not guess.is_daily})
    scored = scores.score(tx, sorted({guess.id for guess in outstanding}), now, mint, tz)
    if not scored.to_settle:
        return scored.notices
    return scored.notices + settlement.settle_all(tx, scored.to_settle, now, mint, tz=tz).notices


def _outstanding_query() -> Any:
    """Build the query for `find`. The database compares the guesses with the secret, so the secret is not read."""
    chat_rooms = union_all(
        select(rooms.c.chat_id, rooms.c.id, (rooms.c.kind == RoomKind.PRIVATE).label("is_solo")).where(
            in_list(rooms.c.chat_id, "chats")
        ),
        select(members.c.player_id, members.c.room_id, false()).where(
            in_list(members.c.player_id, "chats"), members.c.left_at.is_(None)
        ),
    ).subquery()
    is_unscored = guesses.c.scored_at.is_(None)
    columns = guesses.c.id, guesses.c.game_id, guesses.c.player_id
    in_rooms = (
        select(chat_rooms.c.chat_id, *columns, false().label("is_daily"))
        .join_from(chat_rooms, games, (games.c.room_id == chat_rooms.c.id) & (games.c.state == IS_OPEN))
        .join(guesses, guesses.c.game_id == games.c.id)
        .where(
            or_(
                guesses.c.symbols == games.c.secret,
                chat_rooms.c.is_solo & (guesses.c.number >= games.c.guess_limit),
                is_unscored & (guesses.c.player_id == chat_rooms.c.chat_id),
            )
        )
    )
    daily_id = (
        select(games.c.id)
        .join(rooms, rooms.c.id == games.c.room_id)
        .where(rooms.c.day == players.c.daily, games.c.state == IS_OPEN)
        .correlate(players)
        .scalar_subquery()
    )
    in_dailies = (
        select(players.c.id, *columns, true())
        .join_from(players, guesses, is_seat(guesses, daily_id, players.c.id))
        .where(in_list(players.c.id, "chats"), is_unscored)
    )
    return union_all(in_rooms, in_dailies)


_SELECT_OUTSTANDING = _outstanding_query()
