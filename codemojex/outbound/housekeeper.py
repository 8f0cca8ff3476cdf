"""Make the optional Bot API calls that follow a message: react, pin, delete, and shorten an old board.

Each runs in its own task, so a failure or a flood wait delays nothing else. The tasks are kept in memory only: a
restart can leave a board unpinned or an old one in the chat, but never loses a result.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Hashable, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

import structlog
from telegram import Bot
from telegram.constants import ParseMode
from telegram.error import BadRequest, NetworkError, RetryAfter, TelegramError

from codemojex.concurrency.retry import database_backoff
from codemojex.net.bot_api import describe_error, wait_s
from codemojex.outbound.messages import CatchUp, Outgoing, Reaction
from codemojex.outbound.send import remove_old_card, remove_old_cards
from codemojex.store.clock import Clock
from codemojex.store.engine import StoreDown
from emq import mint

log = structlog.get_logger(__name__)

OLD_BOARD_DELETE_DELAY_S = 300.0
"""How long an old board is kept, so that players can finish replying to it.

A reply to a deleted message arrives as an ordinary message, which privacy mode hides from the bot.
"""

BUSY_DELETE_DELAY_S = 10.0
"""How long a busy notifier keeps a replaced card. One call then deletes all of that chat's replaced cards."""

_MAX_DEFERRED_CHATS = 2_000
_MAX_DELETE_BATCH_SIZE = 100  # Telegram's limit
_MAX_ATTEMPTS = 4
_RETRY_DELAY_S = 5.0
_MAX_CONCURRENT_REACTIONS = 64

_Call = Callable[..., Awaitable[object]]


