"""The load test's per-second samples and its final report, as text and JSON."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any, TypeVar

from codemojex.audit import AuditReport

T = TypeVar("T")

_REFUSAL_ADVICE = ". The bot may have refused them as too fast; start it with GUESSES_PER_SECOND=0"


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
        sorted_seconds = sorted(seconds)
        quantiles = (percentile(sorted_seconds, 0.5), percentile(sorted_seconds, 0.99), sorted_seconds[-1])
        return cls(*(round(1_000 * quantile, 1) for quantile in quantiles))


@dataclass(frozen=True, slots=True)
class Snapshot:
    """A sample of a load test's progress, shown as one row of the live table.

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


def percentile(sorted_values: Sequence[T], quantile: float) -> T:
    """Return the value at ``quantile``, from 0 to 1, in a sorted sequence."""
    return sorted_values[min(len(sorted_values) - 1, round(quantile * (len(sorted_values) - 1)))]


@dataclass(frozen=True, slots=True)
class DatabaseCounts:
    """The database's counts of the guesses that were sent."""

    admitted: int
    refused: int
    scored: int
    told: int


@dataclass(frozen=True, slots=True)
class Calls:
    """Counts of the requests that are subject to Telegram's rate limits: messages, edits and pins.

    Attributes:
        refused, refused_share: the number and fraction of requests that were refused with 429.
    """

    calls: int
    refused: int
    refused_share: float
    accepted_per_second: float

    def text(self) -> str:
        return (
            f"{self.calls:,} messages, edits and pins; {self.accepted_per_second:,.1f}/s accepted, "
            f"{self.refused:,} refused with 429 ({self.refused_share:.1%})"
        )


@dataclass(frozen=True, slots=True)
class Traffic:
    """Statistics on the bot's requests to Telegram while guesses were being sent.

    Attributes:
        settled: the counts excluding the warm-up; None if the run ended during the warm-up.
        chat_violations: requests that exceeded a per-chat limit, including during setup. Counted only with --limits.
    """

    overall: Calls
    settled: Calls | None
    chat_violations: int
    by_method: Mapping[str, int]

    def lines(self) -> list[str]:
        return [
            f"Telegram: {self.overall.text()}.",
            *([f"Once settled: {self.settled.text()}."] if self.settled else []),
            f"Per-chat limit violations: {self.chat_violations:,}.",
        ]


@dataclass(frozen=True, slots=True)
class GroupActivity:
    """Message statistics for all groups together.

    Attributes:
        messages, edits, pins, deletions: how many of each the bot made.
        most_per_minute: the most messages, edits and pins in any group within any minute.
        results_unseen: typed guesses whose result did not appear within 30 seconds.
        distance_p50, distance_p99, distance_max: the number of messages between a typed guess and the nearest
            message that showed it or replied to it.
    """

    chatter: int
    messages: int
    edits: int
    pins: int
    deletions: int
    most_per_minute: int
    results_unseen: int
    distance_p50: int | None
    distance_p99: int | None
    distance_max: int | None

    def lines(self) -> list[str]:
        lines = [
            f"Groups: {self.messages:,} messages, {self.edits:,} edits, {self.pins:,} pins and "
            f"{self.deletions:,} deletions; at most {self.most_per_minute:,} sent, edited or pinned in a minute."
        ]
        if self.distance_max is not None:
            lines.append(
                f"Messages between a guess and its result: p50 {self.distance_p50}, p99 {self.distance_p99}, "
                f"max {self.distance_max}; {self.results_unseen:,} results were not shown."
            )
        return lines


