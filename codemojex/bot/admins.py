"""Look up the admins of groups. This happens before a batch is handled, never inside its transaction."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Callable, Collection, Iterable, Sequence

import structlog
from telegram import Bot
from telegram.error import TelegramError

from codemojex.bot.actors import AdminIds
from codemojex.bot.commands import AdminLookup
from codemojex.bot.handlers import command_table
from codemojex.bot.raw_updates import GROUP_TYPES, RawUpdate, chat_of, command_name, is_id, part
from codemojex.net.bot_api import describe_error

log = structlog.get_logger(__name__)

_CACHE_TTL_S = 60.0
_TIMEOUT_S = 2.0
_MAX_GROUPS = 1_000


class Admins:
    """A cache of the admins of groups.

    Args:
        filter_restricted: returns those of the given groups in which only admins may start games.
        clock: returns the monotonic time in seconds.
    """

    def __init__(
        self,
        bot: Bot,
        filter_restricted: Callable[[Collection[int]], Awaitable[Collection[int]]],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._bot = bot
        self._filter_restricted = filter_restricted
        self._clock = clock
        self._cache: dict[int, tuple[float, frozenset[int]]] = {}

    async def of(self, batch: Sequence[RawUpdate]) -> AdminIds:
        """Return the admin ids of each group for which ``batch`` has a command that checks admin rights.

        Results are cached for a minute. Groups are queried concurrently, for two seconds in total. A group
        for which Telegram does not answer is omitted, so none of its members counts as an admin in this batch.
        """
        chats = groups_needing_admins(batch)
        if new_game_chats := set(groups_needing_admins(batch, AdminLookup.IF_RESTRICTED)) - set(chats):
            chats += sorted(await self._filter_restricted(new_game_chats))
        if not chats:
            return {}
        now = self._clock()
        self._cache = {chat: entry for chat, entry in self._cache.items() if now - entry[0] < _CACHE_TTL_S}
        uncached_chats = [chat for chat in chats if chat not in self._cache][:_MAX_GROUPS]
        if uncached_chats:
            await self._fetch_all(uncached_chats, now)
        return {chat: self._cache[chat][1] for chat in chats if chat in self._cache}

    async def _fetch_all(self, chats: Iterable[int], now: float) -> None:
        tasks = [asyncio.create_task(self._fetch(chat)) for chat in chats]
        done, timed_out_tasks = await asyncio.wait(tasks, timeout=_TIMEOUT_S)
        for task in timed_out_tasks:
            task.cancel()
        await asyncio.gather(*timed_out_tasks, return_exceptions=True)
        if timed_out_tasks:
            log.warning(
                "admin lookup timed out", event_key="admins.lookup_timed_out", chats=len(timed_out_tasks)
            )
        for chat, ids in (task.result() for task in done):
            if ids is not None and len(self._cache) < _MAX_GROUPS:
                self._cache[chat] = now, ids

    async def _fetch(self, chat: int) -> tuple[int, frozenset[int] | None]:
        try:
            members = await self._bot.get_chat_administrators(chat, read_timeout=_TIMEOUT_S)
        except TelegramError as error:
            log.warning("admin lookup failed", event_key="admins.lookup_failed", error=describe_error(error))
            return chat, None
        return chat, frozenset(member.user.id for member in members)


def groups_needing_admins(batch: Iterable[RawUpdate], lookup: AdminLookup = AdminLookup.ALWAYS) -> list[int]:
    """Return the distinct groups in which ``batch`` has a command whose admin lookup policy is ``lookup``."""
    find = command_table().find
    # A message that is sent as a chat shows by itself whether its sender is an admin.
    personal_updates = (raw for raw in batch if "sender_chat" not in part(raw, "message"))
    chats = (
        chat_of(raw)
        for raw in personal_updates
        if (command := find(command_name(raw))) and command.admins is lookup
    )
    groups = (chat["id"] for chat in chats if chat.get("type") in GROUP_TYPES and is_id(chat.get("id")))
    return list(dict.fromkeys(groups))
