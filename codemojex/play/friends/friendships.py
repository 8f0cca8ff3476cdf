"""Add, list and remove friends.

A row of `friendships` records one player's decision about another. Two players are friends if both have agreed. If only
one has, that is a request, which reveals nothing about either player's games. Removing a friend leaves a row that has
not agreed, so that reopening an old link only makes a request.

A request shows its sender the name that the other player had at the time, so a removed friend learns nothing new.
Nothing here sends a message, so no number of requests can flood a chat. Banned players are left out of every list.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from functools import cache
from typing import Any

from sqlalchemy import Connection, bindparam, case, delete, func, literal_column, select

from codemojex.play.people.players import full_name
from codemojex.store.engine import TryAgain
from codemojex.store.locks import lock_player
from codemojex.store.predicates import any_row
from codemojex.store.schema import AnyRow, friendships, players
from codemojex.store.statements import in_list, upsert

MAX_FRIENDS = 30
"""The limit on a player's friends, including the players whom they have asked.

A banned friend takes no place, so lifting a ban can leave a list above the limit.
"""
MAX_LISTED_REQUESTS = 5


@dataclass(frozen=True, slots=True)
class Contact:
    """Another player. The name is untrusted text and must be escaped."""

    player_id: int
    name: str


class AddOutcome(StrEnum):
    """The result of agreeing to compare with another player."""

    FRIENDS = "friends"
    REQUESTED = "requested"
    """The other player has yet to agree."""
    OWN_LIST_FULL = "own_list_full"
    OTHER_LIST_FULL = "other_list_full"


def as_contact(row: AnyRow) -> Contact:
    """Convert a row with the id and names of a player."""
    return Contact(row.id, full_name(row.first_name, row.last_name))


def add(tx: Connection, player_id: int, other_id: int, now: datetime, *, invited: bool = False) -> AddOutcome:
    """Record that a player agrees to compare with another. Repeating the call changes nothing.

    The caller must have locked the player's row. Two players who accept each other's links at once can deadlock on
    PostgreSQL, and the store then retries one of them.

    Args:
        invited: the other player has consented by sharing a link. This does not override an earlier removal.
    """
    if not _decision(tx, player_id, other_id) and _is_full(tx, player_id):
        return AddOutcome.OWN_LIST_FULL
    _prevent_deletion(tx, other_id)
    other_decision = _decision(tx, other_id, player_id)
    if invited and other_decision is None:
        # Check before taking the lock too, so that a crowd opening one link does not queue on its sender's row.
        if _is_full(tx, other_id):
            return AddOutcome.OTHER_LIST_FULL
        lock_player(tx, other_id)
        if _is_full(tx, other_id):
            return AddOutcome.OTHER_LIST_FULL
        _save(tx, other_id, player_id, now, agreed=True)
        other_decision = True
    _save(tx, player_id, other_id, now, agreed=True)
    return AddOutcome.FRIENDS if other_decision else AddOutcome.REQUESTED


def remove(tx: Connection, player_id: int, other_id: int, now: datetime) -> None:
    """End a friendship, decline a request or withdraw one."""
    if tx.execute(_DELETE_AGREEMENT, {"player": other_id, "other": player_id}).rowcount:
        _save(tx, player_id, other_id, now, agreed=False)
    else:
        tx.execute(_DELETE_AGREEMENT, {"player": player_id, "other": other_id})


def are_friends(tx: Connection, player_id: int, other_id: int) -> bool:
    """Return whether both players have agreed."""
    return bool(_decision(tx, player_id, other_id) and _decision(tx, other_id, player_id))


def friends_of(tx: Connection, player_id: int) -> list[Contact]:
    """Return a player's friends."""
    return friends_by_player(tx, [player_id]).get(player_id, [])


def friends_by_player(tx: Connection, player_ids: Collection[int]) -> dict[int, list[Contact]]:
    """Return the friends of each of these players who has any, in one statement."""
    friends: dict[int, list[Contact]] = {}
    for row in tx.execute(_SELECT_FRIENDS, {"players": player_ids}):
        friends.setdefault(row.player_id, []).append(as_contact(row))
    return friends


def sent_requests(tx: Connection, player_id: int) -> list[Contact]:
    """Return the players whom a player has asked, and who have not agreed."""
    return [as_contact(row) for row in tx.execute(_SELECT_SENT_REQUESTS, {"player": player_id})]


def received_requests(tx: Connection, player_id: int) -> list[Contact]:
    """Return the latest `MAX_LISTED_REQUESTS` players who have asked to compare with a player."""
    return [as_contact(row) for row in tx.execute(_SELECT_RECEIVED_REQUESTS, {"player": player_id})]


def undecided_among(tx: Connection, player_id: int, other_ids: Collection[int]) -> list[Contact]:
    """Return those of the given players whom a player has not added, asked or removed."""
    rows = tx.execute(_SELECT_UNDECIDED, {"player": player_id, "others": other_ids}) if other_ids else ()
    return [as_contact(row) for row in rows]


def find_contact(tx: Connection, player_id: int) -> Contact | None:
    """Return a player, unless they are banned or not stored."""
    row = tx.execute(_SELECT_CONTACTS.where(players.c.id == player_id)).one_or_none()
    return None if row is None else as_contact(row)


