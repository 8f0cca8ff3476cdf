"""Adjust this process's bot-wide rate limit to Telegram's responses, and coordinate it with the other processes."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import structlog

from codemojex.concurrency.batcher import Batcher
from codemojex.outbound.limits.adaptive_rate import RECOVERY_PERIOD_S, Backoff, Meter
from codemojex.outbound.limits.bot_budget import BotBudget
from codemojex.outbound.limits.shared_rate_limits import Permit, SharedBudgets
from codemojex.outbound.messages import Delayed
from codemojex.play.outbox.priority import Priority
from codemojex.store.clock import Clock

log = structlog.get_logger(__name__)

_PERMIT_BATCH_SIZE = 100
# Replies are claimed this long before they may be sent, so that a slow claim does not leave send capacity unused.
# Other messages are not claimed early, so replies from any process take precedence over them.
_REPLY_LEAD_S = 0.3


class Throttle:
    """Grants permits to claimed messages, and backs off together with the other processes.

    Args:
        shared: the limits of all processes with this bot's token, or None if no other process uses the token.

    Attributes:
        backoffs: how many backoffs this process has started.
    """

    def __init__(self, budget: BotBudget, clock: Clock, shared: SharedBudgets | None) -> None:
        self.backoffs = 0
        self._budget, self._adaptive_rate = budget, budget.adaptive
        self._clock = clock
        self._shared_budgets = shared
        self._unreported_rate = Meter()
        self._permit_batcher: Batcher[tuple[int, Priority], Permit] = Batcher(
            self._request_all, _PERMIT_BATCH_SIZE
        )

    def rate(self) -> float:
        """Return the messages per second that Telegram currently accepts, from all processes."""
        return self._adaptive_rate.throughput.read(self._clock.monotonic())

    def limit(self) -> float | None:
        """Return the current bot-wide limit in messages per second, or None if there is none."""
        limit = self._budget.limit(self._clock.monotonic())
        return None if limit is None else limit.per_second

    async def wait_for_permit(self, chat_id: int, priority: Priority) -> Delayed | None:
        """Wait until a claimed message may be sent. Return `Delayed` if it must be released instead."""
        permit = (
            Permit()
            if self._shared_budgets is None
            else await self._permit_batcher.submit((chat_id, priority))
        )
        now = self._clock.monotonic()
        if not permit.granted and not permit.bot_wide:
            return Delayed(permit.wait_s)
        if permit.wait_s:
            lead_s = _REPLY_LEAD_S if priority is Priority.REPLY else 0.0
            self._budget.defer(priority, now + permit.wait_s - lead_s)
        if not permit.granted or (priority is Priority.BULK and now < self._adaptive_rate.backoff.until):
            return Delayed(0.0)  # no per-chat delay: the budget now delays all messages of this priority
        if permit.wait_s:
            await self._clock.wait(asyncio.Event(), permit.wait_s)
        return None

    def accepted(self, chat_id: int) -> None:
        """Record that Telegram accepted a message."""
        now = self._clock.monotonic()
        self._adaptive_rate.accepted(chat_id, now)
        self._unreported_rate.add(now)

    def refused(self, chat_id: int, wait_s: float) -> None:
        """Record a 429 response to a message, and back off if it is part of a flood."""
        now = self._clock.monotonic()
        if not self._adaptive_rate.refused(chat_id, wait_s, now):
            return
        self.backoffs += 1
        backoff = self._adaptive_rate.backoff
        log.info(
            "Telegram is rate limiting several chats; slowing down",
            event_key="rate_limit.backoff",
            per_second=round(backoff.rate),
            wait_s=round(backoff.until - now),
        )
        if self._shared_budgets is not None:
            self._shared_budgets.back_off(backoff.rate, backoff.until + RECOVERY_PERIOD_S - now)

    async def close(self) -> None:
        """Wait briefly for outstanding calls to the queue server."""
        await self._permit_batcher.close()
        if self._shared_budgets is not None:
            await self._shared_budgets.close()

    async def _request_all(self, messages: Sequence[tuple[int, Priority]]) -> Sequence[Permit]:
        assert self._shared_budgets is not None  # noqa: S101  checked by the caller
        now = self._clock.monotonic()
        accepted_rate, self._unreported_rate = self._unreported_rate.read(now), Meter()
        grant = await self._shared_budgets.request(messages, self._budget.limit(now), accepted_rate)
        if grant is None:
            return [Permit()] * len(messages)
        now = self._clock.monotonic()
        self._adaptive_rate.throughput.set(grant.throughput + self._unreported_rate.read(now), now)
        if grant.lifted_in_s > 0:
            self._adaptive_rate.adopt(
                Backoff(grant.backoff_rate, now + grant.lifted_in_s - RECOVERY_PERIOD_S)
            )
        return grant.permits
