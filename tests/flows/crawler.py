"""Press every button that can be reached from a situation, as a player would."""

from __future__ import annotations

import itertools
import re
from collections.abc import Awaitable, Callable, Collection, Iterator
from dataclasses import dataclass, field

from sqlalchemy import select

from codemojex.local.telegram import Message
from codemojex.store.schema import notices
from codemojex.testing.game import Game
from codemojex.testing.participants import Participant

Situation = Callable[[Game, str], Awaitable[Participant]]
"""Plays up to some point as a new person of the given name, and returns that person."""
Path = tuple[str, ...]

RESULTS = ("ended", "daily_done", "duel", "hint", "coach_helps", "coach_reviews")
"""The kinds of notices that must stay in the chat."""

_SUBMIT = "g:#:submit:#"


def kind_of(data: str) -> str:
    """Return callback data without its ids, so that a button is recognised when a situation is replayed."""
    data = re.sub(r"^(/friends \w+) [0-9a-f]{8,}", r"\1 #", data)  # a contact's key
    return re.sub(r"(?<!page:)\d+", "#", data).replace(":-", ":#")


@dataclass
class Crawler:
    """Explores depth first, and replays the situation to return to buttons that a press has made obsolete.

    Attributes:
        leaves: commands whose buttons are pressed, but whose replies another crawl explores.
        refusals: filled by the test whenever the bot refuses something.
        pressed: the kinds of buttons that need no further press.
    """

    game: Game
    situation: Situation
    leaves: Collection[str]
    refusals: list[Exception]
    pressed: set[str] = field(default_factory=set)
    _paths: dict[str, Path] = field(default_factory=dict)

    async def run(self) -> None:
        """Press each kind of button once."""
        route: Path = ()
        for number in itertools.count(1):
            player = await self.situation(self.game, f"Ada{number}")
            self.refusals.clear()
            screen = self._opening_screen(player)
            for kind in route:
                screen = await self._press(player, screen, kind)
            await self._explore(player, screen, route)
            remaining = [kind for kind in self._paths if kind not in self.pressed]
            if not remaining:
                break
            self.pressed.add(remaining[0])
            route = (*self._paths[remaining[0]], remaining[0])

    def _opening_screen(self, player: Participant) -> list[Message]:
        """Return the messages with buttons that the person sees without scrolling."""
        return [each for each in player.chat.messages[-3:] if each.keyboard]

    async def _explore(self, player: Participant, screen: list[Message], route: Path) -> None:
        while kinds := [kind for kind in _offered(screen) if kind not in self.pressed]:
            for kind in kinds:
                self._paths.setdefault(kind, route)
            self.pressed.add(kinds[0])
            screen, route = await self._press(player, screen, kinds[0]), (*route, kinds[0])

    async def _press(self, player: Participant, screen: list[Message], kind: str) -> list[Message]:
        """Press a button, check the outcome, and return the messages whose buttons are on offer afterwards."""
        if kind == _SUBMIT:  # like the Enter key in Wordle, it asks for more until the guess is complete
            screen = await self._fill_draft(player, screen)
        message, data = _offered(screen)[kind]
        before = {each.message_id: each.raw.copy() for each in player.chat.messages}
        results, games = await self._results(player), self._games()

        await player.presses(data, on=message)

        assert not self.refusals, f"{data} under {message.text!r} was refused: {self.refusals!r}"
        after = await self._results(player)
        assert results.items() <= after.items(), f"{data} under {message.text!r} destroyed a result"
        descends = data.split()[0] not in self.leaves
        kept = {each.message_id for each in screen} if games == self._games() else set()
        return [
            each
            for each in player.chat.messages
            if (descends if each.raw != before.get(each.message_id) else each.message_id in kept)
        ]

    async def _fill_draft(self, player: Participant, screen: list[Message]) -> list[Message]:
        card = _offered(screen)[_SUBMIT][0]
        await player.presses("🗑", on=card)
        keys = [key["text"] for row in card.keyboard for key in row if len(key["text"]) == 1][:-3]
        for key in reversed(keys):
            await player.presses(key)
            if "⬜" not in player.toast:
                break
        return [
            each for each in player.chat.messages if each.message_id in {old.message_id for old in screen}
        ]

    async def _results(self, player: Participant) -> dict[int, str]:
        query = select(notices.c.message_id).where(
            notices.c.chat_id == player.chat.id, notices.c.kind.in_(RESULTS)
        )
        ids = await self.game.app.store.read(lambda tx: set(tx.execute(query).scalars()))
        return {each.message_id: each.text for each in player.chat.messages if each.message_id in ids}

    def _games(self) -> list[tuple[int, bool]]:
        return [(each.id, each.open) for each in self.game.games]


def _offered(screen: list[Message]) -> dict[str, tuple[Message, str]]:
    return {kind_of(data): (message, data) for message in screen for data in _callbacks(message)}


def _callbacks(message: Message) -> Iterator[str]:
    return (key["callback_data"] for row in message.keyboard for key in row if "callback_data" in key)
