"""Lists a queue's lanes in slices, so that no command keeps the server busy, however many lanes there are."""

from __future__ import annotations

import math
from collections.abc import Sequence

from ..connection.resp import Reply, checked
from ..connection.transport import Transport
from ..keys import Keyspace

LANES_SLICE = 500
"""The maximum number of lanes that are read in one round trip."""

NAMES_SLICE = 5_000
"""About how many names of lanes are read with one command."""

MAX_LIMITED_LANES = 1_000
"""While at most this many lanes have a limit, they are also checked for jobs that no other key reveals."""


class LaneIndex:
    """Finds a queue's lanes.

    No single key lists every lane that has jobs. emq keeps such a list in ``groups``, but other clients do not write
    it. Their lanes are in the ring, or paused, or at their limit with jobs in flight. A lane that such a client has
    lost from the ring may be known only by its limit. No result is an atomic snapshot.
    """

    def __init__(self, conn: Transport, keys: Keyspace) -> None:
        self._conn = conn
        self._keys = keys

    async def known(self) -> list[str]:
        """Return every lane that any key lists, starting with the ring."""
        listed, configured = await self._read(all_limited=True)
        return [*listed, *configured]

    async def waiting(self) -> list[str]:
        """Return the lanes that may have jobs, starting with the ring, without a command for each empty lane."""
        listed, configured = await self._read(all_limited=False)
        for start in range(0, len(configured), LANES_SLICE):
            groups = configured[start : start + LANES_SLICE]
            if await self._conn.command("EXISTS", *map(self._keys.lane, groups)):
                listed += groups
        return listed

    async def depths(self) -> dict[str, int]:
        """Return the number of waiting jobs in each lane that has any."""
        groups = await self.waiting()
        depths = zip(groups, await self.on_each("ZCARD", groups), strict=True)
        return {group: depth for group, depth in depths if depth}

    async def ring(self, first_page: Sequence[bytes] | None = None) -> list[str]:
        """Return the ring. While workers turn it, a lane may be missing or repeated."""
        groups: list[bytes] = []
        page = first_page
        while page is None or len(page) == NAMES_SLICE:
            groups += page or ()
            page = await self._conn.command(
                "LRANGE", self._keys.ring, len(groups), len(groups) + NAMES_SLICE - 1
            )
        return [group.decode() for group in (*groups, *page)]

    async def members(self, scan: str, key: str, first_step: Reply = None) -> set[str]:
        """Return the members of a set if ``scan`` is SSCAN, or the fields of a hash if it is HSCAN."""
        cursor, page = first_step or await self._conn.command(scan, key, 0, "COUNT", NAMES_SLICE)
        items = [*page]
        while cursor != b"0":
            cursor, page = await self._conn.command(scan, key, cursor, "COUNT", NAMES_SLICE)
            items += page
        return {item.decode() for item in items[:: 2 if scan == "HSCAN" else 1]}

    async def estimate_jobs(self, key: str, sample_size: int) -> int:
        """Estimate the waiting jobs of the lanes in a set. That is exact for up to ``sample_size`` lanes."""
        replies = await self._conn.pipeline([("SCARD", key), ("SRANDMEMBER", key, sample_size)])
        lane_count, sample = map(checked, replies)
        depths = await self.on_each("ZCARD", [group.decode() for group in sample])
        return math.ceil(int(sum(depths) * lane_count) / max(1, len(sample)))

    async def on_each(self, command: str, groups: Sequence[str], *args: str | int) -> list[Reply]:
        """Run a command on the lane of each group, or on ``pending`` for an empty string. Return the replies."""
        keys = [self._keys.lane(group) if group else self._keys.pending for group in groups]
        replies: list[Reply] = []
        for start in range(0, len(keys), LANES_SLICE):
            commands = [(command, key, *args) for key in keys[start : start + LANES_SLICE]]
            replies += map(checked, await self._conn.pipeline(commands))
        return replies

    async def _read(self, *, all_limited: bool) -> tuple[list[str], list[str]]:
        """Return the lanes that are listed as having jobs, and the others that are paused or have a limit."""
        k = self._keys
        scans = [("SSCAN", k.groups), ("HSCAN", k.gactive), ("SSCAN", k.paused)]
        commands = [("LRANGE", k.ring, 0, NAMES_SLICE - 1), ("HLEN", k.glimit)]
        replies = await self._conn.pipeline(
            [*commands, *((*scan, 0, "COUNT", NAMES_SLICE) for scan in scans)]
        )
        ring, limited_count, *steps = map(checked, replies)
        with_jobs, in_flight, configured = [
            await self.members(*scan, step) for scan, step in zip(scans, steps, strict=True)
        ]
        if limited_count and (all_limited or limited_count <= MAX_LIMITED_LANES):
            configured |= await self.members("HSCAN", k.glimit)
        listed = dict.fromkeys([*await self.ring(ring), *with_jobs, *in_flight])
        return [*listed], [*configured.difference(listed)]
