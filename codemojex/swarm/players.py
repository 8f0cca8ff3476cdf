"""The simulated players and their chats: which can guess, need a game or are waiting for a reply."""

from __future__ import annotations

import random
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime
from enum import StrEnum
from random import Random

from codemojex.game.calendar import local_day
from codemojex.game.keyboards import Level
from codemojex.play.daily.daily import level_of
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.setup import BotMessage, GameButtons, Setup


class GameKind(StrEnum):
    """Where a game is played."""

    PRIVATE = "private"
    GROUP = "group"
    DAILY = "daily"


LEVEL = Level.HARD
# Guesses each, unless a deployment says otherwise; past them the chat asks for another game.
GUESSES = {GameKind.PRIVATE: LEVEL.guesses, GameKind.GROUP: 30, GameKind.DAILY: Level.EASY.guesses}


@dataclass(slots=True)
class Guess:
    """A guess that was sent. Times are seconds of the machine's clock.

    Attributes:
        answered_at: when the bot showed it; None before.
        given_up: it was not shown in time, and the player went on.
    """

    chat_id: int
    message_id: int
    symbols: str
    kind: GameKind
    sent_at: float
    answered_at: float | None = None
    given_up: bool = False


@dataclass(slots=True, eq=False)
class ChatPlayer:
    """A player; sends the next guess when the last one is answered."""

    player_id: int
    chat: GameChat
    used: int = 0
    sent: set[str] = field(default_factory=set)
    """The guesses of this game."""
    waiting: Guess | None = None
    place: int = -1
    """Where it stands among the players that are free; -1: it is not."""

    def fresh(self, symbols: Sequence[str], dice: Random) -> str:
        """The next guess: any of the symbols, but nothing sent before, which would be refused."""
        guess = ""
        while not guess or guess in self.sent:
            guess = "".join(dice.sample(symbols, self.chat.places))
        self.sent.add(guess)
        return guess

    @property
    def free(self) -> bool:
        """It may send a guess now."""
        chat = self.chat
        return chat.buttons is not None and self.waiting is None and self.used < GUESSES[chat.kind]


@dataclass(slots=True, eq=False)
class GameChat:
    """A chat with a game, or about to have one.

    Attributes:
        owner_id: who asks for games there; in a group an admin.
        buttons: of the game that is on; None: there is none.
        asked_at: when a game was asked for last.
    """

    kind: GameKind
    chat_id: int
    owner_id: int
    players: list[ChatPlayer] = field(default_factory=list)
    buttons: GameButtons | None = None
    asked_at: float = float("-inf")

    @property
    def places(self) -> int:
        """Symbols of a guess; of the puzzle of the day they go by the day, where DAILY_TZ is UTC."""
        level = level_of(local_day(datetime.now(UTC), "UTC")) if self.kind is GameKind.DAILY else LEVEL
        return level.places

    @property
    def spent(self) -> bool:
        """Everybody has used their guesses and has every answer."""
        return all(player.used >= GUESSES[self.kind] and player.waiting is None for player in self.players)

    def hear(self, said: BotMessage, now: float) -> list[Guess]:
        """Take in a message of the bot; the guesses it answers."""
        answered = [guess for player in self.players if (guess := _answered(player, said, now)) is not None]
        if said.buttons is not None:
            if self.buttons is None or said.buttons.game_id != self.buttons.game_id:
                for player in self.players:
                    player.used = 0
                    player.sent.clear()
            self.buttons = said.buttons
        elif said.edited or answered:
            self.buttons = None  # a card without buttons: its game is over
        return answered


def _answered(player: ChatPlayer, said: BotMessage, now: float) -> Guess | None:
    guess = player.waiting
    if guess is None or guess.symbols not in said.text:
        return None
    guess.answered_at, player.waiting = now, None
    return guess


_ASK_AGAIN_S = 15.0


