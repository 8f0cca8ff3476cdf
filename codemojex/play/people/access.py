"""Access control: bans and maintenance mode.

A ban has two rows in `bans`. One holds the player's hash, which changes with the bot token. The other holds their id,
followed by the start of that hash. The previous release reads and writes the same two rows.

Releases before 0.12.0 wrote and deleted only the hash's row. A stored hash without an id is therefore a ban, and a
stored id without its hash is a ban that has been lifted.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple

from sqlalchemy import Connection, bindparam, delete, select, update

from codemojex.play.people import decisions
from codemojex.play.people.decisions import Ban, Decision
from codemojex.store.deployment import maintenance_at
from codemojex.store.schema import bans, contest_wins, contestants, entrants, players
from codemojex.store.statements import in_list, upsert

_LINKED_HASH_LENGTH = 32  # this much of a hash fits in a row beside any id


@dataclass(frozen=True, slots=True)
class Gate:
    """A snapshot of the bans and the maintenance mode.

    Attributes:
        closed_at: when the current maintenance began; None if it is off.
        banned_ids: the ids of banned players, forgotten ones included.
        id_hashes: the keyed hashes of the players whom an earlier release banned; see `pseudonyms.hash_id`.
    """

    closed_at: datetime | None = None
    banned_ids: frozenset[int] = frozenset()
    id_hashes: frozenset[str] = frozenset()

    def refuses(self, player_id: int, hash_id: Callable[[int], str]) -> bool:
        """Return whether a player is banned."""
        return player_id in self.banned_ids or (bool(self.id_hashes) and hash_id(player_id) in self.id_hashes)


class StoredBan(NamedTuple):
    """A ban in force. ``player_id`` is None if an earlier release stored only the hash."""

    player_id: int | None
    id_hash: str
    at: datetime


def load_gate(tx: Connection) -> Gate:
    """Read the current bans and maintenance mode."""
    stored = stored_bans(tx)
    banned_ids = {*tx.scalars(_SELECT_BANNED_PLAYERS), *(each.player_id for each in stored)}
    id_hashes = frozenset(each.id_hash for each in stored if each.player_id is None)
    return Gate(maintenance_at(tx), frozenset(id for id in banned_ids if id is not None), id_hashes)


def stored_bans(tx: Connection) -> list[StoredBan]:
    """Return the bans in the `bans` table. A player has one for each bot token under which they were banned."""
    rows = tx.execute(_SELECT_BANS).all()
    ids = {start: int(id) for id, start in (row.mark.split(":") for row in rows if ":" in row.mark)}
    return [
        StoredBan(ids.get(id_hash[:_LINKED_HASH_LENGTH]), id_hash, at)
        for id_hash, at in rows
        if ":" not in id_hash
    ]


def ban(tx: Connection, player_id: int, id_hash: str, now: datetime) -> bool:
    """Ban a player, and remove them from all contests. Return False if they were already banned.

    The ban survives the deletion of their data, a new bot token and a restore.
    """
    return _ban_all(tx, {player_id: id_hash}, {player_id: now}) > 0


def keep_ban(tx: Connection, player_id: int, id_hash: str) -> None:
    """Add a player's id to their ban, if they have one. Call this before their row is deleted."""
    hash_banned_at = tx.scalar(select(bans.c.banned_at).where(bans.c.mark == id_hash))
    if (banned_at := hash_banned_at or _flagged_at(tx, [player_id]).get(player_id)) is not None:
        ban(tx, player_id, id_hash, banned_at)


def unban(tx: Connection, player_id: int, id_hash: str) -> bool:
    """Lift a ban. Return False if there was none."""
    recorded = decisions.bans_in_force(decisions.load_bans(tx, player_id))
    decisions.record(tx, [each.lifted() for each in recorded])
    return _unban_all(tx, {player_id: id_hash}) > 0


def replay(tx: Connection, new: Collection[Ban], hash_id: Callable[[int], str]) -> tuple[int, int]:
    """Record and apply bans and unbans that the database lacks, in a constant number of statements.

    Return how many players this has banned, and how many it has unbanned.
    """
    decisions.record(tx, new)
    player_ids = {each.player_id for each in new}
    in_force = sorted(decisions.bans_in_force(decisions.load_bans(tx)), key=lambda each: each.at)
    latest_times = {each.player_id: each.at for each in in_force if each.player_id in player_ids}
    return (
        _ban_all(tx, {id: hash_id(id) for id in latest_times}, latest_times),
        _unban_all(tx, {id: hash_id(id) for id in player_ids - latest_times.keys()}),
    )


