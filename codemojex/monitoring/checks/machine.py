"""Run the checks of this machine's files and public addresses repeatedly, and keep their latest results."""

from __future__ import annotations

import asyncio
import math
import time
from datetime import UTC, datetime

from codemojex.config.settings import Settings
from codemojex.monitoring.checks.files import backup_finding, disk_findings
from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.probe import Probe, explain_error
from codemojex.store.engine import Store
from codemojex.upkeep.backups.status import read_status

_INTERVAL_S = 60.0
_TIMEOUT_S = 12.0


class MachineChecks:
    """The checks of the disks, the backups and, optionally, the public addresses.

    Args:
        public: also check the public addresses.
        is_bot: see `PublicChecks`.
        timeout_s: how long `refresh` waits. A slower check continues, and a later call returns its result.

    Attributes:
        last_backup_at: when the last good backup was taken; None if unknown.
    """

    def __init__(
        self,
        settings: Settings,
        store: Store,
        *,
        public: bool,
        is_bot: bool = False,
        timeout_s: float = _TIMEOUT_S,
    ) -> None:
        self.last_backup_at: datetime | None = None
        self._settings = settings
        self._public = None
        if public:
            from codemojex.monitoring.checks.public import (
                PublicChecks,  # workers need not load the HTTP client
            )

            self._public = PublicChecks(settings, store, is_bot=is_bot)
        self._bot_is_running = True
        self._disk_findings: list[Finding] = []
        self._backup_findings: list[Finding] = []
        self._public_findings: list[Finding] = []
        self._public_checked_at = -math.inf
        # Separate probes, so that a hung network mount or proxy does not stop the other checks.
        checks = self._check_disks, self._check_backups, self._check_public
        self._probes = [Probe(check, explain_error, timeout_s) for check in checks]

    @property
    def findings(self) -> list[Finding]:
        """The latest results."""
        return [*self._disk_findings, *self._backup_findings, *self._public_findings]

    @property
    def certificate_expires_at(self) -> datetime | None:
        """When the first of the public addresses' certificates expires; None if unknown."""
        certificate = self._public.certificate if self._public else None
        return certificate.expires_at if certificate else None

    async def refresh(self, *, bot_is_running: bool = True) -> list[Finding]:
        """Run the checks that are due, and return `findings`."""
        self._bot_is_running = bot_is_running
        await asyncio.gather(*(probe.refresh() for probe in self._probes))
        return self.findings

    async def close(self) -> None:
        """Cancel the running checks."""
        await asyncio.gather(*(probe.close() for probe in self._probes))

    async def _check_disks(self) -> None:
        self._disk_findings = await asyncio.to_thread(disk_findings, self._settings)

    async def _check_backups(self) -> None:
        now = datetime.now(UTC)
        status = await asyncio.to_thread(read_status, self._settings, now)
        self.last_backup_at, self._backup_findings = status.last_good_at, [backup_finding(status, now)]

    async def _check_public(self) -> None:
        """Send the requests once a minute, or on every call while one fails, so that an alert rests on several."""
        has_failed = any(finding.level is Level.FAILED for finding in self._public_findings)
        if self._public and (has_failed or time.monotonic() - self._public_checked_at >= _INTERVAL_S):
            self._public_findings = await self._public.run(bot_is_running=self._bot_is_running)
            self._public_checked_at = time.monotonic()
