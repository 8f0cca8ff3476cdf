"""A group's daily post: sent on request, at the hour its admins chose, or else with a member's first result of the day.

The post lists only the members of the group's contest, and players who pressed Play on an earlier release's post that
day. Listing everyone who ever played in the group would reveal their private activity. A unique row limits a group to
one post per day and topic, even if the hour changes.
"""

from __future__ import annotations

import secrets
from collections.abc import Collection
from datetime import datetime, timedelta
from enum import Enum, auto
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, select, union, update

from codemojex.game.calendar import day_before, local_day
from codemojex.game.refusals import DayOver
from codemojex.game.secret import RandomSource
from codemojex.play.daily import contestants, contests, daily
from codemojex.play.daily.contests import IS_POST_IN_ROOM, POST_ID
from codemojex.play.outbox import cards, once
from codemojex.play.outbox.cards import Card, NewPost
from codemojex.play.outbox.outbox import Mint, NoticeRef, dump_data
from codemojex.play.outbox.payloads import CardUpdate
from codemojex.play.outbox.priority import Priority
from codemojex.play.people import preferences
from codemojex.play.people.players import Player
from codemojex.play.rooms.rooms import COLUMNS, Room, as_room
from codemojex.store.predicates import any_row
from codemojex.store.schema import cards as cards_
from codemojex.store.schema import chats, entrants, games, notices, rooms
from codemojex.store.schema import contestants as contestants_
from codemojex.store.statements import in_list, pair_in_list, upsert

MAX_IDLE_POSTS = 7
FRESH_PERIOD = timedelta(minutes=5)
_RESTORE: CardUpdate = {"if_deleted": True}


class PostRequest(Enum):
    """What a member's request does to a post that the group already has."""

    MOVE = auto()
    """It moves to the end of the chat."""
    FIND = auto()
    """It moves only after `FRESH_PERIOD`, because a crowd presses one button while others reach for the post's."""


class PostRef(NamedTuple):
    """A post's card, and the group or topic that it is in."""

    card_id: int
    room: Room


def publish(
    tx: Connection,
    room: Room,
    opener: Player,
    now: datetime,
    mint: Mint,
    rng: RandomSource,
    tz: str,
    *,
    request: PostRequest | None = None,
    notifies: bool = False,
) -> list[NoticeRef]:
    """Post today's daily in a group or topic, unless it is already posted there.

    Args:
        opener: opens the daily if no player has requested it yet.
        tz: DAILY_TZ.
        request: how a member asked for the post, if one did.
        notifies: the post arrives with a notification. An existing one is sent again for that, unless it was deleted.
    """
    if room.chat_id is None:
        return []
    try:
        game = daily.get_or_open(tx, now, tz, now, rng, secrets.token_hex(16), opener)
    except DayOver:  # DAILY_TZ was changed today
        return []
    post = cards.get_or_create_post(tx, game.id, room.chat_id, room.thread_id)
    if post.message_id is None:  # the sweep may not have reached this room yet
        contests.count_closed_days(tx, room.id, now, tz)
    if notifies:
        return [] if post.topic == cards.DELETED_POST else cards.repost_in_bulk(tx, mint, now, post)
    if request is PostRequest.MOVE or (request is PostRequest.FIND and _is_out_of_sight(tx, post, now)):
        notice = cards.repost(tx, mint, now, post.id)
    else:
        notice = cards.refresh(tx, mint, now, post.id) if request or post.message_id is None else None
        if request and post.message_id is not None:
            # Telegram does not report a deletion, so the bot learns of one only when this edit fails.
            _change_request(tx, post.id, {}, _RESTORE)
    return [] if notice is None else [notice]


def restore_if_requested(tx: Connection, card_id: int) -> None:
    """Send a post again that has turned out to be deleted, if a member's request for it is pending."""
    _change_request(tx, card_id, _RESTORE, cards.REPOST)


def _change_request(tx: Connection, card_id: int, old: CardUpdate, new: CardUpdate) -> None:
    tx.execute(_UPDATE_REQUEST, {"card": card_id, "old": dump_data(old), "new": dump_data(new)})


def _is_out_of_sight(tx: Connection, post: Card, now: datetime) -> bool:
    return post.topic == cards.DELETED_POST or (cards.last_moved_at(tx, post.id) or now) < now - FRESH_PERIOD


def publish_scheduled(
    tx: Connection, room: Room, opener: Player, now: datetime, mint: Mint, rng: RandomSource, tz: str
) -> list[NoticeRef]:
    """Like `publish`, but notify the group, once a day even if its admins change the hour.

    Nothing is posted after `MAX_IDLE_POSTS` posts without a tap or a member's result.
    """
    contest, today = contests.lock(tx, room.id), local_day(now, tz)
    if contest is not None and contest.posted_day == today:  # today is already accounted for
        idle_posts = contest.idle_posts
    elif contest is None or contestants.any_finished_since(tx, room.id, day_before(today)):
        idle_posts = 1
    else:
        idle_posts = contest.idle_posts + 1
    if idle_posts > MAX_IDLE_POSTS or room.chat_id is None:
        return []
    contests.activate(tx, room.id, now, tz, idle_posts)
    is_first = once.record_if_new_today(tx, room.chat_id, f"daily post {room.thread_id}", now, tz)
    return publish(tx, room, opener, now, mint, rng, tz, notifies=is_first)


