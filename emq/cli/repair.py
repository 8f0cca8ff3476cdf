"""`emq repair`: find and restore orphaned jobs."""

from __future__ import annotations

from dataclasses import asdict
from typing import Annotated

import typer

from ..errors import EmqError
from ..keys import Keyspace
from ..monitoring.display import format_count
from ..queue.connector import Connector
from ..queue.repair import Orphan, repair_lanes, repair_orphans
from .shell import DEFAULT_URL, Json, Queue, Url, echo, on, print_json, print_result, program, show_progress


def repair(
    queue: Queue,
    url: Url = DEFAULT_URL,
    apply: Annotated[
        bool, typer.Option("--apply", help="Make the repairs. The default is a dry run.")
    ] = False,
    as_json: Json = False,
) -> None:
    """Find and repair orphaned jobs and stuck lanes.

    It is safe to run on a live queue. A dead job stays dead.
    A scheduled job becomes due at once, because its due time was lost.
    A parent whose count of children was lost becomes a dead letter; requeue it once they have finished.

    Other losses are neither reported nor restored. If a job's data is lost, enqueue it again.
    If a child's data is lost, remove its parent and enqueue the flow with new ids.
    If a child's result is lost, enqueue the flow with the same ids.
    Cancel lost repeats and register them again, and set lost pauses, limits, weights and rates again.
    """
    outcome = "repaired" if apply else "found"

    async def scan(conn: Connector) -> tuple[list[Orphan], int]:
        keys = Keyspace(queue)
        lane_problems = await repair_lanes(conn, keys, apply)
        with show_progress(f"orphaned jobs {outcome}", quiet=as_json) as progress:
            orphans = await repair_orphans(conn, keys, apply, progress)
        if not orphans and not lane_problems and queue not in [name async for name in conn.queues()]:
            raise EmqError(f"no such queue: {queue}. `{program()} queues` lists the queues at {conn.address}")
        return orphans, lane_problems

    orphans, lane_problems = on(url, scan, queue)
    action = "restored" if apply else "would be restored"
    for orphan in orphans:
        line = f"{orphan.id}  orphaned (was {orphan.old_state or 'unknown'}), {action} as {orphan.new_state}"
        print_result(as_json, line, asdict(orphan), outcome)
    if not as_json:
        problems = (
            f"{format_count(len(orphans), 'orphaned job')} and {format_count(lane_problems, 'lane problem')}"
        )
        advice = (
            " Nothing was changed; add --apply to repair." if (orphans or lane_problems) and not apply else ""
        )
        echo(f"{outcome.capitalize()} {problems} in {queue}.{advice}")
    elif lane_problems:
        print_json({"queue": queue, "lane": None, "outcome": outcome, "lane_problems": lane_problems})
