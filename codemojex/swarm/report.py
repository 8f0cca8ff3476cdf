"""The load test's per-second samples and its final report, as text and JSON."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from codemojex.play.upkeep.audit import AuditReport


@dataclass(frozen=True, slots=True)
class Latency:
    """The median, 99th percentile and maximum of a duration, in milliseconds."""

    p50: float
    p99: float
    longest: float

    @classmethod
    def of(cls, seconds: Sequence[float]) -> Latency | None:
        """Summarize durations given in seconds, or return None if there are none."""
        if not seconds:
            return None
        ordered = sorted(seconds)
        return cls(*(round(1_000 * each, 1) for each in (_at(ordered, 0.5), _at(ordered, 0.99), ordered[-1])))


@dataclass(frozen=True, slots=True)
class Snapshot:
    """One sample during a run.

    Attributes:
        second: the time since the first guess.
        sent, answered, waiting: guess counts as the players see them.
        admitted, scored, told: guess counts from the database, if it is monitored. ``told`` means delivered.
        depth: jobs in the guess queue, if it is monitored.
        oldest_s: the age of the oldest unscored guess, if known.
        latency: the latency of recent replies.
    """

    second: float
    sent: int
    answered: int
    waiting: int
    admitted: int | None = None
    scored: int | None = None
    told: int | None = None
    depth: int | None = None
    oldest_s: float | None = None
    latency: Latency | None = None


def _at(ordered: Sequence[float], share: float) -> float:
    return ordered[min(len(ordered) - 1, round(share * (len(ordered) - 1)))]


@dataclass(frozen=True, slots=True)
class DatabaseCounts:
    """The database's counts of the guesses that were sent."""

    admitted: int
    refused: int
    scored: int
    told: int


@dataclass(frozen=True, slots=True)
class Report:
    """The result of a run.

    Attributes:
        seconds: how long guesses were sent.
        sent, answered: the guesses sent, and those whose reply appeared in their chat.
        without_game: chats that had no game yet when guessing began.
        held_back: guesses skipped because every player was waiting for a reply.
        latencies: by stage. ``answer`` is from sending to the reply, overall and for each kind of game.
        database, audit: None if the database was not monitored.
        processor_us: CPU time per guess in microseconds, summed over each role's processes.
        renewed: processes replaced during the run.
        upgraded_from: the schema revision at the start, if the run included an upgrade.
    """

    rate: float
    seconds: float
    players: int
    sent: int
    answered: int
    held_back: int
    without_game: int
    latencies: Mapping[str, Latency | None]
    by_kind: Mapping[str, int] = field(default_factory=dict)
    database: DatabaseCounts | None = None
    audit: AuditReport | None = None
    processor_us: Mapping[str, float] = field(default_factory=dict)
    renewed: int = 0
    upgraded_from: str | None = None

    @property
    def rate_answered(self) -> float:
        """Replies per second."""
        return self.answered / self.seconds

    @property
    def broken(self) -> Sequence[str]:
        """The failures, as sentences. Empty if every guess was answered and the audit is clean."""
        found, refused = [], 0
        if self.database is not None:
            refused = self.database.refused
            if self.database.admitted + refused < self.sent:
                lost = self.sent - self.database.admitted - refused
                found.append(f"{lost} guesses were neither admitted nor refused")
            if self.database.scored < self.database.admitted:
                found.append(f"{self.database.admitted - self.database.scored} guesses have no score")
            if self.database.told < self.database.admitted:
                found.append(f"{self.database.admitted - self.database.told} results were not delivered")
        if self.answered + refused < self.sent:
            found.append(f"{self.sent - self.answered - refused} guesses were not answered in their chat")
        if self.audit is not None:
            found += [
                f"Audit check {bad.name} failed for {bad.count} rows. {bad.promise}"
                for bad in self.audit.violations
            ]
        return found

    def as_dict(self) -> dict[str, Any]:
        """Return the report as JSON-compatible values."""
        values = asdict(self)
        audit = None if self.audit is None else self.audit.as_dict()
        return values | {
            "rate_answered": round(self.rate_answered, 1),
            "audit": audit,
            "broken": list(self.broken),
        }

    def text(self) -> str:
        """Return the report as text."""
        lines = [
            f"{self.players} players sent {self.sent:,} guesses in {self.seconds:.1f} s "
            f"({self.sent / self.seconds:,.0f}/s, target {self.rate:,.0f}/s); {self.answered:,} were answered.",
        ]
        if self.held_back:
            lines.append(f"{self.held_back:,} were skipped because every player was waiting for a reply.")
        if self.renewed:
            since = "" if self.upgraded_from is None else f", upgraded from revision {self.upgraded_from}"
            lines.append(f"{self.renewed} processes were replaced during the test{since}.")
        if self.without_game:
            lines.append(f"{self.without_game} chats had no game when the test began.")
        if self.database is not None:
            row = self.database
            lines.append(
                f"admitted {row.admitted:,}, refused {row.refused:,}, scored {row.scored:,}, delivered {row.told:,}"
            )
        lines += ["", f"{'ms':<24}{'p50':>10}{'p99':>10}{'max':>10}"]
        for stage, found in self.latencies.items():
            if found is not None:
                lines.append(f"{stage:<24}{found.p50:>10,.0f}{found.p99:>10,.0f}{found.longest:>10,.0f}")
        if self.processor_us:
            used = ", ".join(f"{name} {spent:,.0f}" for name, spent in self.processor_us.items())
            lines += ["", f"CPU time per guess, µs: {used}"]
        return "\n".join([*lines, "", *(self.broken or ["Every guess was answered; no violations found."])])
