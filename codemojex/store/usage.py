"""Find out whether a database is in use, at any schema revision and without migrating it."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass

from sqlalchemy import Connection, func, inspect, select

from codemojex.store import deployment, schema


@dataclass(frozen=True, slots=True)
class Usage:
    """Which bot owns a database, and how many players it has. Early 0.1.0 recorded no owner."""

    bot_id: int | None = None
    players: int = 0

    def may_have_players_for(self, bot_id: int | None) -> bool:
        """Return whether the database has players and may belong to ``bot_id``. None stands for an unknown bot."""
        return self.players > 0 and (bot_id is None or self.bot_id in (None, bot_id))


def read_usage(
    tx: Connection, ignored_players: Collection[int] = (), count_up_to: int | None = None
) -> Usage:
    """Return the database's owning bot and player count. This works even if it has no tables yet."""
    tables, player = inspect(tx).get_table_names(), schema.players.c.id
    counted_players = select(player).where(player > 0, player.not_in(ignored_players)).limit(count_up_to)
    count = select(func.count()).select_from(counted_players.subquery())
    return Usage(
        deployment.known_owner(tx) if schema.deployment.name in tables else None,
        tx.execute(count).scalar_one() if schema.players.name in tables else 0,
    )
