"""The `codemojex doctor` findings about dailies that are still ending."""

from __future__ import annotations

from sqlalchemy import Connection

from codemojex.cli.doctor.findings import Finding, Level
from codemojex.play.lifecycle import daily_ending
from codemojex.play.lifecycle.daily_ending import Phase

_DETAIL_BY_PHASE = {
    Phase.COUNT: "its players are being counted",
    Phase.RECORD: "{recorded:,} of {players:,} results are recorded",
    Phase.ANNOUNCE: "its results are recorded, and its closing messages are being sent",
}


def ending_findings(tx: Connection) -> list[Finding]:
    """Report the progress of each ending."""
    return [
        Finding(
            "daily",
            Level.NOTE,
            f"{ending.day} is ending: {_DETAIL_BY_PHASE[ending.phase].format(**ending._asdict())}",
            "keep the bot running; it continues by itself",
        )
        for ending in daily_ending.in_progress(tx)
    ]
