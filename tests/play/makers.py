"""Factories for games in each kind of room, and helpers to play them."""

from __future__ import annotations

import itertools
import random
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, date, datetime, timedelta
from typing import Any

from sqlalchemy import Connection

from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.streaks import Run
from codemojex.play.admission.guesses import Guesses, Limits, Receipt, Source
from codemojex.play.aids import draft_edits
from codemojex.play.aids.draft_edits import Draft
from codemojex.play.daily import daily, streaks
from codemojex.play.daily.streaks import Finish
from codemojex.play.lifecycle import scores, settlement, votes
from codemojex.play.people import players
from codemojex.play.people.players import Person, Player
from codemojex.play.rooms import games, members, rooms
from codemojex.play.rooms.games import GameOptions, GameView
from codemojex.play.rooms.rooms import ChatRef, Room
from codemojex.store import schema
from codemojex.store.engine import Store
from codemojex.store.locks import lock_player
from tests.support.statements import rows

T0 = datetime(2026, 12, 1, 12, tzinfo=UTC)
SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FAR = "🍍🍒🍓🍇🍌🍎"  # 240
MISS = "🥝🍑🍋🍉🍈🍐"  # 0
NEAR_TOO = "🍎🍇🍌🍓🍒🍍"  # 560
FAR_TOO = "🍎🍌🥝🍑🍋🍇"  # 240
# A player cannot repeat a guess, so these are 100 distinct guesses worth 0 points. The first is MISS.
WRONG = tuple("".join(six) for six in itertools.islice(itertools.permutations(MISS), 100))
NONCE = "00112233445566778899aabbccddeeff"

ADA = Person(5_000_000_101, "Ada", "Lovelace", "ada", "en")
BO = Person(5_000_000_102, "Bo")
CY = Person(5_000_000_103, "Cy")
GROUP = -1_009_000_000_001

NO_RATE_LIMIT = Limits(per_second=0)

_ids = itertools.count(1)


def mint(namespace: str) -> str:
    """Return the next sequential id of this test process."""
    return f"{namespace}{next(_ids):011d}"


@dataclass
class Table:
    """A room with an open game and its players."""

    store: Store
    room: Room
    game: GameView
    people: dict[int, Player]
    limits: Limits = NO_RATE_LIMIT
    now: datetime = T0
    messages: itertools.count[int] = field(default_factory=lambda: itertools.count(1))

    @property
    def ada(self) -> Player:
        """The first player."""
        return self.people[ADA.id]

    def chat_of(self, person: Person) -> int:
        """Return the chat that a person plays in: the room's, or their private chat if the room has none."""
        return person.id if self.room.chat_id is None else self.room.chat_id

    def at(self, seconds: float) -> datetime:
        """Return the time ``seconds`` after the game was opened."""
        return self.now + timedelta(seconds=seconds)

    async def join(self, person: Person) -> None:
        """Register another player."""
        self.people[person.id] = await self.store.transact(
            lambda tx: players.upsert_player(tx, person, self.now)
        )

    async def guess(
        self,
        symbols: str = NEAR,
        person: Person = ADA,
        *,
        message_id: int | None = None,
        seconds: float = 1,
        chat_id: int | None = None,
        limits: Limits | None = None,
        update_id: int | None = None,
    ) -> Receipt:
        """Submit a guess as ``person`` in a transaction of its own."""
        source = Source(
            chat_id=self.chat_of(person) if chat_id is None else chat_id,
            message_id=next(self.messages) if message_id is None else message_id,
            at=self.at(seconds),
            update_id=update_id,
        )

        def submit(tx):
            admission = Guesses(tx, self.at(seconds), mint, limits or self.limits)
            return admission.submit(self.game, self.people[person.id], list(symbols), source)

        return await self.store.transact(submit)

    async def admit(self, *entries: tuple[str, Person]) -> list[Receipt]:
        """Submit guesses in one transaction, in this order."""

        def submit(tx):
            admission = Guesses(tx, self.at(1), mint, self.limits)
            sources = [Source(self.chat_of(person), next(self.messages), self.at(1)) for _, person in entries]
            return [
                admission.submit(self.game, self.people[person.id], list(symbols), source)
                for (symbols, person), source in zip(entries, sources, strict=True)
            ]

        return await self.store.transact(submit)

    async def score(self, *receipts: Receipt | str, seconds: float = 5) -> scores.ScoredBatch:
        """Score guesses in one batch."""
        ids = [receipt if isinstance(receipt, str) else receipt.id for receipt in receipts]
        return await self.store.transact(lambda tx: scores.score(tx, ids, self.at(seconds), mint, tz="UTC"))

    async def settle(
        self, cause: games.EndReason | None = None, seconds: float = 6
    ) -> settlement.SettledGame | None:
        """Settle the game."""
        return await self.store.transact(
            lambda tx: settlement.settle(tx, self.game.id, self.at(seconds), mint, cause, tz="UTC")
        )

    async def give_up(
        self, person: Person = ADA, *, admin: bool = False, seconds: float = 6
    ) -> settlement.SettledGame | votes.Vote:
        """Give up the game, or vote to."""
        player = self.people[person.id]
        return await self.store.transact(
            lambda tx: votes.give_up(tx, self.room, player, self.at(seconds), mint, admin=admin, tz="UTC")
        )

    async def row(self) -> Any:
        """Return the game's row."""
        return (await rows(self.store, schema.games, id=self.game.id))[0]

    async def guesses(self) -> list[Any]:
        """Return the game's guesses in admission order."""
        found = await rows(self.store, schema.guesses, game_id=self.game.id)
        return sorted(found, key=lambda row: row.ordinal)


