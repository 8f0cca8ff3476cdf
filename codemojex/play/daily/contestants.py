"""The members of a group's weekly contest, who have agreed to be listed on each of its daily posts.

Telegram often does not tell a bot that someone has left a group. A membership therefore lapses unless the bot sees the
player there, and their private result names the groups that list them.

Pressing Play joins the contest for more than one day. On later days a player may open the daily from a reminder or the
app's menu, which do not name a group, so they would otherwise drop out although they kept playing.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from datetime import datetime, timedelta
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, case, delete, func, select, union, update

from codemojex.play.daily.contests import IS_POST_IN_ROOM, POST_ID, entrants_of
from codemojex.play.outbox import addressees, cards, kinds, outbox
from codemojex.play.outbox.outbox import Mint, NoticeRef
from codemojex.play.outbox.priority import Priority
from codemojex.play.people.sightings import LIFETIME, Presence
from codemojex.play.rooms.rooms import has_private_chat, supergroup_ids
from codemojex.store.merging import merged
from codemojex.store.predicates import any_row, is_still_open
from codemojex.store.schema import cards as cards_
from codemojex.store.schema import chats, contest_wins, contestants, days, entrants, games, rooms, schedules
from codemojex.store.statements import in_list, upsert

_REFRESH_INTERVAL = timedelta(hours=1)  # a member's `seen_at` is rewritten at most this often
_LAPSE_WARNING = timedelta(days=3)
_MAX_LAPSES_PER_BATCH = 20
# A rank is computed from all of a contest's results, for each private result. These limits bound that work.
_MAX_RANKED_CONTESTS = 5
_MAX_RANKED_MEMBERS = 200


class ContestMembership(NamedTuple):
    """A group that lists a player, in any of its topics: as a member, for a recent win, or on an open post.

    Attributes:
        title: untrusted text.
        is_new: the result in question is the player's first since they joined.
    """

    chat_id: int
    title: str
    lapses_soon: bool = False
    is_new: bool = False


class ContestRank(NamedTuple):
    """A player's rank among those who have finished a group's daily so far. Tied players share a rank."""

    rank: int
    finishers: int


class Listing(NamedTuple):
    """What a player's result in a daily says about their groups; see `memberships` and `standings`."""

    groups: Sequence[ContestMembership] = ()
    standings: Mapping[int, ContestRank | None] = {}


def join(tx: Connection, room_id: int, player_id: int, day: str, now: datetime) -> bool:
    """Make a player a member from ``day`` on. Return False if they already are one."""
    values = {"room_id": room_id, "player_id": player_id, "joined_day": day, "seen_at": now}
    return tx.execute(_insert_member(tx.dialect.name), values).first() is not None


def leave(
    tx: Connection, mint: Mint, now: datetime, player_id: int, room_ids: Collection[int]
) -> list[NoticeRef]:
    """End a player's memberships in these rooms, delete their wins there, and take them off the open posts."""
    if not room_ids:
        return []
    for table in (contestants, contest_wins):
        tx.execute(delete(table).where(table.c.player_id == player_id, table.c.room_id.in_(room_ids)))
    post_ids = open_post_ids(tx, room_ids, now)
    tx.execute(delete(entrants).where(entrants.c.player_id == player_id, entrants.c.card_id.in_(post_ids)))
    return cards.refresh_all(tx, mint, now, post_ids)


def open_post_ids(
    tx: Connection, room_ids: Collection[int], now: datetime, day: str | None = None
) -> list[int]:
    """Return the card ids of the posts in these rooms whose daily is open, of any day or only of ``day``."""
    nearby_days = [(now.date() + timedelta(days=n)).isoformat() for n in (-1, 0, 1)]  # covers every time zone
    dailies = tx.execute(_SELECT_RECENT_DAILIES, {"days": [day] if day else nearby_days})
    params = {"rooms": room_ids, "games": [game.id for game in dailies if game.closed_at is None]}
    return [id for id in tx.scalars(_SELECT_POSTS, params) if id is not None]


def rooms_listing(tx: Connection, player_id: int, chat_id: int | None = None) -> list[int]:
    """Return the ids of the rooms that may show a player, as a member or for a day, in one group or in all."""
    ids = _listing_room_ids(tx, [player_id])[player_id]
    if chat_id is None or not ids:
        return ids
    chat_id = supergroup_ids(tx, [chat_id]).get(chat_id, chat_id)
    return list(tx.scalars(select(rooms.c.id).where(rooms.c.chat_id == chat_id, rooms.c.id.in_(ids))))


@merged
def _listing_room_ids(tx: Connection, player_ids: Collection[int]) -> dict[int, list[int]]:
    room_ids: dict[int, list[int]] = {id: [] for id in player_ids}
    for player_id, room_id in tx.execute(_SELECT_LISTING_ROOMS, {"players": player_ids}):
        if room_id is not None:
            room_ids[player_id].append(room_id)
    return room_ids


