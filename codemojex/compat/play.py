"""The functions and classes of ``codemojex.play`` as early 0.1.0 had them: awaitable in an async transaction."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection
from sqlalchemy.ext.asyncio import AsyncConnection

from codemojex.compat.transactions import AsyncTransaction, awaitable_in_async
from codemojex.play.admission import guesses
from codemojex.play.admission.guesses import Limits, Receipt, Source
from codemojex.play.outbox.outbox import Mint
from codemojex.play.people import players
from codemojex.play.people.players import Player
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import ChatRef, Room, RoomKind  # noqa: F401 (`codemojex.play.rooms` exports them)

enter = awaitable_in_async(rooms.enter)
game = awaitable_in_async(games.game)
is_known = awaitable_in_async(players.is_known)
latest = awaitable_in_async(games.last_closed_game)
open_game = awaitable_in_async(games.open_game)
room = awaitable_in_async(rooms.room)
running = awaitable_in_async(games.find_open_game)
seen = awaitable_in_async(players.upsert_player)


@dataclass(frozen=True, slots=True)
class Guesses:
    """Wraps `codemojex.play.admission.guesses.Guesses` for use in an ``async def`` transaction function."""

    tx: AsyncTransaction | AsyncConnection
    now: datetime
    mint: Mint
    limits: Limits
    tz: str = "UTC"

    async def submit(self, game: GameView, player: Player, symbols: Sequence[str], source: Source) -> Receipt:
        """Admit ``symbols`` as the player's next guess, or raise an exception that says why it is refused."""

        def submit(tx: Connection) -> Receipt:
            admission = guesses.Guesses(tx, self.now, self.mint, self.limits, self.tz)
            return admission.submit(game, player, symbols, source)

        return await self.tx.run_sync(submit)
