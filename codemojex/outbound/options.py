"""Notifier configuration."""

from __future__ import annotations

import random
from collections.abc import Callable
from dataclasses import dataclass, field

from codemojex.outbound.app_links import AppLinks
from codemojex.outbound.limits.rate_limits import Budgets


@dataclass(frozen=True, slots=True)
class NotifierOptions:
    """The limits and timeouts of a notifier.

    Attributes:
        budgets: the rate limits.
        parallel: the maximum number of chats that are served concurrently.
        max_chats: the maximum number of chat ids in memory.
        send_timeout_s: the timeout of one send, from connecting to the response. It is well above the 8 s for which
            Telegram may hold a message to wait out a flood wait.
        claim_timeout_s: the age at which a claim without an outcome expires. The difference from ``send_timeout_s`` is
            the time in which a claimed message must be sent.
        poll_interval_s: the interval between database polls for chats whose wake-up was lost, as in a queue outage.
        grace_s: how long messages in flight may take after `stop`. It exceeds the 8 s for which Telegram may hold one.
        rng: returns a random number from 0 to 1, for backoff jitter.
        tz: DAILY_TZ, which decides when a daily closes, and the season of a game that ends because its group moved.
        app_links: set if cards should link to the Mini App.
        busy_sends: the number of concurrent sends from which replaced cards are deleted later, in batches.
    """

    budgets: Budgets = field(default_factory=Budgets)
    parallel: int = 512
    max_chats: int = 10_000
    send_timeout_s: float = 20.0
    claim_timeout_s: float = 27.0
    poll_interval_s: float = 5.0
    grace_s: float = 8.5
    rng: Callable[[], float] = random.random
    tz: str = field(kw_only=True)
    app_links: AppLinks | None = None
    busy_sends: int = 100
