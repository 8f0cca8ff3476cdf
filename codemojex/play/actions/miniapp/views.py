"""Read the state that the Mini App shows. Nothing here writes, so reading never registers a player."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum

from codemojex.game.calendar import daily_closes_at, local_day
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.refusals import DayOver, GameRefused
from codemojex.play.actions import records
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import find_seats, snapshot
from codemojex.play.actions.records import Leaders
from codemojex.play.admission import routing
from codemojex.play.admission.senders import SenderState, senders
from codemojex.play.context import Actor, Context, Session
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import daily, streaks
from codemojex.play.daily.streaks import Mark
from codemojex.play.friends import rivalries
from codemojex.play.friends.rivalries import Standing
from codemojex.play.people import players, preferences
from codemojex.play.people.languages import language_for
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.game_options import options_for
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.play.views import cards as card_views
from codemojex.play.views import stats as stats_view
from codemojex.play.views.leaderboards import Period
from codemojex.play.views.miniapp import games as game_views
from codemojex.play.views.miniapp import rooms as room_views
from codemojex.play.views.miniapp import versions as version_views
from codemojex.play.views.miniapp.seats import Seat
from codemojex.play.views.miniapp.snapshots import GameKind, GameSnapshot, RoomSnapshot
from codemojex.play.views.miniapp.versions import Version
from codemojex.play.views.stats import LevelStats

_MAX_RIVALS = 5
_EXPIRY_NOTICE_PERIOD = timedelta(minutes=50)

_read_action = action(cost=(RateLimitKind.TAP,), keeps_cache=True, read_only=True)


class DailyState(StrEnum):
    """A player's progress in today's daily."""

    NEW = "new"
    PLAYING = "playing"
    FINISHED = "finished"


@dataclass(frozen=True, slots=True)
class AppSession:
    """The initial state that the Mini App loads when it opens.

    Attributes:
        registered_at: when the player was stored; None if they have never played or were forgotten.
        language: the one chosen in /settings, otherwise Telegram's.
        learning: this is the player's first game in their private chat, and they have not turned tips off.
        game: in a group, its latest game; otherwise the open game that guesses in the chat would go to.
        day: the day of the daily to open; see `Context.daily_day`.
        opens_daily: a launch without a payload opens the daily, even a finished one, instead of ``game``.
        level, mode, theme: the defaults for a new game in the actor's chat.
        is_reachable_again: the launch data allows messages, but the player is stored as unreachable.
    """

    registered_at: datetime | None
    language: str
    learning: bool
    checks_drafts: bool
    game: GameSnapshot | None
    room: RoomSnapshot | None
    day: str
    daily: DailyState
    opens_daily: bool
    streak: int
    expired_daily_id: int | None
    level: Level
    mode: Mode
    theme: str
    rivals: Sequence[Standing]
    is_reachable_again: bool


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
    calendar: Sequence[Mark]
    levels: Sequence[LevelStats]


@_read_action
def session(ctx: Context) -> AppSession:
    """Return the actor's current state."""
    actor, tx = ctx.actor, ctx.tx
    chosen_settings = preferences.chosen(tx, actor.id)
    kind = RoomKind.PRIVATE if actor.private else RoomKind.GROUP
    room = rooms.find(tx, actor.chat) or Room(0, kind, actor.chat.id, actor.thread_id, "")  # none is created
    sender = senders(tx, [actor.id]).get(actor.id, SenderState())
    current_game = _current_game(ctx, room, sender)
    options = options_for(tx, room, actor.id, chosen_settings.get("mode"), ctx.rules.defaults)
    player = players.known_player(tx, actor.id)
    game_snapshot = None if current_game is None else snapshot(ctx, current_game.id)
    day = ctx.daily_day()
    return AppSession(
        registered_at=None if player is None else player.created_at,
        language=chosen_settings.get("language")
        or language_for(None if actor.person is None else actor.person.language),
        learning=card_views.is_learning(tx, actor.id, None if current_game is None else current_game.id),
        checks_drafts=chosen_settings.get("check") != "off",
        game=game_snapshot,
        room=room_views.snapshots(tx, [actor.id]).get(actor.id) if sender.is_in_room else None,
        day=day,
        daily=_daily_state(ctx, sender, day),
        opens_daily=_opens_daily(ctx, game_snapshot),
        streak=streaks.load_streak(tx, actor.id, day).days,
        expired_daily_id=_expired_daily_id(ctx, sender),
        level=options.level,
        mode=options.mode,
        theme=options.theme,
        rivals=rivalries.standings(tx, actor.id, _MAX_RIVALS),
        is_reachable_again=actor.reachable and not sender.reachable,
    )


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
    view = stats_view.basic_stats(ctx.tx, ctx.actor.id, ctx.today)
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
        today=ctx.today,
        calendar=[Mark(mark) for mark in streaks.calendar(ctx.tx, ctx.actor.id, ctx.today)],
    )


