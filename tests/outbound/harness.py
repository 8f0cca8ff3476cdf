"""The harness for delivery tests: a manual clock, a database that can fail, and a bot on a local Telegram server."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import Any, TypeVar

from sqlalchemy import select
from telegram import Bot

import emq
from codemojex.local.telegram import Fault, LocalTelegram
from codemojex.local.telegram.people import Person
from codemojex.outbound.claims import Outbox
from codemojex.outbound.limits.rate_limits import Budgets, SendRate
from codemojex.outbound.limits.shared_rate_limits import SharedBudgets
from codemojex.outbound.notifier import Notifier
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.send import deliver
from codemojex.play.outbox import outbox
from codemojex.play.outbox.new_notice import NewNotice
from codemojex.play.outbox.outbox import Notice, NoticeRef
from codemojex.play.people import players
from codemojex.store import schema
from codemojex.store.clock import Clock
from codemojex.store.engine import Store, StoreDown
from codemojex.texts import texts_in
from tests.support.clients import plain_http_bot
from tests.support.timers import PATIENT_S
from tests.support.waiting import until

T = TypeVar("T")

NOON = datetime(2026, 11, 29, 12, 0, tzinfo=UTC)
ANY_RATE = SendRate(per_second=1e6, burst=10**6)
UNLIMITED = Budgets(
    private=ANY_RATE, group=ANY_RATE, bulk=ANY_RATE, drafts=ANY_RATE, draft_delay_s=0.0, draft_interval_s=0.0
)
CARD = {"rows": [[1, 2], [5, 0]], "places": 5, "limit": 10, "cracked": True, "note": "12/21"}


def max_jitter() -> float:
    """Replace the random jitter, so that every backoff delay is at its maximum."""
    return 1.0


OPTIONS = NotifierOptions(budgets=UNLIMITED, grace_s=PATIENT_S, rng=max_jitter, tz="UTC")


class ManualClock(Clock):
    """A clock that moves only when the test advances it."""

    def __init__(self) -> None:
        self.at_s = 0.0
        self._alarms: list[tuple[float, asyncio.Event]] = []

    def monotonic(self) -> float:
        return self.at_s

    def now(self) -> datetime:
        return NOON + timedelta(seconds=self.at_s)

    async def wait(self, event: asyncio.Event, timeout_s: float | None) -> None:
        if timeout_s is None:
            await event.wait()
            return
        alarm = asyncio.Event()
        self._alarms.append((self.at_s + timeout_s, alarm))
        self._fire_alarms()
        waits = [asyncio.ensure_future(each.wait()) for each in (event, alarm)]
        try:
            await asyncio.wait(waits, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for each in waits:
                each.cancel()
            await asyncio.gather(*waits, return_exceptions=True)

    def advance(self, seconds: float) -> None:
        self.at_s += seconds
        self._fire_alarms()

    def _fire_alarms(self) -> None:
        for due, alarm in self._alarms:
            if due <= self.at_s:
                alarm.set()
        self._alarms = [(due, alarm) for due, alarm in self._alarms if not alarm.is_set()]


class FailingStore(Store):
    """A database that can be made unreachable, and that counts its transactions."""

    down = False
    transactions = 0
    refused_transactions = 0

    async def transact(self, fn: Callable[[Any], T], *, attempts: int = 8) -> T:
        if self.down:
            self.refused_transactions += 1
            raise StoreDown("the database is down for this test")
        self.transactions += 1
        return await super().transact(fn, attempts=attempts)

    async def read(self, fn: Callable[[Any], T], *, attempts: int = 8) -> T:
        if self.down:
            raise StoreDown("the database is down for this test")
        return await super().read(fn, attempts=attempts)


@dataclass
class Harness:
    """The parts that a delivery test needs, with helpers for writing notices and checking their delivery."""

    tg: LocalTelegram
    bot: Bot
    store: FailingStore
    observer: Store
    """A second connection to the same database, which never fails. Tests use it for their checks."""
    clock: ManualClock = field(default_factory=ManualClock)

    def notifier(
        self,
        options: NotifierOptions = OPTIONS,
        *,
        store: Store | None = None,
        clock: Clock | None = None,
        shared: SharedBudgets | None = None,
    ) -> Notifier:
        return Notifier(store or self.store, self.bot, texts_in, options, clock or self.clock, shared)

    def outbox(self, store: Store | None = None, options: NotifierOptions = OPTIONS) -> Outbox:
        """Return an `Outbox`, to claim and settle messages without running a notifier."""
        return Outbox(store or self.store, texts_in, self.clock, options)

    @contextlib.asynccontextmanager
    async def running(self, options: NotifierOptions = OPTIONS) -> AsyncIterator[Notifier]:
        """Run a notifier for the duration of the block."""
        notifier = self.notifier(options)
        async with run_notifiers(notifier):
            yield notifier

    async def person(self, name: str = "Ada") -> Person:
        """Create a registered player to whom the bot can send messages."""
        person = self.tg.person(name, known=True)
        await self.register(person)
        return person

    async def register(self, person: Person) -> None:
        seen = players.Person(id=person.id, first_name=person.name)
        await self.store.transact(lambda tx: players.upsert_player(tx, seen, self.clock.now()))

    async def write_text(self, chat_id: int, text: str, **extra: Any) -> NoticeRef:
        """Commit a text notice."""
        return await self.write(chat_id, "text", {"text": text, **extra})

    async def write(self, chat_id: int, kind: str, data: Mapping[str, Any], **extra: Any) -> NoticeRef:
        now = self.clock.now()
        return await self.store.transact(
            lambda tx: outbox.write(tx, emq.mint, now, chat_id, kind, data, **extra)
        )

    async def write_texts(self, notices: Sequence[tuple[int, str]], **extra: Any) -> list[NoticeRef]:
        """Commit a text notice for each (chat id, text) pair, in one transaction."""
        drafts = [NewNotice(chat_id, "text", {"text": text, **extra}) for chat_id, text in notices]
        now = self.clock.now()
        return await self.store.transact(lambda tx: outbox.write_many(tx, emq.mint, now, drafts))

    async def row(self, ref: NoticeRef) -> Any:
        """Return the notice's database row."""
        query = select(schema.notices).where(schema.notices.c.id == ref.id)

        def one(tx: Any) -> Any:
            return tx.execute(query).one()

        return await self.observer.read(one)

    async def is_skipped(self, ref: NoticeRef) -> bool:
        """Return whether a notice is pending and unclaimed, but left for a newer release."""
        row = await self.row(ref)
        return row.unreadable_by > 0 and (row.sent_at, row.failure, row.sending_at, row.sends) == (
            None,
            None,
            None,
            0,
        )

    async def waiting(self, chat_id: int) -> list[Notice]:
        return await self.observer.read(lambda tx: outbox.pending_notices(tx, chat_id, 1_000))

    async def has_claim(self, chat_id: int) -> bool:
        """Return whether a chat has a claimed notice."""
        return any(notice.sending_at is not None for notice in await self.waiting(chat_id))

    async def wait_settled(self, *refs: NoticeRef) -> None:
        """Wait until all of these notices are delivered or dropped."""
        row = schema.notices.c
        query = select(row.id).where(
            row.id.in_([ref.id for ref in refs]), row.sent_at.is_(None), row.failure.is_(None)
        )

        def none_pending(tx: Any) -> bool:
            return tx.execute(query.limit(1)).first() is None

        await until(lambda: self.observer.read(none_pending))

    def hold_next_send(self, release: asyncio.Event) -> Fault:
        """Make Telegram keep the next message in flight until ``release`` is set."""
        self.tg.world.options = replace(self.tg.world.options, sleep=lambda _: release.wait())
        return self.tg.delay(1, "sendMessage")

    def sent_to(self, chat_id: int) -> list[str]:
        """Return the texts that Telegram accepted for a chat, including those whose response was lost."""
        return [
            str(request.params["text"])
            for request in self.tg.requests
            if request.method == "sendMessage"
            and request.chat_id == chat_id
            and (request.reply or {}).get("ok")
        ]

    def attempts(self, chat_id: int) -> int:
        """Return the number of ``sendMessage`` requests for a chat."""
        return sum(r.method == "sendMessage" and r.chat_id == chat_id for r in self.tg.requests)


@contextlib.asynccontextmanager
async def run_notifiers(*notifiers: Notifier) -> AsyncIterator[None]:
    """Run notifiers for the duration of the block, then stop them gracefully."""
    runs = [asyncio.create_task(notifier.run()) for notifier in notifiers]
    try:
        yield
    finally:
        for notifier in notifiers:
            notifier.stop()
        await asyncio.gather(*runs)


def make_bot(tg: LocalTelegram, token: str | None = None) -> Bot:
    """Return a real bot that talks to ``tg``."""
    return plain_http_bot(token or tg.token, f"{tg.url}/bot")


async def send_and_die(harness: Harness, chat_id: int) -> None:
    """Simulate a sender that crashes after Telegram accepts its message, before recording the outcome."""
    claimed = await harness.outbox().claim(chat_id)
    assert claimed.message is not None
    await deliver(harness.bot, claimed.message, 5.0)
