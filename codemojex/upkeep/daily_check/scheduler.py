"""Start the daily check when it is due, in only one of the bots that share a database."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from functools import partial

import structlog
from sqlalchemy import Connection

from codemojex.concurrency.part import Part
from codemojex.store import monitor_state
from codemojex.store.engine import Store, StoreDown
from codemojex.upkeep import child

log = structlog.get_logger(__name__)

STARTUP_DELAY_S = 45.0  # after the updates that were waiting, and after a small database's first backup

_POLL_INTERVAL_S = 300.0
_INTERVAL = timedelta(days=1)
_RETRY_DELAY = timedelta(hours=1)  # after a check that failed or was interrupted


class DailyCheck(Part):
    """Inspects the database once a day. It does not depend on the backups, which may be off or failing.

    Args:
        inspect: runs `inspection.inspect` in a child process.
    """

    def __init__(
        self, store: Store, inspect: Callable[[], Awaitable[None]], clock: Callable[[], datetime]
    ) -> None:
        super().__init__()
        self._inspect = inspect
        self._store = store
        self._clock = clock

    async def run(self) -> None:
        """Check the data every day until `stop`, which abandons a running check."""
        async with asyncio.TaskGroup() as tasks:
            checking = tasks.create_task(self._check_regularly())
            await self._stop.wait()
            checking.cancel()

    async def _check_regularly(self) -> None:
        await self._sleep(STARTUP_DELAY_S)
        while not self._stop.is_set():
            with contextlib.suppress(StoreDown):  # the monitor reports an outage
                await self.check_if_due()
            await self._sleep(_POLL_INTERVAL_S)

    async def check_if_due(self) -> None:
        """Run the check, unless it is not due or another bot has started it.

        Raises:
            StoreDown: the database is unavailable.
        """
        if await self._store.transact(self._claim) and await self.check():
            due_at = (self._clock() + _INTERVAL).isoformat()
            await self._store.transact(
                partial(monitor_state.write, name=monitor_state.DAILY_CHECK, value=due_at)
            )

    async def check(self) -> bool:
        """Run the check now, and return whether it completed."""
        try:
            await self._inspect()
        except (child.WorkFailed, OSError) as error:
            log.error("daily check failed; retrying later", event_key="daily_check.failed", error=str(error))
            return False
        return True

    def _claim(self, tx: Connection) -> bool:
        now, due_at = self._clock(), monitor_state.read(tx, monitor_state.DAILY_CHECK)
        # A time further ahead than the interval was recorded by a wrong clock.
        if due_at and now < datetime.fromisoformat(due_at) <= now + _INTERVAL + _RETRY_DELAY:
            return False
        return monitor_state.replace(tx, monitor_state.DAILY_CHECK, due_at, (now + _RETRY_DELAY).isoformat())
