"""The `codemojex doctor` findings about the stored data: its condition, size and retention, and where it is."""

from __future__ import annotations

import contextlib
import shlex
from collections.abc import Sequence

from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.settings import Settings
from codemojex.monitoring.checks.data import AUDIT_FIX, data_findings
from codemojex.process.connections import run_audit
from codemojex.process.right_database import Diagnosis, diagnose
from codemojex.store import deployment
from codemojex.store.clock import SharedClock
from codemojex.store.engine import Store
from codemojex.store.errors import StoreError
from codemojex.store.integrity import check_integrity
from codemojex.upkeep.daily_check import inspection

# With fewer guesses, the size is mostly that of the empty tables and says nothing about growth.
_MIN_GUESSES = 1_000

LOST_DATA = "lost data"


async def check_data(settings: Settings, store: Store, *, full: bool) -> list[Finding]:
    """Report the data's size. If ``full`` is set, check the data now, and also report its condition."""
    violations, findings = [], []
    try:
        if full:
            now = (await SharedClock.of(store))()
            await check_integrity(store)
            violations = (await run_audit(store, settings, now)).violations
            await inspection.count_guesses(store, now)
            findings = await store.read(lambda tx: data_findings(tx, now))
        size = size_finding(
            await store.read(deployment.size), await store.read(inspection.known_guess_counts)
        )
    except StoreError as error:
        return [Finding("database", Level.FAILED, str(error))]
    if violations:  # these include late work, which is not recorded
        findings = [each for each in findings if each.what != "audit"]
        findings += [
            Finding("audit", Level.FAILED, f"{each.name}: {each.count}", AUDIT_FIX) for each in violations
        ]
    return [*findings, size, _retention_finding(settings)]


def size_finding(size_bytes: int, guess_counts: Sequence[int]) -> Finding:
    """Describe the database's size and growth. Growth is estimated from the ratio of recent to stored guesses."""
    detail = f"{size_bytes / 1e6:,.1f} MB"
    if guess_counts:
        (stored, recent), days = guess_counts, inspection.GROWTH_WINDOW.days
        detail += f"; guesses at the last check: {stored:,}, of which {recent:,} in the last {days} days"
        if stored >= _MIN_GUESSES:
            detail += f" (about {size_bytes * recent / stored / 1e6:,.1f} MB of growth)"
    return Finding("storage", Level.OK, detail)


def _retention_finding(settings: Settings) -> Finding:
    periods = {
        "sent messages": settings.notices_kept_days,
        "games": settings.games_kept_days,
        "failed updates": settings.poison_kept_days,
    }
    summary = ", ".join(
        f"{subject} for {days} days" if days else f"{subject} forever" for subject, days in periods.items()
    )
    return Finding("retention", Level.OK, f"keeping {summary}")


async def check_right_database(settings: Settings) -> list[Finding]:
    """Report the signs that the game is in another database."""
    diagnosis, findings = Diagnosis(), []
    with contextlib.suppress(StoreError):  # the database check reports one that cannot be read
        diagnosis = await diagnose(settings)
    if diagnosis.refusal:
        findings.append(Finding(LOST_DATA, Level.FAILED, str(diagnosis.refusal)))
    if diagnosis.previous_url:
        detail = f"DATABASE_URL names a database without players, but the SQLite file in {settings.home} may have some"
        command = f"DATABASE_URL={shlex.quote(diagnosis.previous_url)} codemojex db copy TARGET_URL"
        findings.append(
            Finding(
                "previous database", Level.NOTE, detail, f"to move them, stop the bot and run `{command}`"
            )
        )
    return findings
