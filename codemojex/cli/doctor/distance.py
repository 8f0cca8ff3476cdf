"""The `codemojex doctor` finding about the round trip to PostgreSQL, which every statement waits for."""

from __future__ import annotations

import statistics
import time

from sqlalchemy import Connection

from codemojex.cli.doctor.findings import Finding, Level

# The zones of one region are a few milliseconds apart, so a longer round trip usually leads to another region.
_FAR_MS = 10
_SAMPLES = 5


def measure_round_trip_ms(tx: Connection) -> float | None:
    """Return the median duration of a trivial statement, or None for SQLite, which runs in this process."""
    if tx.dialect.name == "sqlite":
        return None
    durations_s = []
    for _ in range(_SAMPLES):
        started_at = time.perf_counter()
        tx.exec_driver_sql("SELECT 1").close()
        durations_s.append(time.perf_counter() - started_at)
    return statistics.median(durations_s) * 1_000


def distance_finding(round_trip_ms: float) -> Finding:
    """Report the round trip, with advice if the database is far away. Distance slows the game but never stops it."""
    detail = f"PostgreSQL is {round_trip_ms:.1f} ms away (round trip)"
    if round(round_trip_ms, 1) < _FAR_MS:
        return Finding("database distance", Level.OK, detail)
    fix = "to serve more players, run the bot in the same region as the database"
    return Finding("database distance", Level.NOTE, detail, fix)