async def open_table(
    store: Store,
    people: Sequence[Person] = (ADA,),
    *,
    mode: Mode = Mode.CLASSIC,
    level: Level = Level.HARD,
    secret: str = SECRET,
    minutes: int | None = None,
    limits: Limits = NO_RATE_LIMIT,
    chat: ChatRef | None = None,
    room: Room | None = None,
) -> Table:
    """Open a game in ``room``, in ``chat`` or, by default, in the first person's private chat."""
    chat_ref = chat or ChatRef(people[0].id, "private", people[0].first_name)

    def make(tx):
        known = {person.id: players.upsert_player(tx, person, T0) for person in people}
        game_room = room or rooms.enter(tx, chat_ref, T0)
        options = GameOptions(level, mode, minutes=minutes, fixed_secret=tuple(secret))
        first = known[people[0].id]
        game = games.open_game(tx, game_room, first, options, T0, random.Random(1), NONCE, limits)
        return game_room, game, known

    return Table(store, *await store.transact(make), limits=limits)


async def group(store: Store, people: Sequence[Person] = (ADA, BO, CY), **options: Any) -> Table:
    """Open a game in a group."""
    return await open_table(store, people, chat=ChatRef(GROUP, "supergroup", "Fruit"), **options)


async def friends_room(store: Store, people: Sequence[Person] = (ADA, BO, CY), **options: Any) -> Table:
    """Open a game in a friends' room, where each member plays in their private chat."""

    def create_room(tx):
        known = [players.upsert_player(tx, person, T0) for person in people]
        room = members.get_or_create_room(tx, known[0], T0, random.Random(people[0].id))
        for player in known[1:]:
            members.join(tx, player, room.code, T0)
        return room

    return await open_table(store, people, room=await store.transact(create_room), **options)


async def puzzle(
    store: Store, people: Sequence[Person] = (ADA, BO, CY), now: datetime = T0, **options: Any
) -> Table:
    """Open the daily of ``now``, by default in pegs mode with eight guesses per player."""
    options = {"mode": Mode.PEGS, "limits": Limits(daily=8, per_second=0), **options}
    day = daily.local_day(now, "UTC")

    def create_room(tx):
        tx.execute(schema.rooms.insert(), {"kind": "daily", "title": day, "day": day, "created_at": T0})
        return daily.room_of(tx, day)

    return replace(
        await open_table(store, people, room=await store.transact(create_room), **options), now=now
    )


def finish_days(tx: Connection, player_id: int, *days: str) -> None:
    """Record that a player cracked the dailies of these days, at noon and with the third guess."""
    for day in map(date.fromisoformat, days):
        at = datetime.combine(day, T0.timetz())
        streaks.record(tx, [Finish(player_id, 3, at, Run(day, 1))])


async def composer(store: Store, game_id: int, player_id: int) -> int:
    """Create a player's card without a pending notice, and return its id."""
    values = {"kind": "composer", "chat_id": player_id, "game_id": game_id, "player_id": player_id}

    def write(tx):
        return tx.execute(schema.cards.insert().values(values)).inserted_primary_key[0]

    return await store.transact(write)


def edit_draft(tx: Connection, game: GameView, player_id: int, change: Callable[[Draft], object]) -> Draft:
    """Lock a player, apply ``change`` to their draft, and store it."""
    lock_player(tx, player_id)
    [draft] = draft_edits.load(tx, {game.id: game}, [(game.id, player_id)]).values()
    change(draft)
    draft_edits.save(tx, [draft])
    return draft


def tap_draft(
    tx: Connection, game: GameView, player: Player, key: draft_edits.Key, version: int | None, now: datetime
) -> Draft:
    """Tap one key of a player's draft."""
    return edit_draft(tx, game, player.id, lambda draft: draft.tap(key, version, now))
