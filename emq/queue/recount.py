"""Rebuilds a queue's bookkeeping of lanes and flows from its stored jobs."""

from __future__ import annotations

from ..connection.transport import Transport
from ..keys import Keyspace
from ..scripts import script
from .flow_sweep import sweep
from .lane_index import LaneIndex

# Each step of `recount` scans this many keys.
_SCAN_COUNT = 1_000


async def recount(conn: Transport, k: Keyspace, *, apply: bool) -> int:
    """Return the number of problems, and correct them if ``apply`` is true; see `emq.Lanes.recount`."""
    keys, mode = (k.active, k.ring, k.base), "" if apply else "dry"
    problems, _ = await conn.run(script("recount"), keys, (mode,))
    # This copy of the ring only rules lanes out. The script searches the ring itself before it adds one.
    listed = set(await LaneIndex(conn, k).ring())
    steps = conn.scan_with(script("lane_scan"), (k.groups, k.base), (_SCAN_COUNT, mode))
    async for _, *found in steps:
        unlisted = [group for group in map(bytes.decode, found) if group not in listed]
        listed.update(unlisted)  # a scan may return a key twice
        while unlisted:
            lost_count, checked_count = await conn.run(script("recount"), keys, (mode, *unlisted))
            problems, unlisted = problems + lost_count, unlisted[checked_count:]
    return int(problems) + await sweep(conn, k, apply=apply)
