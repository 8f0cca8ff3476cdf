"""The simulated players who guess in chats, and the state of each chat's game."""

from __future__ import annotations

import random
import time
from collections import deque
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime

from codemojex.game.calendar import local_day
from codemojex.game.keyboards import Level
from codemojex.local.telegram import Message
from codemojex.play.daily.daily import level_of
from codemojex.swarm.crowd import Crowd, GameKind, Guess, GuessKey
from codemojex.swarm.options import SwarmOptions
from codemojex.swarm.setup import BotMessage, GameButtons, Setup

LEVEL = Level.HARD
# Each player's guess limit with the default settings. Once all players reach it, the chat starts a new game.
GUESS_LIMIT_BY_KIND = {
    GameKind.PRIVATE: LEVEL.guesses,
    GameKind.GROUP: 30,
    GameKind.DAILY: Level.EASY.guesses,
}
_TYPING_DELAY_S = 4.0  # the simulated time between selecting a message and sending the reply to it
_MAX_RECENT_CARDS = 8


def daily_level() -> Level:
    """Return the level of today's daily puzzle, assuming that DAILY_TZ is UTC."""
    return level_of(local_day(datetime.now(UTC), "UTC"))


@dataclass(slots=True, eq=False)
class ChatPlayer:
    """A player, who sends the next guess only after the last one is answered.

    Attributes:
        sent_guesses: the guesses that the player has sent in the current game.
        free_index: the index in the list of free players, or -1.
        draft, untapped: the guess being entered with buttons, and those of its symbols that are still to be tapped.
    """

    player_id: int
    chat: GameChat
    guesses_used: int = 0
    sent_guesses: set[str] = field(default_factory=set)
    pending_guess: Guess | None = None
    free_index: int = -1
    draft: str = ""
    untapped: list[str] = field(default_factory=list)

    @property
    def is_free(self) -> bool:
        """Whether the player may send a guess now."""
        chat = self.chat
        return (
            chat.buttons is not None
            and self.pending_guess is None
            and self.guesses_used < GUESS_LIMIT_BY_KIND[chat.kind]
        )

    def compose(self, symbols: Sequence[str], hinted: str = "") -> None:
        """Start to enter a guess with buttons. A ``hinted`` symbol is in the draft already."""
        self.draft, self.untapped = "".join(symbols), [symbol for symbol in symbols if symbol != hinted]

    def next_tap(self, buttons: GameButtons, guesses: dict[GuessKey, Guess]) -> str:
        """Return the callback data of the next tap. The last one submits the draft, and adds it to ``guesses``."""
        if self.untapped:
            return buttons.data(buttons.symbols.index(self.untapped.pop(0)))
        kind, symbols, self.draft = self.chat.kind, self.draft, ""
        self.pending_guess = Guess(symbols, kind, time.time(), None if kind is GameKind.GROUP else buttons)
        guesses[self.player_id, buttons.game_id, symbols] = self.pending_guess
        return buttons.data("submit")


@dataclass(slots=True, eq=False)
class GameChat:
    """The state of a chat in which a game is running or is about to start.

    Attributes:
        owner_id: the player who starts games; in a group, an admin.
        buttons: the buttons of the running game, if any.
        game_id: the id of the latest game.
        cards: the latest messages with that game's buttons, each with the time it first appeared.
        asked_at: when a game was last requested.
    """

    kind: GameKind
    chat_id: int
    owner_id: int
    players: list[ChatPlayer] = field(default_factory=list)
    buttons: GameButtons | None = None
    game_id: int = 0
    cards: deque[tuple[float, Message]] = field(default_factory=deque)
    asked_at: float = float("-inf")

    @property
    def is_out_of_guesses(self) -> bool:
        """Whether every player has run out of guesses and received every result."""
        return all(
            player.guesses_used >= GUESS_LIMIT_BY_KIND[self.kind] and player.pending_guess is None
            for player in self.players
        )

    @property
    def card(self) -> Message:
        """The message with the game's buttons."""
        return self.cards[-1][1]

    def card_at(self, moment: float) -> Message:
        """Return the message that had the game's buttons at ``moment``, or else the oldest such message known."""
        return next((card for at, card in reversed(self.cards) if at <= moment), self.cards[0][1])

    def receive(self, bot_message: BotMessage, now: float) -> list[Guess]:
        """Process a message from the bot and return the guesses that it answers."""
        answered_guesses = [
            guess for player in self.players if (guess := _match_answer(player, bot_message, now)) is not None
        ]
        is_card = bool(self.cards) and bot_message.message.message_id == self.card.message_id
        if bot_message.buttons is not None:
            self._record_card(bot_message.buttons, bot_message.message, now, is_card=is_card)
        elif is_card or (answered_guesses and self.kind is not GameKind.GROUP):
            self.buttons = None  # the game is over, or a new card is about to appear
        return answered_guesses

    def _record_card(self, buttons: GameButtons, card: Message, now: float, *, is_card: bool) -> None:
        if is_card:
            now, _ = self.cards.pop()
        if buttons.game_id != self.game_id:
            self.game_id = buttons.game_id
            self.cards.clear()
            for player in self.players:
                player.guesses_used, player.draft = 0, ""
                player.sent_guesses.clear()
        self.cards.append((now, card))
        if len(self.cards) > (_MAX_RECENT_CARDS if self.kind is GameKind.GROUP else 1):
            self.cards.popleft()
        self.buttons = buttons


