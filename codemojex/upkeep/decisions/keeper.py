"""Keep the file of decisions up to date in a running bot."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from datetime import datetime

import structlog

from codemojex.concurrency.part import Part
from codemojex.config.settings import Settings
from codemojex.play.people.decisions import Decision
from codemojex.store.engine import Store, StoreDown
from codemojex.upkeep.decisions.merge import add, merge

log = structlog.get_logger(__name__)

_STARTUP_FILE_TIMEOUT_S = 5.0
_MERGE_INTERVAL_S = 300.0  # with backups off; otherwise each of the scheduler's checks calls `wake`


class DecisionKeeper(Part):
    """Adds each new decision to the file, and regularly merges them all.

    It has its own task, so that no deletion waits for a disk.

    Attributes:
        problem: why the file may lack a decision, for the `backups` check. Only a complete merge clears it.
    """

    def __init__(self, store: Store, settings: Settings, bot_id: int, clock: Callable[[], datetime]) -> None:
        super().__init__()
        self.problem: str | None = None
        self._store = store
        self._settings = settings
        self._bot_id = bot_id
        self._clock = clock
        self._unsaved: set[Decision] = set()
        self._is_merge_due = False

    async def prepare(self) -> None:
        """Merge once before the bot serves anyone, because its database may have been set back."""
        self.problem = await self._attempt(self._merge(_STARTUP_FILE_TIMEOUT_S))

    def note(self, decision: Decision) -> None:
        """Have a decision that the database has recorded added to the file."""
        self._unsaved.add(decision)
        self._wakeup.set()

    def wake(self) -> None:
        """Request a merge, which finds the decisions of other processes and those that could not be written."""
        self._is_merge_due = True
        self._wakeup.set()

    async def run(self) -> None:
        """Serve each `note` and `wake`, until `stop`. The next start completes a merge that this interrupts."""
        async with asyncio.TaskGroup() as tasks:
            running = [tasks.create_task(self._save_when_woken())]
            if self._settings.backup_folder is None:
                running.append(tasks.create_task(self._wake_regularly()))
            await self._stop.wait()
            for task in running:
                task.cancel()

    async def _wake_regularly(self) -> None:
        while True:
            await asyncio.sleep(_MERGE_INTERVAL_S)
            self.wake()

    async def _save_when_woken(self) -> None:
        while True:
            await self._wakeup.wait()
            self._wakeup.clear()
            new, self._unsaved = self._unsaved, set()
            if new:
                adding = add(self._store, self._settings, self._bot_id, self._clock(), new)
                self.problem = await self._attempt(adding) or self.problem
            if self._is_merge_due:
                self._is_merge_due = False
                self.problem = await self._attempt(self._merge())

    async def _merge(self, file_timeout_s: float | None = None) -> str | None:
        now = self._clock()
        merged = await merge(self._store, self._settings, self._bot_id, now, file_timeout_s=file_timeout_s)
        return merged.problem

    async def _attempt(self, work: Awaitable[str | None]) -> str | None:
        """Log the problem that ``work`` returns or raises, and return what the check must report."""
        try:
            reason = problem = await work
        except StoreDown as error:  # the database has its own check
            reason, problem = str(error), self.problem
        except Exception as error:  # one account that cannot be deleted must not stop the game
            reason = type(error).__name__
            problem = f"Cannot merge them with the database: {reason}."
        if reason is not None:
            log.error(
                "cannot merge the deletions and bans with their file; retrying later",
                event_key="privacy.merge_failed",
                error=reason,
            )
        return problem