def unrecorded_decisions(tx: Connection, recorded: set[Decision]) -> set[Decision]:
    """Return the bans and unbans of known players that a release before 0.12.0 made, and so did not record.

    A ban is recorded in the transaction that stores it. If only its record is left, it has therefore been lifted.

    Args:
        recorded: the result of `decisions.load`, earlier in this transaction.
    """
    current = {Ban(id, at) for id, at in tx.execute(_SELECT_BANNED_PLAYERS)}
    current |= {Ban(id, at) for id, _, at in stored_bans(tx) if id is not None}
    banned_ids = {each.player_id for each in current}
    lifted = {each.lifted() for each in decisions.bans_in_force(recorded) if each.player_id not in banned_ids}
    return {each for each in current | lifted if each not in recorded}


def _ban_all(tx: Connection, id_hashes: Mapping[int, str], times: Mapping[int, datetime]) -> int:
    """Ban the players in ``id_hashes``, and return how many were not banned yet. The others keep their ban's time."""
    if not id_hashes:
        return 0
    flagged_at = _flagged_at(tx, id_hashes.keys())
    own_bans = _own_bans(tx, id_hashes, flagged_at)
    earlier_times = {id: min(each.at for each in own) for id, own in own_bans.items()} | flagged_at
    new_bans = [Ban(id, earlier_times.get(id, times[id])) for id in sorted(id_hashes)]

    tx.execute(_FLAG_PLAYER, [{"player": each.player_id, "at": each.at} for each in new_bans])
    for table in (contestants, contest_wins, entrants):
        tx.execute(delete(table).where(in_list(table.c.player_id, "players")), {"players": id_hashes.keys()})
    rows = [
        {"mark": key, "banned_at": each.at}
        for each in new_bans
        for key in (
            id_hashes[each.player_id],
            f"{each.player_id}:{id_hashes[each.player_id][:_LINKED_HASH_LENGTH]}",
        )
    ]
    tx.execute(upsert(tx.dialect.name, bans).on_conflict_do_nothing(), rows)
    decisions.record(tx, new_bans)
    return len(id_hashes) - len(earlier_times)


def _unban_all(tx: Connection, id_hashes: Mapping[int, str]) -> int:
    """Lift the bans of the players in ``id_hashes``, and return how many had one."""
    if not id_hashes:
        return 0
    flagged_at = _flagged_at(tx, id_hashes.keys())
    own_bans = _own_bans(tx, id_hashes, flagged_at)
    lifted = {Ban(id, at) for id, at in flagged_at.items()}
    lifted |= {Ban(id, each.at) for id, own in own_bans.items() for each in own}
    decisions.record(tx, [each.lifted() for each in lifted])

    tx.execute(_UNFLAG_PLAYERS, {"players": id_hashes.keys()})
    keys = {each.id_hash for own in own_bans.values() for each in own}
    keys |= {
        key for key in tx.scalars(select(bans.c.mark)) if ":" in key and int(key.split(":")[0]) in id_hashes
    }
    tx.execute(delete(bans).where(in_list(bans.c.mark, "keys")), {"keys": keys})
    return len({each.player_id for each in lifted})


def _own_bans(
    tx: Connection, id_hashes: Mapping[int, str], flagged_at: Mapping[int, datetime]
) -> dict[int, list[StoredBan]]:
    """Return the stored bans of the players in ``id_hashes``, by id. Players without one are omitted."""
    ids_by_hash = {id_hash: id for id, id_hash in id_hashes.items()}
    ids_by_time = {at: id for id, at in flagged_at.items()}
    own_bans: dict[int, list[StoredBan]] = {}
    for each in stored_bans(tx):
        owner_id = ids_by_hash.get(each.id_hash, each.player_id)
        if owner_id is None:  # a hash that an earlier release made with an earlier token has only its time
            owner_id = ids_by_time.get(each.at)
        if owner_id is not None and owner_id in id_hashes:
            own_bans.setdefault(owner_id, []).append(each)
    return own_bans


def _flagged_at(tx: Connection, player_ids: Collection[int]) -> dict[int, datetime]:
    """Return the time of the ban in each player's own row, which hides them from leaderboards."""
    query = _SELECT_BANNED_PLAYERS.where(in_list(players.c.id, "players"))
    return {row.id: row.banned_at for row in tx.execute(query, {"players": player_ids})}


_FLAG_PLAYER = (
    update(players)
    .where(players.c.id == bindparam("player"), players.c.banned_at.is_(None))
    .values(banned_at=bindparam("at"))
)
_UNFLAG_PLAYERS = update(players).where(in_list(players.c.id, "players")).values(banned_at=None)
_SELECT_BANNED_PLAYERS = select(players.c.id, players.c.banned_at).where(players.c.banned_at.is_not(None))
_SELECT_BANS = select(bans.c.mark, bans.c.banned_at)
