"""Remember who the bot has seen in each group, for when Telegram does not say who is a member.

Most of these people are not players, so a row holds only their hash; see `pseudonyms.hash_id`.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from functools import cache
from typing import Any, NamedTuple

from sqlalchemy import Connection, bindparam, delete, or_, select, tuple_, update

from codemojex.store.schema import UtcDateTime, chats, sightings
from codemojex.store.statements import in_list, upsert

LIFETIME = timedelta(days=30)
"""How long a sighting counts. Telegram does not report every departure, so this bounds the effect of a missed one."""

_REFRESH_INTERVAL = timedelta(days=1)  # an unchanged sighting is rewritten at most this often
# Updates can arrive out of order, and their ids give the true order. Telegram keeps an update for a day, and restarts
# the ids after a week without updates, so only recent ids are compared.
_REORDERING_WINDOW = timedelta(days=1)


class Presence(StrEnum):
    """A person's relation to a group."""

    PRESENT = "present"
    MUTED = "muted"
    ABSENT = "absent"


class Sighting(NamedTuple):
    """An observation of a person in a group. ``update_id`` is None if it is Telegram's answer to a lookup."""

    id_hash: str
    chat_id: int
    presence: Presence
    update_id: int | None = None


@dataclass(frozen=True, slots=True)
class Evidence:
    """What the bot knows about a person and a group.

    Attributes:
        presence: their latest sighting there, if it has not expired.
        instances: the group's known `chat_instance` values. A group gets a new one when it becomes a supergroup.
    """

    presence: Presence | None
    instances: frozenset[str]

    def presence_for(self, chat_instance: str | None) -> Presence | None:
        """Return the person's presence, given the chat in which they opened the Mini App; None if it is unknown.

        A sighting takes precedence, because a former member may still have the group's links and old launch data.
        """
        return self.presence or (Presence.PRESENT if chat_instance in self.instances else None)


def record(tx: Connection, observed: Sequence[Sighting], instances: Mapping[int, str], now: datetime) -> None:
    """Store sightings, given in order, and the `chat_instance` of groups by chat id.

    This takes two queries and writes only what has changed, so an active member causes one write a day.
    """
    chat_ids = {sighting.chat_id for sighting in observed} | instances.keys()
    if not chat_ids:
        return
    groups = tx.execute(_SELECT_GROUPS, {"chats": chat_ids}).all()
    if changed_ids := [
        group.id for group in groups if instances.get(group.id, group.instance) != group.instance
    ]:
        tx.execute(_SET_INSTANCE, [{"chat": id, "new": instances[id]} for id in changed_ids])

    supergroup_ids = {group.id: group.moved_to for group in groups if group.moved_to is not None}
    latest: dict[tuple[str, int], Sighting] = {}
    for sighting in observed:
        chat_id = supergroup_ids.get(sighting.chat_id, sighting.chat_id)
        latest[sighting.id_hash, chat_id] = sighting._replace(chat_id=chat_id)
    params = {"id_hashes": {id_hash for id_hash, _ in latest}, "since": now - _REFRESH_INTERVAL}
    fresh = {(row.mark, row.chat_id): row.presence for row in tx.execute(_SELECT_SIGHTINGS, params)}
    # Sorting makes concurrent transactions lock the rows in the same order.
    changed = [sighting for key, sighting in sorted(latest.items()) if fresh.get(key) != sighting.presence]
    if changed:
        times = {"seen_at": now, "ordered_since": now - _REORDERING_WINDOW}
        columns = ("mark", *Sighting._fields[1:])  # the column of the hash has an older name
        rows = [dict(zip(columns, sighting, strict=True)) | times for sighting in changed]
        tx.execute(_upsert_sighting(tx.dialect.name), rows)


def record_launch(tx: Connection, digest: str, chat_id: int, now: datetime) -> bool:
    """Store a launch of the Mini App from a group, and return False if it was stored before.

    The digest of the launch data takes the place of a hash. It identifies nobody, so the row may outlast `forget`.
    """
    values = {"mark": digest, "chat_id": chat_id, "presence": Presence.PRESENT, "seen_at": now}
    return tx.execute(_insert_if_new(tx.dialect.name), values).first() is not None


def find_evidence(tx: Connection, id_hash: str, chat_id: int, linked_chat_id: int, now: datetime) -> Evidence:
    """Return what is known about a person and a group.

    Args:
        linked_chat_id: the id in the group's link, which is the old one if the group has since become a supergroup.
    """
    rows = tx.execute(_SELECT_SIGHTINGS, {"id_hashes": [id_hash], "since": now - LIFETIME}).all()
    groups = tx.execute(_SELECT_GROUPS, {"chats": {chat_id, linked_chat_id}})
    return Evidence(
        next((Presence(row.presence) for row in rows if row.chat_id == chat_id), None),
        frozenset(group.instance for group in groups if group.instance is not None),
    )


def forget(tx: Connection, id_hash: str) -> None:
    """Delete a person's sightings, except those that keep them out of a group. Like a ban, these must not be undone."""
    tx.execute(delete(sightings).where(sightings.c.mark == id_hash, sightings.c.presence == Presence.PRESENT))


def delete_expired(tx: Connection, now: datetime, limit: int) -> int:
    """Delete up to ``limit`` expired sightings, and return how many."""
    return tx.execute(_DELETE_OLDEST, {"before": now - LIFETIME, "limit": limit}).rowcount


_SELECT_GROUPS = (
    select(chats.c.id, chats.c.moved_to, chats.c.instance)
    .where(in_list(chats.c.id, "chats"))
    .order_by(chats.c.id)
)
_SET_INSTANCE = update(chats).where(chats.c.id == bindparam("chat")).values(instance=bindparam("new"))
_SELECT_SIGHTINGS = select(sightings.c.mark, sightings.c.chat_id, sightings.c.presence).where(
    in_list(sightings.c.mark, "id_hashes"), sightings.c.seen_at > bindparam("since")
)
_KEY = sightings.c.mark, sightings.c.chat_id
_IS_OLD = sightings.c.seen_at < bindparam("before")
# The condition is repeated, so that PostgreSQL keeps a row that another transaction has just refreshed. `IS TRUE`
# keeps the planner from answering it with a scan of every expired row.
_DELETE_OLDEST = delete(sightings).where(
    _IS_OLD.is_(True),
    tuple_(*_KEY).in_(select(*_KEY).where(_IS_OLD).order_by(sightings.c.seen_at).limit(bindparam("limit"))),
)


@cache
def _insert_if_new(dialect: str) -> Any:
    return upsert(dialect, sightings).on_conflict_do_nothing().returning(sightings.c.chat_id)


@cache
def _upsert_sighting(dialect: str) -> Any:
    """Build a statement that stores a sighting, unless the stored one comes from a later update."""
    statement = upsert(dialect, sightings)
    new, stored = statement.excluded, sightings.c
    is_later = or_(
        (new.update_id < stored.update_id).is_not(True),
        stored.seen_at < bindparam("ordered_since", type_=UtcDateTime),
    )
    changes = {name: new[name] for name in ("presence", "update_id", "seen_at")}
    return statement.on_conflict_do_update(index_elements=_KEY, set_=changes, where=is_later)
