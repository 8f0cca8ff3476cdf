"""Registers what a worker's tasks declare before its first claim and after an outage, and keeps renewing it."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from ...errors import Closed, NotSent, Uncertain
from ...support.background import call_on, wait_at_most
from ..helper import Helper
from ..retries import Retries

if TYPE_CHECKING:
    from ...queue.declarations import Declarations, Entry
    from ...queue.repeats import Repeat

SYNC_INTERVAL_S = 15.0

MAX_SYNC_INTERVAL_S = 3_600.0
"""While heartbeats renew the declarations, a sync is needed only for what they do not check, such as payloads."""

_REGISTERING = "registering schedules"


class Declarer(Helper):
    """Syncs a queue's declarations, if the worker's handler has any.

    A sync takes several commands for each declaration, so it is skipped while the heartbeat finds them in force.
    The heartbeat does not read the schedules. They are compared with the worker's copies of the queue's repeats, which
    costs no command.

    Attributes:
        ready: set once the worker may claim jobs and fire repeats. Earlier, it could exceed a new limit, or fire a
            schedule that has been removed.
    """

    def __init__(self, queue: str, declarations: Declarations | None, retries: Retries) -> None:
        self._queue = queue
        self._declarations = declarations
        self._retries = retries
        self._known_failures = 0
        self._are_lost = False
        self._renewed_at = 0.0
        self._renews_schedules = self._schedules_match = True
        self._is_due = asyncio.Event()
        self.ready: asyncio.Event = asyncio.Event()
        if declarations is None:
            self.ready.set()

    @property
    def is_stale(self) -> bool:
        """Whether the server may have lost the declarations: a claim has said so, or a connection has failed."""
        has_failed = self._known_failures != self._retries.connection_failures
        return self._declarations is not None and (self._are_lost or has_failed)

    @property
    def generation(self) -> str:
        """What the next claim must find in the queue, if anything."""
        return self._declarations.generation if self._declarations else ""

    def note_loss(self) -> None:
        """Note that a claim did not find :attr:`generation`."""
        self._are_lost = True

    @property
    def checks(self) -> Sequence[Entry]:
        """What the next heartbeat should check and renew. Thread-safe."""
        if self._declarations is None:
            return ()
        return self._declarations.checks(renews_schedules=self._renews_schedules)

    @property
    def schedules(self) -> list[tuple[str, bytes, str | None]]:
        """The name, payload and lane of each declared schedule."""
        schedules = self._declarations.schedules if self._declarations else ()
        return [(each.name, each.payload.encode(), each.lane) for each in schedules]

    def on_repeats(self, stored: Iterable[Repeat]) -> None:
        """Compare the schedules with new copies of the queue's repeats.

        If they differ, a sync follows the next heartbeat. Syncing at once would make two workers that declare different
        lanes for one schedule overwrite each other without a pause.
        """
        self._schedules_match = self._declarations is None or self._declarations.match(stored)

    def on_checked(self, are_in_force: bool) -> None:
        """Take a heartbeat's answer to :attr:`checks`. Thread-safe."""
        self._renews_schedules = not self._renews_schedules
        if are_in_force and self._schedules_match:
            self._renewed_at = time.monotonic()
        else:
            call_on(self._loop, self._is_due.set)

    async def renew(self) -> None:
        """Sync at once, and wait until `ready` is set again."""
        self.ready.clear()
        self._is_due.set()
        await self.ready.wait()

    async def run(self) -> None:
        """Run until cancelled."""
        self._loop, was_refused = asyncio.get_running_loop(), False
        while self._declarations is not None:
            self._is_due.clear()
            self._renews_schedules = self._schedules_match = True
            failures = self._retries.connection_failures
            try:
                await self._declarations.sync()
            except Closed:
                raise
            except (NotSent, Uncertain, OSError) as error:
                await self._retries.pause(self._retries.failed("declaring", error))
                continue
            except Exception as error:  # a full server must not keep a worker from draining it
                if self._are_lost:
                    self._declarations.generation = ""
                if self._declarations.schedules:  # jobs run without their limits, but a schedule does not
                    self._retries.steps.failed(_REGISTERING, error)
                if not was_refused:
                    self._declarations.log.warning(
                        "cannot update the schedules and limits of %s; retrying every %g s: %s",
                        self._queue,
                        SYNC_INTERVAL_S,
                        error,
                        extra={"event_key": "emq.declarations.sync_failed"},
                    )
                was_refused = True
            else:
                self._retries.steps.succeeded(_REGISTERING)
                if was_refused:
                    self._declarations.log.info(
                        "the schedules and limits of %s are up to date again",
                        self._queue,
                        extra={"event_key": "emq.declarations.recovered"},
                    )
                was_refused = False
            self._retries.succeeded("declaring")
            self._known_failures, self._are_lost = failures, False
            self.ready.set()
            await self._wait_until_due()

    async def _wait_until_due(self) -> None:
        self._renewed_at = synced_at = time.monotonic()
        interval_s = SYNC_INTERVAL_S * (4 / 3 if self.checks else 1)  # leave time for a late heartbeat
        while not self._is_due.is_set():
            wait_s = min(self._renewed_at + interval_s, synced_at + MAX_SYNC_INTERVAL_S) - time.monotonic()
            if wait_s <= 0:
                return
            await wait_at_most(wait_s, self._is_due)
