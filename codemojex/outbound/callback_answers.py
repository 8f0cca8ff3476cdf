"""Answer button presses and inline queries, at most once.

Telegram shows a spinner on a button until the press is answered, and discards the press within a minute. Answers
are therefore neither stored nor retried. While Telegram is unresponsive, the oldest are dropped first.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Iterable
from typing import Any

import structlog
from telegram import Bot
from telegram.error import TelegramError

from codemojex.concurrency.part import Part
from codemojex.net.bot_api import describe_error
from codemojex.play.outbox.buttons import Answer, InlineAnswer, MessageDeletion

log = structlog.get_logger(__name__)


_TIMEOUT_ARGS = ("connect_timeout", "read_timeout", "write_timeout", "pool_timeout")


class CallbackAnswers(Part):
    """Answer button presses and inline queries concurrently.

    Telegram does not rate limit answers. With a 150 ms round trip, 200 concurrent requests sustain 1,300 per second.

    Attributes:
        sent, dropped, failed: the numbers of answers that Telegram accepted, that were discarded because the buffer was
            full, and whose request failed.
    """

    def __init__(
        self, bot: Bot, *, max_waiting: int = 2_000, parallel: int = 200, timeout_s: float = 5.0
    ) -> None:
        super().__init__()
        self.sent = self.dropped = self.failed = 0
        self._bot = bot
        self._pending_answers: deque[Answer] = deque()
        self._max_waiting = max_waiting
        self._max_concurrency = parallel
        self._timeout_s = timeout_s
        self._tasks: set[asyncio.Task[None]] = set()

    def answer(self, answers: Iterable[Answer]) -> None:
        """Queue answers for sending. Never blocks or raises."""
        self._pending_answers.extend(answers)
        excess = len(self._pending_answers) - self._max_waiting
        for _ in range(excess):
            self._pending_answers.popleft()
        if excess > 0:
            self.dropped += excess
            log.warning(
                "dropped answers to button taps: Telegram is slow", event_key="tap.dropped", answers=excess
            )
        self._wakeup.set()

    async def run(self) -> None:
        """Send answers until `stop` is called, then give those in flight time to finish."""
        try:
            while not self._stop.is_set():
                self._wakeup.clear()
                self._start_sends()
                await self._wakeup.wait()
        finally:
            if self._tasks:
                await asyncio.wait(set(self._tasks), timeout=self._timeout_s)
            for task in self._tasks:
                task.cancel()
            await asyncio.gather(*self._tasks, return_exceptions=True)

    def _start_sends(self) -> None:
        while self._pending_answers and len(self._tasks) < self._max_concurrency:
            task = asyncio.create_task(self._send(self._pending_answers.popleft()), name="answer to a tap")
            self._tasks.add(task)
            task.add_done_callback(self._on_done)

    def _on_done(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        self._wakeup.set()

    async def _send(self, answer: Answer) -> None:
        try:
            async with asyncio.timeout(self._timeout_s):
                await _request(self._bot, answer, dict.fromkeys(_TIMEOUT_ARGS, self._timeout_s))
        except (TelegramError, TimeoutError) as error:
            # The query has expired or Telegram is unavailable. The player can tap again.
            self.failed += 1
            log.debug(
                "cannot answer a button tap", event_key="tap.answer_failed", error=describe_error(error)
            )
        else:
            self.sent += 1


async def _request(bot: Bot, answer: Answer, timeouts: dict[str, Any]) -> None:
    if isinstance(answer, MessageDeletion):
        await bot.delete_message(answer.chat_id, answer.message_id, **timeouts)
    elif isinstance(answer, InlineAnswer):
        # The results are specific to the user and can change with their next guess.
        await bot.answer_inline_query(
            answer.id, [], cache_time=1, is_personal=True, api_kwargs={"results": answer.results}, **timeouts
        )
    else:
        await bot.answer_callback_query(answer.id, answer.text, answer.alert or None, answer.link, **timeouts)
