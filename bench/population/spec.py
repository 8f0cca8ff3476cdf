"""The size and shape of a generated population."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from enum import IntEnum

from codemojex.game.calendar import day_before, day_end, local_day

FIRST_PLAYER_ID = 6_000_000_000
FIRST_GROUP_ID = -1_006_000_000_000  # later groups count down
FIRST_MESSAGE_ID = 1_000_000_000  # also the first update id; callers can use every lower number
PLAYERS_PER_GROUP, MEMBERS_PER_GROUP = 50, 5

CODE = "🍎🍌🍇🍓🍒"
"""The code of every generated game, including both dailies. All are easy pegs games with the default theme."""
NEAR_MISS = "🍌🍎🍇🍓🍒"


class Trait(IntEnum):
    """A property that varies among players. The values are distinct primes; see `sql.draw`."""

    PLAYS_TODAY = 2
    PLAYED_YESTERDAY = 3
    OUTCOME = 5
    GUESS_COUNT = 7
    ABANDONED_GAME = 11
    RATING = 13
    IS_RECENT = 17
    IS_BANNED = 19
    HAS_REMINDER = 23
    HAS_FRIENDS = 29
    IS_UNREACHABLE = 31
    USES_AIDS = 37
    BEST_GUESS = 41


@dataclass(frozen=True, slots=True)
class Population:
    """The parameters of `populate`. A share is a fraction of all players, unless stated otherwise.

    Attributes:
        daily_share: the players in today's daily, which is open.
        unfinished_share: the fraction of today's daily players who have guessed but not finished.
        yesterday_share: the players who finished yesterday's daily, which is settled. Half have a longer streak.
        abandoned_share: the players with an open solo game.
        games_per_player: the number of finished, rated solo games. Every player is ranked, however few they are.
        reminder_share: the players with a reminder, which is due at some time in the next 24 hours.
        now: the time up to which the players have played.
        tz: DAILY_TZ.
    """

    players: int
    daily_share: float = 0.5
    unfinished_share: float = 0.15
    yesterday_share: float = 0.1
    abandoned_share: float = 0.3
    games_per_player: int = 1
    reminder_share: float = 0.2
    friends_share: float = 0.2
    banned_share: float = 0.005
    now: datetime = field(default_factory=lambda: datetime.now(UTC))
    tz: str = "UTC"

    @property
    def groups(self) -> int:
        """The number of groups."""
        return self.players // PLAYERS_PER_GROUP

    @property
    def today(self) -> str:
        """The day of the open daily."""
        return local_day(self.now, self.tz)

    @property
    def yesterday(self) -> str:
        """The day of the settled daily."""
        return day_before(self.today)

    @property
    def midnight(self) -> datetime:
        """The start of today."""
        return day_end(self.yesterday, self.tz)

    @property
    def yesterday_at(self) -> datetime:
        """When yesterday's games were played."""
        return self.midnight - timedelta(hours=12)

    @property
    def earlier_at(self) -> datetime:
        """When most of today's games were played."""
        return self.midnight + (self.now - self.midnight) / 4

    @property
    def recent_at(self) -> datetime:
        """When the games that still have their notices were played."""
        return self.midnight + (self.now - self.midnight) / 2


def player_id_at(index: int) -> int:
    """Return the id of the generated player with this zero-based index."""
    return FIRST_PLAYER_ID + index