def _match_answer(player: ChatPlayer, bot_message: BotMessage, now: float) -> Guess | None:
    guess = player.pending_guess
    if guess is None or not guess.is_shown_by(bot_message):
        return None
    guess.answered_at, player.pending_guess = now, None
    return guess


_GAME_REQUEST_RETRY_S = 15.0


class Players(Crowd):
    """Creates the simulated players and their chats, sends their guesses, and matches the bot's replies to them."""

    def __init__(self, setup: Setup, options: SwarmOptions) -> None:
        super().__init__()
        self.given_up = 0
        self.daily_level: Callable[[], Level] = daily_level
        self._setup = setup
        self._options = options
        self._rng = random.Random(options.seed)
        self._chats: dict[int, GameChat] = {}
        self._free_players: dict[GameKind, list[ChatPlayer]] = {kind: [] for kind in GameKind}
        self._members: dict[int, ChatPlayer] = {}
        self._people_created = 0

    @property
    def closed(self) -> int:
        """The number of chats without a game."""
        return sum(chat.buttons is None for chat in self._chats.values())

    async def gather(self) -> None:
        """Create the players and their chats, without starting any games."""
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
                    await self._add_private_chat(kind)

    async def open(self, limit: int) -> None:
        """Request a game in up to ``limit`` chats that have none."""
        now = time.time()
        for chat in self._chats.values():
            if limit and chat.buttons is None and now - chat.asked_at > _GAME_REQUEST_RETRY_S:
                limit -= 1
                await self._request_game(chat)

    async def guess(self) -> bool:
        """Have a random free player type a guess. Return False if no player is free."""
        player = self._pick_free_player()
        if player is None or player.chat.buttons is None:
            return False
        chat, symbols = player.chat, "".join(self.choose(player, player.chat.buttons))
        guess = player.pending_guess = Guess(symbols, chat.kind, time.time())
        self.submitted(player)
        text, reply_to = symbols, None
        if self._options.privacy and chat.kind is GameKind.GROUP:
            if self._rng.random() < 0.5:
                text = f"/guess {symbols}"
            else:
                reply_to = chat.card_at(guess.sent_at - _TYPING_DELAY_S)
        message_id = await self._setup.say(player.player_id, chat.chat_id, text, reply_to)
        self.guesses[chat.chat_id, message_id] = guess
        return True

    def choose(self, player: ChatPlayer, buttons: GameButtons) -> Sequence[str]:
        """Pick a random guess that the player has not tried in this game."""
        level = self.daily_level() if player.chat.kind is GameKind.DAILY else LEVEL
        while True:
            symbols = self._rng.sample(buttons.symbols, level.places)
            if (guess := "".join(symbols)) not in player.sent_guesses:
                player.sent_guesses.add(guess)
                return symbols

    def submitted(self, player: ChatPlayer) -> None:
        """Record that a player has sent a guess, and now waits for its result."""
        self._mark_busy(player)
        player.guesses_used += 1
        self.waiting += 1

    def all_players(self) -> list[ChatPlayer]:
        """Return all players."""
        return [player for chat in self._chats.values() for player in chat.players]

    def groups(self) -> list[GameChat]:
        """Return the group chats."""
        return [chat for chat in self._chats.values() if chat.kind is GameKind.GROUP]

    def pending_guess_of(self, member_id: int) -> Guess | None:
        """Return the unanswered guess of a group member, if any."""
        return self._members[member_id].pending_guess

    async def follow(self) -> None:
        """Process the bot's messages until cancelled."""
        async for bot_message in self._setup.receive():
            chat = self._chats.get(bot_message.chat_id)
            if chat is not None:
                await self._on_message(chat, bot_message)

    async def recover_stalled(self) -> None:
        """Time out unanswered guesses, and repeat the requests for games that did not start."""
        cutoff = time.time() - self._options.patience_s
        for chat in list(self._chats.values()):
            for player in chat.players:
                if player.pending_guess is not None and player.pending_guess.sent_at < cutoff:
                    player.pending_guess.given_up, player.pending_guess = True, None
                    self.waiting -= 1
                    self.given_up += 1
            self._update_free_list(chat)
            await self._restart_if_finished(chat)
        await self.open(len(self._chats))

    async def _add_private_chat(self, kind: GameKind) -> None:
        id = await self._create_person()
        chat = self._chats[id] = GameChat(kind, id, id)
        chat.players.append(ChatPlayer(id, chat))

    async def _add_group(self) -> None:
        members = [await self._create_person() for _ in range(self._options.members)]
        chat_id = await self._setup.group(f"Group {len(self._chats)}", members[0], members)
        chat = self._chats[chat_id] = GameChat(GameKind.GROUP, chat_id, members[0])
        chat.players += [ChatPlayer(id, chat) for id in members]
        self._members |= zip(members, chat.players, strict=True)

    async def _create_person(self) -> int:
        self._people_created += 1
        return await self._setup.person(f"Player {self._people_created}")

    async def _on_message(self, chat: GameChat, bot_message: BotMessage) -> None:
        for guess in chat.receive(bot_message, time.time()):
            self.latencies.append((guess.answered_at or 0.0) - guess.sent_at)
            self.waiting -= 1
        self._update_free_list(chat)
        await self._restart_if_finished(chat)

    def _update_free_list(self, chat: GameChat) -> None:
        for player in chat.players:
            if player.is_free != (player.free_index >= 0):
                (self._mark_free if player.is_free else self._mark_busy)(player)

    async def _restart_if_finished(self, chat: GameChat) -> None:
        """Start a new game if all guesses are used. A daily puzzle cannot be replayed, so its player is replaced."""
        if chat.buttons is None or not chat.is_out_of_guesses:
            return
        chat.buttons = None
        if chat.kind is GameKind.DAILY:
            del self._chats[chat.chat_id]
            await self._add_private_chat(GameKind.DAILY)
            chat = self._chats[next(reversed(self._chats))]
        elif chat.kind is GameKind.GROUP:
            for player in chat.players[: len(chat.players) // 2 + 1]:
                await self._setup.say(player.player_id, chat.chat_id, "/giveup")
        await self._request_game(chat)

    async def _request_game(self, chat: GameChat) -> None:
        chat.asked_at = time.time()
        text = "/daily" if chat.kind is GameKind.DAILY else f"/new {LEVEL}"
        await self._setup.say(chat.owner_id, chat.chat_id, text)

    def _pick_free_player(self) -> ChatPlayer | None:
        """Pick a game kind by weight, then a random free player in that kind of game, or else in any other kind."""
        shares = self._options.shares
        weights = [shares.private, shares.group, shares.daily]
        [kind] = self._rng.choices(list(GameKind), weights)
        free_players = self._free_players[kind] or next(
            (players for players in self._free_players.values() if players), []
        )
        return self._rng.choice(free_players) if free_players else None

    def _mark_free(self, player: ChatPlayer) -> None:
        free_players = self._free_players[player.chat.kind]
        player.free_index = len(free_players)
        free_players.append(player)

    def _mark_busy(self, player: ChatPlayer) -> None:
        free_players = self._free_players[player.chat.kind]
        last_player = free_players.pop()
        if last_player is not player:
            free_players[player.free_index], last_player.free_index = last_player, player.free_index
        player.free_index = -1
