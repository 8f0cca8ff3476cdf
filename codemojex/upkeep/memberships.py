"""Keep the members of a contest from lapsing while they play only in private, by asking Telegram about them."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from datetime import UTC, datetime
from functools import cached_property, partial
from typing import TYPE_CHECKING

import structlog
from telegram import Bot

from codemojex.concurrency.outages import OutageLog
from codemojex.concurrency.part import Part
from codemojex.play.daily import contestants, renewals
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.store.engine import Store, StoreDown
from emq import mint

if TYPE_CHECKING:
    from codemojex.miniapp.member_lookup import MemberLookup

log = structlog.get_logger(__name__)

_INTERVAL_S = 600.0
_LOOKUP_PAUSE_S = 0.2
_OUTAGE_PAUSE_S = 30.0


class MembershipRenewer(Part):
    """Asks about each member who is due, at most five a second; see `play.daily.renewals`.

    Only a confirmed membership is renewed, and a confirmed departure ends it. Without an answer, the member is asked
    about again the next day, until they lapse. Each bot process asks for itself, and its first pass covers a whole day.
    """

    def __init__(
        self,
        store: Store,
        bot: Bot,
        announce: Callable[[Sequence[NoticeRef]], None],
        clock: Callable[[], datetime],
    ) -> None:
        super().__init__()
        self._store = store
        self._bot = bot
        self._announce = announce
        self._clock = clock
        self._checked_until = datetime.min.replace(tzinfo=UTC)
        self._lock = asyncio.Lock()

    async def run(self) -> None:
        """Check the members who have become due, every ten minutes, until `stop` is called."""
        outages = OutageLog(
            "contest memberships are not being renewed: the database is unavailable",
            event_key="contest.renewal_delayed",
            log=log,
            errors=(StoreDown,),
        )
        while not self._stop.is_set():
            with outages:
                await self.once()
            await self._sleep(_INTERVAL_S)

    async def once(self) -> None:
        """Check the members who have become due since the last complete pass."""
        async with self._lock:
            now = self._clock()
            async for player_id, chat_id in self._due_members(now):
                if self._stop.is_set():
                    return
                await self._check(player_id, chat_id)
            self._checked_until = now

    @cached_property
    def _lookup(self) -> MemberLookup:
        # The import is deferred, because a bot without a Mini App must start without that package.
        from codemojex.miniapp.member_lookup import MemberLookup

        return MemberLookup(self._bot)

    async def _due_members(self, now: datetime) -> AsyncIterator[tuple[int, int]]:
        for start, end in await self._store.read(
            partial(renewals.due_spans, since=self._checked_until, now=now)
        ):
            cursor: renewals.Cursor | None = start
            while cursor is not None and not self._stop.is_set():
                members, cursor = await self._store.read(
                    partial(renewals.read_page, after=cursor, end=end, now=now)
                )
                for member in dict.fromkeys(members):  # a player may be in several topics of one group
                    yield member

    async def _check(self, player_id: int, chat_id: int) -> None:
        answer = await self._lookup.ask(chat_id, player_id)
        if answer.presence is not None:
            presences, now = {(player_id, chat_id): answer.presence}, self._clock()
            self._announce(
                await self._store.transact(lambda tx: contestants.observe(tx, mint, now, presences))
            )
        await self._sleep(_OUTAGE_PAUSE_S if answer.is_outage else _LOOKUP_PAUSE_S)
