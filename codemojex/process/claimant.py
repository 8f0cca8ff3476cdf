"""Read a deployment's identity from its database, to decide whether it may use a data folder or a queue."""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import Connection, inspect

from codemojex.monitoring.roles import read_roles
from codemojex.store import schema
from codemojex.store.heartbeats import Role
from codemojex.store.usage import read_usage


@dataclass(frozen=True, slots=True)
class Claimant:
    """A deployment that wants to use a data folder or a queue.

    It is identified by its bot's id, which stays the same after a token change, a restore or a move to a new database.

    A folder or queue from an old release has no recorded owner. The other attributes help to infer one.

    Attributes:
        bot_id: the id of the bot that owns the database, or else the id in the bot token. None if neither is known.
        has_database: the database exists and could be read.
        is_new: no bot or player has used the database, so the deployment cannot have any jobs.
        is_stopped: no worker or notifier is running.
    """

    bot_id: int | None
    has_database: bool = False
    is_new: bool = False
    is_stopped: bool = False


def read_claimant(tx: Connection, token_bot_id: int | None) -> Claimant:
    """Describe the deployment that uses this database. This works at any schema revision."""
    usage = read_usage(tx, count_up_to=1)
    roles = read_roles(tx) if inspect(tx).has_table(schema.heartbeats.name) else []
    # Ignore the bot role: it claims no jobs, and its heartbeat still looks alive for a while after a failed start.
    is_running = any(status.live for status in roles if status.role is not Role.BOT)
    return Claimant(
        usage.bot_id or token_bot_id, has_database=True, is_new=not usage.is_used, is_stopped=not is_running
    )
