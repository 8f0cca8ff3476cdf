"""A good result, and a display that records what it is shown."""

from __future__ import annotations

from datetime import UTC, datetime

from codemojex.audit import AuditReport
from codemojex.swarm.report import DatabaseCounts, Latency, Report, Snapshot

GOOD = Report(
    rate=10.0,
    seconds=2.0,
    players=5,
    sent=20,
    answered=19,
    answered_in_window=16,
    held_back=0,
    without_game=0,
    latencies={"answer": Latency.of([0.1, 0.2, 0.3])},
    database=DatabaseCounts(admitted=19, refused=1, scored=19, told=19),
    audit=AuditReport(datetime(2026, 11, 30, tzinfo=UTC), {}, []),
)


class RecordingDisplay:
    """A display that records its samples."""

    def __init__(self) -> None:
        self.seconds: list[Snapshot] = []

    def say(self, text: str) -> None:
        """Ignore status messages."""

    def show(self, snapshot: Snapshot) -> None:
        self.seconds.append(snapshot)
