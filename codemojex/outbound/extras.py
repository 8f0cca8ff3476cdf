"""What is sent once or not at all, beside the messages: answers to taps and inline queries, reactions to guesses, pins.

Telegram shows a spinner on a button until its tap is answered, and forgets the tap within a minute. So an answer is
neither kept in the database nor repeated, and while Telegram hangs the oldest give way to new ones.
"""

from __future__ import annotations

import asyncio
import json
from collections import deque
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from typing import Any, cast

import structlog
from telegram import Bot
from telegram.error import RetryAfter, TelegramError
from telegram.request import RequestData

from codemojex.outbound.messages import Chores, Reaction
from codemojex.outbound.send import FormData
from codemojex.play.outbox.buttons import Answer, Offers, Removal
from codemojex.telegram_http import trouble, wait_s

log = structlog.get_logger(__name__)


_WAITS = ("connect_timeout", "read_timeout", "write_timeout", "pool_timeout")


class Answers:
    """Answers taps and inline queries, several at once.

    Attributes:
        sent, dropped, failed: how many answers Telegram took, gave way to newer ones, and came to nothing.
    """

    def __init__(self, bot: Bot, *, bound: int = 1_000, parallel: int = 8, limit_s: float = 5.0) -> None:
        self.sent = self.dropped = self.failed = 0
        self._bot = bot
        self._waiting: deque[Answer] = deque()
        self._bound = bound
        self._parallel = parallel
        self._limit_s = limit_s
        self._stir, self._stopping = asyncio.Event(), asyncio.Event()
        self._running: set[asyncio.Task[None]] = set()

    def answer(self, answers: Iterable[Answer]) -> None:
        """Send these. Never waits and never fails."""
        self._waiting.extend(answers)
        given_up = len(self._waiting) - self._bound
        for _ in range(given_up):
            self._waiting.popleft()
        if given_up > 0:
            self.dropped += given_up
            log.warning("taps stay unanswered: Telegram is slow", answers=given_up)
        self._stir.set()

    async def run(self) -> None:
        """Send until `stop`; those on their way may still arrive."""
        try:
            while not self._stopping.is_set():
                self._stir.clear()
                self._start()
                await self._stir.wait()
        finally:
            if self._running:
                await asyncio.wait(set(self._running), timeout=self._limit_s)
            for task in self._running:
                task.cancel()
            await asyncio.gather(*self._running, return_exceptions=True)

    def stop(self) -> None:
        """Start no more; what waits is given up."""
        self._stopping.set()
        self._stir.set()

    def _start(self) -> None:
        while self._waiting and len(self._running) < self._parallel:
            task = asyncio.create_task(self._send(self._waiting.popleft()), name="answer to a tap")
            self._running.add(task)
            task.add_done_callback(self._ended)

    def _ended(self, task: asyncio.Task[None]) -> None:
        self._running.discard(task)
        self._stir.set()

    async def _send(self, answer: Answer) -> None:
        method, form = _request(answer)
        waits = dict.fromkeys(_WAITS, self._limit_s)
        try:
            async with asyncio.timeout(self._limit_s):
                data = cast(RequestData, FormData(form))
                await self._bot.request.post(f"{self._bot.base_url}/{method}", data, **waits)
        except (TelegramError, TimeoutError) as error:
            # Too old, or Telegram is away: the player taps again.
            self.failed += 1
            log.debug("a tap stays unanswered", error=trouble(error))
        else:
            self.sent += 1


def _request(answer: Answer) -> tuple[str, dict[str, str]]:
    """The method that gives an answer, and its parameters."""
    if isinstance(answer, Removal):
        return "deleteMessage", {"chat_id": str(answer.chat_id), "message_id": str(answer.message_id)}
    if isinstance(answer, Offers):
        # Offers are somebody's own, and may be others after their next guess.
        kept = {"is_personal": "true", "cache_time": "1"}
        return "answerInlineQuery", {
            "inline_query_id": answer.id,
            "results": json.dumps(answer.results),
            **kept,
        }
    form = {"callback_query_id": answer.id}
    if answer.text is not None:
        form["text"] = answer.text
    if answer.alert:
        form["show_alert"] = "true"
    if answer.link is not None:
        form["url"] = answer.link
    return "answerCallbackQuery", form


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

    def tidy(self, chat_id: int, card: int, chores: Chores) -> None:
        """Do what ``card``, a message that was just sent or edited, brings with it. Never waits and never fails."""
        self._start(self._tidy(chat_id, card, chores), "chores")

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

    async def _tidy(self, chat_id: int, card: int, chores: Chores) -> None:
        if chores.pins:
            await self._try(chat_id, self._bot.pin_chat_message(chat_id, card, disable_notification=True))
        if chores.unpins is not None:
            await self._try(chat_id, self._bot.unpin_chat_message(chat_id, message_id=chores.unpins))
        if chores.removes:  # at most 50, and Telegram takes 100
            await self._try(chat_id, self._bot.delete_messages(chat_id, chores.removes))

    async def _try(self, chat_id: int, request: Awaitable[bool]) -> None:
        try:
            async with asyncio.timeout(self._limit_s):
                await request
        except RetryAfter as error:
            self._flooded(chat_id, wait_s(error))
        except (TelegramError, TimeoutError):
            return
