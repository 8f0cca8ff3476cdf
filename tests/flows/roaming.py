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
_QUESTIONS = (
    "/board", "/verify", "/rules", "/stats", "/top global all", "/share", "/settings", "/help", "/ping", "/privacy",
    "/privacy export", "hello", "/start", "/unpin", "/guess", "/settings language ru", "/settings language en",
    "/pin", "/leave", "/coach", "/coach yes", "/daily remind",
)  # fmt: skip


@dataclass
class Roamers:
    """Ada, Bo and Ира share a group, a forum topic and Ada's room; Cy plays solo. All of them can play the daily."""

    game: Game
    dice: random.Random
    seats: list[Participant] = field(default_factory=list)
    steps: dict[str, int] = field(default_factory=dict)

    async def gather(self) -> None:
        """Create the players and their rooms."""
        for name, language in (("Ada", "en"), ("Bo", "en"), ("Ира", "ru")):
            self.seats.append(await self.game.person(name, language=language))
            await self.seats[-1].starts()
        ada = self.seats[0]
        names = [seat.name for seat in self.seats]
        group = await self.game.group("Fruit", *names[1:], admins=names[:1])
        forum = await self.game.group("Forum", *names, forum=True)
        topic = await forum.opens_topic("Topic")
        await ada.says("/invite")
        code = re.search(r"start=(r_\w+)", ada.last)
        for seat in self.seats[1:]:
            await seat.starts(code[1] if code else "")
        self.seats += [
            *group.participants.values(),
            *topic.participants.values(),
            await self.game.person("Cy"),
        ]
        await self.seats[-1].says("/new")

    async def step(self) -> None:
        """Have a random player take a random action."""
        seat, act = self.dice.choice(self.seats), self._act()
        self.steps[act.__name__] = self.steps.get(act.__name__, 0) + 1
        await act(seat)

    def _act(self) -> Any:
        acts = {
            self.guesses: 12, self.composes: 2, self.asks: 5, self.begins: 4, self.begins_the_daily: 2, self.pins: 1,
            self.hints: 1, self.gives_up: 1, self.cracks: 2, self.lets_time_pass: 1, self.errs: 2,
            self.challenges: 2, self.asks_inline: 1,
        }  # fmt: skip
        return self.dice.choices(list(acts), weights=list(acts.values()))[0]

    async def guesses(self, seat: Participant) -> None:
        """Send a near miss or a random guess."""
        symbols, secret = await self._playing(seat)
        guess = list(secret) if self.dice.random() < 0.5 else self.dice.sample(symbols, len(secret))
        if "".join(guess) == secret:
            one, other = self.dice.sample(range(len(secret)), 2)
            guess[one], guess[other] = guess[other], guess[one]
        await seat.guesses(guess)

    async def composes(self, seat: Participant) -> None:
        """Tap random emoji buttons, and sometimes delete, clear or submit."""
        keys = [each for each in seat.chat.buttons if len(each) == 1 and each not in "⌫🗑✅"]
        for key in self.dice.sample(keys, min(len(keys), self.dice.randint(1, 6))):
            if key in seat.chat.buttons:
                await seat.presses(key)
        if "✅" in seat.chat.buttons and self.dice.random() < 0.5:
            await seat.presses(self.dice.choice("⌫🗑✅"))

    async def asks(self, seat: Participant) -> None:
        """Send a random command or message."""
        await seat.says(self.dice.choice(_QUESTIONS))

    async def begins(self, seat: Participant) -> None:
        """Start a game with random options."""
        options = [self.dice.choice(each) for each in (_LEVELS, _MODES, _THEMES)]
        await seat.says(" ".join(["/new", *options, *self.dice.choice([[], ["5"]])]))

    async def begins_the_daily(self, seat: Participant) -> None:
        """Start the daily puzzle in the player's private chat."""
        await seat.alone.says("/daily")

    async def pins(self, seat: Participant) -> None:
        """Pin a random symbol at a random position."""
        symbols, _ = await self._playing(seat)
        await seat.says(f"/pin {self.dice.randint(1, 6)} {self.dice.choice(symbols)}")

    async def hints(self, seat: Participant) -> None:
        """Ask for a hint."""
        await seat.says("/hint")

    async def gives_up(self, seat: Participant) -> None:
        """Give up, or vote to."""
        await seat.says("/giveup yes")

    async def cracks(self, seat: Participant) -> None:
        """Guess the secret of an open game."""
        await seat.guesses((await self._playing(seat))[1])

    async def challenges(self, seat: Participant) -> None:
        """Share the last game in a random format, and have a random player open the challenge."""
        await seat.alone.says(self.dice.choice(["/share", "/share words", "/share picture"]))
        link = re.search(r"start=(c_\w+)", seat.alone.last)
        if link is not None:
            await self.dice.choice(self.seats).alone.starts(link[1])

    async def asks_inline(self, seat: Participant) -> None:
        """Make an inline query and send one of its results."""
        await seat.sends_inline(self.dice.choice(await seat.asks_inline()))

    async def lets_time_pass(self, seat: Participant) -> None:
        """Advance the clock by some minutes or a day."""
        await self.game.pass_time(minutes=self.dice.choice([1, 6, 16, 24 * 60]))

    async def errs(self, seat: Participant) -> None:
        """Send an invalid guess."""
        symbols, secret = await self._playing(seat)
        await seat.says(
            self.dice.choice([secret[:-1], secret[:-1] + secret[0], secret + symbols[-1], "🦴" * 6])
        )

    async def _playing(self, seat: Participant) -> tuple[str, str]:
        """Return the keyboard and secret of a random open game that the player's guess may reach, or a placeholder."""
        open_ = [each for each in self.game.games if each.open and _may_reach(each, seat.chat)]
        played = self.dice.choice(open_) if open_ else None
        return ("🍎🍌🍇🍓🍒🍍🍋🍉", "🍎🍌🍇🍓🍒🍉") if played is None else (played.keyboard, played.secret)


def _may_reach(played: Any, chat: Chat) -> bool:
    here = (played.chat_id, played.thread_id) == (chat.id, chat.thread)
    return here or (chat.group is None and played.chat_id is None)
