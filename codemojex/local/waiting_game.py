"""The game that the terminal starts by itself, so that a player can guess at the first prompt."""

from __future__ import annotations

from sqlalchemy import Connection

import emq
from codemojex.local.telegram import Person
from codemojex.play.lifecycle import settlement
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.games import EndReason
from codemojex.play.rooms.rooms import ChatRef
from codemojex.process.wiring import App

_NEW_GAME_COMMANDS = ("/new", "/again", "/play")


class WaitingGame:
    """Nobody asked for this game, so until its first guess it gives way to another, without counting as a loss."""

    def __init__(self, app: App, person: Person) -> None:
        self._app, self._person = app, person
        self._is_waiting = False

    async def start(self) -> None:
        """Ask the bot for the game."""
        self._is_waiting = True
        await self._person.send("/new")

    async def make_way_for(self, line: str) -> None:
        """Discard the game if the player's line asks for another."""
        if line.strip().lower().partition(" ")[0] in _NEW_GAME_COMMANDS:
            await self.discard()

    async def discard(self) -> None:
        """Close the game, unless it has been played."""
        if self._is_waiting:
            self._is_waiting = False
            await self._app.store.transact(self._discard)

    def _discard(self, tx: Connection) -> None:
        now, tz = self._app.clock(), self._app.settings.daily_tz
        room = rooms.enter(tx, ChatRef(id=self._person.id, type="private", title=self._person.name), now)
        if (game_id := games.unplayed_game_id(tx, room)) is not None:
            settlement.settle(tx, game_id, now, emq.mint, EndReason.REPLACED, tz=tz)
