"""Fixtures of the daily backup tests."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from codemojex.config.settings import Settings
from codemojex.upkeep.backups import scheduler, snapshot
from codemojex.upkeep.backups.folder import BackupFolder
from codemojex.upkeep.backups.status import BackupStatus, read_status
from codemojex.upkeep.child import WorkFailed
from tests.system.conftest import deployment  # a fixture


class Time:
    """A wall clock that can jump, and an uptime that cannot."""

    def __init__(self) -> None:
        self.now = datetime(2026, 12, 21, 3, 30, tzinfo=UTC)
        self.uptime_s = 0.0

    def __call__(self) -> datetime:
        return self.now

    def advance(self, **duration: float) -> None:
        self.now += timedelta(**duration)
        self.uptime_s += timedelta(**duration).total_seconds()


class Bot:
    """One process's scheduler, with its settings."""

    def __init__(self, settings: Settings, time: Time, lease) -> None:
        url, self.folder = settings.store_url, settings.backup_folder
        database_file = Path(url.removeprefix("sqlite:///")) if url.startswith("sqlite") else None
        folder = BackupFolder(self.folder, settings.bot_id)
        self.scheduler = scheduler.BackupScheduler(
            settings, folder, database_file, time, self._read_written_at, lease
        )
        self.check = self.scheduler.check
        self._settings, self._time = settings, time
        self.written_at: datetime | None = None  # set it to imitate a database that cannot be written to

    async def _read_written_at(self) -> datetime:
        return self.written_at or self._time()

    @property
    def status(self) -> BackupStatus:
        return read_status(self._settings, self._time())

    @property
    def files(self) -> list[Path]:
        return sorted(self.folder.glob(f"codemojex-{self._settings.bot_id}-*.backup"))


@pytest.fixture
def time(monkeypatch):
    time = Time()
    monkeypatch.setattr(scheduler, "uptime_s", lambda: time.uptime_s)
    return time


@pytest.fixture
def start(tmp_path, time):
    """Return a function that builds a `Bot`, as a restart would."""

    def start(*, lease=None, **overrides) -> Bot:
        defaults = {
            "telegram_token": "7:token",
            "codemojex_home": tmp_path,
            "backup_dir": tmp_path / "backups",
            "backups_kept": 3,
        }
        return Bot(Settings(None, **defaults | overrides), time, lease)

    return start


class Snapshots:
    """Replaces the child process. It counts the attempts, and fails them while ``error`` is set."""

    def __init__(self) -> None:
        self.count = 0
        self.error: str | None = None

    async def write(self, url: str, file: Path, *_) -> None:
        self.count += 1
        file.write_text(f"backup {self.count}")
        if self.error:
            raise WorkFailed(self.error)


@pytest.fixture
def snapshots(monkeypatch):
    snapshots = Snapshots()
    monkeypatch.setattr(snapshot, "write_snapshot", snapshots.write)
    return snapshots
