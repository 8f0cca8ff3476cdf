"""Take a backup every day."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import os
from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from pathlib import Path
from typing import TypeVar

import structlog

from codemojex.concurrency.part import Part
from codemojex.config.settings import Settings
from codemojex.store.clock import uptime_s
from codemojex.store.errors import StoreError
from codemojex.telemetry.redaction import collect_secrets, redact_secrets
from codemojex.upkeep import child
from codemojex.upkeep.backups import snapshot
from codemojex.upkeep.backups.catalog import INTERVAL, Catalog, Failure, source_name
from codemojex.upkeep.backups.folder import BackupFolder
from codemojex.upkeep.backups.lease import BackupLease
from codemojex.upkeep.backups.status import safety_copy_folders, set_fallback_failure
from codemojex.upkeep.child import WorkFailed

log = structlog.get_logger(__name__)

T = TypeVar("T")

STARTUP_DELAY_S = 30.0  # a bot that has just started first answers the updates that were waiting

_CHECK_INTERVAL = timedelta(minutes=5)
_MAX_RETRY_DELAY = timedelta(hours=1)
# The machine that took the last backup gets this head start, so that the backups stay together in one folder.
_TAKEOVER_DELAY = timedelta(hours=1)
# However the clock jumps, a process lets this much real time pass between backups.
_MIN_SPACING_S = INTERVAL.total_seconds() / 2


class BackupScheduler(Part):
    """Takes a backup when the last one is a day old, then deletes those beyond BACKUPS_KEPT.

    After a move to another database, it takes a backup at once. That backup is the evidence on which the abandoned
    database is refused.

    Args:
        database_file: the SQLite file, or None for PostgreSQL.
        read_written_at: returns the time that the database has last recorded.
        lease: coordinates several machines. Processes that share a folder need only its lock.
        on_damage: called if a copy is damaged, to find out whether the database or the backup's disk is at fault.
        on_check: called at each check, once the folder exists.
    """

    def __init__(
        self,
        settings: Settings,
        folder: BackupFolder,
        database_file: Path | None,
        clock: Callable[[], datetime],
        read_written_at: Callable[[], Awaitable[datetime | None]],
        lease: BackupLease | None = None,
        on_damage: Callable[[], Awaitable[object]] | None = None,
        on_check: Callable[[], None] = lambda: None,
    ) -> None:
        super().__init__()
        self._settings = settings
        self._folder = folder
        self._database_file = database_file
        self._clock = clock
        self._read_written_at = read_written_at
        self._source = source_name(settings.store_url)
        self._lease = lease
        self._on_damage = on_damage
        self._on_check = on_check
        self._succeeded_at_s = -_MIN_SPACING_S

    async def run(self) -> None:
        """Take backups until `stop`, which abandons a running one."""
        async with asyncio.TaskGroup() as tasks:
            checking = tasks.create_task(self._check_regularly())
            await self._stop.wait()
            checking.cancel()

    async def _check_regularly(self) -> None:
        await self.check(only_prepare=True)  # so that an unusable folder is reported at once
        wait_s = STARTUP_DELAY_S
        while not self._stop.is_set():
            await self._sleep(wait_s)
            wait_s = (await self.check()).total_seconds()

    async def check(self, *, only_prepare: bool = False) -> timedelta:
        """Take a backup if one is due, and return how long to wait before the next check."""
        delay = _CHECK_INTERVAL
        try:
            lock = await asyncio.to_thread(self._folder.lock)
            self._on_check()
            if lock is None:
                return delay
            with lock:
                catalog = await asyncio.to_thread(self._folder.load, self._clock())
                is_early = catalog.needs_early_backup(self._source, self._clock())
                if only_prepare:
                    await asyncio.to_thread(self._folder.save, catalog)
                elif remaining := self._time_until_due(catalog, is_early):
                    delay = min(delay, remaining)
                else:
                    await self._take_turn(catalog, lock.fileno(), is_early)
            failure = None
        except OSError as error:
            failure = self._report(error)
        await asyncio.to_thread(set_fallback_failure, self._settings, failure)
        return delay

    def _time_until_due(self, catalog: Catalog, is_early: bool) -> timedelta:
        # The differences are absolute, so that a time recorded by a clock that was far ahead delays nothing.
        now, delays = self._clock(), [timedelta(0)]
        if not is_early and (latest := catalog.latest(now)):
            delays.append(INTERVAL - abs(now - latest.at))
            delays.append(timedelta(seconds=self._succeeded_at_s + _MIN_SPACING_S - uptime_s()))
        if not is_early and catalog.elsewhere_at:
            delays.append(INTERVAL + _TAKEOVER_DELAY - abs(now - catalog.elsewhere_at))
        if catalog.attempted_at:
            retry_delay = min(_CHECK_INTERVAL * 2 ** min(catalog.attempts - 1, 10), _MAX_RETRY_DELAY)
            delays.append(retry_delay - abs(now - catalog.attempted_at))
        return max(delays)

    async def _take_turn(self, catalog: Catalog, lock_descriptor: int, is_early: bool) -> None:
        """Take the backup unless another machine does, and record the outcome."""
        # An early backup ignores the lease, which may stand for a backup of the abandoned database.
        if is_early or self._lease is None or await self._lease.acquire():
            try:
                await self._back_up(catalog, lock_descriptor)
                if is_early:
                    catalog.note_early_backup(self._source, self._clock())
            except (WorkFailed, OSError) as error:
                catalog.failure = self._report(error)
                if self._on_damage and "is damaged" in str(error):
                    await self._on_damage()
        elif published_at := await self._lease.published_at():
            catalog.elsewhere_at = published_at
            catalog.forget_attempts()
        kept, folders = self._settings.backups_kept, safety_copy_folders(self._settings)
        await asyncio.to_thread(self._folder.rotate, catalog, kept)
        await asyncio.to_thread(self._folder.rotate_safety_copies, folders, catalog, kept, self._clock())

    async def _back_up(self, catalog: Catalog, lock_descriptor: int) -> None:
        folder, at, started_at_s = self._folder, self._clock(), uptime_s()
        earlier_attempts = catalog.attempts, catalog.attempted_at
        watched_folders = [folder.path]
        if self._database_file:  # its write-ahead log grows for as long as the backup reads
            watched_folders.append(self._database_file.resolve().parent)
        try:
            async with self._lease.held() if self._lease else contextlib.nullcontext():
                await _finish_in_thread(self._begin_attempt, catalog, at)
                url, written_at = self._settings.store_url, None
                with contextlib.suppress(StoreError):  # the child reports what is wrong with the database
                    written_at = await self._read_written_at()
                await snapshot.write_snapshot(url, folder.partial_file, watched_folders, lock_descriptor)
                entry = await _finish_in_thread(folder.add, catalog, at, url, written_at)
        except asyncio.CancelledError:
            if self._stop.is_set():  # a clean shutdown is not a failure, so it must not delay the next backup
                catalog.attempts, catalog.attempted_at = earlier_attempts
                with contextlib.suppress(OSError):
                    await _finish_in_thread(folder.save, catalog)
            raise
        finally:
            await asyncio.to_thread(folder.remove_partial)
        catalog.forget_attempts()
        catalog.elsewhere_at, self._succeeded_at_s = None, started_at_s
        if self._lease:
            await self._lease.publish(at, at + INTERVAL - _TAKEOVER_DELAY - self._clock())
        log.info(
            "daily backup written",
            event_key="backup.written",
            file=str(folder.path / entry.name),
            size_bytes=entry.size_bytes,
            seconds=round(uptime_s() - started_at_s, 1),
        )

    def _begin_attempt(self, catalog: Catalog, at: datetime) -> None:
        # Store the attempt first, so that a bot that keeps crashing does not start a backup each time. Rotating now
        # frees space if BACKUPS_KEPT was lowered.
        catalog.attempts, catalog.attempted_at = catalog.attempts + 1, at
        self._folder.rotate(catalog, self._settings.backups_kept)
        child.require_space(self._folder.path, self._expected_size(catalog))
        self._folder.prepare_partial()

    def _expected_size(self, catalog: Catalog) -> int:
        """Estimate the backup's size. PostgreSQL's own size is no guide, because an archive is far smaller."""
        if self._database_file:
            with contextlib.suppress(OSError):  # the child reports what is wrong with the database
                return self._database_file.stat().st_size
        return catalog.backups[-1].size_bytes if catalog.backups else 0

    def _report(self, error: WorkFailed | OSError) -> Failure:
        reason = str(error)
        if isinstance(error, OSError):
            reason = _explain(self._folder.path, error)
        reason = redact_secrets(reason, collect_secrets(self._settings))[:1_000]
        log.error("daily backup failed; retrying later", event_key="backup.failed", error=reason)
        return Failure(at=self._clock(), reason=reason)


async def _finish_in_thread(function: Callable[..., T], *args: object) -> T:
    """Like `asyncio.to_thread`, but a cancellation waits for the call, so that catalog writes never overlap."""
    call = asyncio.create_task(asyncio.to_thread(function, *args))
    try:
        return await asyncio.shield(call)
    finally:
        await asyncio.wait([call])


def _explain(folder: Path, error: OSError) -> str:
    # A service's sandbox is read-only, except for the folders that existed and were configured when it was deployed.
    apply = "run `codemojex deploy` if the bot is a service"
    if error.errno in (errno.EROFS, errno.EACCES, errno.ENOENT) and not os.path.exists(folder):
        return (
            f"{folder} is missing and cannot be created. Mount its disk or correct BACKUP_DIR, then {apply}."
        )
    advice = "BACKUP_DIR must be a folder with free space that the bot's user can write to."
    if error.errno == errno.EROFS:
        advice = f"If you have changed BACKUP_DIR or mounted its disk, {apply}. Otherwise check that disk."
    return f"Cannot write a backup to {folder}: {error.strerror}. {advice}"
