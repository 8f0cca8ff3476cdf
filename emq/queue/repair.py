"""Finds and repairs orphaned jobs: stored jobs that are in no state's set, so no worker would ever claim them."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from dataclasses import dataclass

from ..connection.transport import Transport
from ..errors import WrongState
from ..keys import Keyspace
from ..scripts import script
from .batches import Progress
from .recount import recount
from .views import State

SCAN_COUNT = 200
"""The number of keys examined per script call, so that other clients wait a few milliseconds at most."""

log: logging.Logger = logging.getLogger("emq.repair")


@dataclass(frozen=True, slots=True)
class Orphan:
    """A job that is stored but is not in any state's set.

    Attributes:
        old_state: the state recorded in the job's stored fields.
        new_state: its state after the repair, pending or dead.
        group: its lane, if it has one.
    """

    id: str
    old_state: str
    new_state: State
    group: str | None


async def repair_orphans(
    conn: Transport, keys: Keyspace, apply: bool, progress: Progress | None
) -> list[Orphan]:
    """Return a queue's orphaned jobs, sorted by id. If ``apply`` is true, also put them back in the queue."""
    # The orphans are keyed by id, because SCAN may return a key twice.
    orphans: dict[str, Orphan] = {}
    args = (SCAN_COUNT, "apply" if apply else "")
    async for _, rows in conn.scan_with(script("repair"), (keys.pending, keys.base), args):
        for row in rows:
            id, old_state, new_state, group = (field.decode(errors="replace") for field in row)
            orphans[id] = Orphan(id, old_state, State(new_state), group or None)
        if progress is not None:
            progress(len(orphans))
    return [orphans[id] for id in sorted(orphans)]


async def repair_lanes(conn: Transport, keys: Keyspace, apply: bool) -> int:
    """Return the number of lane problems, and correct them if ``apply`` is true.

    Call this function before :func:`repair_orphans`. An orphan that was active may still be counted as in flight in its
    lane. Until that count is corrected, the lane's limit can keep the requeued orphan from being claimed.
    """
    try:
        return await recount(conn, keys, apply=apply)
    except WrongState:
        log.warning(
            "too many active jobs to check the lanes of %s; run the recount command later",
            keys.queue,
            extra={"event_key": "emq.repair.lanes_skipped"},
        )
        return 0


async def restore_lanes(conn: Transport, keys: Keyspace, groups: Sequence[str]) -> int:
    """Return to the ring those of ``groups`` that are missing from it, and return their number.

    Unlike :func:`repair_lanes`, this makes one script call and scans no keys. In a long ring, the script checks only
    the first few groups, so pass the most urgent ones first.

    Source: lua/recount.lua
    """
    if not groups:
        return 0
    restored_count, _ = await conn.run(script("recount"), (keys.active, keys.ring, keys.base), ("", *groups))
    return int(restored_count)
