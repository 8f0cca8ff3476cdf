"""Decide when a problem is announced and when it has ended. This module performs no I/O.

All processes share one ledger, so it does not matter which of them sends a message. Times are Unix seconds. Ages are
absolute differences, so that a clock that steps back cannot postpone an alert.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Any

from pydantic import TypeAdapter, ValidationError

from codemojex.monitoring.checks.table import CHECKS
from codemojex.monitoring.findings import (
    FAILED_APP_REQUESTS,
    FAILED_UPDATES,
    MISSING_REPLIES,
    UNSCORED_GUESSES,
    Finding,
    Level,
)

# These checks count the last few people, so they can flicker during a partial outage. A round that passes does not
# restart their wait; only `_PENDING_EXPIRES_S` without a failure does.
_SAMPLED_CHECKS = (FAILED_UPDATES, UNSCORED_GUESSES, MISSING_REPLIES, FAILED_APP_REQUESTS)
# How long a check must pass before its recovery is announced. Each relapse moves to the next value.
_HOLDS_S = (25.0, 300.0, 3_600.0)
_RELAPSE_WITHIN_S = 3 * 3_600.0
# A failure that no process has seen for this long counts as a new one, because nothing was watching meanwhile.
_PENDING_EXPIRES_S, _ANNOUNCED_EXPIRES_S = 120.0, 24 * 3_600.0
_FIRST_RETRY_S, _MAX_RETRY_S = 25.0, 900.0


@dataclass(frozen=True, slots=True)
class Entry:
    """What is known about one check.

    Attributes:
        changed_at: orders the versions of this entry. It grows with every change except a repeated failure.
        since: when the current problem began; 0 if there is none.
        failed_at, host, level: when and where a process last saw the problem, and how severe it was.
        announced: the level that the operator was alerted to; None before the alert.
        recovered_at: when the previous problem's end was announced.
        relapses: how many problems in a row began soon after a recovery.
        attempts, attempted_at: the unconfirmed attempts to send the next message, and the time of the last one.
    """

    changed_at: float = 0.0
    since: float = 0.0
    failed_at: float = 0.0
    host: str = ""
    level: Level = Level.OK
    announced: Level | None = None
    recovered_at: float = 0.0
    relapses: int = 0
    attempts: int = 0
    attempted_at: float = 0.0


_ENTRIES = TypeAdapter(dict[str, Entry])


@dataclass(slots=True)
class Ledger:
    """The entry of each check that has ever failed, by the check's name."""

    entries: dict[str, Entry] = field(default_factory=dict)

    def dump(self) -> str:
        """Return the ledger as JSON, or "" if it is empty. Equal ledgers give equal text."""
        return _ENTRIES.dump_json(dict(sorted(self.entries.items()))).decode() if self.entries else ""

    def merge(self, text: str) -> None:
        """Adopt the newer entries of a dumped ledger. Damaged text is ignored."""
        with contextlib.suppress(ValidationError):
            for name, other in _ENTRIES.validate_json(text or "{}").items():
                own = self.entries.get(name, other)
                self.entries[name] = max(own, other, key=lambda entry: (entry.changed_at, entry.failed_at))

    def observe(self, findings: Iterable[Finding], host: str, now: float) -> None:
        """Record the results of one round of checks on ``host``."""
        for finding in sorted(findings, key=lambda finding: [*CHECKS].index(finding.what)):
            name, entry = finding.what, self.entries.get(finding.what, Entry())
            if finding.is_problem and (entry.announced or not self._has_failing_cause(name, now)):
                expires_s = _ANNOUNCED_EXPIRES_S if entry.announced else _PENDING_EXPIRES_S
                if not entry.since or abs(now - entry.failed_at) > expires_s:
                    self._change(name, now, since=now, announced=None)
                self.entries[name] = replace(
                    self.entries[name], failed_at=now, host=host, level=finding.level
                )
            elif entry.since and not entry.announced and entry.host == host and name not in _SAMPLED_CHECKS:
                self._change(name, now, since=0.0)

    def claim_due(
        self, findings: Iterable[Finding], host: str, now: float, *, urgent: bool = False
    ) -> list[Finding]:
        """Return the findings to announce now, and record the attempt so that no other process repeats it.

        Args:
            urgent: announce problems without waiting for them to persist.
        """
        due_findings = [finding for finding in findings if self._is_due(finding, host, now, urgent)]
        for finding in due_findings:
            self._change(
                finding.what, now, attempts=self.entries[finding.what].attempts + 1, attempted_at=now
            )
        return due_findings

    def confirm_sent(self, findings: Iterable[Finding], now: float) -> None:
        """Record that the message about the findings from `claim_due` was delivered."""
        for finding in findings:
            name, entry = finding.what, self.entries[finding.what]
            if finding.is_problem:
                self._change(name, now, announced=finding.level, attempts=0)
            else:
                relapses = _count_relapses(entry)
                self._change(
                    name, now, since=0.0, announced=None, attempts=0, recovered_at=now, relapses=relapses
                )

    def _is_due(self, finding: Finding, host: str, now: float, urgent: bool) -> bool:
        entry = self.entries.get(finding.what)
        if entry is None or not entry.since or _awaits_retry(entry, now):
            return False
        if not finding.is_problem:
            # A problem may exist on one machine only, so give that machine time to report it again.
            hold_s = max(_HOLDS_S[_count_relapses(entry)], 0 if entry.host == host else _PENDING_EXPIRES_S)
            return (
                bool(entry.announced) and finding.level is Level.OK and abs(now - entry.failed_at) >= hold_s
            )
        if entry.announced:
            # A problem that has been announced is announced again only if a warning has turned into a failure.
            return entry.announced is Level.NOTE and finding.level is Level.FAILED
        is_confirmed = urgent or abs(now - entry.since) >= CHECKS[finding.what].alert_after_s
        return is_confirmed and not self._has_failing_cause(finding.what, now)

    def _has_failing_cause(self, name: str, now: float) -> bool:
        causes = (self.entries.get(cause, Entry()) for cause in CHECKS[name].causes)
        return any(
            cause.since and cause.level is Level.FAILED and abs(now - cause.failed_at) <= _PENDING_EXPIRES_S
            for cause in causes
        )

    def _change(self, name: str, now: float, **changes: Any) -> None:
        entry = self.entries.get(name, Entry())
        self.entries[name] = replace(entry, changed_at=max(now, entry.changed_at + 0.001), **changes)


def _count_relapses(entry: Entry) -> int:
    is_relapse = abs(entry.since - entry.recovered_at) <= _RELAPSE_WITHIN_S
    return min(entry.relapses + 1, len(_HOLDS_S) - 1) if is_relapse else 0


def _awaits_retry(entry: Entry, now: float) -> bool:
    """Return whether a send is in flight or has failed recently. A failed send may have arrived, hence the backoff."""
    delay_s = min(_FIRST_RETRY_S * 2 ** min(entry.attempts - 1, 10), _MAX_RETRY_S)
    return entry.attempts > 0 and abs(now - entry.attempted_at) < delay_s
