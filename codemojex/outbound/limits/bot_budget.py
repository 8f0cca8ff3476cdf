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
        self._overall_bucket: TokenBucket | None = None
        self._buckets_by_priority = {
            Priority.DRAFT: TokenBucket(budgets.drafts),
            Priority.BULK: TokenBucket(budgets.bulk),
        }
        self._not_before = dict.fromkeys(Priority, -math.inf)

    def limit(self, now: float) -> SendRate | None:
        """Return the current limit on all messages, or None if there is none."""
        adaptive_limit = self.adaptive.limit(now)
        if adaptive_limit < (math.inf if self._ceiling is None else self._ceiling.per_second):
            return SendRate.smooth(adaptive_limit)
        return self._ceiling

    def ready_at(self, priority: Priority) -> float:
        """Return the earliest time at which a message of this priority may be sent."""
        ready_at = self._not_before[priority]
        for bucket in (self._overall_bucket, self._buckets_by_priority.get(priority)):
            if bucket is not None:
                ready_at = max(ready_at, bucket.ready_at())
        return max(ready_at, self.adaptive.backoff.until) if priority is Priority.BULK else ready_at

    def spend(self, priority: Priority, now: float) -> None:
        """Count one message against the limits that apply to its priority."""
        limit = self.limit(now)
        if limit is None:
            self._overall_bucket = None
        else:
            self._overall_bucket = self._overall_bucket or TokenBucket(limit)
            self._overall_bucket.rate = limit
            self._overall_bucket.spend(now)
        if priority in self._buckets_by_priority:
            self._buckets_by_priority[priority].spend(now)

    def refund(self, priority: Priority) -> None:
        """Undo a `spend` for which nothing was sent."""
        for bucket in (self._overall_bucket, self._buckets_by_priority.get(priority)):
            if bucket is not None:
                bucket.refund()

    def defer(self, priority: Priority, until: float) -> None:
        """Send nothing of this priority or a lower one before ``until``."""
        for other_priority in Priority:
            if other_priority >= priority:
                self._not_before[other_priority] = max(self._not_before[other_priority], until)
