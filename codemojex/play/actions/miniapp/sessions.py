"""Read the state that the Mini App loads when it opens.

A crowd shares these queries. Only each group costs a few more, and so does each player who is in a friends' room or
has played a duel.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from typing import NamedTuple

from sqlalchemy import Connection

from codemojex.game.calendar import daily_closes_at, day_in_play, local_day
from codemojex.game.keyboards import Level
from codemojex.game.modes import Mode
from codemojex.game.refusals import DayOver
from codemojex.play.actions.miniapp.access import snapshot
from codemojex.play.admission import routing
from codemojex.play.context import Context
from codemojex.play.daily import streaks
from codemojex.play.friends import rivalries
from codemojex.play.friends.rivalries import RivalStanding
from codemojex.play.people.languages import language_for
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.game_options import RequestedOptions, options_for
from codemojex.play.rooms.games import GameOptions
from codemojex.play.rooms.rooms import ChatRef, Room, RoomKind
from codemojex.play.views.miniapp import profiles
from codemojex.play.views.miniapp import rooms as room_views
from codemojex.play.views.miniapp.profiles import DailyAttempt, Experience, Profile
from codemojex.play.views.miniapp.snapshots import GameKind, GameSnapshot, RoomSnapshot
from codemojex.store.merging import merged

_MAX_RIVALS = 5
_EXPIRY_NOTICE_PERIOD = timedelta(minutes=50)

_Attempts = Mapping[tuple[int, str], DailyAttempt]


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
    rivals: Sequence[RivalStanding]
    is_reachable_again: bool


class _Place(NamedTuple):
    """The game that the app shows in a chat, and the options of the next one."""

    game_id: int | None
    options: GameOptions


def read(ctx: Context) -> AppSession:
    """Return the actor's state."""
    tx, actor = ctx.tx, ctx.actor
    profile = profiles.read(tx, [actor.id])[actor.id]
    sender, day = profile.sender, ctx.today
    attempts, run = {(actor.id, day): DailyAttempt()}, None
    if profile.registered_at is not None:
        day = ctx.daily_day()
        attempts = profiles.daily_attempts(tx, {(actor.id, day), (actor.id, sender.daily or day)})
        run = streaks.latest_runs(tx, [actor.id]).get(actor.id)
    place = (
        _private_place(ctx, profile, attempts)
        if actor.private
        else _group_places(tx, [actor.id], actor.chat, ctx.rules.defaults)[actor.id]
    )
    experience = profiles.experiences(tx, [(actor.id, place.game_id)])[actor.id, place.game_id]
    game = None if place.game_id is None else snapshot(ctx, place.game_id)
    return AppSession(
        registered_at=profile.registered_at,
        language=profile.settings.get("language")
        or language_for((actor.person and actor.person.language) or profile.language),
        learning=experience.is_learning,
        checks_drafts=profile.settings.get("check") != "off",
        game=game,
        room=room_views.snapshots(tx, [actor.id]).get(actor.id) if sender.is_in_room else None,
        day=day,
        daily=_daily_state(attempts[actor.id, day], is_routed=sender.daily == day),
        opens_daily=_opens_daily(ctx, game, experience),
        streak=streaks.current_length(run, day),
        expired_daily_id=_expired_daily_id(ctx, profile, attempts),
        level=place.options.level,
        mode=place.options.mode,
        theme=place.options.theme,
        rivals=rivalries.standings(tx, actor.id, _MAX_RIVALS) if profile.has_rivals else [],
        is_reachable_again=actor.reachable and not sender.reachable,
    )


@merged
def _group_places(
    tx: Connection, player_ids: Collection[int], group: ChatRef, defaults: RequestedOptions
) -> dict[int, _Place]:
    room = rooms.find(tx, group) or Room(0, RoomKind.GROUP, group.id, group.thread_id or 0, "")
    game = games.find_open_game(tx, room) or games.last_closed_game(tx, room)
    # A group's options do not depend on the player.
    place = _Place(None if game is None else game.id, options_for(tx, room, 0, None, defaults))
    return dict.fromkeys(player_ids, place)


def _private_place(ctx: Context, profile: Profile, attempts: _Attempts) -> _Place:
    # This stands for the stored room, which need not exist.
    room = Room(0, RoomKind.PRIVATE, ctx.actor.id, 0, "")
    mode, defaults = profile.settings.get("mode"), ctx.rules.defaults
    options = options_for(ctx.tx, room, ctx.actor.id, mode, defaults, last_level=profile.last_level)
    return _Place(_routed_game_id(ctx, room, profile, attempts), options)


def _routed_game_id(ctx: Context, private_room: Room, profile: Profile, attempts: _Attempts) -> int | None:
    """Return the open game that a guess in the actor's private chat would go to."""
    sender, tz = profile.sender, ctx.rules.tz
    if routing.GuessDestination.DAILY in routing.destinations(sender, ctx.at, tz, private=True):
        attempt = attempts[ctx.actor.id, day_in_play(sender.daily, ctx.at, tz)]
        if attempt.is_open and not attempt.has_finished:
            return attempt.game_id
    if sender.is_in_room:
        with suppress(DayOver):
            room = routing.find_room(ctx.tx, ctx.actor.id, private_room, ctx.at, tz, sender)
            if room is not private_room:
                game = games.find_open_game(ctx.tx, room)
                return None if game is None else game.id
    return profile.solo_game_id


def _daily_state(attempt: DailyAttempt, *, is_routed: bool) -> DailyState:
    if attempt.has_finished:
        return DailyState.FINISHED
    return DailyState.PLAYING if attempt.guess_count or is_routed else DailyState.NEW


def _opens_daily(ctx: Context, current_game: GameSnapshot | None, experience: Experience) -> bool:
    """Return whether the player is past their first game, and is not in the middle of another one today."""
    if not ctx.actor.private:
        return False
    if current_game is not None:
        if current_game.kind is GameKind.DAILY:
            return True
        guessed_at = experience.guessed_at
        if current_game.kind is GameKind.ROOM or (
            guessed_at and local_day(guessed_at, ctx.rules.tz) == ctx.today
        ):
            return False
    return experience.has_played


def _expired_daily_id(ctx: Context, profile: Profile, attempts: _Attempts) -> int | None:
    """Return the id of the daily that has just closed while the player was in the middle of it, if any."""
    day = profile.sender.daily
    if day is None or not timedelta(0) <= ctx.at - daily_closes_at(day, ctx.rules.tz) < _EXPIRY_NOTICE_PERIOD:
        return None
    attempt = attempts[ctx.actor.id, day]
    return attempt.game_id if attempt.guess_count and not attempt.has_finished else None
