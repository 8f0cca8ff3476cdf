"""The methods that `Queue` and `Lanes` share, for leases, settling and scheduled jobs."""

from __future__ import annotations

from ..results import Admission
from .admission import schedule_many
from .core import MOVE_SLICE
from .lane_names import Lane
from .leases import Leases
from .settling import Settling
from .validation import (
    place_in_lane,
    raise_if_refused,
    refuse_invalid_ids,
    require_non_negative,
    require_positive,
)


class QueueBase(Leases, Settling):
    """The base class of :class:`emq.Queue` and :class:`emq.Lanes`, which differ in where new jobs wait.

    Args:
        conn: an open connector.
        queue: the queue's name, 1 to 128 characters from ``A-Za-z0-9._-``. The name ``emq`` is reserved.
        chunk: items per script call, 100 by default and at most 1,000. It does not affect the results.
        remember_ms: how long the id of a completed job stays reserved, in milliseconds. The default is the connector's
            setting.
    """

    async def promote(self, limit: int = 100) -> int:
        """Move up to ``limit`` due jobs from the schedule to their lanes or to pending, and return the number moved.

        Raises:
            MalformedArgument: ``limit`` is invalid; nothing was sent.
            ServerRefused, NotSent, Uncertain: the call failed. It is safe to retry the call.

        Source: lua/promote.lua
        """
        moved_count, _ = await self.promote_and_look(limit)
        return moved_count

    async def promote_and_look(self, limit: int = 100) -> tuple[int, int | None]:
        """Like :meth:`promote`, but also return the milliseconds until the next job or repeat is due, or ``None``.

        The returned delay is at most one day. It is 0 if more than ``limit`` jobs are due, or if a repeat is due; see
        :meth:`emq.queue.repeats.Repeats.fire`.

        Source: lua/promote.lua
        """
        remaining, total, job_ms = require_positive(limit, "limit"), 0, 0
        while remaining > 0 and job_ms == 0:
            moved_count, dropped_count, job_ms, repeat_ms = await self._promote_once(remaining)
            total, remaining = total + moved_count, remaining - moved_count - dropped_count
        return total, min((ms for ms in (job_ms, repeat_ms) if ms >= 0), default=None)

    async def _promote_once(self, limit: int = MOVE_SLICE) -> list[int]:
        """Make one call of lua/promote.lua, and return its reply."""
        return await self._move("promote", self._keys.schedule, limit)

    async def _schedule(self, id: str, payload: str | bytes, mode: str, ms: int, *lane: Lane) -> Admission:
        """Schedule one job. If a ``lane`` is given, the job enters that lane when it is due."""
        require_non_negative(ms, "a time or delay in ms")
        group, payload, refusal = place_in_lane(lane[0], payload) if lane else ("", payload, None)
        verdicts = [refusal or verdict for verdict in refuse_invalid_ids([id])]
        (verdict,) = await schedule_many(self, [id], [payload], verdicts, [(group, mode, ms)])
        return raise_if_refused(id, verdict)
