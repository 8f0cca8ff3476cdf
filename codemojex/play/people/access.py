"""Access control: bans and maintenance mode."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, delete, select, update

from codemojex.store.deployment import maintenance_at
from codemojex.store.schema import bans, players
from codemojex.store.statements import upsert


@dataclass(frozen=True, slots=True)
class Gate:
    """Who is let in at one moment.

    Attributes:
        closed_at: when the maintenance that goes on began; None: there is none.
        banned: the ids of those who are known.
        marks: those of everybody, also of who was forgotten since, see `pseudonyms.mark_of`.
    """

    closed_at: datetime | None = None
    banned: frozenset[int] = frozenset()
    marks: frozenset[str] = frozenset()

    def refuses(self, player_id: int, mark_of: Callable[[int], str]) -> bool:
        """Whether somebody is banned."""
        return player_id in self.banned or (bool(self.marks) and mark_of(player_id) in self.marks)


def gate(tx: Connection) -> Gate:
    """Who is let in now."""
    known, marks = tx.execute(_BANNED).scalars(), tx.execute(select(bans.c.mark)).scalars()
    return Gate(maintenance_at(tx), frozenset(known), frozenset(marks))


def ban(tx: Connection, player_id: int, mark: str, now: datetime) -> bool:
    """Let somebody in no more, also when they are forgotten and come back; False where that was so before."""
    theirs = players.c.id == player_id, players.c.banned_at.is_(None)
    tx.execute(update(players).where(*theirs).values(banned_at=now))
    noted = upsert(tx.dialect.name, bans).values(mark=mark, banned_at=now).on_conflict_do_nothing()
    return tx.execute(noted.returning(bans.c.mark)).first() is not None


def unban(tx: Connection, player_id: int, mark: str) -> bool:
    """Let somebody in again; False where nobody had banned them."""
    theirs = players.c.id == player_id, players.c.banned_at.is_not(None)
    known = tx.execute(update(players).where(*theirs).values(banned_at=None)).rowcount
    return bool(tx.execute(delete(bans).where(bans.c.mark == mark)).rowcount or known)


_BANNED = select(players.c.id).where(players.c.banned_at.is_not(None))
