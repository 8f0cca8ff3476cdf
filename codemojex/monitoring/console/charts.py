"""The Health page's charts of guesses and their latency."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from codemojex.monitoring.queries.reports import GuessTimes
from emq.console.markup import Html, Points, chart
from emq.monitoring.display import format_age

MAX_CHART_GUESSES = 2_000
"""The charts cover at most this many of the newest guesses, and go back at most `_MAX_CHART_SPAN_S` seconds."""
_MAX_CHART_SPAN_S = 1_800.0
_MIN_CHART_SPAN_S = 120.0
_CHART_BUCKETS = 60


def charts(latest_guesses: Sequence[GuessTimes], depths: Points, now: datetime) -> list[Html]:
    """Chart the guess rate, the queue depth and the 90th percentile latency of each stage."""
    end_s = now.timestamp()
    recent_guesses = [
        guess for guess in latest_guesses if end_s - guess.admitted_at.timestamp() < _MAX_CHART_SPAN_S
    ]
    start_s = min(
        recent_guesses[-1].admitted_at.timestamp() if recent_guesses else 0.0, end_s - _MIN_CHART_SPAN_S
    )
    start_s = max(start_s, end_s - _MAX_CHART_SPAN_S)
    bucket_s = max(1.0, (end_s - start_s) / _CHART_BUCKETS)
    buckets: list[list[GuessTimes]] = [[] for _ in range(_CHART_BUCKETS)]
    for guess in recent_guesses:
        buckets[
            min(_CHART_BUCKETS - 1, max(0, int((guess.admitted_at.timestamp() - start_s) / bucket_s)))
        ].append(guess)
    bucket_ends = [start_s + (bucket + 1) * bucket_s for bucket in range(_CHART_BUCKETS)]
    rate: Points = [
        (bucket_end, len(bucket) * 60 / bucket_s)
        for bucket_end, bucket in zip(bucket_ends, buckets, strict=True)
    ]
    rendered_charts = [
        chart("Guesses per minute", f"{rate[-1][1] or 0:,.0f}", [rate]),
        chart("Queue depth", f"{depths[-1][1] or 0:,.0f}" if depths else "-", [depths]),
    ]
    for title, stage, select_guesses in (("Scoring", "scored_at", list), ("Reply", "told_at", _chat_guesses)):
        line = [
            (bucket_end, latency)
            for bucket_end, bucket in zip(bucket_ends, buckets, strict=True)
            if (latency := _p90(select_guesses(bucket), stage)) is not None
        ]
        latest_p90_s = _p90(select_guesses(recent_guesses)[:100], stage)
        rendered_charts.append(
            chart(
                f"{title} latency, p90",
                "-" if latest_p90_s is None else _format_duration(latest_p90_s),
                [[(start_s, None), *line, (end_s, None)]],
                _format_duration,
                "90th percentile, measured from the admission of a guess.",
            )
        )
    return rendered_charts


def _chat_guesses(times: Sequence[GuessTimes]) -> list[GuessTimes]:
    """Leave out Mini App guesses, which get no reply and would hide slow replies in chats."""
    return [guess for guess in times if not guess.in_app]


def _p90(times: Sequence[GuessTimes], stage: str) -> float | None:
    """Return the 90th percentile of the seconds from admission to a stage."""
    latencies = sorted(
        (reached_at - guess.admitted_at).total_seconds()
        for guess in times
        if (reached_at := getattr(guess, stage)) is not None
    )
    return max(0.0, latencies[len(latencies) * 9 // 10]) if latencies else None


def _format_duration(seconds: float) -> str:
    return format_age(round(seconds * 1_000))
