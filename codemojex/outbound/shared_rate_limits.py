"""Share Telegram's rate limits between all processes that use one token, through the queue server.

Each process first applies its own limits (`rate_limits`). It then requests permits for all due chats in one
script call. While the queue server is unavailable, only the process's own limits apply.
"""

from __future__ import annotations

import asyncio
import itertools
import math
import time
from collections.abc import Awaitable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import structlog

import emq
from codemojex.background.batcher import Batcher
from codemojex.background.retry import Retry
from codemojex.outbound.rate_limits import Budgets, Rate
from emq.keys import Script

log = structlog.get_logger(__name__)


_PERMITS = Script.of("permits", Path(__file__).with_name("permits.lua").read_text("utf-8"))
_PERMITS_AT_ONCE = 100
_LIMIT_S = 1.0
_HORIZON_MS = 500  # so that no moment is lost in which everybody who was put off is on the way to ask again
_FIRST_PAUSE_S, _LONGEST_PAUSE_S = 1.0, 15.0


@dataclass(frozen=True, slots=True)
class Permit:
    """Whether a message may go.

    Attributes:
        wait_s: seconds until it may go, or where it is not granted, until it may be asked for again.
        granted: it is counted.
        everybody: nothing is granted to any chat before.
    """

    wait_s: float = 0.0
    granted: bool = True
    everybody: bool = False


class SharedBudgets:
    """The budgets of one bot, the same for every process that has its token.

    Args:
        bot_id: names the keys; the token is in none.
    """

    def __init__(self, conn: emq.Connector, bot_id: int, budgets: Budgets) -> None:
        self._conn = conn
        self._budgets = budgets
        self._keys = f"codemojex:{{telegram.{bot_id}}}:"
        self._asking: Batcher[int, Permit] = Batcher(self._ask_all, _PERMITS_AT_ONCE)
        self._telling: set[asyncio.Task[None]] = set()
        self._retry = Retry(_FIRST_PAUSE_S, _LONGEST_PAUSE_S)
        self._away_until = float("-inf")

    async def ask(self, chat_id: int) -> Permit:
        """Request a permit to send a message to a chat. It is granted at once if the queue server is down."""
        if time.monotonic() < self._away_until:
            return Permit()
        return await self._asking.ask(chat_id)

    def hold(self, chat_id: int, wait_s: float) -> None:
        """Let all processes know for how long nothing may go to this chat. Never waits and never fails."""
        telling = asyncio.create_task(self._hold(chat_id, wait_s), name="a flood wait is told")
        self._telling.add(telling)
        telling.add_done_callback(self._telling.discard)

    async def close(self) -> None:
        """Ask and tell no more."""
        if self._telling:
            await asyncio.wait(set(self._telling), timeout=_LIMIT_S)
        await self._asking.close()

    async def _ask_all(self, chat_ids: Sequence[int]) -> list[Permit]:
        keys = [f"{self._keys}all", *(f"{self._keys}{id}" for id in chat_ids), self._keys]
        spans = itertools.chain.from_iterable(_span(self._budgets.of(id)) for id in chat_ids)
        args = [*_span(self._budgets.overall), _HORIZON_MS, *spans]
        words = await self._answer(self._conn.run(_PERMITS, keys, args))
        if words is None:
            return [Permit()] * len(chat_ids)
        return [
            Permit(ms / 1000, granted=word == 0, everybody=word == 2)
            for word, ms in zip(words[::2], words[1::2], strict=True)
        ]

    async def _hold(self, chat_id: int, wait_s: float) -> None:
        _, ahead = _span(self._budgets.of(chat_id))
        lives = math.ceil(wait_s * 1000) + ahead
        await self._answer(self._conn.command("SET", f"{self._keys}{chat_id}", "", "PX", lives))

    async def _answer(self, call: Awaitable[Any]) -> Any:
        """What the queue server says; None where it says nothing, and then it is left alone for a while."""
        try:
            async with asyncio.timeout(_LIMIT_S):
                found = await call
        except (emq.EmqError, TimeoutError) as error:
            if not self._retry.failures:
                log.warning(
                    "shared rate limiting unavailable; limiting per process",
                    event_key="rate_limit.local",
                    error=type(error).__name__,
                )
            self._away_until = time.monotonic() + self._retry.next_s()
            return None
        if self._retry.failures:
            log.info("shared rate limiting restored", event_key="rate_limit.shared")
        self._retry.succeeded()
        return found


def _span(rate: Rate) -> tuple[int, int]:
    """What a message costs, and how much may be spent ahead of time, in ms."""
    interval = math.ceil(1000 / rate.per_second)
    return interval, interval * (rate.burst - 1)
