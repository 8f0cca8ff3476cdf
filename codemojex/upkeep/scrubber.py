"""Erase what a deletion leaves behind: the player's pause, their confirmation, and old contents of the bot's files.

SQLite's write-ahead log and the embedded queue server's append-only file both keep what has since been deleted. A
player's id also outlives the deletion for a while, in the confirmation and in keys that expire. A scrub is therefore
repeated at growing intervals after each deletion, and after each start, in case the last process could not finish.
"""

from __future__ import annotations

import contextlib
import time

import structlog

import emq
from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import Store, StoreDown
from codemojex.upkeep import unregistered

log = structlog.get_logger(__name__)

FIRST_DELAY_S = 5.0
_DELAY_FACTOR = 12
_MAX_DELAY_S = 24 * 60 * 60.0


class Scrubber(Part):
    """Scrubs five seconds after a deletion, again after a minute, and finally once a day.

    Args:
        embedded_queue: the connection to the queue server if it is embedded. Another server's files are not the bot's.
    """

    def __init__(self, store: Store, lanes: GuessLanes, embedded_queue: emq.Connector | None) -> None:
        super().__init__()
        self._store = store
        self._lanes = lanes
        self._embedded_queue = embedded_queue
        self._ids_to_resume: set[int] = set()
        self._needs_rebuild = False
        self._delay_s = FIRST_DELAY_S
        self._due_at = time.monotonic() + FIRST_DELAY_S

    def note_deletion(self, player_id: int) -> None:
        """End a player's pause, and schedule the scrubs. Their deletion has just begun or ended."""
        self._ids_to_resume.add(player_id)
        self._needs_rebuild, self._delay_s = True, FIRST_DELAY_S
        self._due_at = min(self._due_at, time.monotonic() + FIRST_DELAY_S)
        self._wakeup.set()

    async def run(self) -> None:
        """Scrub whenever that is due, until `stop`. The next scrub makes up for one that an outage has prevented."""
        outages = OutageLog(
            "cannot erase the traces of a deletion; retrying later",
            event_key="privacy.scrub_failed",
            log=log,
            errors=(StoreDown, emq.EmqError),
        )
        while not self._stop.is_set():
            self._wakeup.clear()
            with outages:
                await self._end_pauses()
            if time.monotonic() >= self._due_at:
                self._delay_s = min(self._delay_s * _DELAY_FACTOR, _MAX_DELAY_S)
                self._due_at = time.monotonic() + self._delay_s
                with outages:
                    await self.scrub()
            await sleep_unless_stopped(self._wakeup, self._due_at - time.monotonic())
        if self._needs_rebuild:  # there may be no next start, least of all after a deletion in `play`
            with outages:
                await self._scrub_database()

    async def scrub(self) -> None:
        """Erase the confirmations that have been sent, and rewrite the files.

        Raises:
            StoreDown, EmqError: the database or the embedded queue server is unavailable.
        """
        await self._scrub_database()
        if self._embedded_queue is not None:
            # The server refuses while a rewrite is running, and fakeredis has no file.
            with contextlib.suppress(emq.ServerRefused):
                await self._embedded_queue.command("BGREWRITEAOF")

    async def _scrub_database(self) -> None:
        rebuild, self._needs_rebuild = self._needs_rebuild, False
        rebuild |= await unregistered.erase_forgotten(self._store)
        await self._store.erase_remnants(rebuild=rebuild)

    async def _end_pauses(self) -> None:
        for player_id in sorted(self._ids_to_resume):
            await self._lanes.resume(player_id)
            self._ids_to_resume.discard(player_id)
