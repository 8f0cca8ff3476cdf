"""Decisions: the records of deletions, bans and unbans, which a restore must not undo.

A decision never changes, and is never removed. Two sets of them are therefore merged by taking their union, in any
order and whatever the clocks showed. Each is one line of text, both in `monitor_state` and in the file that
`upkeep.decisions` keeps beside the backups.
"""

from __future__ import annotations

import contextlib
import hashlib
import re
from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Self, TypeAlias

from sqlalchemy import Connection, select

from codemojex.store.schema import monitor_state
from codemojex.store.statements import upsert

_NAME_PREFIX = "decision "
_DELETION_LINE = re.compile(r"deleted ([0-9a-f]{32})")
_BAN_LINE = re.compile(r"(banned|unbanned) (-?[0-9]{1,19}) (\S{26}\+00:00)")


@dataclass(frozen=True, slots=True)
class Deletion:
    """The deletion of one account. A player who comes back gets another account, which it does not match."""

    digest: str

    @classmethod
    def of(cls, player_id: int, created_at: datetime) -> Self:
        """Return the deletion of the account that was created for a player at that time."""
        return cls(_digest(f"{player_id} {_timestamp(created_at)}"))

    @property
    def line(self) -> str:
        """The stored form."""
        return f"deleted {self.digest}"


@dataclass(frozen=True, slots=True)
class Ban:
    """The ban that a player got at the time ``at``, or with ``is_lifted`` the decision that ends that ban."""

    player_id: int
    at: datetime
    is_lifted: bool = False

    def lifted(self) -> Self:
        """Return the decision that ends this ban."""
        return replace(self, is_lifted=True)

    @property
    def line(self) -> str:
        """The stored form."""
        return f"{'unbanned' if self.is_lifted else 'banned'} {self.player_id} {_timestamp(self.at)}"


Decision: TypeAlias = Deletion | Ban


def parse(lines: Iterable[str]) -> set[Decision]:
    """Return the decisions in these lines. Any other line is skipped, such as one that a crash has cut short."""
    decisions: set[Decision] = set()
    for line in lines:
        if match := _DELETION_LINE.fullmatch(line):
            decisions.add(Deletion(match[1]))
        elif (match := _BAN_LINE.fullmatch(line)) and abs(int(match[2])) < 2**63:
            with contextlib.suppress(ValueError):
                decisions.add(Ban(int(match[2]), datetime.fromisoformat(match[3]), match[1] == "unbanned"))
    return decisions


def bans_in_force(decisions: Collection[Decision]) -> set[Ban]:
    """Return the bans among a set of decisions that no other one lifts."""
    return {each for each in decisions if isinstance(each, Ban) and each.lifted() not in decisions}


def record(tx: Connection, decisions: Iterable[Decision]) -> None:
    """Store decisions. The caller must carry them out in the same transaction, or store a request that will."""
    name_length = 32 - len(_NAME_PREFIX)
    # Sorting makes concurrent transactions lock the rows in the same order.
    lines = sorted(decision.line for decision in decisions)
    if rows := [{"name": _NAME_PREFIX + _digest(line)[:name_length], "value": line} for line in lines]:
        tx.execute(upsert(tx.dialect.name, monitor_state).on_conflict_do_nothing(), rows)


def load(tx: Connection) -> set[Decision]:
    """Return every stored decision."""
    return parse(tx.scalars(_SELECT_LINES))


def load_bans(tx: Connection, player_id: int | None = None) -> set[Decision]:
    """Return the stored bans and unbans of one player, or of all."""
    words = "banned " if player_id is None else f"banned {player_id} "
    return parse(tx.scalars(_SELECT_LINES.where(monitor_state.c.value.contains(words))))


_SELECT_LINES = select(monitor_state.c.value).where(monitor_state.c.name.startswith(_NAME_PREFIX))


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]


def _timestamp(at: datetime) -> str:
    return at.astimezone(UTC).isoformat(timespec="microseconds")
