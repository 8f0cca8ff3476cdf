"""Turn findings into messages for the operator: one when a problem starts, and one when it ends."""

from __future__ import annotations

import asyncio
import contextlib
import socket
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence
from datetime import UTC, datetime

import structlog

from codemojex.monitoring.alerts.copies import COPY_ERRORS, Copy
from codemojex.monitoring.alerts.ledger import Ledger
from codemojex.monitoring.findings import Finding, Level
from codemojex.telemetry.redaction import redact_secrets
from emq.monitoring.display import printable

log = structlog.get_logger(__name__)

_COPY_TIMEOUT_S = 3.0
_MAX_CONFLICTS = 3
_MAX_MESSAGE_LENGTH = 3_500  # Telegram allows 4,096 characters; the rest is for the lines' icons and the host
_MAX_DETAIL_LENGTH = 700


class Alerter:
    """Announces problems and recoveries, in cooperation with the alerters of other processes.

    Args:
        send: sends plain text to the operator's chat, and returns whether Telegram accepted it.
        file: the copy of the ledger that is tried last.
        secrets: values to redact from the messages.
        clock: returns Unix seconds.

    Attributes:
        is_saved: whether the last update reached any copy. If not, a restart would repeat this process's alerts.
    """

    def __init__(
        self,
        send: Callable[[str], Awaitable[bool]],
        file: Copy,
        secrets: Iterable[str] = (),
        clock: Callable[[], float] = time.time,
    ) -> None:
        self.is_saved = True
        self._send = send
        self._file = file
        self._secrets = tuple(secrets)
        self._clock = clock
        self._host = socket.gethostname()
        self._ledger = Ledger()

    async def update(
        self, findings: Sequence[Finding], servers: Sequence[Copy], *, urgent: bool = False
    ) -> None:
        """Record a round of checks, and send one message about everything that is due.

        Args:
            servers: the shared copies that are thought to be available, in the same order in every process.
            urgent: see `Ledger.claim_due`.
        """

        def claim(ledger: Ledger) -> list[Finding]:
            ledger.observe(findings, self._host, self._clock())
            return ledger.claim_due(findings, self._host, self._clock(), urgent=urgent)

        copies = [*servers, self._file]
        due_findings = await self._change_ledger(copies, claim)
        if due_findings and await self._send(self._render(due_findings)):
            log.info("alert sent", event_key="alert.sent", checks=[finding.what for finding in due_findings])
            self._ledger.confirm_sent(due_findings, self._clock())
            await self._change_ledger(copies, lambda _: [])

    async def _change_ledger(
        self, copies: Sequence[Copy], change: Callable[[Ledger], list[Finding]]
    ) -> list[Finding]:
        """Merge the copies, apply ``change``, save the ledger and return the result. Retry after a conflict."""
        for _ in range(_MAX_CONFLICTS):
            texts: list[tuple[Copy, str]] = []
            for copy in copies:
                with contextlib.suppress(*COPY_ERRORS):
                    async with asyncio.timeout(_COPY_TIMEOUT_S):
                        texts.append((copy, await copy.read()))
            for _, text in texts:
                self._ledger.merge(text)
            draft = Ledger(dict(self._ledger.entries))
            result = change(draft)
            if await self._save(draft.dump(), texts):
                self._ledger = draft
                return result
        return []

    async def _save(self, new_text: str, texts: Sequence[tuple[Copy, str]]) -> bool:
        """Write to every copy. Return False if another process changed the first available one, which decides races."""
        is_saved = False
        for copy, old_text in texts:
            with contextlib.suppress(*COPY_ERRORS):
                async with asyncio.timeout(_COPY_TIMEOUT_S):
                    is_current = old_text == new_text or await copy.replace(old_text, new_text)
                if not is_current and not is_saved:
                    return False
                is_saved = True
        self.is_saved = is_saved
        return True

    def _render(self, findings: Sequence[Finding]) -> str:
        limit = min(_MAX_DETAIL_LENGTH, _MAX_MESSAGE_LENGTH // (2 * len(findings)))
        paragraphs = [self._describe(finding, limit) for finding in findings]
        return "\n\n".join([*paragraphs, f"Reported by {self._clean(self._host, 100)}"])

    def _describe(self, finding: Finding, limit: int) -> str:
        if not finding.is_problem:
            entry = self._ledger.entries[finding.what]
            began_at, seen_at = (datetime.fromtimestamp(time, UTC) for time in (entry.since, entry.failed_at))
            return (
                f"✅ {finding.what}: resolved. The problem began on {began_at:%Y-%m-%d at %H:%M} UTC, "
                f"and was last seen at {seen_at:%H:%M}."
            )
        icon = "🔴" if finding.level is Level.FAILED else "🟡"
        return f"{icon} {finding.what}: {self._clean(finding.seen, limit)}\nFix: {self._clean(finding.cure, limit)}"

    def _clean(self, text: str, limit: int) -> str:
        """Redact and shorten text, and keep it on one line, because it may quote a proxy or a driver."""
        text = " ".join(redact_secrets(text, self._secrets).encode("utf-8", "replace").decode().split())
        return printable(text)[:limit]
