"""The CPU time of each stage in the path of a guess.

The stages run in sequence in this process, 100 guesses at a time, as they do under load. SQLite has one writer at a
time, so their sum limits its throughput however many cores there are.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import partial
from typing import Any

from telegram import Bot, User

import emq
from bench.admission import databases
from bench.rig import Line, Section
from codemojex.bot.intake import Intake
from codemojex.game.keyboards import Level, keyboard
from codemojex.game.modes import Mode
from codemojex.outbound.messages import Sent
from codemojex.outbound.options import NotifierOptions
from codemojex.outbound.outbox import Outbox
from codemojex.outbound.rate_limits import Budgets
from codemojex.play.actions.runner import Runner
from codemojex.play.admission import enqueued
from codemojex.play.admission.guesses import GuessJob
from codemojex.play.context import AfterCommit, Rules
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.rooms.games import Limits
from codemojex.store.clock import Clock
from codemojex.store.engine import Store, open_store
from codemojex.swarm.monitor import backends
from codemojex.texts import texts_in

ALONE, GROUPS, MEMBERS = 140, 3, 20
GAMES = 2  # of everybody who plays alone
_GUESSES = 12  # of such a game
_AT_ONCE = 100
_FIRST, _GROUP = 5_000_000_000, -1_005_000_000_000

Raw = dict[str, Any]
Seat = tuple[int, int]  # a person and the chat they write in


@dataclass(slots=True)
class Costs:
    """Processor seconds by part of the path, and those of the database's own processes in all."""

    parts: dict[str, float] = field(default_factory=dict)
    server_s: float = 0.0

    @contextlib.contextmanager
    def of(self, part: str) -> Iterator[None]:
        """What runs inside belongs to ``part``."""
        began = time.process_time()
        try:
            yield
        finally:
            self.parts[part] = self.parts.get(part, 0.0) + time.process_time() - began


class Walk:
    """The path from an update to a message that was sent, without its servers.

    Attributes:
        guesses: how many have gone all the way.
    """

    def __init__(self, store: Store) -> None:
        bot = Bot("7000000001:noTokenOfAnyBotInTheWorld0000000000")
        bot._bot_user = User(7_000_000_001, "codemojex", True, username="codemojex_bot")
        self.costs = Costs()
        self.guesses = 0
        self.store = store
        self._jobs: list[GuessJob] = []
        self._chats: dict[int, None] = {}
        usual = Wishes(Level.HARD, Mode.CLASSIC)
        rules = Rules(Limits(alone=_GUESSES, group=1_000, per_second=0.0), emq.mint, random.Random(1), usual)
        after = AfterCommit(self._jobs.extend, self._told, lambda _: None, lambda: None, lambda: None)
        self._intake = Intake(Runner(store, rules, after), bot)
        self._outbox = Outbox(store, texts_in, Clock(), NotifierOptions(Budgets.loopback()))
        self._numbers = itertools.count(1)
        self._dice = random.Random(2)

    async def open(self, seats: Sequence[Seat]) -> None:
        """Each of these asks for a game and is shown it."""
        for part in _parts(seats):
            with self.costs.of("new games"):
                await self._intake.handle([self._update("/new", *seat) for seat in part])
            await self._tell("new games", "new games")

    async def guess(self, seats: Sequence[Seat]) -> None:
        """Each of these guesses once and is told what it came to."""
        board = keyboard(level=Level.HARD)
        for part in _parts(seats):
            said = ["".join(self._dice.sample(board.chars, board.places)) for _ in part]
            with self.costs.of("admitted"):
                await self._intake.handle(
                    [self._update(words, *seat) for words, seat in zip(said, part, strict=True)]
                )
            ids = [job.id for job in self._jobs]
            self.guesses += len(ids)
            self._jobs.clear()
            await self._score(ids)
            await self._tell("messages built", "messages marked as sent")

    async def _score(self, ids: Sequence[str]) -> None:
        now = datetime.now(UTC)
        with self.costs.of("marked as queued"):
            await self.store.transact(partial(enqueued.mark_enqueued, ids=ids, now=now))
        with self.costs.of("scored"):
            batch = await self.store.transact(partial(scores.score, ids=ids, now=now, mint=emq.mint))
        self._told(batch.notices)
        if batch.to_settle:
            ending = partial(settlement.settle_all, game_ids=sorted(batch.to_settle), now=now, mint=emq.mint)
            with self.costs.of("games ended"):
                settled = await self.store.transact(ending)
            self._told(settled.notices)

    async def _tell(self, making: str, noting: str) -> None:
        chats = list(self._chats)
        self._chats.clear()
        while chats:
            with self.costs.of(making):
                taken = await asyncio.gather(*(self._outbox.claim(id) for id in chats))
            messages = [each.message for each in taken if each.message is not None]
            with self.costs.of(noting):
                await asyncio.gather(
                    *(self._outbox.settle(message, Sent(next(self._numbers))) for message in messages)
                )
            chats = [id for id, each in zip(chats, taken, strict=True) if each.more]

    def _told(self, refs: Sequence[NoticeRef]) -> None:
        self._chats |= dict.fromkeys(ref.chat_id for ref in refs)

    def _update(self, words: str, who: int, where: int) -> Raw:
        number = next(self._numbers)
        name = {"id": who, "first_name": f"Player {who}"}
        group = {"id": where, "type": "supergroup", "title": f"Group {where}"}
        message: Raw = {
            "message_id": number,
            "date": int(time.time()),
            "chat": {**name, "type": "private"} if where == who else group,
            "from": {**name, "is_bot": False, "language_code": "en"},
            "text": words,
        }
        if words.startswith("/"):
            message["entities"] = [{"type": "bot_command", "offset": 0, "length": len(words)}]
        return {"update_id": number, "message": message}


