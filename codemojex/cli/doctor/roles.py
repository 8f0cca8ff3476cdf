"""The `codemojex doctor` findings about running processes."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from sqlalchemy import Connection

import emq
from codemojex.cli.doctor.findings import Finding, Level
from codemojex.monitoring.roles import RoleStatus
from codemojex.play.outbox import unreadable
from codemojex.store import heartbeats
from codemojex.store.heartbeats import Heartbeat, release_number
from emq.monitoring.display import format_count


def process_notes(tx: Connection) -> list[Finding]:
    """Return the notes about mixed versions, and about the messages that one of them cannot render."""
    return [
        *_version_findings(heartbeats.read_live(tx)),
        *_skipped_notice_findings(unreadable.count_pending(tx)),
    ]


def _version_findings(processes: Sequence[Heartbeat]) -> Iterator[Finding]:
    """Yield a note if any running process has a different version than this command."""
    roles_by_version: dict[str, Counter[str]] = defaultdict(Counter)
    for process in processes:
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


def role_as_json(status: RoleStatus) -> dict[str, Any]:
    """Return a role's entry in the `roles` object of `--json`."""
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
