"""A group's daily post: sent on request or at the hour its admins chose, and updated as players finish.

The post lists only players who pressed its button that day. Listing everyone who ever played in the group would reveal
their private activity. A unique row limits a group to one post per day and topic, even if the hour changes.
"""

from __future__ import annotations

import secrets
from collections.abc import Collection
from datetime import datetime
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, select

from codemojex.game.refusals import DayOver
from codemojex.game.secret import RandomSource
from codemojex.play.daily import daily
from codemojex.play.outbox import cards
from codemojex.play.outbox.cards import CardKind
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.play.people.players import Player
from codemojex.play.rooms.rooms import Room
from codemojex.store.schema import cards as cards_
from codemojex.store.schema import entrants
from codemojex.store.statements import in_list, pair_in_list, upsert


def publish(
    tx: Connection,
    room: Room,
    opener: Player,
    now: datetime,
    mint: Mint,
    rng: RandomSource,
    tz: str,
    *,
    requested: bool = False,
) -> list[NoticeRef]:
    """Post today's daily in a group or topic, unless it is already posted there.

    Args:
        opener: opens the daily if no player has requested it yet.
        tz: DAILY_TZ.
        requested: a member asked for the post, so an existing one moves to the end of the chat.
    """
    if room.chat_id is None:
        return []
    try:
        game = daily.get_or_open(tx, now, tz, now, rng, secrets.token_hex(16), opener)
    except DayOver:  # DAILY_TZ was changed today
        return []
    post = cards.get_or_create_post(tx, game.id, room.chat_id, room.thread_id)
    if requested:
        notice = cards.repost(tx, mint, now, post.id)
    else:
        notice = cards.refresh(tx, mint, now, post.id, Priority.BULK) if post.message_id is None else None
    return [] if notice is None else [notice]


def enter(
    tx: Connection, mint: Mint, now: datetime, chat_id: int, message_id: int, player_id: int
) -> list[NoticeRef]:
    """Add a player to a group's daily post. Do nothing if the message is not a post or already lists them."""
    params = {"chat": chat_id, "message": message_id}
    card_id = tx.execute(_SELECT_POST, params).scalar_one_or_none()
    if card_id is None:
        return []
    values = {"card_id": card_id, "player_id": player_id, "entered_at": now}
    if tx.execute(_insert_entrant(tx.dialect.name), values).one_or_none() is None:
        return []
    notice = cards.refresh(tx, mint, now, card_id)
    return [] if notice is None else [notice]


def refresh(
    tx: Connection, mint: Mint, now: datetime, finishers: Collection[tuple[int, int]]
) -> list[NoticeRef]:
    """Refresh the posts that list these players.

    Args:
        finishers: the (player id, game id) pairs of the dailies that were just finished.
    """
    if not finishers:
        return []
    params = {"finished": finishers, "players": {player_id for player_id, _ in finishers}}
    ids = list(tx.execute(_SELECT_POSTS_OF_FINISHERS, params).scalars())
    return cards.refresh_all(tx, mint, now, ids) if ids else []


# With a join instead of this subquery, the database might start from all the cards of the daily.
_POST_GAME_ID = select(cards_.c.game_id).where(cards_.c.id == entrants.c.card_id).scalar_subquery()
_SELECT_POSTS_OF_FINISHERS = select(entrants.c.card_id).where(
    in_list(entrants.c.player_id, "players"), pair_in_list(entrants.c.player_id, _POST_GAME_ID, "finished")
)
_SELECT_POST = select(cards_.c.id).where(
    cards_.c.kind == CardKind.POST,
    cards_.c.chat_id == bindparam("chat"),
    cards_.c.message_id == bindparam("message"),
)


@cache
def _insert_entrant(dialect: str) -> Any:
    return upsert(dialect, entrants).on_conflict_do_nothing().returning(entrants.c.player_id)
