"""Heartbeats and backups of a chosen age."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

from codemojex.config.settings import Settings
from codemojex.store.heartbeats import Heartbeat
from codemojex.upkeep.backups.catalog import Catalog, Entry, catalog_file


def heartbeat(
    role: str, state: str = "running", seen_s: float = 0, started_s: float = 3_600, pid: int = 1
) -> Heartbeat:
    """Return the heartbeat of a process that started ``started_s`` and was last seen ``seen_s`` seconds ago."""
    started_at, seen_at = (datetime.now(UTC) - timedelta(seconds=ago) for ago in (started_s, seen_s))
    return Heartbeat(str(pid), role, "host", pid, "0.2.0", state, "", started_at, seen_at)


def write_backup(settings: Settings, at: datetime) -> None:
    """Make BACKUP_DIR hold one backup, taken at ``at``."""
    folder, entry = (
        settings.backup_folder,
        Entry(name=f"codemojex-{settings.bot_id}-x.backup", at=at, size_bytes=1),
    )
    folder.mkdir(exist_ok=True)
    (folder / entry.name).write_text("x")
    Catalog(created_at=at, backups=[entry]).write(catalog_file(folder, settings.bot_id))
