"""The `codemojex doctor` findings about running processes."""

from __future__ import annotations

from typing import Any

from codemojex.cli.findings import Finding, Level
from codemojex.ops.roles import RoleState, RoleStatus, read_roles
from codemojex.process.connections import open_database
from codemojex.settings import Settings
from codemojex.store.errors import StoreError


async def check_roles(settings: Settings) -> tuple[list[Finding], dict[str, Any]]:
    """Return a finding for each role, and the `roles` object of `--json`."""
    try:
        async with open_database(settings) as store:
            statuses = await store.read(read_roles)
    except StoreError as error:
        return [Finding("database", Level.FAILED, str(error))], {}
    return [_finding(status) for status in statuses], {status.role: _as_json(status) for status in statuses}


def _finding(status: RoleStatus) -> Finding:
    if status.failed:
        return Finding(status.role, Level.FAILED, status.summary, status.fix)
    return Finding(status.role, Level.OK if status.state is RoleState.RUNNING else Level.NOTE, status.summary)


def _as_json(status: RoleStatus) -> dict[str, Any]:
    processes = [
        {
            "host": process.host,
            "pid": process.pid,
            "version": process.version,
            "state": status.state_of(process),
            "reason": process.reason,
            "started_at": process.started_at.isoformat(timespec="seconds"),
            "last_seen_at": process.seen_at.isoformat(timespec="seconds"),
            "last_seen_s": round(status.age_s(process), 1),
        }
        for process in status.processes
    ]
    return {"state": status.state, "processes": processes}
