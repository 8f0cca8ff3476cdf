"""The steps of a worker that keep failing. Its heartbeat names them, so that the health checks can give the cause."""

from __future__ import annotations

from typing import NamedTuple

from ..backoff import refuses_one_operation
from ..errors import reason_of
from ..support.clock import now

REPEATED_WITHIN_S = 60.0
"""A step that has not failed again within this time is no longer being tried, so it no longer counts as failing."""


class _Streak(NamedTuple):
    began_at: float
    current_until: float
    reason: str


class FailingSteps:
    """Tracks since when each step has failed, and why. A step is named by a phrase such as "claiming jobs".

    Any thread may call these methods, but each step must belong to one thread.
    """

    def __init__(self, lease_ms: int) -> None:
        self._lease_s = lease_ms / 1_000
        self._streaks: dict[str, _Streak] = {}

    def failed(self, step: str, error: Exception) -> None:
        """Record a failure.

        If the server refuses to settle a job or to extend its lease, the next attempt comes only after the lease has
        expired and the job has run again. A refusal therefore stays current for longer, and continues a streak after
        any gap.
        """
        is_refusal, streak = refuses_one_operation(error), self._streaks.get(step)
        began_at = streak.began_at if streak and (is_refusal or now() < streak.current_until) else now()
        current_s = REPEATED_WITHIN_S + (self._lease_s if is_refusal else 0)
        self._streaks[step] = _Streak(began_at, now() + current_s, reason_of(error))

    def succeeded(self, step: str) -> None:
        """Record that the step works."""
        self._streaks.pop(step, None)

    def succeeded_for_some(self, step: str) -> None:
        """Record that the step worked for some jobs. That ends a streak only if no other job has failed it lately."""
        if (streak := self._streaks.get(step)) and now() >= streak.current_until:
            del self._streaks[step]

    def current(self) -> list[tuple[str, float, str]]:
        """Return each failing step, with the time of its first failure by `now`, and the reason for its latest."""
        streaks = self._streaks.copy().items()
        return [(step, each.began_at, each.reason) for step, each in streaks if now() < each.current_until]
