"""Share Telegram's rate limits between all processes that use one token, through the queue server.

Each process first applies its own limits (`rate_limits`). It then requests permits for all due chats in one
script call. While the queue server is unavailable, only the process's own limits apply.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections.abc import Awaitable, Sequence
from dataclasses import dataclass
from importlib.resources import files
from typing import Any

import structlog

import emq
from codemojex.concurrency.retry import Retry
from codemojex.outbound.limits.rate_limits import Budgets, SendRate
from codemojex.play.outbox.priority import Priority

log = structlog.get_logger(__name__)


_PERMITS_SCRIPT = emq.Script.of("permits", (files(__package__) / "permits.lua").read_text("utf-8"))
_TIMEOUT_S = 1.0
# A permit is refused if its wait would exceed this. Drafts and bulk messages have a shorter maximum, so that replies
# take precedence over them.
_MAX_PERMIT_WAIT_MS = {Priority.REPLY: 1_000, Priority.DRAFT: 150, Priority.BULK: 150}
_FIRST_PAUSE_S, _LONGEST_PAUSE_S = 1.0, 15.0


@dataclass(frozen=True, slots=True)
class Permit:
    """Whether a message may be sent.

    Attributes:
        wait_s: the seconds until the rate limits allow the message. If the permit is granted, send it after this time.
        granted: the message may be sent, and has been counted against the limits.
        bot_wide: it was refused because of a bot-wide limit, not its chat's.
    """

    wait_s: float = 0.0
    granted: bool = True
    bot_wide: bool = False


@dataclass(frozen=True, slots=True)
class Grant:
    """The answer to a request for permits, with the state that all processes share.

    Attributes:
        throughput: the messages per second that Telegram accepts from all processes.
        backoff_rate: the limit set by the latest backoff, in messages per second.
        lifted_in_s: the time until that backoff's limit is lifted; negative if there is none.
    """

    permits: list[Permit]
    throughput: float
    backoff_rate: float
    lifted_in_s: float


class SharedBudgets:
    """The rate limits that all processes with one bot token share.

    Args:
        bot_id: identifies the bot in key names, so that the token is never stored.
    """

    def __init__(self, conn: emq.Connector, bot_id: int, budgets: Budgets) -> None:
        self._conn = conn
        self._budgets = budgets
        self._prefix = f"codemojex:{{telegram.{bot_id}}}:"
        self._writes: set[asyncio.Task[Any]] = set()
        self._retry = Retry(_FIRST_PAUSE_S, _LONGEST_PAUSE_S)
        self._unavailable_until = float("-inf")

    async def request(
        self, messages: Sequence[tuple[int, Priority]], limit: SendRate | None = None, accepted: float = 0.0
    ) -> Grant | None:
        """Request a permit for each chat id and priority. Return None while the queue server is unavailable.

        Args:
            limit: the current limit on all messages, if any.
            accepted: the number of messages that Telegram has accepted from this process since its last request.
        """
        if time.monotonic() < self._unavailable_until:
            return None
        names = ["all", "bulk", "throughput", "backoff", *(chat_id for chat_id, _ in messages), ""]
        interval_ms = 0.0 if limit is None else 1000 / limit.per_second
        args = [
            accepted,
            interval_ms,
            interval_ms * (limit.burst - 1) if limit else 0,
            *_interval_and_burst_ms(self._budgets.bulk),
        ]
        for chat_id, priority in messages:
            args += [
                *_interval_and_burst_ms(self._budgets.of(chat_id)),
                _MAX_PERMIT_WAIT_MS[priority],
                int(priority is Priority.BULK),
            ]
        keys = [f"{self._prefix}{name}" for name in names]
        reply = await self._await_reply(self._conn.run(_PERMITS_SCRIPT, keys, [str(arg) for arg in args]))
        if reply is None:
            return None
        throughput, backoff_rate, lifted_in_ms, *verdicts = reply
        permits = [
            Permit(wait_ms / 1000, granted=verdict == 0, bot_wide=verdict == 2)
            for verdict, wait_ms in zip(verdicts[::2], verdicts[1::2], strict=True)
        ]
        return Grant(permits, float(throughput), float(backoff_rate), lifted_in_ms / 1000)

    def hold(self, chat_id: int, wait_s: float) -> None:
        """Make all processes observe a chat's flood wait. Never blocks or raises."""
        _, burst_ms = _interval_and_burst_ms(self._budgets.of(chat_id))
        backlog_ms = math.ceil(wait_s * 1000) + burst_ms
        self._write(str(chat_id), str(backlog_ms), backlog_ms)

    def back_off(self, rate: float, lifted_in_s: float) -> None:
        """Publish a backoff to all processes. Never blocks or raises."""
        self._write("backoff", str(rate), math.ceil(lifted_in_s * 1000))

    async def close(self) -> None:
        """Wait briefly for unfinished writes."""
        if self._writes:
            await asyncio.wait(set(self._writes), timeout=_TIMEOUT_S)

    def _write(self, name: str, value: str, ttl_ms: int) -> None:
        call = self._conn.command("SET", f"{self._prefix}{name}", value, "PX", ttl_ms)
        write = asyncio.create_task(self._await_reply(call), name="share a flood wait")
        self._writes.add(write)
        write.add_done_callback(self._writes.discard)

    async def _await_reply(self, call: Awaitable[Any]) -> Any:
        """Return the queue server's reply. On failure, return None and pause further requests."""
        try:
            async with asyncio.timeout(_TIMEOUT_S):
                reply = await call
        except (emq.EmqError, TimeoutError) as error:
            if not self._retry.failures:
                log.warning(
                    "shared rate limiting unavailable; limiting per process",
                    event_key="rate_limit.local",
                    error=type(error).__name__,
                )
            self._unavailable_until = time.monotonic() + self._retry.next_s()
            return None
        if self._retry.failures:
            log.info("shared rate limiting restored", event_key="rate_limit.shared")
        self._retry.succeeded()
        return reply


def _interval_and_burst_ms(rate: SendRate) -> tuple[int, int]:
    """Return a rate's interval between messages and its burst allowance, in ms."""
    interval_ms = math.ceil(1000 / rate.per_second)
    return interval_ms, interval_ms * (rate.burst - 1)
