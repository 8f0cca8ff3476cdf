"""Resumes ordered lanes that wait for a job which another client has removed."""

from __future__ import annotations

from ..connection.transport import Transport
from ..keys import Keyspace
from ..scripts import script


class LaneSweep:
    """Scans the ordered lanes of one queue for any that are blocked by a job that no longer exists.

    EchoMQ does not know about ordered lanes, so it does not unblock a lane when it removes the job that blocks it.
    """

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)

    async def page(self, cursor: bytes) -> tuple[bytes, int]:
        """Check about 500 lanes. Return the next cursor (empty after the last page) and the number of lanes resumed.

        Source: lua/lane_sweep.lua
        """
        keys = (self._keys.gordered, self._keys.base)
        cursor, resumed_count = await self._conn.run(script("lane_sweep"), keys, (cursor,))
        return cursor, int(resumed_count)
