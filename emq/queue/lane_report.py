"""`LaneReport`: describes a queue's lanes for display."""

from __future__ import annotations

import heapq
from collections.abc import Iterable, Mapping
from dataclasses import replace

from ..connection.resp import checked
from ..connection.transport import Transport
from ..keys import Keyspace
from .lane_index import LANES_SLICE, LaneIndex
from .lane_lookup import names_of_lanes
from .lane_names import resolve
from .views import LaneRow, rate_of


class LaneReport:
    """Reads the backlog, the settings and the name of lanes."""

    def __init__(self, conn: Transport, queue: str) -> None:
        self._conn = conn
        self._keys = Keyspace(queue)
        self._index = LaneIndex(conn, self._keys)

    async def row(self, lane: str) -> LaneRow:
        """Describe one lane, given its name or its group id."""
        group, name = resolve(lane)
        (depth,) = await self._index.on_each("ZCARD", [group])
        (row,) = await self.rows([group], {group: depth}, 1)
        return replace(row, name=name or row.name)

    async def rows(
        self, groups: Iterable[str], depths: Mapping[str, int], limit: int, offset: int = 0
    ) -> list[LaneRow]:
        """Describe the ``limit`` lanes of ``groups`` that have the largest backlogs, skipping ``offset``."""
        k, rows = self._keys, list[LaneRow]()
        largest = heapq.nsmallest(offset + limit, groups, key=lambda group: (-depths.get(group, 0), group))[
            offset:
        ]
        names = await names_of_lanes(self._conn, k.queue, largest)
        for start in range(0, len(largest), LANES_SLICE):
            page = largest[start : start + LANES_SLICE]
            reads = [("HMGET", key, *page) for key in (k.gactive, k.glimit, k.grate, k.gweight, k.gordered)]
            settings = map(checked, await self._conn.pipeline([*reads, ("SMISMEMBER", k.paused, *page)]))
            rows += [
                LaneRow(
                    group,
                    depths.get(group, 0),
                    int(in_flight or 0),
                    at_most and int(at_most),
                    rate_of(rate),
                    int(weight or 1),
                    bool(is_paused),
                    blocker is not None,
                    names.get(group),
                )
                for group, in_flight, at_most, rate, weight, blocker, is_paused in zip(
                    page, *settings, strict=True
                )
            ]
        return rows
