"""Read the deployment-wide state that the console's Health page and the metrics report."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection

from codemojex.monitoring.queries.backlog import Backlog, backlog
from codemojex.monitoring.roles import RoleStatus, read_roles
from codemojex.store.clock import database_time
from codemojex.store.deployment import maintenance_at
from codemojex.store.indexes import missing_indexes


@dataclass(frozen=True, slots=True)
class Health:
    """The deployment's health as recorded in the database. ``now`` is the database's time when it was read."""

    now: datetime
    roles: Sequence[RoleStatus]
    backlog: Backlog
    maintenance_at: datetime | None
    missing_indexes: Mapping[str, bool]

    @classmethod
    def read(cls, tx: Connection) -> Health:
        """Read the roles, the backlog, the maintenance status and the missing indexes from the database."""
        return cls(database_time(tx), read_roles(tx), backlog(tx), maintenance_at(tx), missing_indexes(tx))
