"""Check this machine's disks and backups. The functions block on the file system, and need no server."""

from __future__ import annotations

import contextlib
import os
from datetime import datetime, timedelta
from pathlib import Path

from codemojex.config.settings import Settings
from codemojex.monitoring.findings import OFF, EarlyWarning, Finding, Level
from codemojex.store.errors import StoreError
from codemojex.store.urls import database_url
from codemojex.upkeep.backups.status import BackupStatus
from emq.monitoring.display import format_age

# A disk rarely shows exactly zero, because a write that does not fit gives its blocks back.
_FULL_BELOW_BYTES = 1_000_000
_LOW_BELOW_SHARE, _MAX_LOW_BYTES = 0.1, 2_000_000_000

_FIX_BY_DISK = {
    "disk": "delete old logs and backups, or enlarge the disk; never delete a -wal file",
    "backup disk": "lower BACKUPS_KEPT, delete other files, or enlarge the disk",
}


def disk_findings(settings: Settings) -> list[Finding]:
    """Report the fullest disk that holds the bot's data, and the disk of BACKUP_DIR if that is another one."""
    data_disks = _measure(_data_folders(settings))
    backup_disks = _measure([settings.backup_folder] if settings.backup_folder else [])
    findings = [_disk_finding("backup disk", *backup_disks[id]) for id in backup_disks.keys() - data_disks]
    if data_disks:
        candidates = [_disk_finding("disk", *disk) for disk in data_disks.values()]
        findings.insert(0, max(candidates, key=lambda each: (each.level is Level.FAILED, each.is_problem)))
    return findings


def _data_folders(settings: Settings) -> list[Path]:
    folders = [settings.home] if settings.redis_url is None else []
    with contextlib.suppress(StoreError):  # the database check reports a malformed URL
        url = database_url(settings.store_url)
        if url.get_backend_name() == "sqlite" and url.database:
            folders.append(Path(url.database).absolute().parent)
    return folders


def _measure(folders: list[Path]) -> dict[int, tuple[Path, os.statvfs_result]]:
    """Return one folder on each disk, with the disk's usage. A missing folder counts as on its parent's disk."""
    disks = {}
    for folder in folders:
        for path in (folder, *folder.parents):
            with contextlib.suppress(OSError):
                disks[path.stat().st_dev] = folder, os.statvfs(path)
                break
    # Some network and virtual file systems report no size.
    return {id: (folder, usage) for id, (folder, usage) in disks.items() if usage.f_blocks}


def _disk_finding(name: str, folder: Path, usage: os.statvfs_result) -> Finding:
    free, total = usage.f_bavail * usage.f_frsize, usage.f_blocks * usage.f_frsize
    detail = f"{_format_size(free)} of {_format_size(total)} free for {folder}"
    if free < _FULL_BELOW_BYTES:
        return Finding(name, Level.FAILED, f"full; {detail}", _FIX_BY_DISK[name])
    if usage.f_files and not usage.f_favail:
        return Finding(name, Level.FAILED, f"full; no inodes are free for {folder}", "delete unneeded files")
    if free < min(total * _LOW_BELOW_SHARE, _MAX_LOW_BYTES):
        return EarlyWarning.of(name, f"nearly full; {detail}", _FIX_BY_DISK[name])
    return Finding(name, Level.OK, detail)


def _format_size(size_bytes: int) -> str:
    return f"{size_bytes / 1e9:,.1f} GB" if size_bytes >= 1e9 else f"{size_bytes / 1e6:.0f} MB"


def backup_finding(status: BackupStatus, now: datetime) -> Finding:
    """Report the age of the last good backup, and any failure since then."""
    if status.read_error:
        return Finding("backups", Level.NOTE, status.read_error, "run this check as the bot's user")
    if status.folder is None and status.failure is None:
        return Finding("backups", Level.OK, OFF)
    if status.folder is None:
        detail = "`codemojex backup` failed"
    elif status.last_good_at is None:
        detail = f"none {'found' if status.failure else 'yet'} in {status.folder}"
    else:
        age = format_age(abs(now - status.last_good_at) // timedelta(seconds=1) * 1_000)
        detail = f"the last good backup is {age} old ({status.last_file or 'on another machine'})"
    fix = "check that a bot is running, and search its log for `backup`"
    if status.failure:
        detail = f"{detail}; the last attempt reported: {status.failure.reason}"
        fix = "remove that cause; " + (
            "the bot then tries again by itself"
            if status.folder
            else "or remove BACKUP_DIR=off for daily backups"
        )
    if status.is_overdue:
        return Finding("backups", Level.FAILED, detail, fix)
    if status.failure:
        return EarlyWarning.of("backups", detail, fix)
    return Finding("backups", Level.OK if status.last_good_at else Level.NOTE, detail)