@dataclass(frozen=True, slots=True)
class MiniAppActivity:
    """The additional report section for a run with --miniapp.

    Attributes:
        ramp_up_s: how long the players took to connect and play part of a game.
        connected, fewest_connected: the number of open event streams when measurement began, and the minimum during
            the measurement. A player briefly has no stream between two games.
        delayed: guesses that were due while no player was free. The wait counts toward their latency.
        resends: request retries and stream reconnections after the ramp-up.
        doubled: guesses that the database holds more than once.
        endings: the games that ended during the measurement, by reason.
        failures: requests that were refused or timed out, by cause.
        chat_messages: the bot's messages, edits and pins, including during the ramp-up.
        bot_peak_mib: the bot's highest resident memory; None except on Linux.
        cpu_share: the fraction of one CPU core that each role used during the measurement.
        reviews, reviews_shown: the reviews requested, and those that were ready within one request.
    """

    ramp_up_s: float
    connected: int
    fewest_connected: int
    delayed: int
    resends: int
    doubled: int
    endings: Mapping[str, int]
    failures: Mapping[str, int]
    chat_messages: int
    bot_peak_mib: float | None
    cpu_share: Mapping[str, float]
    reviews: int = 0
    reviews_shown: int = 0

    @property
    def broken(self) -> list[str]:
        problems = [f"{count} requests failed with {cause}" for cause, count in self.failures.items()]
        return [*problems, f"{self.doubled} guesses were counted twice"] if self.doubled else problems

    def lines(self) -> list[str]:
        lines = [
            f"Mini App: {self.connected:,} players connected in {self.ramp_up_s:.0f} s, "
            f"never fewer than {self.fewest_connected:,}; "
            f"{sum(self.endings.values()):,} games ended, {self.endings.get('cracked', 0):,} of them cracked.",
            f"{self.resends:,} requests were re-sent, {self.doubled:,} guesses were counted twice, "
            f"and {self.chat_messages:,} chat messages were sent.",
        ]
        if self.reviews:
            lines.append(f"{self.reviews_shown:,} of {self.reviews:,} reviews were ready within one request.")
        if self.delayed:
            lines.append(f"{self.delayed:,} guesses waited for a free player; their latency includes that.")
        if self.bot_peak_mib is not None:
            shares = ", ".join(f"{role} {share:.0%}" for role, share in self.cpu_share.items())
            lines.append(
                f"The bot's peak memory was {self.bot_peak_mib:,.0f} MiB. Shares of a core: {shares}."
            )
        return lines


@dataclass(frozen=True, slots=True)
class MemorySample:
    """Resident memory in MiB by role, sampled ``second`` seconds after the first guess."""

    second: float
    mib: Mapping[str, float]


