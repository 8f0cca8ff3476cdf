"""Run the checks inside a process, for its metrics, its log and the operator's alerts."""

from __future__ import annotations

import asyncio

import structlog

from codemojex.concurrency.part import Part
from codemojex.monitoring.alerts.alerter import Alerter
from codemojex.monitoring.alerts.copies import Copy, DatabaseCopy, QueueCopy
from codemojex.monitoring.checks import sources
from codemojex.monitoring.checks.bot_findings import BotFindings
from codemojex.monitoring.checks.checker import Checker
from codemojex.monitoring.checks.table import ALERTS, METRICS, checks_of
from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.parts import Parts

log = structlog.get_logger(__name__)

INTERVAL_S = 15.0
"""The time between rounds while a check finds a problem."""
HEALTHY_INTERVAL_S = 30.0
FIRST_DELAY_S = 5.0  # the listeners start meanwhile
_TIMEOUT_S = 8.0
_SHUTDOWN_TIMEOUT_S = 1.0


class Monitor(Part):
    """Runs the checks periodically, and passes their findings to the alerter.

    Args:
        alerter: None if alerts are off. The servers and roles are then left to `/ready` and the metrics.
    """

    def __init__(self, parts: Parts, alerter: Alerter | None) -> None:
        super().__init__()
        parts.checks = target = parts.target()
        entry = parts.bot.entry if parts.bot else None
        target.bot_findings = BotFindings(parts.store, entry, parts.miniapp, parts.decision_keeper)
        if parts.bot is not None:
            from codemojex.monitoring.checks.public import PublicChecks  # loads the HTTP client

            target.public = PublicChecks(parts.settings, parts.store, is_bot=True)
        self._checker = Checker(METRICS if alerter is None else ALERTS, target, _TIMEOUT_S)
        self._parts = parts
        self._alerter = alerter
        self._queue_copy = QueueCopy(parts.queue, parts.settings.bot_id)
        self._logged_problems: set[str] = set()

    async def run(self) -> None:
        """Call `check` periodically until `stop`."""
        loop_task = asyncio.create_task(self._check_periodically())
        stop_task = asyncio.create_task(self._stop.wait())
        try:
            await asyncio.wait([loop_task, stop_task], return_when=asyncio.FIRST_COMPLETED)
            # Give an alert in flight a moment to be recorded, but do not wait for a check that hangs.
            await asyncio.wait([loop_task], timeout=_SHUTDOWN_TIMEOUT_S)
            if loop_task.done():
                loop_task.result()
        finally:
            loop_task.cancel()
            stop_task.cancel()
            await asyncio.gather(loop_task, stop_task, self._checker.aclose(), return_exceptions=True)

    async def check(self) -> list[Finding]:
        """Run one round of checks, send the alerts that are due, and return the findings."""
        findings, exported_checks = await self._checker.run(), checks_of(METRICS)
        self._parts.findings = [each for each in findings if each.what in exported_checks]
        self._log_changes(self._parts.findings)
        if self._alerter is not None:
            probes = self._checker.probes
            copies: list[Copy] = [] if probes[sources.WRITES].error else [DatabaseCopy(self._parts.store)]
            copies += [] if probes[sources.QUEUE].error else [self._queue_copy]
            # The ledger has one entry for each name, so keep the most urgent problem, which comes first.
            most_urgent = [each for each in findings if each is self._checker.target.latest[each.what]]
            await self._alerter.update(most_urgent, copies)
        return findings

    async def _check_periodically(self) -> None:
        await self._sleep(FIRST_DELAY_S)
        while not self._stop.is_set():
            has_problem = any(finding.is_problem for finding in await self.check())
            await self._sleep(INTERVAL_S if has_problem else HEALTHY_INTERVAL_S)

    def _log_changes(self, findings: list[Finding]) -> None:
        for finding in findings:
            if finding.is_problem and finding.what not in self._logged_problems:
                self._logged_problems.add(finding.what)
                log.warning(
                    "a check found a problem",
                    event_key="check.failed",
                    check=finding.what,
                    problem=finding.seen,
                    fix=finding.cure,
                )
            elif finding.level is Level.OK and finding.what in self._logged_problems:
                self._logged_problems.remove(finding.what)
                log.info("a check passes again", event_key="check.passed", check=finding.what)
