"""Simulated players who take random actions in every kind of room."""

from __future__ import annotations

import random
import re
from dataclasses import dataclass, field
from typing import Any

from codemojex.game.modes import Mode
from codemojex.testing.chats import Chat
from codemojex.testing.game import Game
from codemojex.testing.participants import Participant

_LEVELS, _MODES = ("first", "easy", "normal", "hard", "expert"), tuple(Mode)
_THEMES = ("fruit", "animals", "food", "nature", "travel", "things")
_MESSAGES = (
    "/board", "/verify", "/rules", "/stats", "/top global all", "/share", "/settings", "/help", "/ping", "/privacy",
    "/privacy export", "hello", "/start", "/unpin", "/guess", "/settings language ru", "/settings language en",
    "/pin", "/leave", "/coach", "/coach yes", "/daily remind",
)  # fmt: skip


@dataclass
class RandomPlayers:
    """Ada, Bo and Ира share a group, a forum topic and Ada's room; Cy plays solo. All of them can play the daily."""

    game: Game
    rng: random.Random
    players: list[Participant] = field(default_factory=list)
    steps: dict[str, int] = field(default_factory=dict)

    async def set_up(self) -> None:
        """Create the players and their rooms."""
        for name, language in (("Ada", "en"), ("Bo", "en"), ("Ира", "ru")):
            self.players.append(await self.game.person(name, language=language))
            await self.players[-1].starts()
        ada = self.players[0]
        names = [player.name for player in self.players]
        group = await self.game.group("Fruit", *names[1:], admins=names[:1])
        forum = await self.game.group("Forum", *names, forum=True)
        topic = await forum.opens_topic("Topic")
        await ada.says("/invite")
        code = re.search(r"start=(r_\w+)", ada.last)
        for player in self.players[1:]:
            await player.starts(code[1] if code else "")
        self.players += [
            *group.participants.values(),
            *topic.participants.values(),
            await self.game.person("Cy"),
        ]
        await self.players[-1].says("/new")

    async def step(self) -> None:
        """Have a random player take a random action."""
        player, action = self.rng.choice(self.players), self._pick_action()
        self.steps[action.__name__] = self.steps.get(action.__name__, 0) + 1
        await action(player)

    def _pick_action(self) -> Any:
        weights = {
            self.guesses: 12, self.composes: 2, self.sends_message: 5, self.starts_game: 4,
            self.starts_daily: 2, self.pins: 1, self.hints: 1, self.gives_up: 1,
            self.cracks: 2, self.lets_time_pass: 1, self.sends_invalid_guess: 2, self.challenges: 2,
            self.asks_inline: 1,
        }  # fmt: skip
        return self.rng.choices(list(weights), weights=list(weights.values()))[0]

    async def guesses(self, player: Participant) -> None:
        """Send a near miss or a random guess."""
        symbols, secret = await self._keyboard_and_secret(player)
        guess = list(secret) if self.rng.random() < 0.5 else self.rng.sample(symbols, len(secret))
        if "".join(guess) == secret:
            one, other = self.rng.sample(range(len(secret)), 2)
            guess[one], guess[other] = guess[other], guess[one]
        await player.guesses(guess)

    async def composes(self, player: Participant) -> None:
        """Tap random emoji buttons, and sometimes delete, clear or submit."""
        keys = [each for each in player.chat.buttons if len(each) == 1 and each not in "⌫🗑✅"]
        for key in self.rng.sample(keys, min(len(keys), self.rng.randint(1, 6))):
            if key in player.chat.buttons:
                await player.presses(key)
        if "✅" in player.chat.buttons and self.rng.random() < 0.5:
            await player.presses(self.rng.choice("⌫🗑✅"))

    async def sends_message(self, player: Participant) -> None:
        """Send a random command or message."""
        await player.says(self.rng.choice(_MESSAGES))

    async def starts_game(self, player: Participant) -> None:
        """Start a game with random options."""
        options = [self.rng.choice(each) for each in (_LEVELS, _MODES, _THEMES)]
        await player.says(" ".join(["/new", *options, *self.rng.choice([[], ["5"]])]))

    async def starts_daily(self, player: Participant) -> None:
        """Start the daily puzzle in the player's private chat."""
        await player.alone.says("/daily")

    async def pins(self, player: Participant) -> None:
        """Pin a random symbol at a random position."""
        symbols, _ = await self._keyboard_and_secret(player)
        await player.says(f"/pin {self.rng.randint(1, 6)} {self.rng.choice(symbols)}")

    async def hints(self, player: Participant) -> None:
        """Ask for a hint."""
        await player.says("/hint")

    async def gives_up(self, player: Participant) -> None:
        """Give up, or vote to."""
        await player.says("/giveup yes")

    async def cracks(self, player: Participant) -> None:
        """Guess the secret of an open game."""
        await player.guesses((await self._keyboard_and_secret(player))[1])

    async def challenges(self, player: Participant) -> None:
        """Share the last game in a random format, and have a random player open the challenge."""
        await player.alone.says(self.rng.choice(["/share", "/share words", "/share picture"]))
        link = re.search(r"start=(c_\w+)", player.alone.last)
        if link is not None:
            await self.rng.choice(self.players).alone.starts(link[1])

    async def asks_inline(self, player: Participant) -> None:
        """Make an inline query and send one of its results."""
        await player.sends_inline(self.rng.choice(await player.asks_inline()))

    async def lets_time_pass(self, player: Participant) -> None:
        """Advance the clock by some minutes or a day."""
        await self.game.pass_time(minutes=self.rng.choice([1, 6, 16, 24 * 60]))

    async def sends_invalid_guess(self, player: Participant) -> None:
        """Send an invalid guess."""
        symbols, secret = await self._keyboard_and_secret(player)
        await player.says(
            self.rng.choice([secret[:-1], secret[:-1] + secret[0], secret + symbols[-1], "🦴" * 6])
        )

    async def _keyboard_and_secret(self, player: Participant) -> tuple[str, str]:
        """Return the keyboard and secret of a random open game that the player's guess may reach, or a placeholder."""
        open_ = [each for each in self.game.games if each.open and _may_reach(each, player.chat)]
        played = self.rng.choice(open_) if open_ else None
        return ("🍎🍌🍇🍓🍒🍍🍋🍉", "🍎🍌🍇🍓🍒🍉") if played is None else (played.keyboard, played.secret)


def _may_reach(played: Any, chat: Chat) -> bool:
    here = (played.chat_id, played.thread_id) == (chat.id, chat.thread)
    return here or (chat.group is None and played.chat_id is None)
