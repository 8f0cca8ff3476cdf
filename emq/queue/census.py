"""`Census`: counts a queue's jobs and finds the oldest, at a cost that does not grow with the number of lanes."""

from __future__ import annotations

from collections.abc import Iterable

from ..connection.resp import checked, parse_scores
from ..connection.transport import Transport
from ..ids import is_valid, parse
from ..keys import Keyspace
from ..results import Counts
from ..scripts import script
from .lane_index import LaneIndex
from .views import Ages

SAMPLE_SIZE = 1_000
"""The maximum number of lanes, active jobs or scheduled jobs that one call examines."""


class Census:
    """Reads the number and the age of the jobs in each state."""

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._index = LaneIndex(conn, self._keys)

    async def counts(self) -> Counts:
        """Return the counts of one snapshot. ``in_lanes`` is -1 if there are too many lanes for that."""
        k = self._keys
        keys = (k.pending, k.active, k.schedule, k.dead, k.base)
        return Counts(*map(int, await self._conn.run(script("counts"), keys, (SAMPLE_SIZE,))))

    async def ages(self, lane_count: int = SAMPLE_SIZE) -> Ages:
        """Return the ages, examining at most ``lane_count`` lanes from each key that lists lanes."""
        k = self._keys
        reads: list[tuple[str | int, ...]] = [
            ("ZRANGE", k.pending, 0, 0),
            ("ZRANGE", k.dead, 0, 0),
            ("ZRANGE", k.active, 0, SAMPLE_SIZE - 1, "WITHSCORES"),
            ("ZRANGE", k.schedule, 0, SAMPLE_SIZE - 1, "WITHSCORES"),
            ("TIME",),
            ("LRANGE", k.ring, 0, lane_count - 1),
            ("ZRANGE", k.resting, 0, lane_count - 1),
            ("SRANDMEMBER", k.groups, lane_count),
            ("ZRANGE", k.parents, 0, 0),
        ]
        replies = map(checked, await self._conn.pipeline(reads))
        pending, dead, active, scheduled, time_reply, ring, resting, waiting, parents = replies
        now = int(time_reply[0]) * 1_000 + int(time_reply[1]) // 1_000
        lease_deadlines, due_times = parse_scores(active), parse_scores(scheduled)
        ring = [*ring, *resting]
        # The ring lists the lanes that can be served. A lane with jobs is missing from it if the lane is at its
        # concurrency limit or is paused. The jobs of a lane at its limit count towards the age. Those of a paused lane
        # do not, because they wait on purpose.
        if held_back := [*set(waiting).difference(ring)]:
            are_paused = await self._conn.command("SMISMEMBER", k.paused, *held_back)
            ring += [group for group, is_paused in zip(held_back, are_paused, strict=True) if not is_paused]
        heads = await self._index.on_each("ZRANGE", [group.decode() for group in ring], 0, 0)
        return Ages(
            pending=_oldest_age_ms(pending, now),
            in_lanes=_oldest_age_ms([id for ids in heads for id in ids], now),
            active=_oldest_age_ms(list(lease_deadlines), now),
            scheduled=_oldest_age_ms(list(due_times), now),
            dead=_oldest_age_ms(dead, now),
            overdue=_ms_since_earliest(due_times.values(), now),
            lapsed=_ms_since_earliest(lease_deadlines.values(), now),
            parents=_oldest_age_ms(parents, now),
        )


def _oldest_age_ms(ids: list[bytes], now: int) -> int | None:
    mint_times = [parse(id.decode()).unix_ms for id in ids if is_valid(id.decode(errors="replace"))]
    return max(0, now - min(mint_times)) if mint_times else None


def _ms_since_earliest(moments: Iterable[int], now: int) -> int | None:
    """Return the milliseconds since the earliest of ``moments``, or ``None`` if it is not in the past."""
    elapsed_ms = now - min(moments, default=now)
    return elapsed_ms if elapsed_ms > 0 else None
