"""A backup disk that stops answering is reported, instead of leaving the last good finding in place for ever."""

import threading
from datetime import UTC, datetime

from codemojex.config.settings import read_settings
from codemojex.monitoring import probe
from codemojex.monitoring.checks import sources
from codemojex.monitoring.checks.checker import Checker
from codemojex.monitoring.checks.table import ALERTS
from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.findings import Level
from codemojex.upkeep.backups.status import BackupStatus


async def test_backups_check_warns_after_five_minutes_without_an_answer_and_recovers(tmp_path, monkeypatch):
    disk_answers = threading.Event()

    def read_status(*_):
        disk_answers.wait(30)
        return BackupStatus(tmp_path, datetime.now(UTC))

    async def backups():
        return next(each for each in await checker.run(sources.Needs.FILES) if each.what == "backups")

    monkeypatch.setattr(sources.backups, "read_status", read_status)
    monkeypatch.setattr(probe, "CACHE_TTL_S", 0.0)
    checker = Checker(ALERTS, Target(read_settings(_env_file=None, codemojex_home=tmp_path)), timeout_s=1.0)
    disk_answers.set()
    assert (await backups()).level is Level.OK

    disk_answers.clear()
    try:
        assert (await backups()).level is Level.OK  # a disk that is merely slow sends no alert
        checker.probes[sources.BACKUPS].started_at -= 300
        finding = await backups()
        assert finding.is_problem
        assert "no response" in finding.seen
        assert "BACKUP_DIR" in finding.cure
    finally:
        disk_answers.set()

    checker.probes[sources.BACKUPS].started_at += 330
    assert (await backups()).level is Level.OK
    await checker.aclose()
