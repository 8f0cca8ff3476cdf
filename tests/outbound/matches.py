"""Test games with their cards: a group game with a board, and a solo game with a composer."""

from __future__ import annotations

import dataclasses
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import emq
from codemojex.local.telegram.groups import Group
from codemojex.local.telegram.people import Person
from codemojex.outbound.notifier import Notifier
from codemojex.play.outbox import cards
from codemojex.play.outbox.outbox import NoticeRef
from codemojex.play.people import players
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef
from codemojex.store import schema
from tests.outbound.harness import Harness
from tests.play import makers
from tests.play.makers import Table
from tests.support.statements import rows

EDIT, SEND = "editMessageText", "sendMessage"
MANY = dataclasses.replace(makers.NO_RATE_LIMIT, alone=1_000, group=1_000)


@dataclass
class Match:
    """An open game and the card that shows it."""

    harness: Harness
    table: Table
    card_id: int
    chat_id: int

    async def refresh(self) -> NoticeRef | None:
        """Request an update of the card."""
        now = self.harness.clock.now()
        return await self.harness.store.transact(lambda tx: cards.refresh(tx, emq.mint, now, self.card_id))

    async def repost(self) -> NoticeRef | None:
        """Request that the card be sent as a new message."""
        now = self.harness.clock.now()
        return await self.harness.store.transact(lambda tx: cards.repost(tx, emq.mint, now, self.card_id))

    async def guess(
        self, symbols: str = makers.NEAR, person: Person | None = None, **extra: Any
    ) -> list[NoticeRef]:
        """Admit and score a guess, and return its notices."""
        player = makers.ADA if person is None else _as_player(person)
        receipt = await self.table.guess(symbols, player, **extra)
        return (await self.table.score(receipt)).notices

    async def submit(self, symbols: str, person: Person, **extra: Any) -> list[NoticeRef]:
        """Like `guess`, but made with the board's buttons, so that the result is always edited into the board."""
        return await self.guess(symbols, person, message_id=-next(self.table.messages), **extra)

    async def end(self) -> list[NoticeRef]:
        """Give the game up."""
        settled = await self.table.settle(EndReason.GAVE_UP)
        assert settled is not None
        return settled.notices

    async def card(self) -> Any:
        """Return the card's database row."""
        return (await rows(self.harness.observer, schema.cards, id=self.card_id))[0]

    async def delivered(self) -> list[bool]:
        """Return whether each guess of the game is marked as delivered, in order."""
        return [row.told_at is not None for row in await self.table.guesses()]

    def requests(self, method: str) -> list[str]:
        """Return the texts of this chat's accepted requests with the given method."""
        return [
            str(request.params["text"])
            for request in self.harness.tg.requests
            if request.method == method
            and request.chat_id == self.chat_id
            and (request.reply or {}).get("ok")
        ]


def _as_player(person: Person) -> players.Person:
    return players.Person(id=person.id, first_name=person.name)


async def group_match(
    harness: Harness, people: Sequence[Person], *, supergroup: bool = True, **options: Any
) -> tuple[Group, Match]:
    """Create a group with an open game whose board has not been sent yet."""
    group = harness.tg.group("Fruit", people, supergroup=supergroup, known=True)
    chat = ChatRef(group.id, "supergroup" if supergroup else "group", "Fruit")
    table = await makers.open_table(
        harness.store, [_as_player(person) for person in people], chat=chat, **options
    )
    card_id = await harness.store.transact(lambda tx: cards.get_or_create_board(tx, table.game.id, group.id))
    return group, Match(harness, table, card_id, group.id)


async def shown_match(harness: Harness, people: Sequence[Person], **options: Any) -> tuple[Group, Match]:
    """Create a group with an open game whose board has been sent and is past its cooldown."""
    group, match = await group_match(harness, people, **options)
    ref = await match.refresh()
    assert ref is not None
    async with harness.running():
        await harness.wait_settled(ref)
    harness.clock.advance(60.0)
    return group, match


async def solo_match(harness: Harness, person: Person, **options: Any) -> Match:
    """Create a private chat with an open game whose composer has not been sent yet."""
    table = await makers.open_table(harness.store, [_as_player(person)], **options)
    card_id = await makers.composer(harness.store, table.game.id, person.id)
    return Match(harness, table, card_id, person.id)


async def deliver_now(harness: Harness, notifier: Notifier, *refs: NoticeRef) -> None:
    """Wake the chats of these notices, and wait until the notices are delivered or dropped."""
    notifier.wake({ref.chat_id for ref in refs})
    await harness.wait_settled(*refs)
