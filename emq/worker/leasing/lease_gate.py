"""Keeps a worker from claiming jobs while its lease keeper cannot connect.

The keeper extends the worker's leases over a connection of its own. After a password change, or at its connection
limit, a server refuses new connections but keeps serving the open ones. Without this gate, the worker could go on
claiming jobs over its open connections while the keeper extends no leases. Every long job would then lose its lease and
run again.
"""

from __future__ import annotations

import asyncio
import logging

from ...errors import Closed, reason_of
from ...keys import Keyspace
from ...queue.queue import Queue
from ...support.background import call_on
from ..helper import Connect, Helper
from ..retries import Retries

CHECK_INTERVAL_S = 1.0
"""How often the gate checks the keeper's connection. The check sends no command while the connection is open."""

REPORT_AFTER_FAILURES = 5
"""The gate logs a warning after this many consecutive failures to connect. A restarting server is usually back before
that, so a restart causes only the worker's ordinary messages about an outage.
"""

log: logging.Logger = logging.getLogger("emq.leases")


class LeaseGate(Helper):
    """Opens the lease keeper's connection in advance, and lets the worker claim jobs only while it is connected.

    Args:
        queue: the worker's queue.
        retries: logs a message when the keeper fails to connect, and another when it has connected again.
        changed: an event that the gate sets when it opens, to wake the worker.

    Attributes:
        is_open: whether the worker may claim jobs.
    """

    def __init__(self, queue: Queue, retries: Retries, changed: asyncio.Event) -> None:
        self._queue = queue.name
        self._retries = retries
        self._changed = changed
        self._loop = queue.conn.link.loop
        self._failures = 0
        self.is_open: bool = False

    async def watch(self, connect: Connect) -> None:
        """Check the keeper's connection at intervals, and open or close the gate accordingly."""
        key, was_connected = Keyspace(self._queue).base, False
        while True:
            try:
                await (await connect()).conn._ensure_connected(key)  # noqa: SLF001
            except Closed:
                # The keeper has closed its connector in order to replace it. The next check uses the new one.
                pass
            except Exception as error:
                was_connected = False
                call_on(self._loop, self._close, error)
            else:
                if not was_connected:
                    was_connected = True
                    call_on(self._loop, self._open)
            await asyncio.sleep(CHECK_INTERVAL_S)

    def _open(self) -> None:
        self.is_open, self._failures = True, 0
        self._retries.succeeded("claiming")
        self._changed.set()

    def _close(self, error: Exception) -> None:
        self.is_open = False
        self._failures += 1
        self._retries.failed("claiming", error)
        if self._failures == REPORT_AFTER_FAILURES:
            log.warning(
                "the worker of %s claims no jobs until it can open a connection to extend their leases: %s",
                self._queue,
                reason_of(error),
                extra={"event_key": "emq.leases.cannot_connect"},
            )
