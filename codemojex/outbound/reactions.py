"""Best-effort calls that follow a sent message: reactions, pinning and deleting. They are never retried."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any

from telegram import Bot
from telegram.error import RetryAfter, TelegramError

from codemojex.outbound.messages import Housekeeping, Reaction
from codemojex.telegram_http import wait_s

_MOST = 8  # at once


class Reactions:
    """Reacts to guesses, pins and tidies up beside everything else; what fails, or is not allowed, is let go."""

    def __init__(self, bot: Bot, limit_s: float, flooded: Callable[[int, float], None]) -> None:
        """``flooded`` is told of a chat that has to wait, and for how many seconds."""
        self._bot = bot
        self._limit_s = limit_s
        self._flooded = flooded
        self._running: set[asyncio.Task[None]] = set()

    def react(self, chat_id: int, reaction: Reaction) -> bool:
        """Send a reaction; False when too many are on their way. Never waits and never fails."""
        if len(self._running) >= _MOST:
            return False
        self._start(self._react(chat_id, reaction), "reaction")
        return True

    def tidy(self, chat_id: int, card: int, housekeeping: Housekeeping) -> None:
        """Do what ``card``, a message that was just sent or edited, brings with it. Never waits and never fails."""
        self._start(self._tidy(chat_id, card, housekeeping), "housekeeping")

    def in_flight(self) -> int:
        """Return the number of unfinished reactions and clean-ups."""
        return len(self._running)

    async def close(self) -> None:
        """Give up what is on its way."""
        for task in self._running:
            task.cancel()
        await asyncio.gather(*self._running, return_exceptions=True)

    def _start(self, work: Coroutine[Any, Any, None], name: str) -> None:
        task = asyncio.create_task(work, name=name)
        self._running.add(task)
        task.add_done_callback(self._running.discard)

    async def _react(self, chat_id: int, reaction: Reaction) -> None:
        await self._try(chat_id, self._bot.set_message_reaction(chat_id, reaction.message_id, reaction.emoji))

    async def _tidy(self, chat_id: int, card: int, housekeeping: Housekeeping) -> None:
        if housekeeping.pins:
            await self._try(chat_id, self._bot.pin_chat_message(chat_id, card, disable_notification=True))
        if housekeeping.unpins is not None:
            await self._try(chat_id, self._bot.unpin_chat_message(chat_id, message_id=housekeeping.unpins))
        if housekeeping.removes:  # at most 50, and Telegram takes 100
            await self._try(chat_id, self._bot.delete_messages(chat_id, housekeeping.removes))

    async def _try(self, chat_id: int, request: Awaitable[bool]) -> None:
        try:
            async with asyncio.timeout(self._limit_s):
                await request
        except RetryAfter as error:
            self._flooded(chat_id, wait_s(error))
        except (TelegramError, TimeoutError):
            return
