"""`DeadIndex`: lists the ids of a queue's dead letters."""

from __future__ import annotations

from collections.abc import AsyncIterator

from ..connection.transport import Transport
from ..ids import gate, is_valid
from ..keys import Keyspace
from .labels import STEP_JOBS
from .selection import Selection, matching_ids
from .validation import require_positive


class DeadIndex:
    """Reads the sorted set of a queue's dead letters, a page at a time."""

    def __init__(self, conn: Transport, keys: Keyspace) -> None:
        self._conn = conn
        self._keys = keys

    async def page(self, limit: int, after: str = "", newest: bool = False) -> list[str]:
        """Return up to ``limit`` ids that follow the id ``after``, oldest first unless ``newest`` is true."""
        k = self._keys
        command, first, last = ("ZREVRANGEBYLEX", "+", "-") if newest else ("ZRANGEBYLEX", "-", "+")
        start = f"({gate(after)}" if after else first
        ids = await self._conn.command(
            command, k.dead, start, last, "LIMIT", 0, require_positive(limit, "limit")
        )
        return [id.decode(errors="replace") for id in ids if is_valid(id.decode(errors="replace"))]

    async def pages(self, selection: Selection | None, after: str = "") -> AsyncIterator[list[str]]:
        """Yield pages of the ids of matching dead letters, oldest first.

        The search stops at the dead letter that was the newest when the search began. Otherwise, it might never end
        while new jobs keep failing.
        """
        newest = max(await self.page(STEP_JOBS, newest=True), default="")
        while page := [id for id in await self.page(STEP_JOBS, after) if id <= newest]:
            if matches := await matching_ids(self._conn, self._keys, page, selection):
                yield matches
            after = page[-1]
