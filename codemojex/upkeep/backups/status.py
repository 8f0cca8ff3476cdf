"""Report the last good backup and the last failure. This reads only files, so it works during any outage."""

from __future__ import annotations

import contextlib
from dataclasses import dataclass
from datetime import datetime, timedelta
from pathlib import Path

from codemojex.config.settings import Settings
from codemojex.store.urls import database_url
from codemojex.upkeep.backups.catalog import INTERVAL, Failure, read_catalog

# Long enough for a large backup, several retries, or another machine to take over.
_OVERDUE_AFTER = timedelta(hours=6)
# A nightly cron job that keeps failing renews its record. One that was removed stops being reported.
_FAILURE_EXPIRES_AFTER = timedelta(days=2)


@dataclass(frozen=True, slots=True)
class BackupStatus:
    """The state of the backups, as seen from this machine.

    Attributes:
        folder: None if daily backups are off.
        last_good_at: the last verified backup on any machine; None before the first.
        last_file: that backup; None if another machine has it.
        is_overdue: a backup has been due for six hours.
        failure: the last failure since the last good backup. With daily backups off, it is that of an unattended
            `codemojex backup` that could not write its file.
        read_error: why this process cannot read the folder, which leaves the other values unknown.
    """

    folder: Path | None
    last_good_at: datetime | None = None
    last_file: Path | None = None
    is_overdue: bool = False
    failure: Failure | None = None
    read_error: str | None = None


def read_status(settings: Settings, now: datetime) -> BackupStatus:
    """Return the state of the backups. This never raises, but it blocks on the file system."""
    folder, failure = settings.backup_folder, _read_fallback_failure(settings, now)
    try:
        catalog = None if folder is None else read_catalog(folder, settings.bot_id)
    except OSError as error:
        return BackupStatus(folder, failure=failure, read_error=f"Cannot read {folder}: {error.strerror}.")
    if folder is None or catalog is None:
        return BackupStatus(folder, failure=failure)
    latest, last_good_at = catalog.latest(now), catalog.last_good_at(now)
    delay = now - catalog.created_at if last_good_at is None else abs(now - last_good_at) - INTERVAL
    return BackupStatus(
        folder,
        last_good_at,
        last_file=folder / latest.name if latest and latest.at == last_good_at else None,
        is_overdue=delay > _OVERDUE_AFTER,
        failure=failure or catalog.failure,
    )


def backup_folders(settings: Settings, *, is_bot_known: bool = True) -> list[Path]:
    """Return the folders that may hold backups of the configured database.

    A command that reads the wrong settings file, or none, still finds the default database, so the default folder
    counts too. If the bot is unknown, BACKUP_DIR does not count, because its backups may be another bot's.
    """
    configured = settings.backup_folder if is_bot_known else None
    default = settings.default_backup_folder if settings.database_url is None else None
    return list(dict.fromkeys(filter(None, (configured, default))))


def safety_copy_folders(settings: Settings) -> set[Path]:
    """Return the folders in which the commands put their safety copies; see `store.safety_copies`."""
    url = database_url(settings.store_url)
    beside_database = (
        Path(url.database or "").absolute().parent if url.get_backend_name() == "sqlite" else None
    )
    return set(filter(None, (*backup_folders(settings), settings.home.absolute(), beside_database)))


def set_fallback_failure(settings: Settings, failure: Failure | None) -> None:
    """Record or clear a failure in CODEMOJEX_HOME, if possible. Use this when the backup's folder is not writable."""
    with contextlib.suppress(OSError):
        if failure is None:
            _fallback_file(settings).unlink(missing_ok=True)
        else:
            failure.write(_fallback_file(settings))


def _read_fallback_failure(settings: Settings, now: datetime) -> Failure | None:
    with contextlib.suppress(OSError):
        failure = Failure.read(_fallback_file(settings))
        if failure and abs(now - failure.at) < _FAILURE_EXPIRES_AFTER:
            return failure
    return None


def _fallback_file(settings: Settings) -> Path:
    # A second bot's processes move their home to bots/BOT_ID, but `codemojex backup` does not.
    is_subfolder = settings.home.parts[-2:] == ("bots", str(settings.bot_id))
    home = settings.home.parents[1] if is_subfolder else settings.home
    return home / f"backup-failure-{settings.bot_id or 0}.json"
