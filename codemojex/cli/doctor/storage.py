"""The `codemojex doctor` findings about database size, growth, retention and data left in another database."""

from __future__ import annotations

import shlex
from datetime import datetime, timedelta

from sqlalchemy import Connection, func, select

from codemojex.cli.doctor.findings import Finding, Level
from codemojex.config.settings import Settings
from codemojex.process.connections import read_database_usage
from codemojex.store import deployment
from codemojex.store.errors import StoreError
from codemojex.store.schema import guesses

_GROWTH_WINDOW = timedelta(days=30)
# With fewer guesses, the size is mostly that of the empty tables and says nothing about growth.
_MIN_GUESSES = 1_000


def storage_findings(tx: Connection, settings: Settings, now: datetime) -> list[Finding]:
    """Report the database's size, its recent growth, and which old data is deleted automatically."""
    counts = select(func.count(), func.count().filter(guesses.c.admitted_at > now - _GROWTH_WINDOW))
    return [size_finding(deployment.size(tx), *tx.execute(counts).one()), _retention_finding(settings)]


def size_finding(size_bytes: int, stored: int, recent: int) -> Finding:
    """Describe the database's size and growth. Growth is estimated from the ratio of recent to stored guesses."""
    days = _GROWTH_WINDOW.days
    detail = f"{size_bytes / 1e6:,.1f} MB; guesses: {stored:,}, of which {recent:,} in the last {days} days"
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


async def check_previous_database(settings: Settings) -> list[Finding]:
    """Warn if DATABASE_URL names an empty database while the default SQLite file has players."""
    default_settings = settings.model_copy(update={"database_url": None})
    try:
        previous_usage = await read_database_usage(default_settings.store_url)
        if (
            not previous_usage.may_have_players_for(settings.bot_id)
            or (await read_database_usage(settings.store_url)).players
        ):
            return []
    except StoreError:
        return []  # the database check reports any problem with the configured database
    detail = f"DATABASE_URL names a database without players, but the SQLite file in {settings.home} has some"
    command = f"DATABASE_URL={shlex.quote(default_settings.store_url)} codemojex db copy TARGET_URL"
    fix = f"to move them, stop the bot and run `{command}`"
    return [Finding("previous database", Level.NOTE, detail, fix)]
