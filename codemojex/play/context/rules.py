"""The configuration that all actions of a process share."""

from __future__ import annotations

import random
import secrets
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime

from sqlalchemy import Connection

from codemojex.play.admission.guesses import Guesses, Limits
from codemojex.play.people import pseudonyms
from codemojex.play.rooms.game_options import Wishes
from codemojex.play.views.boards import SharedBoard
from codemojex.store.clock import machine_time


@dataclass(frozen=True, slots=True)
class Rules:
    """What is the same for every update.

    Attributes:
        limits: how often and how many times a player may guess.
        mint: makes the next id of a namespace.
        dice: draws secrets, codes and hints; the system's secure random in production.
        usual: what a `/new` opens whose words leave something open, and nobody's settings say it.
        fixed_secret: the secret of every new game, for play on one machine only.
        clock: aware UTC.
        tz: DAILY_TZ, whose days the daily and the boards go by.
        acts_per_second: how often one person may act beside guessing, see `acts`; 0 lifts it.
        boards: of games that very many play, kept for some seconds.
        key: with which people who were forgotten are marked; the same in each process of a bot, and after a restart.
    """

    limits: Limits
    mint: Callable[[str], str]
    dice: random.Random
    usual: Wishes = field(default_factory=Wishes)
    fixed_secret: tuple[str, ...] | None = None
    clock: Callable[[], datetime] = machine_time
    tz: str = "UTC"
    acts_per_second: float = 0.0
    boards: dict[tuple[int, bool], SharedBoard] = field(default_factory=dict, repr=False)
    key: bytes = field(default_factory=lambda: secrets.token_bytes(32), repr=False)

    def admission(self, tx: Connection, now: datetime) -> Guesses:
        """Admits guesses in a transaction."""
        return Guesses(tx, now, self.mint, self.limits, self.tz)

    def mark(self, player_id: int) -> str:
        """What is kept of somebody who is forgotten, see `pseudonyms`."""
        return pseudonyms.mark_of(player_id, self.key)