async def path() -> list[Section]:
    """For each database: what each part of the path costs."""
    with databases() as found:
        return [await _on(name, url) for name, url in found.items()]


async def _on(name: str, url: str) -> Section:
    store = open_store(url)
    try:
        walk = Walk(store)
        await _walk(walk)
    finally:
        await store.aclose()
    each = {part: 1e6 * spent / walk.guesses for part, spent in walk.costs.parts.items()}
    whole = sum(each.values())
    own = walk.costs.server_s
    lines = [Line(part, spent, spent / whole) for part, spent in each.items()]
    return Section(
        f"Parts of the path, {name}",
        f"CPU time by stage. {ALONE} solo players each start a new game every {_GUESSES} guesses, "
        f"alongside {GROUPS} groups of {MEMBERS} players. A batch has {_AT_ONCE} guesses.",
        "CPU µs per guess",
        lines,
        f"A guess takes {whole:,.0f} µs in total, excluding the queue and Telegram"
        + f"{f'; PostgreSQL itself takes another {1e6 * own / walk.guesses:,.0f} µs' if own else ''}. "
        "The ratio is each stage's share of the total.",
    )


async def _walk(walk: Walk) -> None:
    alone = [(_FIRST + n, _FIRST + n) for n in range(ALONE)]
    groups = [
        (_FIRST + ALONE + MEMBERS * group + n, _GROUP - group)
        for group in range(GROUPS)
        for n in range(MEMBERS)
    ]
    await walk.open(groups[::MEMBERS])
    await walk.open(alone)
    await walk.guess(groups)  # who is new costs more, once
    walk.costs.parts.clear()
    walk.guesses = 0
    before = await backends(walk.store)
    both = [*alone, *groups]
    dice = random.Random(3)
    for _ in range(GAMES):
        for _ in range(_GUESSES):
            dice.shuffle(both)
            await walk.guess(both)
        await walk.open(alone)
    after = await backends(walk.store)
    walk.costs.server_s = sum(used - before.get(pid, 0.0) for pid, used in after.items())


def _parts(seats: Sequence[Seat]) -> Iterator[Sequence[Seat]]:
    return (seats[at : at + _AT_ONCE] for at in range(0, len(seats), _AT_ONCE))