class Housekeeper:
    """Makes optional Bot API calls in the background. Its methods never block or raise.

    Args:
        timeout_s: the timeout of one call.
        reserve: waits until a chat's budget allows one more message, and counts it.
        catch_up: queues an update of a chat's board. A retry passes the same notice id.
    """

    def __init__(
        self,
        bot: Bot,
        clock: Clock,
        timeout_s: float,
        reserve: Callable[[int], Awaitable[None]],
        catch_up: Callable[[int, CatchUp, str], Awaitable[None]],
    ) -> None:
        self._bot, self._clock, self._timeout_s = bot, clock, timeout_s
        self._reserve, self._catch_up = reserve, catch_up
        self._tasks: set[asyncio.Task[None]] = set()
        self._cancellable_tasks: dict[Hashable, asyncio.Task[None]] = {}
        self._idle_count = self._reactions_in_flight = 0
        self._reactions_paused_chats: set[int] = set()
        self._deferred_cards: dict[int, list[int]] = {}  # the message ids of replaced cards, by chat

    def react(self, chat_id: int, reaction: Reaction) -> bool:
        """Add a reaction, without retrying. Return False if it is skipped."""
        if self._reactions_in_flight >= _MAX_CONCURRENT_REACTIONS or chat_id in self._reactions_paused_chats:
            return False
        self._reactions_in_flight += 1
        self._start(self._react(chat_id, reaction))
        return True

    def follow(self, message: Outgoing, message_id: int, *, is_busy: bool = False) -> None:
        """Start the follow-up calls for a message that was just sent or edited.

        Args:
            is_busy: whether to defer deleting the card that the message replaces.
        """
        housekeeping, chat_id, bot = message.housekeeping, message.chat_id, self._bot
        if message.replaces is not None and not (is_busy and self._defer_card(chat_id, message.replaces)):
            remove = partial(remove_old_card, bot, chat_id, message.replaces)
            self._start(self._call("delete", chat_id, remove))
        if housekeeping is None:
            return
        self._cancel(("refresh", message.card_id))
        if message.edits is None:
            self._cancel(("move", message.card_id))
        if housekeeping.should_pin:
            pin = partial(bot.pin_chat_message, chat_id, message_id, disable_notification=True)
            self._start(self._call("pin", chat_id, pin, counts_as_message=True), ("pin", chat_id, message_id))
        if housekeeping.unpin_id is not None:
            self._cancel(("pin", chat_id, housekeeping.unpin_id))
            unpin = partial(bot.unpin_chat_message, chat_id, message_id=housekeeping.unpin_id)
            self._start(self._call("unpin", chat_id, unpin))
        if housekeeping.replacement is not None:
            old_message_id, text = housekeeping.replacement
            shrink = partial(bot.edit_message_text, text, chat_id, old_message_id, parse_mode=ParseMode.HTML)
            self._start(self._call("shrink", chat_id, shrink, counts_as_message=True))
        if housekeeping.delete_ids:
            self._start(self._delete(chat_id, housekeeping.delete_ids, 0.0))
        if housekeeping.delayed_delete_ids:
            self._start(self._delete(chat_id, housekeeping.delayed_delete_ids, OLD_BOARD_DELETE_DELAY_S))
        if (update := housekeeping.catch_up) is not None:
            kind = "refresh" if update.move_to is None else "move"
            self._start(self._update_board(chat_id, update), (kind, update.card_id))

    def in_flight(self) -> int:
        """Return the number of unfinished calls, excluding those that are waiting to run later."""
        return len(self._tasks) - self._idle_count

    async def close(self, grace_s: float = 0.0) -> None:
        """Start the deferred card deletions, give the calls in flight up to ``grace_s``, and cancel all others."""
        for chat_id in self._deferred_cards:
            self._start(self._delete_deferred_cards(chat_id, 0.0), ("cards", chat_id))
        with suppress(TimeoutError):
            async with asyncio.timeout(grace_s):
                while self.in_flight():
                    await asyncio.wait(self._tasks, return_when=asyncio.FIRST_COMPLETED)
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    def _start(self, work: Coroutine[Any, Any, None], key: Hashable | None = None) -> None:
        """Start a task, cancelling any unfinished task with the same ``key``."""
        task = asyncio.create_task(work, name="housekeeping")
        self._tasks.add(task)
        if key is not None:
            self._cancel(key)
            self._cancellable_tasks[key] = task
        task.add_done_callback(partial(self._on_task_done, key))

    def _cancel(self, key: Hashable) -> None:
        if (task := self._cancellable_tasks.pop(key, None)) is not None:
            task.cancel()

    def _on_task_done(self, key: Hashable, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if self._cancellable_tasks.get(key) is task:
            del self._cancellable_tasks[key]

    async def _react(self, chat_id: int, reaction: Reaction) -> None:
        react = partial(self._bot.set_message_reaction, chat_id, reaction.message_id, reaction.emoji)
        retry_s = await self._attempt("react", chat_id, react)
        self._reactions_in_flight -= 1
        if retry_s is not None:
            self._reactions_paused_chats.add(chat_id)
            await self._sleep(retry_s)
            self._reactions_paused_chats.discard(chat_id)

    def _defer_card(self, chat_id: int, message_id: int) -> bool:
        """Add a replaced card to its chat's next batch of deletions. Return False if there is no room."""
        if chat_id not in self._deferred_cards and len(self._deferred_cards) < _MAX_DEFERRED_CHATS:
            self._deferred_cards[chat_id] = []
            self._start(self._delete_deferred_cards(chat_id, BUSY_DELETE_DELAY_S), ("cards", chat_id))
        batch = self._deferred_cards.get(chat_id)
        if batch is None or len(batch) == _MAX_DELETE_BATCH_SIZE:
            return False
        batch.append(message_id)
        return True

    async def _delete_deferred_cards(self, chat_id: int, after_s: float) -> None:
        await self._sleep(after_s)
        remove = partial(remove_old_cards, self._bot, chat_id, self._deferred_cards.pop(chat_id))
        # This task has no key, so that the next batch cannot cancel it.
        self._start(self._call("delete", chat_id, remove))

    async def _delete(self, chat_id: int, message_ids: Sequence[int], after_s: float) -> None:
        await self._sleep(after_s)
        await self._call("delete", chat_id, partial(self._bot.delete_messages, chat_id, message_ids))

    async def _update_board(self, chat_id: int, update: CatchUp) -> None:
        await self._sleep(update.after_s)
        notice_id, backoff = mint("JOB"), database_backoff()
        while True:
            try:
                return await self._catch_up(chat_id, update, notice_id)
            except StoreDown as error:
                retry_s = backoff.next_s()
                _log_failure("refresh", chat_id, error, retry_s)
            await self._sleep(retry_s)

    async def _call(self, name: str, chat_id: int, call: _Call, *, counts_as_message: bool = False) -> None:
        """Make an idempotent call, and retry it after a temporary failure.

        Args:
            counts_as_message: whether Telegram counts the call against the chat's message rate limit.
        """
        for _ in range(_MAX_ATTEMPTS):
            if counts_as_message:
                await self._idle(self._reserve(chat_id))
            retry_s = await self._attempt(name, chat_id, call)
            if retry_s is None:
                return
            await self._sleep(retry_s)

    async def _attempt(self, name: str, chat_id: int, call: _Call) -> float | None:
        """Make a call once. Return the retry delay in seconds, or None if it succeeded or failed permanently."""
        try:
            async with asyncio.timeout(self._timeout_s):
                await call(read_timeout=self._timeout_s)
        except (TelegramError, TimeoutError) as error:
            is_temporary = isinstance(error, NetworkError | TimeoutError) and not isinstance(
                error, BadRequest
            )
            retry_s = (
                wait_s(error) if isinstance(error, RetryAfter) else _RETRY_DELAY_S if is_temporary else None
            )
            _log_failure(name, chat_id, error, retry_s)
            return retry_s
        return None

    async def _sleep(self, seconds: float) -> None:
        if seconds > 0:
            await self._idle(self._clock.wait(asyncio.Event(), seconds))

    async def _idle(self, wait: Awaitable[None]) -> None:
        """Await ``wait``, and exclude the current task from `in_flight` until it completes."""
        self._idle_count += 1
        try:
            await wait
        finally:
            self._idle_count -= 1


def _log_failure(call: str, chat_id: int, error: Exception, wait_s: float | None) -> None:
    log.info(
        "an optional call failed",
        event_key="send.optional_call_failed",
        call=call,
        chat=chat_id,
        error=describe_error(error),
        wait_s=wait_s,
    )
