"""Simulated players. Each action waits for its response, and each guess is recorded for the final count."""

from __future__ import annotations

import random
import re
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from codemojex.local.miniapp_client import MiniAppClient
from codemojex.local.telegram import EventKind, Group, Message
from codemojex.swarm.setup import GameButtons, read_bot_message
from tests.compat.rolling.observer import Observer


@dataclass(frozen=True)
class Game:
    id: int
    keys: Sequence[str]
    secret: str


class Crowd:
    """Creates players, and remembers what they did.

    Attributes:
        guesses: how often each (player id, game id, symbols) was submitted.
    """

    def __init__(self, observer: Observer) -> None:
        self.observer, self.telegram = observer, observer.cluster.telegram
        self.guesses: Counter[tuple[int, int, str]] = Counter()
        self.players: list[Player] = []
        self.groups: list[Group] = []

    async def player(self) -> Player:
        """Return a new player who has started the bot."""
        self.players.append(player := Player(self, f"Player {len(self.players)}"))
        await player.say("/start")
        return player

    def group(self, owner: Player, *members: Player) -> Group:
        """Return a new supergroup to which the bot has just been added."""
        people = [member.person for member in members]
        self.groups.append(
            self.telegram.group("Group", people, owner=owner.person, supergroup=True, privacy=False)
        )
        return self.groups[-1]

    async def game(self, game_id: int) -> Game:
        [row] = await self.observer.rows("SELECT keyboard, secret FROM games WHERE id = %s", game_id)
        return Game(game_id, *row)


class Player:
    """A person. Methods with ``where`` act in that group, and otherwise in the private chat."""

    def __init__(self, crowd: Crowd, name: str) -> None:
        self.person = crowd.telegram.person(name, language_code="en")
        self.id, self.name = self.person.id, name
        self._crowd = crowd

    async def say(self, text: str, where: Group | None = None) -> None:
        """Send a message. In private, the bot must respond."""
        seen = len(self.person.inbox)
        await self.person.say(where, text)
        await self._until(f"a response to {text}", lambda: where or self.person.inbox[seen:], where)

    async def press(self, message: Message, data: str, where: Group | None = None) -> None:
        """Tap a button. The bot must answer the tap."""
        query = self._crowd.telegram.world.callbacks[await self.person.press(message, data)]
        await self._until(f"an answer to the button {data}", lambda: query.answered, where)

    async def tap(self, pattern: str, where: Group | None = None) -> None:
        """Tap the newest button whose callback data matches, once there is one."""

        def find(message: Message) -> str | None:
            return next((data for data in callback_data(message) if re.fullmatch(pattern, data)), None)

        message = await self.sees(f"the button {pattern}", find, where)
        await self.press(message, find(message), where)

    async def sees(self, what: str, test: Callable[[Message], object], where: Group | None = None) -> Message:
        """Wait until the chat shows a message of the bot that passes the test, and return the newest."""

        def newest() -> Message | None:
            return next(filter(test, reversed(self.received(where))), None)

        await self._until(what, newest, where)
        return newest()

    def received(self, where: Group | None = None) -> list[Message]:
        bot_id = self._crowd.telegram.world.bot.id
        return [message for message in (where or self.person).messages if message.sender_id == bot_id]

    async def link(self, prefix: str) -> str:
        """Return the payload of the newest deep link with this prefix."""
        pattern = re.compile(rf"start=({prefix}\w+)")
        return pattern.search((await self.sees("a link", lambda each: pattern.search(each.text))).text)[1]

    async def game(self, where: Group | None = None) -> Game:
        """Return the game of the newest card."""
        return await self._crowd.game(_keys(await self.sees("a card", _keys, where)).game_id)

    def miss(self, game: Game) -> str:
        """Return a wrong guess that has not been tried in this game."""
        tried = {game.secret} | {symbols for _, id, symbols in self._crowd.guesses if id == game.id}
        while (symbols := "".join(random.sample(game.keys, len(game.secret)))) in tried:
            pass
        return symbols

    async def guess(self, game: Game, symbols: str | None = None, where: Group | None = None) -> None:
        """Type a guess, by default a wrong one, and wait for its result."""
        symbols = self._record(game, symbols)
        seen = len((where or self.person).inbox)
        await self.person.say(where, symbols)
        await self._result(symbols, seen, where)

    async def tap_guess(self, game: Game, where: Group | None = None) -> None:
        """Enter a wrong guess with the card's buttons, and wait for its result."""
        symbols = self._record(game, None)
        for symbol in symbols:
            await self.tap(rf"g:{game.id}:{game.keys.index(symbol)}:[^:]+", where)
        seen = len((where or self.person).inbox)
        await self.tap(rf"g:{game.id}:submit:.+", where)
        await self._result(symbols, seen, where)

    async def win(self, where: Group | None = None) -> Game:
        game = await self.game(where)
        await self.guess(game, game.secret, where)
        return game

    def open_app(self) -> MiniAppClient:
        cluster = self._crowd.observer.cluster
        link = f"https://t.me/{cluster.telegram.world.options.username}?startapp"
        launch = cluster.telegram.mini_apps.from_link(self.person, link)
        return MiniAppClient(cluster.http, cluster.miniapp.url, launch.init_data)

    async def guess_in_app(self, app: MiniAppClient, game: Game, symbols: str | None = None) -> Any:
        """Submit a guess in the Mini App, and return the game once it shows the result."""
        receipt = await app.guess(game.id, self._record(game, symbols))
        await self._until("the result of a guess in the Mini App", lambda: True, None)
        shown = (await app.call("GET", f"api/games/{game.id}"))["game"]
        assert [each["pending"] for each in shown["guesses"] if each["id"] == receipt["id"]] == [False]
        return shown

    def _record(self, game: Game, symbols: str | None) -> str:
        symbols = symbols or self.miss(game)
        self._crowd.guesses[self.id, game.id, symbols] += 1
        return symbols

    async def _result(self, symbols: str, seen: int, where: Group | None) -> None:
        def shown() -> bool:
            events = (where or self.person).inbox[seen:]
            return any(symbols in each.text for each in events if each.kind is not EventKind.ANSWER)

        await self._until("the result of a guess", shown, where)

    async def _until(self, what: str, happened: Callable[[], object], where: Group | None) -> None:
        await self._crowd.observer.until({self.id, (where or self).id}, what, happened)


def callback_data(message: Message) -> list[str]:
    return [
        button["callback_data"] for row in message.keyboard for button in row if "callback_data" in button
    ]


def _keys(message: Message) -> GameButtons | None:
    return read_bot_message(message.chat_id, message.raw).buttons
