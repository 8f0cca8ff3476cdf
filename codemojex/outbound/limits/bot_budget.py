"""Track the bot-wide rate limits within one process. Times are monotonic seconds supplied by the caller."""

from __future__ import annotations

import math

from codemojex.outbound.limits.adaptive_rate import AdaptiveRate
from codemojex.outbound.limits.rate_limits import Budgets, SendRate, TokenBucket
from codemojex.play.outbox.priority import Priority


class BotBudget:
    """Decides when a message of each priority may be sent, whatever its chat.

    All messages count against the configured ceiling and the adaptive limit. Draft edits and bulk messages also have
    fixed limits of their own, and bulk messages pause during a bot-wide flood wait.
    """

    def __init__(self, budgets: Budgets) -> None:
        self.adaptive = AdaptiveRate()
        self._ceiling = budgets.overall
        self._overall: TokenBucket | None = None
        self._by_priority = {
            Priority.DRAFT: TokenBucket(budgets.drafts),
            Priority.BULK: TokenBucket(budgets.bulk),
        }
        self._not_before = dict.fromkeys(Priority, -math.inf)

    def limit(self, now: float) -> SendRate | None:
        """Return the current limit on all messages, or None if there is none."""
        adaptive = self.adaptive.limit(now)
        if adaptive < (math.inf if self._ceiling is None else self._ceiling.per_second):
            return SendRate.smooth(adaptive)
        return self._ceiling

    def ready_at(self, priority: Priority) -> float:
        """Return the earliest time at which a message of this priority may be sent."""
        at = self._not_before[priority]
        for bucket in (self._overall, self._by_priority.get(priority)):
            if bucket is not None:
                at = max(at, bucket.ready_at())
        return max(at, self.adaptive.backoff.until) if priority is Priority.BULK else at

    def spend(self, priority: Priority, now: float) -> None:
        """Count one message against the limits that apply to its priority."""
        limit = self.limit(now)
        if limit is None:
            self._overall = None
        else:
            self._overall = self._overall or TokenBucket(limit)
            self._overall.rate = limit
            self._overall.spend(now)
        if priority in self._by_priority:
            self._by_priority[priority].spend(now)

    def refund(self, priority: Priority) -> None:
        """Undo a `spend` for which nothing was sent."""
        for bucket in (self._overall, self._by_priority.get(priority)):
            if bucket is not None:
                bucket.refund()

    def defer(self, priority: Priority, until: float) -> None:
        """Send nothing of this priority or a lower one before ``until``."""
        for each in Priority:
            if each >= priority:
                self._not_before[each] = max(self._not_before[each], until)
