"""Run the checks inside a process, for its metrics, its log and the operator's alerts."""

from __future__ import annotations

import asyncio

import structlog
from sqlalchemy import Connection

from codemojex.concurrency.retry import sleep_unless_stopped
from codemojex.config.settings import Settings
from codemojex.monitoring import readiness
from codemojex.monitoring.alerts.alerter import Alerter
from codemojex.monitoring.alerts.copies import Copy, DatabaseCopy, QueueCopy
from codemojex.monitoring.checks.bot_findings import BotFindings
from codemojex.monitoring.checks.data import data_findings
from codemojex.monitoring.checks.machine import MachineChecks
from codemojex.monitoring.checks.outcomes import check_outcomes
from codemojex.monitoring.checks.progress import check_oldest_guesses, role_finding
from codemojex.monitoring.checks.standby import StandbyCheck
from codemojex.monitoring.findings import EarlyWarning, Finding, Level
from codemojex.monitoring.parts import Parts
from codemojex.monitoring.probe import Probe, explain_error
from codemojex.monitoring.queues import read_status, work_findings
from codemojex.monitoring.roles import read_roles
from codemojex.store import deployment

log = structlog.get_logger(__name__)

INTERVAL_S = 15.0
"""The time between rounds while a check finds a problem."""
HEALTHY_INTERVAL_S = 30.0
FIRST_DELAY_S = 5.0  # the listeners start meanwhile
_SERVER_TIMEOUT_S = 8.0
_SHUTDOWN_TIMEOUT_S = 1.0

_FIX_BY_SERVER = {
    "database": "restore access; the bot reconnects by itself, and Telegram keeps new messages for a day",
    "queue": "start the queue server, or check its memory and REDIS_URL; guesses are saved and scored afterwards",
}


def _server_finding(name: str, error: str) -> Finding:
    """Report on the ``database`` or the ``queue``, given its error, which is empty if it works."""
    return (
        Finding(name, Level.FAILED, error, _FIX_BY_SERVER[name])
        if error
        else Finding(name, Level.OK, "answers")
    )


def _outcomes_finding(error: str) -> Finding:
    """Report whether outcomes could be checked, because an outage would otherwise go unnoticed."""
    if error:
        return EarlyWarning.of("outcomes", f"cannot be checked: {error}", "run `codemojex doctor`")
    return Finding("outcomes", Level.OK, "checked")


class Monitor:
    """Runs the checks periodically, and passes their findings to the alerter.

    Args:
        alerter: None if alerts are off. The servers and roles are then left to `/ready` and the metrics.
    """

    def __init__(self, settings: Settings, parts: Parts, alerter: Alerter | None) -> None:
        is_bot = parts.bot is not None
        self.checks = MachineChecks(settings, parts.store, public=is_bot, is_bot=is_bot)
        self._settings = settings
        self._parts = parts
        self._alerter = alerter
        self._database = Probe(
            lambda: parts.store.transact(self._check_database, durable=False),
            explain_error,
            _SERVER_TIMEOUT_S,
        )
        self._standby = StandbyCheck(parts.store)
        self._queue = Probe(lambda: parts.queue.command("PING"), explain_error, _SERVER_TIMEOUT_S)
        self._status = Probe(lambda: read_status(parts.queue, settings), explain_error, _SERVER_TIMEOUT_S)
        self._outcomes = Probe(self._check_outcomes, explain_error, _SERVER_TIMEOUT_S)
        self._bot_findings = BotFindings(parts.store, parts.bot.entry if parts.bot else None, parts.miniapp)
        self._queue_copy = QueueCopy(parts.queue, settings.bot_id)
        self._logged_problems: set[str] = set()
        self._stop = asyncio.Event()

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
            probes = self.checks, self._database, self._standby, self._queue, self._status, self._outcomes
            closing = (probe.close() for probe in probes)
            await asyncio.gather(loop_task, stop_task, *closing, return_exceptions=True)

    def stop(self) -> None:
        """Make `run` return."""
        self._stop.set()

    async def check(self) -> list[Finding]:
        """Run one round of checks, send the alerts that are due, and return the findings."""
        servers = () if self._alerter is None else (self._database, self._standby, self._queue, self._status)
        await asyncio.gather(
            self.checks.refresh(), self._outcomes.refresh(), *(probe.refresh() for probe in servers)
        )
        self._parts.outcomes = self._outcomes.result or ()
        findings = [*self.checks.findings, *self._parts.outcomes]
        self._log_changes(findings)
        if self._alerter is None:
            return findings
        queue = readiness.queue_readiness(
            readiness.server_readiness("queue", self._queue.error, None), (), self._parts.bursts.failing_s()
        )
        findings += [
            _server_finding("database", self._standby.error or self._database.error),
            _server_finding("queue", queue.reason),
            _outcomes_finding(self._outcomes.error),
        ]
        copies: list[Copy] = [] if self._database.error else [DatabaseCopy(self._parts.store)]
        copies += [] if self._queue.error else [self._queue_copy]
        findings += self._database.result or []
        if status := self._status.result:
            # The ledger has one entry for each name, so keep the most urgent problem.
            by_name = {each.what: each for each in reversed(work_findings(status, self._settings, findings))}
            findings = [*(each for each in findings if each.what not in by_name), *by_name.values()]
        await self._alerter.update(findings, copies)
        return findings

    async def _check_periodically(self) -> None:
        await sleep_unless_stopped(self._stop, FIRST_DELAY_S)
        while not self._stop.is_set():
            has_problem = any(finding.is_problem for finding in await self.check())
            await sleep_unless_stopped(self._stop, INTERVAL_S if has_problem else HEALTHY_INTERVAL_S)

    async def _check_outcomes(self) -> list[Finding]:
        parts, now = self._parts, self._parts.clock()
        await self._bot_findings.publish(now)
        return await check_outcomes(parts.store, parts.guess_lanes, now)

    def _check_database(self, tx: Connection) -> list[Finding]:
        """Check that the database accepts writes, and return the findings about roles, backlog and data."""
        now = self._parts.clock()
        deployment.record_write_check(tx, now)
        return [*map(role_finding, read_roles(tx)), *check_oldest_guesses(tx, now), *data_findings(tx, now)]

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
