"""Backward-compatible version of ``codemojex.play.guesses``, in which `Guesses.submit` is async."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import Connection
from sqlalchemy.ext.asyncio import AsyncConnection

from codemojex.compat.transactions import AsyncTransaction
from codemojex.play.admission import guesses
from codemojex.play.admission.guesses import Limits, Receipt, Source
from codemojex.play.outbox.outbox import Mint
from codemojex.play.people.players import Player
from codemojex.play.rooms.games import GameView

__all__ = ["Guesses", "Limits", "Receipt", "Source"]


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
