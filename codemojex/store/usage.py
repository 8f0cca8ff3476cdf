"""Find out whether a database is in use, at any schema revision and without migrating it."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection, func, inspect, select

from codemojex.store import deployment, schema


@dataclass(frozen=True, slots=True)
class Usage:
    """Which bot owns a database, how many players it has, and when a process last ran on it.

    Early 0.1.0 recorded no owner.
    """

    bot_id: int | None = None
    players: int = 0
    written_at: datetime | None = None

    @property
    def is_used(self) -> bool:
        """Whether a bot has started on the database, or it has players."""
        return self.bot_id is not None or self.players > 0

    def may_have_players_for(self, bot_id: int | None) -> bool:
        """Return whether the database has players and may belong to ``bot_id``. None stands for an unknown bot."""
        return self.players > 0 and (bot_id is None or self.bot_id in (None, bot_id))


def read_usage(
    tx: Connection, ignored_players: Collection[int] = (), count_up_to: int | None = None
) -> Usage:
    """Return the database's usage. This works even if it has no tables yet."""
    tables, player = inspect(tx).get_table_names(), schema.players.c.id
    counted_players = select(player).where(player > 0, player.not_in(ignored_players)).limit(count_up_to)
    count = select(func.count()).select_from(counted_players.subquery())
    players = tx.execute(count).scalar_one() if schema.players.name in tables else 0
    if schema.deployment.name not in tables:
        return Usage(players=players)
    return Usage(deployment.known_owner(tx), players, deployment.written_at(tx))
