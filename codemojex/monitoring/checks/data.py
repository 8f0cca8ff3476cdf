"""Report missing indexes, and the recorded results of the checks that read the whole database."""

from __future__ import annotations

from datetime import datetime, timedelta

from sqlalchemy import Connection

from codemojex.monitoring.findings import Finding, Level
from codemojex.store.driver_errors import RESTORE_ADVICE
from codemojex.store.indexes import INDEX_ADVICE, missing_indexes
from codemojex.store.integrity import known_damage
from codemojex.upkeep.daily_check.inspection import known_audit
from emq.monitoring.display import format_age

AUDIT_FIX = "run `codemojex audit` for examples and the fix"

_STALE_AFTER = timedelta(days=2)


def index_findings(tx: Connection, *, only_unique: bool = False) -> list[Finding]:
    """Fail if an index is missing. With ``only_unique``, other missing indexes are a note."""
    if not (missing := missing_indexes(tx)):
        return [Finding("indexes", Level.OK, "none is missing")]
    level = Level.NOTE if only_unique and not any(missing.values()) else Level.FAILED
    return [Finding("indexes", level, f"missing: {', '.join(missing)}", INDEX_ADVICE)]


def data_findings(tx: Connection, now: datetime) -> list[Finding]:
    """Report the latest integrity check and the latest audit."""
    return [*_integrity_findings(tx), _audit_finding(tx, now)]


def _integrity_findings(tx: Connection) -> list[Finding]:
    if damage := known_damage(tx):
        fix = f"{RESTORE_ADVICE}. If you have repaired the file, run `codemojex db check`"
        return [Finding("integrity", Level.FAILED, f"the database file is damaged ({damage})", fix)]
    return [Finding("integrity", Level.OK, "no known damage")] if tx.dialect.name == "sqlite" else []


def _audit_finding(tx: Connection, now: datetime) -> Finding:
    if (result := known_audit(tx)) is None:
        return Finding("audit", Level.OK, "none yet; a running bot checks its data every day")
    age = abs(now - result.at)
    when = f"{format_age(age // timedelta(seconds=1) * 1_000)} ago"
    if violations := ", ".join(f"{name}: {count}" for name, count in result.violations.items()):
        return Finding("audit", Level.FAILED, f"{violations} (found {when})", AUDIT_FIX)
    if age > _STALE_AFTER:
        fix = "run `codemojex doctor --full`; a running bot logs `daily_check.failed` if its own check fails"
        return Finding("audit", Level.NOTE, f"the last one was {when}", fix)
    return Finding("audit", Level.OK, f"no violations {when}")
