"""The `codemojex doctor` findings about running processes."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

import emq
from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.settings import Settings
from codemojex.monitoring.checks.progress import check_oldest_guesses, role_finding
from codemojex.monitoring.roles import RoleStatus, read_roles
from codemojex.play.outbox import unreadable
from codemojex.process.connections import open_database
from codemojex.store.errors import StoreError
from codemojex.store.heartbeats import Role, release_number
from emq.monitoring.display import format_count


async def check_roles(settings: Settings) -> tuple[list[Finding], dict[str, Any]]:
    """Return the findings about each role and about mixed versions, and the `roles` object of `--json`."""
    try:
        async with open_database(settings) as store:
            statuses = await store.read(read_roles)
            skipped_count = await store.read(unreadable.count_pending)
            backlog = await store.read(lambda tx: check_oldest_guesses(tx, statuses[0].now))
    except StoreError as error:
        return [Finding("database", Level.FAILED, str(error))], {}
    findings = [
        *map(role_finding, statuses),
        # Only a note, because pausing a player or a queue causes a backlog on purpose.
        *(replace(finding, level=Level.NOTE) for finding in backlog if finding.is_problem),
        *_version_findings(statuses),
        *_skipped_notice_findings(skipped_count),
    ]
    return findings, {status.role: _as_json(status) for status in statuses}


async def is_bot_running(settings: Settings) -> bool:
    """Return whether a bot is sending heartbeats. Without the database, assume that none is."""
    try:
        async with open_database(settings) as store:
            return any(status.role is Role.BOT and status.live for status in await store.read(read_roles))
    except StoreError:
        return False


def _version_findings(statuses: Sequence[RoleStatus]) -> Iterator[Finding]:
    """Yield a note if any running process has a different version than this command."""
    roles_by_version: dict[str, Counter[str]] = defaultdict(Counter)
    for process in (process for status in statuses for process in status.live):
        roles_by_version[process.version][process.role] += 1
    if roles_by_version.keys() <= {emq.__version__}:
        return
    parts = [
        f"{version} ({', '.join(format_count(count, role) for role, count in roles_by_version[version].items())})"
        for version in sorted(roles_by_version, key=release_number)
    ]
    detail = f"running {' and '.join(parts)}; this command is {emq.__version__}"
    if len(parts) == 1:
        yield Finding("versions", Level.NOTE, detail)
    else:
        fix = "to finish the upgrade or rollback, restart the remaining processes in any order"
        yield Finding("versions", Level.NOTE, f"mixed; {detail}", fix)


def _skipped_notice_findings(count: int) -> Iterator[Finding]:
    if count:
        detail = f"{format_count(count, 'pending message')} that a notifier could not render; other messages are sent"
        fix = (
            "after a rollback, run the newer version to send them; otherwise report the `notice.render_failed` log "
            "lines as a bug, and discard them with `codemojex notices list` and `codemojex notices drop CHAT`"
        )
        yield Finding("messages", Level.NOTE, detail, fix)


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
