"""Check that the database accepts writes, and that its commits do not wait for a standby that has stopped."""

from __future__ import annotations

import math
import time

from sqlalchemy import Connection, text

from codemojex.monitoring.checks.target import Target
from codemojex.monitoring.findings import Finding, Level
from codemojex.monitoring.probe import Probe
from codemojex.store import deployment, heartbeats, postgres
from codemojex.store.driver_errors import may_only_read
from codemojex.store.errors import StoreDown

_FIX = "restore access; the bot reconnects by itself, and Telegram keeps new messages for a day"
_MAX_COMMIT_S = 5.0
# If waiting transactions hold every connection, a check cannot try its own. One of those transactions then times out
# within this period, and shows what they are waiting for.
_EVIDENCE_EXPIRY_S = 2 * postgres.RESPONSE_TIMEOUT_S

# A commit waits only if its transaction has written to the log. This row lock does so without changing any data, and
# it neither blocks the row's writers nor waits for them. The store recognizes the wait by a warning from the server.
_LOCK_ROW = text("""
SELECT set_config('client_min_messages', 'warning', true) FROM deployment
WHERE current_setting('synchronous_standby_names') <> '' FOR KEY SHARE
""")


def failure(error: str) -> Finding:
    """Report that the database does not work."""
    return Finding("database", Level.FAILED, error, _FIX)


async def try_write(target: Target) -> None:
    """Raise `StoreDown` if heartbeats cannot be written."""

    def write(tx: Connection) -> None:
        heartbeats.try_write(tx)
        if target.clock:
            deployment.record_write_check(tx, target.clock())

    try:
        await target.database.transact(write, durable=False)
    except StoreDown as error:
        if target.clock or not may_only_read(error.__cause__):
            raise
        # An operator may use a read-only account or a replica, so a refusal counts only if nobody else writes either.
        if await target.read(lambda tx, _: heartbeats.have_ceased(tx)):
            hint = "If only this connection is read-only, all of the game's processes have stopped."
            raise StoreDown(f"{error} {hint}") from error


def judge_write(target: Target, probe: Probe[None]) -> list[Finding]:
    """Report the result of `try_write`. If it is still waiting, name the lock that it waits for."""
    conflict = target.database.last_conflict
    # The heartbeats may have been read before a lock was released, although the write then succeeded.
    if probe.error or (conflict and conflict[0] >= probe.started_at):
        target.blocked_at = time.monotonic()
    if not probe.error:
        return [Finding("database", Level.OK, "answers")]
    return [failure((probe.is_running and _current_message(conflict, probe)) or probe.error)]


async def try_commit(target: Target) -> None:
    """Make a commit that needs the synchronous standby. Reads and commits that are not durable never wait for it."""

    def prepare(tx: Connection) -> None:
        tx.execute(_LOCK_ROW)
        postgres.limit_commit(tx, _MAX_COMMIT_S)

    if target.database.file is None:
        await target.database.transact(prepare)


def judge_commit(target: Target, probe: Probe[None]) -> list[Finding]:
    """Fail if commits wait for the standby. `judge_write` reports any other error."""
    message = probe.error and _current_message(target.database.last_standby_wait, probe)
    return [failure(message)] if message else []


def _current_message(evidence: tuple[float, str] | None, probe: Probe[None]) -> str:
    failed_at, message = evidence or (-math.inf, "")
    is_current = failed_at > max(probe.good_at or -math.inf, time.monotonic() - _EVIDENCE_EXPIRY_S)
    return message if is_current else ""