def _decision(tx: Connection, player_id: int, other_id: int) -> bool | None:
    """Return whether a player has agreed to compare with another, or None if they have made no decision."""
    return tx.execute(_SELECT_DECISION, {"player": player_id, "other": other_id}).scalar_one_or_none()


def _prevent_deletion(tx: Connection, player_id: int) -> None:
    """Take the shared lock that a foreign key would take, and start over if the player has just been forgotten."""
    if tx.scalar(_SHARE_PLAYER, {"player": player_id}) is None:
        raise TryAgain("the other player has been forgotten")


def _is_full(tx: Connection, player_id: int) -> bool:
    return bool(tx.execute(_COUNT_AGREEMENTS, {"player": player_id}).scalar_one() >= MAX_FRIENDS)


def _save(tx: Connection, player_id: int, other_id: int, now: datetime, *, agreed: bool) -> None:
    values = {"player_id": player_id, "other": other_id, "agreed": agreed, "decided_at": now}
    tx.execute(_upsert_decision(tx.dialect.name), values)


@cache
def _upsert_decision(dialect: str) -> Any:
    is_other = players.c.id == bindparam("other")
    statement = upsert(dialect, friendships).values(
        friend_id=bindparam("other"),
        known_first_name=select(players.c.first_name).where(is_other).scalar_subquery(),
        known_last_name=select(players.c.last_name).where(is_other).scalar_subquery(),
    )
    changed_columns = "agreed", "decided_at", "known_first_name", "known_last_name"
    return statement.on_conflict_do_update(
        index_elements=["player_id", "friend_id"],
        set_={name: statement.excluded[name] for name in changed_columns},
        where=friendships.c.agreed != statement.excluded.agreed,
    )


_reverse = friendships.alias("reverse")
# A scalar subquery is one lookup per row. PostgreSQL may turn EXISTS into a join that reads every received request.
_IS_MUTUAL = (
    select(_reverse.c.agreed)
    .where(_reverse.c.player_id == friendships.c.friend_id, _reverse.c.friend_id == friendships.c.player_id)
    .scalar_subquery()
    .is_(True)
)
ARE_FRIENDS = friendships.c.agreed & _IS_MUTUAL
"""Matches the rows of `friendships` whose two players are friends."""
_SHOWS_CURRENT_NAME = ARE_FRIENDS | friendships.c.known_first_name.is_(None)
VISIBLE_NAMES = [
    case((_SHOWS_CURRENT_NAME, players.c[name]), else_=friendships.c[f"known_{name}"]).label(name)
    for name in ("first_name", "last_name")
]
"""The other player's name as a row's owner may see it. Join `players` on ``friend_id``."""
_SHARE_PLAYER = (
    select(players.c.id).where(players.c.id == bindparam("player")).with_for_update(read=True, key_share=True)
)
_IS_OWN = friendships.c.player_id == bindparam("player")
_IS_PAIR = _IS_OWN & (friendships.c.friend_id == bindparam("other"))
_SELECT_DECISION = select(friendships.c.agreed).where(_IS_PAIR)
_DELETE_AGREEMENT = delete(friendships).where(_IS_PAIR, friendships.c.agreed)

_SELECT_CONTACTS = select(players.c.id, players.c.first_name, players.c.last_name).where(
    players.c.banned_at.is_(None)
)
# The foreign keys make these outer joins equal to inner ones, but the planner cannot start them from `players`.
# Without statistics, PostgreSQL would expect few players to be unbanned, and read them all.
_SELECT_OTHERS = _SELECT_CONTACTS.select_from(
    friendships.outerjoin(players, players.c.id == friendships.c.friend_id)
)
_SELECT_AGREEMENTS = _SELECT_OTHERS.where(_IS_OWN, friendships.c.agreed)
_COUNT_AGREEMENTS = select(func.count()).select_from(_SELECT_AGREEMENTS.subquery())
# `IS TRUE` hides the index on `agreed`, all of which PostgreSQL would read if it has no statistics.
_SELECT_FRIENDS = (
    _SELECT_OTHERS.add_columns(friendships.c.player_id)
    .where(in_list(friendships.c.player_id, "players"), ARE_FRIENDS.is_(True))
    .order_by(friendships.c.friend_id)
)
_SELECT_SENT_REQUESTS = (
    _SELECT_AGREEMENTS.with_only_columns(players.c.id, *VISIBLE_NAMES)
    .where(~_IS_MUTUAL)
    .order_by(friendships.c.friend_id)
)
_SELECT_RECEIVED_REQUESTS = (
    _SELECT_CONTACTS.select_from(friendships.outerjoin(players, players.c.id == friendships.c.player_id))
    .where(friendships.c.friend_id == bindparam("player"), friendships.c.agreed, ~_IS_MUTUAL)
    .order_by(friendships.c.decided_at.desc())
    .limit(literal_column(str(MAX_LISTED_REQUESTS)))  # a generic plan cannot see a bound limit
)
_SELECT_UNDECIDED = _SELECT_CONTACTS.where(
    in_list(players.c.id, "others"),
    ~any_row(friendships.c.agreed, _IS_OWN, friendships.c.friend_id == players.c.id),
)