def memberships(
    tx: Connection, player_id: int, now: datetime, day: str | None = None
) -> list[ContestMembership]:
    """Return the groups that list a player, by title, except those that have removed the bot.

    Args:
        day: the day of the result that `ContestMembership.is_new` refers to.
    """
    room_ids = rooms_listing(tx, player_id)
    rows = (
        tx.execute(_SELECT_GROUPS, {"player": player_id, "rooms": room_ids, "day": day}) if room_ids else ()
    )
    return [
        ContestMembership(
            row.id, row.title, now > (row.seen_at or now) + LIFETIME - _LAPSE_WARNING, bool(row.is_new)
        )
        for row in rows
    ]


def listing(tx: Connection, player_id: int, day: str, until: datetime, now: datetime) -> Listing:
    """Return the groups and standings of a player who has finished the daily of ``day``, which ends at ``until``."""
    groups = memberships(tx, player_id, now, day)
    return Listing(groups, standings(tx, player_id, day, until) if groups else {})


def standings(tx: Connection, player_id: int, day: str, until: datetime) -> dict[int, ContestRank | None]:
    """Return a player's standing by the id of each group whose post of ``day`` lists them, or will before ``until``.

    It is None if the player did not crack the code, or if the contest is too large. In a forum, it is the standing in
    the first topic.
    """
    params = {"player": player_id, "rooms": rooms_listing(tx, player_id), "day": day, "until": until}
    game_id = tx.scalar(_SELECT_RECENT_DAILIES, {"days": [day]})
    result: dict[int, ContestRank | None] = {}
    for room in tx.execute(_SELECT_ROOMS_SHOWING, params | {"game": game_id}).all():
        if room.chat_id not in result:
            is_ranked = not room.is_large and len(result) < _MAX_RANKED_CONTESTS
            result[room.chat_id] = _standing(tx, player_id, room.id, game_id, day) if is_ranked else None
    return result


def _standing(tx: Connection, player_id: int, room_id: int, game_id: int, day: str) -> ContestRank | None:
    finishers = [each for each in entrants_of(tx, room_id, game_id, day) if each.guesses is not None]
    costs = {each.player_id: each.result.cost for each in finishers if each.guesses}
    if player_id not in costs:
        return None
    return ContestRank(1 + sum(cost < costs[player_id] for cost in costs.values()), len(finishers))


def any_finished_since(tx: Connection, room_id: int, day: str) -> bool:
    """Return whether a member has finished the daily of ``day`` or a later one."""
    return tx.execute(_SELECT_A_FINISHER, {"room": room_id, "day": day}).first() is not None


def observe(
    tx: Connection, mint: Mint, now: datetime, presences: Mapping[tuple[int, int], Presence]
) -> list[NoticeRef]:
    """Renew or end memberships, given the presence of people by (user id, group's chat id)."""
    if not presences:
        return []
    params = {"players": {player_id for player_id, _ in presences}, "before": now - _REFRESH_INTERVAL}
    renewals = [
        {"room": row.room_id, "player": row.player_id, "now": now}
        for row in tx.execute(_SELECT_STALE, params)
        if (row.player_id, row.chat_id) in presences
    ]
    if renewals:
        tx.execute(_RENEW, renewals)
    refs = []
    for (player_id, chat_id), presence in presences.items():
        if presence is Presence.ABSENT:
            refs += leave(tx, mint, now, player_id, rooms_listing(tx, player_id, chat_id))
    return refs


def any_lapsed(tx: Connection, now: datetime) -> bool:
    """Return whether a membership has lapsed, and the outbox has room for the message about it."""
    row = tx.execute(_SELECT_LAPSED, {"before": now - LIFETIME, "limit": 1}).first()
    return row is not None and outbox.bulk_capacity(tx) >= _MAX_LAPSES_PER_BATCH


def end_lapsed(
    tx: Connection, mint: Mint, now: datetime, render: Callable[[str, str], str]
) -> list[NoticeRef]:
    """End a batch of lapsed memberships, and tell each player, without a sound.

    Args:
        render: returns the message, given a language and the group's title. It is stored as text, which the notifier
            of any release can send.
    """
    params = {"before": now - LIFETIME, "limit": _MAX_LAPSES_PER_BATCH}
    refs, messages = [], {}
    for room_id, player_id in tx.execute(_SELECT_LAPSED.with_for_update(skip_locked=True), params).all():
        group = tx.execute(_SELECT_GROUPS, {"player": player_id, "rooms": [room_id], "day": None}).first()
        refs += leave(tx, mint, now, player_id, [room_id])
        if group is not None and has_private_chat(tx, player_id):
            text = render(addressees.languages_by_chat(tx, [player_id])[player_id], group.title)
            messages[player_id, group.id] = kinds.TEXT.to(
                player_id, {"text": text, "silent": True}, player_id=player_id, priority=Priority.BULK
            )
    return refs + outbox.write_many(tx, mint, now, list(messages.values()))


