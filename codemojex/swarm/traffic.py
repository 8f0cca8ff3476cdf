"""Counts the bot's requests to the local Telegram during a load test."""

from __future__ import annotations

from collections import Counter

from codemojex.local.telegram import LocalTelegram
from codemojex.local.telegram.bot_api import METHODS
from codemojex.swarm.report import Calls, Traffic

_RATE_LIMITED_METHODS = frozenset(method.name for method in METHODS.values() if method.sends)

Responses = Counter[tuple[str, int]]


class TrafficMeter:
    """Counts the bot's requests over two periods: from the meter's creation to `stop`, and from `settle` to `stop`."""

    def __init__(self, telegram: LocalTelegram, now: float) -> None:
        self._telegram = telegram
        self._start_snapshot = (now, telegram.responses)
        self._settled_snapshot: tuple[float, Responses] | None = None

    def settle(self, now: float) -> None:
        """Mark the end of the warm-up. Only the first call counts."""
        if self._settled_snapshot is None:
            self._settled_snapshot = (now, self._telegram.responses)

    def stop(self, now: float) -> Traffic:
        """Return the counts up to now."""
        responses = self._telegram.responses
        by_method: Counter[str] = Counter()
        for (method, _), count in (responses - self._start_snapshot[1]).items():
            by_method[method] += count

        def since(at: float, before: Responses) -> Calls:
            return _summarize_calls(responses - before, now - at)

        return Traffic(
            overall=since(*self._start_snapshot),
            settled=None if self._settled_snapshot is None else since(*self._settled_snapshot),
            chat_violations=self._telegram.chat_violations,
            by_method=dict(by_method.most_common()),
        )


def count_rate_limited_calls(responses: Responses) -> int:
    """Count the messages, edits and pins among these requests."""
    return sum(count for (method, _), count in responses.items() if method in _RATE_LIMITED_METHODS)


def _summarize_calls(responses: Responses, seconds: float) -> Calls:
    status_counts = [
        (status, count) for (method, status), count in responses.items() if method in _RATE_LIMITED_METHODS
    ]
    calls = count_rate_limited_calls(responses)
    refused_count = sum(count for status, count in status_counts if status == 429)
    accepted_count = sum(count for status, count in status_counts if status == 200)
    return Calls(
        calls, refused_count, round(refused_count / max(1, calls), 4), round(accepted_count / seconds, 1)
    )