def missing_for_members(tx: Connection, game_id: int, player_ids: Collection[int]) -> list[NewPost]:
    """Return the posts of today's daily that the groups of these members lack. The members have just finished it.

    A group gets none if its admins have set `daily`. Create them with `cards.create_posts`, and `refresh` sends them.
    """
    return [
        NewPost(game_id, room.chat_id, room.thread_id)
        for room in tx.execute(_SELECT_ROOMS_WITHOUT_POST, {"game": game_id, "players": player_ids})
        if not preferences.is_set(room, "daily", room.thread_id)
    ]


def find(tx: Connection, chat_id: int, message_id: int) -> PostRef | None:
    """Return the post that a message shows, if any."""
    row = tx.execute(_SELECT_POST, {"chat": chat_id, "message": message_id}).one_or_none()
    return None if row is None else PostRef(row.card_id, as_room(row))


def enter(tx: Connection, card_id: int, player_id: int, now: datetime) -> bool:
    """List a player on one post. Return False if they had entered it before."""
    values = {"card_id": card_id, "player_id": player_id, "entered_at": now}
    return tx.execute(_insert_entrant(tx.dialect.name), values).one_or_none() is not None


def add_yesterday(tx: Connection, room_id: int, mint: Mint, now: datetime, tz: str) -> list[NoticeRef]:
    """Count a contest's closed days, and edit their outcome into a post that was sent before they closed."""
    if not contests.count_closed_days(tx, room_id, now, tz):
        return []
    post_ids = contestants.open_post_ids(tx, [room_id], now)
    return [ref for id in post_ids if (ref := cards.refresh(tx, mint, now, id, Priority.BULK))]


def refresh(
    tx: Connection, mint: Mint, now: datetime, finishers: Collection[tuple[int, int]]
) -> list[NoticeRef]:
    """Refresh the posts that list these players.

    Args:
        finishers: the (player id, game id) pairs of the dailies that were just finished.
    """
    if not finishers:
        return []
    player_ids, game_ids = map(set, zip(*finishers, strict=True))
    params = {"finished": finishers, "players": player_ids, "games": game_ids}
    ids = [id for id in tx.scalars(_SELECT_POSTS_OF_FINISHERS, params) if id is not None]
    return cards.refresh_all(tx, mint, now, ids) if ids else []


# With a join instead of this subquery, the database might start from all the cards of the daily.
_POST_GAME_ID = select(cards_.c.game_id).where(cards_.c.id == entrants.c.card_id).scalar_subquery()
_POSTS_OF_ENTRANTS = select(entrants.c.card_id).where(
    in_list(entrants.c.player_id, "players"), pair_in_list(entrants.c.player_id, _POST_GAME_ID, "finished")
)
_POSTS_OF_MEMBERS = (
    select(POST_ID)
    .select_from(contestants_.join(rooms).join(games, in_list(games.c.id, "games")))
    .where(in_list(contestants_.c.player_id, "players"))
)
_SELECT_POSTS_OF_FINISHERS = union(_POSTS_OF_ENTRANTS, _POSTS_OF_MEMBERS)
_HAS_POST = any_row(cards_.c.id, IS_POST_IN_ROOM, cards_.c.game_id == bindparam("game"))
_SELECT_ROOMS_WITHOUT_POST = (
    select(rooms.c.chat_id, rooms.c.thread_id, chats.c.settings)
    .select_from(contestants_.join(rooms).join(chats, chats.c.id == rooms.c.chat_id))
    .where(in_list(contestants_.c.player_id, "players"), ~_HAS_POST, chats.c.unreachable_at.is_(None))
    .distinct()
    .order_by(rooms.c.chat_id, rooms.c.thread_id)
)
_SELECT_POST = (
    select(cards_.c.id.label("card_id"), *COLUMNS)
    .join_from(cards_, rooms, IS_POST_IN_ROOM)
    .where(cards_.c.chat_id == bindparam("chat"), cards_.c.message_id == bindparam("message"))
)
_UPDATE_REQUEST = (
    update(notices)
    .where(notices.c.card_id == bindparam("card"), cards.IS_NEVER_SENT, notices.c.data == bindparam("old"))
    .values(data=bindparam("new"))
)


@cache
def _insert_entrant(dialect: str) -> Any:
    return upsert(dialect, entrants).on_conflict_do_nothing().returning(entrants.c.player_id)