_IS_OPEN = any_row(games.c.id, games.c.id == cards_.c.game_id, is_still_open())
_SELECT_RECENT_DAILIES = select(games.c.id, games.c.closed_at).join(rooms).where(in_list(rooms.c.day, "days"))
_SELECT_POSTS = (
    select(POST_ID).join_from(rooms, games, in_list(games.c.id, "games")).where(in_list(rooms.c.id, "rooms"))
)
_ENTERED_ROOM_ID = (
    select(rooms.c.id).join(cards_, IS_POST_IN_ROOM).where(cards_.c.id == entrants.c.card_id, _IS_OPEN)
)
_SELECT_LISTING_ROOMS = union(
    select(*contestants.c["player_id", "room_id"]).where(in_list(contestants.c.player_id, "players")),
    select(*contest_wins.c["player_id", "room_id"]).where(in_list(contest_wins.c.player_id, "players")),
    select(entrants.c.player_id, _ENTERED_ROOM_ID.scalar_subquery()).where(
        in_list(entrants.c.player_id, "players")
    ),
)
_IS_MEMBERSHIP = (contestants.c.room_id == rooms.c.id) & (contestants.c.player_id == bindparam("player"))
_IS_FIRST_RESULT = (contestants.c.joined_day <= bindparam("day")) & ~any_row(
    days.c.day,
    days.c.player_id == contestants.c.player_id,
    days.c.day >= contestants.c.joined_day,
    days.c.day < bindparam("day"),
)
_SELECT_GROUPS = (
    select(chats.c.id, chats.c.title, func.min(contestants.c.seen_at).label("seen_at"))
    .add_columns(func.max(case((_IS_FIRST_RESULT, 1), else_=0)).label("is_new"))
    .select_from(rooms.join(chats, chats.c.id == rooms.c.chat_id).outerjoin(contestants, _IS_MEMBERSHIP))
    .where(in_list(rooms.c.id, "rooms"), chats.c.unreachable_at.is_(None))
    .group_by(chats.c.title, chats.c.id)
    .order_by(chats.c.title, chats.c.id)
)
_IS_MEMBER = any_row(contestants.c.player_id, _IS_MEMBERSHIP, contestants.c.joined_day <= bindparam("day"))
_IS_ENTRANT = any_row(
    entrants.c.card_id, entrants.c.card_id == cards_.c.id, entrants.c.player_id == bindparam("player")
)
_IS_SCHEDULED = any_row(
    schedules.c.room_id,
    (schedules.c.room_id == rooms.c.id) & (schedules.c.kind == "daily"),
    schedules.c.due_at < bindparam("until"),
)
# As in `POST_ID`, subqueries keep the database from starting with all posts.
_IS_THAT_POST = IS_POST_IN_ROOM & (cards_.c.game_id == bindparam("game"))
_POST_IS_VISIBLE = select(cards_.c.topic != cards.DELETED_POST).where(_IS_THAT_POST).scalar_subquery()
_MEMBER_BEYOND_LIMIT = (
    select(contestants.c.player_id)
    .where(contestants.c.room_id == rooms.c.id)
    .offset(_MAX_RANKED_MEMBERS)
    .limit(1)
)
_SELECT_ROOMS_SHOWING = (
    select(rooms.c.id, rooms.c.chat_id, _MEMBER_BEYOND_LIMIT.scalar_subquery().is_not(None).label("is_large"))
    .where(in_list(rooms.c.id, "rooms"), _IS_MEMBER | any_row(cards_.c.id, _IS_THAT_POST, _IS_ENTRANT))
    .where(func.coalesce(_POST_IS_VISIBLE, _IS_SCHEDULED))
    .order_by(rooms.c.id)
)
_SELECT_A_FINISHER = (
    select(contestants.c.player_id)
    .where(contestants.c.room_id == bindparam("room"))
    .where(any_row(days.c.day, days.c.player_id == contestants.c.player_id, days.c.day >= bindparam("day")))
    .limit(1)
)
_KEY = contestants.c["room_id", "player_id"]
_IS_UNSEEN = contestants.c.seen_at < bindparam("before")
# `IS TRUE` hides the index on `seen_at`, which most members match.
_SELECT_STALE = (
    select(*_KEY, rooms.c.chat_id)
    .join_from(contestants, rooms)
    .where(in_list(contestants.c.player_id, "players"), _IS_UNSEEN.is_(True))
    .order_by(contestants.c.player_id, contestants.c.room_id)
)
_RENEW = (
    update(contestants)
    .where(contestants.c.room_id == bindparam("room"), contestants.c.player_id == bindparam("player"))
    .values(seen_at=bindparam("now"))
)
_SELECT_LAPSED = select(*_KEY).where(_IS_UNSEEN).order_by(contestants.c.seen_at).limit(bindparam("limit"))


@cache
def _insert_member(dialect: str) -> Any:
    return upsert(dialect, contestants).on_conflict_do_nothing().returning(contestants.c.player_id)