@dataclass(frozen=True, slots=True)
class Report:
    """The final result of a load test: guess counts, latencies, resource usage and the audit.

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
        answered_in_window: the replies that appeared before the last guess was sent.
        taps: buttons pressed. With taps, ``answer`` is from the submitting tap to the result.
        broadcast_delivered: copies of the broadcast that arrived while guesses were being sent.
        telegram, groups, memory: absent with an external system. ``memory`` also needs Linux.
        miniapp: only with --miniapp. A guess is then sent when it is due, and answered and delivered when the player's
            stream shows its result.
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
    answered_in_window: int = 0
    taps: int = 0
    broadcast_delivered: int | None = None
    telegram: Traffic | None = None
    groups: GroupActivity | None = None
    memory: Sequence[MemorySample] = ()
    miniapp: MiniAppActivity | None = None

    @property
    def rate_answered(self) -> float:
        """The number of replies, including those that arrived after sending ended, divided by the sending time."""
        return self.answered / self.seconds

    @property
    def rate_in_window(self) -> float:
        """Replies per second while guesses were being sent."""
        return self.answered_in_window / self.seconds

    @property
    def lost(self) -> int:
        """The number of guesses that never got a result or a refusal. Only the database shows the refusals."""
        if self.database is None:
            return self.sent - self.answered
        return self.sent - self.database.told - self.database.refused

    @property
    def broken(self) -> Sequence[str]:
        """The failures, as sentences. Empty if every guess was answered and the audit is clean."""
        problems, refused_count = [], 0
        if self.database is not None:
            refused_count = self.database.refused
            if self.database.admitted + refused_count < self.sent:
                lost_count = self.sent - self.database.admitted - refused_count
                problems.append(f"{lost_count} guesses were neither admitted nor refused")
            if self.database.scored < self.database.admitted:
                problems.append(f"{self.database.admitted - self.database.scored} guesses have no score")
            if self.database.told < self.database.admitted:
                problems.append(f"{self.database.admitted - self.database.told} results were not delivered")
        if self.answered + refused_count < self.sent:
            location = "in their chat" if self.miniapp is None else "on their stream"
            advice = _REFUSAL_ADVICE if self.database is None else ""
            problems.append(
                f"{self.sent - self.answered - refused_count} guesses were not answered {location}{advice}"
            )
        if self.miniapp is not None:
            problems += self.miniapp.broken
        if self.audit is not None:
            problems += [
                f"Audit check {violation.name} failed for {violation.count} rows. {violation.promise}"
                for violation in self.audit.violations
            ]
        return problems

    def as_dict(self) -> dict[str, Any]:
        """Return the report as JSON-compatible values."""
        values = asdict(self)
        audit = None if self.audit is None else self.audit.as_dict()
        return values | {
            "rate_answered": round(self.rate_answered, 1),
            "rate_in_window": round(self.rate_in_window, 1),
            "lost": self.lost,
            "audit": audit,
            "broken": list(self.broken),
        }

    def text(self) -> str:
        """Return the report as text."""
        load = f"{self.taps:,} taps" if self.taps else f"target {self.rate:,.0f}/s"
        fate = "refused or lost" if self.database is None and self.lost else "lost"
        lines = [
            f"{self.players} players sent {self.sent:,} guesses in {self.seconds:.1f} s "
            f"({self.sent / self.seconds:,.0f}/s, {load}); {self.answered:,} were answered, {self.lost:,} {fate}.",
            f"{self.rate_in_window:,.1f}/s were answered within that time.",
        ]
        if self.held_back:
            lines.append(f"{self.held_back:,} were skipped because every player was waiting for a reply.")
        if self.renewed:
            upgrade_note = (
                "" if self.upgraded_from is None else f", upgraded from revision {self.upgraded_from}"
            )
            lines.append(f"{self.renewed} processes were replaced during the test{upgrade_note}.")
        if self.without_game:
            lines.append(f"{self.without_game} chats had no game when the test began.")
        if self.database is not None:
            row = self.database
            lines.append(
                f"admitted {row.admitted:,}, refused {row.refused:,}, scored {row.scored:,}, delivered {row.told:,}"
            )
        if self.broadcast_delivered is not None:
            lines.append(f"The broadcast reached {self.broadcast_delivered:,} people in that time.")
        for section in (self.miniapp or self.telegram, self.groups):
            lines += [] if section is None else section.lines()
        lines += ["", f"{'ms':<24}{'p50':>10}{'p99':>10}{'max':>10}"]
        for stage, latency in self.latencies.items():
            if latency is not None:
                lines.append(
                    f"{stage:<24}{latency.p50:>10,.0f}{latency.p99:>10,.0f}{latency.longest:>10,.0f}"
                )
        if self.processor_us:
            cpu_text = ", ".join(f"{name} {cpu_us:,.0f}" for name, cpu_us in self.processor_us.items())
            lines += ["", f"CPU time per guess, µs: {cpu_text}"]
        if self.memory:
            samples = [self.memory[index].mib for index in (0, len(self.memory) // 2, -1)]
            memory_text = ", ".join(
                f"{role} " + "/".join(f"{sample.get(role, 0):,.0f}" for sample in samples)
                for role in samples[-1]
            )
            lines.append(f"Memory at the start/middle/end, MiB: {memory_text}")
        return "\n".join([*lines, "", *(self.broken or ["Every guess was answered; no violations found."])])
