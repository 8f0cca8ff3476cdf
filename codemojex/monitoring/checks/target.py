"""The deployment that the checks examine, as one consumer sees it."""

from __future__ import annotations

import asyncio
import contextlib
import math
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import TYPE_CHECKING, TypeVar

from sqlalchemy import Connection

import emq
from codemojex.config.settings import Settings
from codemojex.monitoring.checks.bot_findings import BotFindings
from codemojex.monitoring.findings import Finding
from codemojex.monitoring.roles import RoleStatus
from codemojex.scoring.bursts import Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.clock import database_time
from codemojex.store.engine import Store
from codemojex.store.errors import StoreDown, StoreError
from codemojex.store.heartbeats import Role, read_live

if TYPE_CHECKING:  # workers need not load the HTTP client
    from codemojex.monitoring.checks.public import PublicChecks

T = TypeVar("T")

_RECOVERY_S = 10.0  # how long the processes may need to write their heartbeats after an outage


@dataclass(slots=True)
class Target:
    """What a consumer offers to the checks, and what they have found so far.

    Attributes:
        store, queue, lanes: None while the consumer has no connection. ``queue_error`` then says why.
        public: None if this consumer does not request the public addresses.
        clock, bursts, bot_findings: None unless the consumer is one of the game's processes.
        latest: the most urgent finding of each check.
        blocked_at: the monotonic time at which the database last refused or delayed a write.
    """

    settings: Settings
    store: Store | None = None
    queue: emq.Connector | None = None
    lanes: GuessLanes | None = None
    queue_error: str = ""
    public: PublicChecks | None = None
    clock: Callable[[], datetime] | None = None
    bursts: Bursts | None = None
    bot_findings: BotFindings | None = None
    latest: dict[str, Finding] = field(default_factory=dict)
    roles: Sequence[RoleStatus] = ()
    last_backup_at: datetime | None = None
    blocked_at: float = -math.inf
    _reading: asyncio.Lock = field(default_factory=asyncio.Lock)

    @property
    def database(self) -> Store:
        """The store. Raises `StoreDown` if there is none."""
        if self.store is None:
            raise StoreDown("The database is not open.")
        return self.store

    async def read(self, query: Callable[[Connection, datetime], T]) -> T:
        """Run ``query(tx, now)``. Queries take turns, so that together they need only one connection."""
        async with self._reading:
            return await self.database.read(
                lambda tx: query(tx, self.clock() if self.clock else database_time(tx))
            )

    async def has_bot(self) -> bool:
        """Return whether a bot is sending heartbeats. Without the database, assume that none is."""
        with contextlib.suppress(StoreError):
            return any(each.role == Role.BOT for each in await self.database.read(read_live))
        return False

    def interpret(self, roles: Sequence[RoleStatus]) -> Sequence[RoleStatus]:
        """Return the roles, without drawing conclusions from heartbeats that could not be written."""
        is_blocked = time.monotonic() - self.blocked_at < _RECOVERY_S
        return [status.while_blocked() for status in roles] if is_blocked else roles
