"""The configuration that all actions of a process share."""

from __future__ import annotations

import random
import secrets
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime

from codemojex.play.people import pseudonyms
from codemojex.play.rooms.game_options import RequestedOptions
from codemojex.play.rooms.games import Limits
from codemojex.store.clock import machine_time


@dataclass(frozen=True, slots=True)
class Rules:
    """Limits and defaults, and the sources of time, ids and randomness.

    Attributes:
        limits: how many guesses a player has, and how fast they may send them.
        mint: generates the next id in a namespace.
        rng: draws secrets, room codes and hints; `random.SystemRandom` in production.
        defaults: the options of a new game where neither the request nor a setting gives one.
        fixed_secret: a secret to use in every new game whose level and theme allow it; for local play only.
        clock: returns the time, in aware UTC.
        tz: DAILY_TZ, the time zone of the daily and the leaderboards.
        acts_per_second: the rate limit on commands, from which the other limits derive; 0 disables them all.
        key: the HMAC key for `hash_id`; must be the same in all processes and across restarts.
        app_url: the Mini App's address, if buttons in chat should open it.
        cutoff: takes the present time, and returns the time up to which messages have arrived; see `deadlines.CatchUp`.
    """

    limits: Limits
    mint: Callable[[str], str]
    rng: random.Random
    defaults: RequestedOptions = field(default_factory=RequestedOptions)
    fixed_secret: tuple[str, ...] | None = None
    clock: Callable[[], datetime] = machine_time
    tz: str = field(kw_only=True)
    acts_per_second: float = 0.0
    key: bytes = field(default_factory=lambda: secrets.token_bytes(32), repr=False)
    app_url: str | None = None
    cutoff: Callable[[datetime], datetime] = lambda now: now

    def hash_id(self, player_id: int) -> str:
        """Return the keyed hash that identifies a player after they are forgotten; see `pseudonyms`."""
        return pseudonyms.hash_id(player_id, self.key)