class Players:
    """All players of a swarm.

    Attributes:
        guesses: every guess sent, by chat and message.
        waiting: how many of them have no answer yet.
        latencies: from sent to shown, in seconds, in the order of the answers.
    """

    def __init__(self, setup: Setup, options: SwarmOptions) -> None:
        self.guesses: dict[tuple[int, int], Guess] = {}
        self.latencies: list[float] = []
        self.waiting = self.given_up = 0
        self._setup = setup
        self._options = options
        self._dice = random.Random(options.seed)
        self._chats: dict[int, GameChat] = {}
        self._free: dict[GameKind, list[ChatPlayer]] = {kind: [] for kind in GameKind}
        self._names = 0

    @property
    def answered(self) -> int:
        """How many guesses the bot has shown."""
        return len(self.latencies)

    @property
    def closed(self) -> int:
        """Chats without a game."""
        return sum(chat.buttons is None for chat in self._chats.values())

    async def gather(self) -> None:
        """Make everybody and their chats; no game is on yet."""
        shares = self._options.shares
        weights = {
            GameKind.PRIVATE: shares.private,
            GameKind.GROUP: shares.group,
            GameKind.DAILY: shares.daily,
        }
        total = sum(weights.values())
        for kind, weight in weights.items():
            players = round(self._options.count * weight / total) if weight else 0
            if kind is GameKind.GROUP:
                for _ in range(-(-players // self._options.members)):
                    await self._add_group()
            else:
                for _ in range(max(players, 1) if weight else 0):
                    await self._add_private(kind)

    async def open(self, most: int) -> None:
        """Ask for games where there is none, at most so many."""
        now = time.time()
        for chat in self._chats.values():
            if most and chat.buttons is None and now - chat.asked_at > _ASK_AGAIN_S:
                most -= 1
                await self._ask(chat)

    async def guess(self) -> bool:
        """Have somebody guess; False when everybody waits for something."""
        player = self._next()
        if player is None or player.chat.buttons is None:
            return False
        symbols = player.fresh(player.chat.buttons.symbols, self._dice)
        self._take(player)
        guess = Guess(player.chat.chat_id, 0, symbols, player.chat.kind, time.time())
        player.used, player.waiting = player.used + 1, guess
        self.waiting += 1
        guess.message_id = await self._setup.say(player.player_id, player.chat.chat_id, symbols)
        self.guesses[guess.chat_id, guess.message_id] = guess
        return True

    async def follow(self) -> None:
        """Hear the bot, until this is cancelled."""
        async for said in self._setup.hear():
            chat = self._chats.get(said.chat_id)
            if chat is not None:
                await self._hear(chat, said)

    async def look_after(self) -> None:
        """Give up guesses that are not answered in time, and ask for games that did not come."""
        late = time.time() - self._options.patience_s
        for chat in list(self._chats.values()):
            for player in chat.players:
                if player.waiting is not None and player.waiting.sent_at < late:
                    player.waiting.given_up, player.waiting = True, None
                    self.waiting -= 1
                    self.given_up += 1
            self._note_free(chat)
            await self._go_on(chat)
        await self.open(len(self._chats))

    def by_kind(self) -> Counter[GameKind]:
        """How many guesses were sent where."""
        return Counter(guess.kind for guess in self.guesses.values())

    def waits(self, kind: GameKind) -> list[float]:
        """From sent to shown, in seconds, of the guesses of one kind."""
        answered = [
            (guess.sent_at, guess.answered_at) for guess in self.guesses.values() if guess.kind is kind
        ]
        return [shown_at - sent_at for sent_at, shown_at in answered if shown_at is not None]

    async def _add_private(self, kind: GameKind) -> None:
        id = await self._person()
        chat = self._chats[id] = GameChat(kind, id, id)
        chat.players.append(ChatPlayer(id, chat))

    async def _add_group(self) -> None:
        members = [await self._person() for _ in range(self._options.members)]
        chat_id = await self._setup.group(f"Group {len(self._chats)}", members[0], members)
        chat = self._chats[chat_id] = GameChat(GameKind.GROUP, chat_id, members[0])
        chat.players += [ChatPlayer(id, chat) for id in members]

    async def _person(self) -> int:
        self._names += 1
        return await self._setup.person(f"Player {self._names}")

    async def _hear(self, chat: GameChat, said: BotMessage) -> None:
        for guess in chat.hear(said, time.time()):
            self.latencies.append((guess.answered_at or 0.0) - guess.sent_at)
            self.waiting -= 1
        self._note_free(chat)
        await self._go_on(chat)

    def _note_free(self, chat: GameChat) -> None:
        for player in chat.players:
            if player.free != (player.place >= 0):
                (self._give if player.free else self._take)(player)

    async def _go_on(self, chat: GameChat) -> None:
        """Another game where this one is used up; somebody else where it was the day's, which has one."""
        if chat.buttons is None or not chat.spent:
            return
        chat.buttons = None
        if chat.kind is GameKind.DAILY:
            del self._chats[chat.chat_id]
            await self._add_private(GameKind.DAILY)
            chat = self._chats[next(reversed(self._chats))]
        elif chat.kind is GameKind.GROUP:
            for player in chat.players[: len(chat.players) // 2 + 1]:
                await self._setup.say(player.player_id, chat.chat_id, "/giveup")
        await self._ask(chat)

    async def _ask(self, chat: GameChat) -> None:
        chat.asked_at = time.time()
        text = "/daily" if chat.kind is GameKind.DAILY else f"/new {LEVEL}"
        await self._setup.say(chat.owner_id, chat.chat_id, text)

    def _next(self) -> ChatPlayer | None:
        """A free player, by chance, in a chat of a kind by its share; of another kind where there is none."""
        shares = self._options.shares
        weights = [shares.private, shares.group, shares.daily]
        [kind] = self._dice.choices(list(GameKind), weights)
        free = self._free[kind] or next((players for players in self._free.values() if players), [])
        return self._dice.choice(free) if free else None

    def _give(self, player: ChatPlayer) -> None:
        free = self._free[player.chat.kind]
        player.place = len(free)
        free.append(player)

    def _take(self, player: ChatPlayer) -> None:
        free = self._free[player.chat.kind]
        last = free.pop()
        if last is not player:
            free[player.place], last.place = last, player.place
        player.place = -1
