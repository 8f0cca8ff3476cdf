"""`emq repair`: find orphaned jobs and put them back."""

from __future__ import annotations

from dataclasses import asdict
from typing import Annotated

import typer

from ..connection.connector import Connector
from ..queue.repair import Orphan
from .shell import HERE, Json, Queue, Url, counting, echo, on, tell


def repair(
    queue: Queue,
    url: Url = HERE,
    apply: Annotated[
        bool, typer.Option("--apply", help="Repair the jobs. The default is a dry run.")
    ] = False,
    as_json: Json = False,
) -> None:
    """Find and repair orphaned jobs, which exist but would never run. Safe on a live queue."""
    outcome = "repaired" if apply else "found"

    async def scan(conn: Connector) -> list[Orphan]:
        with counting(f"orphaned jobs {outcome}", quiet=as_json) as progress:
            return await conn.queue(queue).admin.repair(apply=apply, progress=progress)

    orphans = on(url, scan)
    for orphan in orphans:
        tell(as_json, f"{orphan.id}  {orphan.old_state} -> {orphan.new_state}", asdict(orphan), outcome)
    if not as_json:
        jobs = "job" if len(orphans) == 1 else "jobs"
        advice = " Nothing was changed; add --apply to repair." if orphans and not apply else ""
        echo(f"{outcome.capitalize()} {len(orphans):,} orphaned {jobs} in {queue}.{advice}")