@_read_action
def leaderboard(ctx: Context, period: Period) -> tuple[Leaders, bool]:
    """Return the global leaderboards, and whether they show the actor's name to other players."""
    return records.leaderboard(ctx, period), preferences.chosen(ctx.tx, ctx.actor.id).get("name") == "shown"


def game_snapshots(
    session: Session, watchers: Sequence[tuple[Actor, int]]
) -> list[GameSnapshot | GameRefused]:
    """Return the snapshot or the refusal for each (actor, game id) pair, in a constant number of SQL statements."""
    seats = find_seats(session, watchers)
    allowed_seats = [seat for seat in seats if isinstance(seat, Seat)]
    snapshots = iter(game_views.snapshots(session.tx, allowed_seats, session.now, session.rules.tz))
    return [next(snapshots) if isinstance(seat, Seat) else seat for seat in seats]


def room_snapshots(session: Session, player_ids: Collection[int]) -> dict[int, RoomSnapshot]:
    """Return each player's friends' room by player id, in at most two statements. Players without one are omitted."""
    return room_views.snapshots(session.tx, player_ids)


def versions(session: Session, watchers: Sequence[tuple[Actor, int | None]]) -> list[Version]:
    """Return a version for each (actor, game id) pair, which changes whenever the game does. Access is not checked."""
    return version_views.read(session.tx, [(game_id, actor.id) for actor, game_id in watchers])


def _current_game(ctx: Context, room: Room, sender: SenderState) -> GameView | None:
    if not room.alone:
        return games.find_open_game(ctx.tx, room) or games.last_closed_game(ctx.tx, room)
    with suppress(DayOver):
        room = routing.find_room(ctx.tx, ctx.actor.id, room, ctx.at, ctx.rules.tz, sender)
    return games.find_open_game(ctx.tx, room)


def _opens_daily(ctx: Context, current_game: GameSnapshot | None) -> bool:
    """Return whether the player is past their first game, and is not in the middle of another one today."""
    if not ctx.actor.private:
        return False
    if current_game is not None:
        if current_game.kind is GameKind.DAILY:
            return True
        guessed_at = game_views.last_guess_time(ctx.tx, current_game.game.id)
        if current_game.kind is GameKind.ROOM or (
            guessed_at and local_day(guessed_at, ctx.rules.tz) == ctx.today
        ):
            return False
    return card_views.has_played(ctx.tx, ctx.actor.id)


def _daily_state(ctx: Context, sender: SenderState, day: str) -> DailyState:
    guess_count, has_finished = daily.progress(ctx.tx, ctx.actor.id, day)
    if has_finished:
        return DailyState.FINISHED
    return DailyState.PLAYING if guess_count or sender.daily == day else DailyState.NEW


def _expired_daily_id(ctx: Context, sender: SenderState) -> int | None:
    """Return the id of the daily that has just closed while the player was in the middle of it, if any."""
    day, tz = sender.daily, ctx.rules.tz
    if day is None or not timedelta(0) <= ctx.at - daily_closes_at(day, tz) < _EXPIRY_NOTICE_PERIOD:
        return None
    guess_count, has_finished = daily.progress(ctx.tx, ctx.actor.id, day)
    if not guess_count or has_finished or (room := daily.room_of(ctx.tx, day)) is None:
        return None
    expired_game = games.find_open_game(ctx.tx, room) or games.last_closed_game(ctx.tx, room)
    return None if expired_game is None else expired_game.id
