"""Read the state that the Mini App shows. Nothing here writes, so reading never registers a player."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass

from codemojex.play.actions import records
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp import sessions
from codemojex.play.actions.miniapp.access import snapshot
from codemojex.play.actions.miniapp.sessions import AppSession
from codemojex.play.actions.records import Leaders
from codemojex.play.context import Actor, Context, Session
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import streaks
from codemojex.play.daily.streaks import DayState
from codemojex.play.people import preferences
from codemojex.play.views import stats as stats_view
from codemojex.play.views.leaderboards import Period
from codemojex.play.views.miniapp import rooms as room_views
from codemojex.play.views.miniapp import versions as version_views
from codemojex.play.views.miniapp.snapshots import GameSnapshot, RoomSnapshot
from codemojex.play.views.miniapp.versions import Version
from codemojex.play.views.stats import LevelStats, StatsView

_read_action = action(cost=(RateLimitKind.TAP,), read_only=True)


@dataclass(frozen=True, slots=True)
class AppStats:
    """The /stats totals over all levels.

    Attributes:
        distribution: (guess count, codes cracked) pairs, ascending.
        levels: the games of each level that has been played.
        calendar: the recent dailies, oldest first, ending with ``today``.
    """

    games: int
    cracked: int
    rating: int | None
    streak: int
    best_streak: int
    distribution: Sequence[tuple[int, int]]
    games_until_rated: int
    today: str
    calendar: Sequence[DayState]
    levels: Sequence[LevelStats]


@_read_action
def session(ctx: Context) -> AppSession:
    """Return the actor's current state."""
    return sessions.read(ctx)


@_read_action
def game(ctx: Context, game_id: int) -> GameSnapshot:
    """Return a game as the actor sees it.

    Raises:
        NoSuchGame, NotYourGame: see `seats.find`.
    """
    return snapshot(ctx, game_id)


@_read_action
def stats(ctx: Context) -> AppStats:
    """Return the actor's statistics."""
    player_id, today = ctx.actor.id, ctx.today
    calendar = streaks.calendar(ctx.tx, player_id, today)
    return _as_app_stats(stats_view.basic_stats(ctx.tx, [player_id], today)[player_id], today, calendar)


@action(cost=(RateLimitKind.TAP,), read_only=True)
def leaderboard(ctx: Context, period: Period) -> tuple[Leaders, bool]:
    """Return the global leaderboards, and whether they show the actor's name to other players."""
    return records.leaderboard(ctx, period), preferences.chosen(ctx.tx, ctx.actor.id).get("name") == "shown"


def room_snapshots(session: Session, player_ids: Collection[int]) -> dict[int, RoomSnapshot]:
    """Return each player's friends' room by player id, in at most two statements. Players without one are omitted."""
    return room_views.snapshots(session.tx, player_ids)


def versions(session: Session, watchers: Sequence[tuple[Actor, int | None]]) -> list[Version]:
    """Return a version for each (actor, game id) pair, which changes whenever the game does. Access is not checked."""
    return version_views.read(session.tx, [(game_id, actor.id) for actor, game_id in watchers])


def _as_app_stats(view: StatsView, today: str, calendar: str) -> AppStats:
    cracks = sum((Counter(level.cracked) for level in view.levels), Counter[int]())
    return AppStats(
        games=view.games,
        cracked=view.cracked,
        rating=view.rating,
        streak=view.streak.days,
        best_streak=view.streak.best,
        distribution=sorted(cracks.items()),
        levels=view.levels,
        games_until_rated=view.games_until_ranked,
        today=today,
        calendar=[DayState(state) for state in calendar],
    )
