"""Heartbeats of a chosen age."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

from codemojex.store.heartbeats import Heartbeat


def heartbeat(
    role: str, state: str = "running", seen_s: float = 0, started_s: float = 3_600, pid: int = 1
) -> Heartbeat:
    """Return the heartbeat of a process that started ``started_s`` and was last seen ``seen_s`` seconds ago."""
    started_at, seen_at = (datetime.now(UTC) - timedelta(seconds=ago) for ago in (started_s, seen_s))
    return Heartbeat(str(pid), role, "host", pid, "0.2.0", state, "", started_at, seen_at)
