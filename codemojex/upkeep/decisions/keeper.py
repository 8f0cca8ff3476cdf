"""Keep the file of decisions up to date in a running bot."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from datetime import datetime

import structlog

from codemojex.config.settings import Settings
from codemojex.store.engine import Store, StoreDown
from codemojex.upkeep.decisions.merge import merge

log = structlog.get_logger(__name__)

_STARTUP_FILE_TIMEOUT_S = 5.0


class DecisionKeeper:
    """Merges the decisions whenever it is woken. It has its own task, so that no deletion waits for a disk."""

    def __init__(self, store: Store, settings: Settings, bot_id: int, clock: Callable[[], datetime]) -> None:
        self._store = store
        self._settings = settings
        self._bot_id = bot_id
        self._clock = clock
        self._wakeup = asyncio.Event()
        self._stop = asyncio.Event()

    async def prepare(self) -> None:
        """Merge once before the bot serves anyone, because its database may have been set back."""
        await self._merge(_STARTUP_FILE_TIMEOUT_S)

    def wake(self) -> None:
        """Signal that the database or the file may have a new decision."""
        self._wakeup.set()

    async def run(self) -> None:
        """Merge after each `wake`, until `stop`."""
        async with asyncio.TaskGroup() as tasks:
            merging = tasks.create_task(self._merge_when_woken())
            await self._stop.wait()
            merging.cancel()

    def stop(self) -> None:
        """Make `run` return. The next start completes a merge that this interrupts."""
        self._stop.set()

    async def _merge_when_woken(self) -> None:
        while True:
            await self._wakeup.wait()
            self._wakeup.clear()
            await self._merge()

    async def _merge(self, file_timeout_s: float | None = None) -> None:
        try:
            _, problem = await merge(
                self._store, self._settings, self._bot_id, self._clock(), file_timeout_s=file_timeout_s
            )
        except Exception as error:  # one account that cannot be deleted must not stop the game
            problem = str(error) if isinstance(error, StoreDown) else type(error).__name__
        if problem is not None:
            log.error(
                "cannot merge the deletions and bans with their file; retrying later",
                event_key="privacy.merge_failed",
                error=problem,
            )
