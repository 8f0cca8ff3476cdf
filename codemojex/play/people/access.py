"""Access control: bans and maintenance mode."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, delete, select, update

from codemojex.store.deployment import maintenance_at
from codemojex.store.schema import bans, contest_wins, contestants, entrants, players
from codemojex.store.statements import upsert


@dataclass(frozen=True, slots=True)
class Gate:
    """A snapshot of the bans and the maintenance mode.

    Attributes:
        closed_at: when the current maintenance began; None if it is off.
        banned_ids: the ids of banned players who are still stored.
        marks: the keyed hashes of all banned players, forgotten ones included; see `pseudonyms.mark_of`.
    """

    closed_at: datetime | None = None
    banned_ids: frozenset[int] = frozenset()
    marks: frozenset[str] = frozenset()

    def refuses(self, player_id: int, mark_of: Callable[[int], str]) -> bool:
        """Return whether a player is banned."""
        return player_id in self.banned_ids or (bool(self.marks) and mark_of(player_id) in self.marks)


def load_gate(tx: Connection) -> Gate:
    """Read the current bans and maintenance mode."""
    banned_ids, marks = (
        tx.execute(_SELECT_BANNED_PLAYER_IDS).scalars(),
        tx.execute(_SELECT_BAN_MARKS).scalars(),
    )
    return Gate(maintenance_at(tx), frozenset(banned_ids), frozenset(marks))


def ban(tx: Connection, player_id: int, mark: str, now: datetime) -> bool:
    """Ban a player, and remove them from all contests. Return False if they were already banned.

    The ban survives the deletion of their data.
    """
    conditions = players.c.id == player_id, players.c.banned_at.is_(None)
    tx.execute(update(players).where(*conditions).values(banned_at=now))
    for table in (contestants, contest_wins, entrants):
        tx.execute(delete(table).where(table.c.player_id == player_id))
    statement = upsert(tx.dialect.name, bans).values(mark=mark, banned_at=now).on_conflict_do_nothing()
    return tx.execute(statement.returning(bans.c.mark)).first() is not None


def unban(tx: Connection, player_id: int, mark: str) -> bool:
    """Lift a ban. Return False if there was none."""
    conditions = players.c.id == player_id, players.c.banned_at.is_not(None)
    updated_count = tx.execute(update(players).where(*conditions).values(banned_at=None)).rowcount
    return bool(tx.execute(delete(bans).where(bans.c.mark == mark)).rowcount or updated_count)


_SELECT_BANNED_PLAYER_IDS = select(players.c.id).where(players.c.banned_at.is_not(None))

_SELECT_BAN_MARKS = select(bans.c.mark)
