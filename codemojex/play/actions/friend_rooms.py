"""Create, join and leave friends' rooms, whose members each guess the same secret in their own private chat.

The member who has been in a room longest owns it. Owner-only actions raise `RoomNotYours` for other members.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from codemojex.game.refusals import LeavesRace, RoomNotYours, UnknownArgument
from codemojex.play.actions.action import action
from codemojex.play.actions.games import Resumed, Started, game_in_play, open_game
from codemojex.play.admission import routing
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import daily
from codemojex.play.lifecycle import votes
from codemojex.play.outbox import kinds, payloads
from codemojex.play.people import players
from codemojex.play.rooms import members
from codemojex.play.rooms.game_options import RequestedOptions, resolve_options
from codemojex.play.rooms.members import Member
from codemojex.play.rooms.rooms import Room

MAX_AWAITED_MEMBERS = 50


@dataclass(frozen=True, slots=True)
class Lobby:
    """A friends' room and its members, as shown to one of those members.

    Attributes:
        members: the members, the owner first.
        daily_player_ids: ids of the members who are playing the daily.
        is_owner: the actor owns the room.
    """

    room: Room
    members: Sequence[Member]
    daily_player_ids: set[int]
    is_owner: bool


@dataclass(frozen=True, slots=True)
class Joined:
    """The room that the player is now in.

    Attributes:
        playing: a game is open there, or has started because the player joined.
    """

    room: Room
    others: Sequence[Member]
    playing: bool


@dataclass(frozen=True, slots=True)
class LeaveResult:
    """What the player left: the daily, a room, or neither.

    Attributes:
        past_day: the daily's date, if it was yesterday's and the player cannot return, because they had not guessed.
    """

    daily: bool = False
    room: Room | None = None
    past_day: str | None = None


@action(private_only=True)
def invite(ctx: Context) -> Lobby | Started:
    """Return the player's room, creating one if they are in none. Their guesses go there from now on."""
    return _lobby(ctx, _enter_own_room(ctx))


@action(private_only=True)
def start(ctx: Context, requested_options: RequestedOptions | None = None) -> Started | Resumed | None:
    """Start a game for everyone in the player's room, even if it is dormant, or return to its open game.

    Returns:
        None if the player is in no room.
    """
    room = members.joined_room(ctx.tx, ctx.player_id())
    if room is None:
        return None
    player = ctx.player()
    if (game := game_in_play(ctx, room)) is not None:
        daily.end(ctx.tx, player.id)
        members.mark_active(ctx.tx, room, player.id, ctx.now)
        ctx.send_card(game, player.id)
        return Resumed(game)
    return open_game(
        ctx,
        room,
        player,
        resolve_options(ctx.tx, requested_options or RequestedOptions(), room, player, ctx.rules.defaults),
    )


@action(private_only=True)
def wait_for(ctx: Context, friends: int) -> Lobby | Started:
    """Start a game automatically once the room has ``friends`` members; 0 cancels this. Only for the room's owner.

    A player who is in no room gets a new one, as with `invite`.

    Raises:
        UnknownArgument: ``friends`` is neither 0 nor between 2 and `MAX_AWAITED_MEMBERS`.
    """
    if friends != 0 and not 2 <= friends <= MAX_AWAITED_MEMBERS:
        raise UnknownArgument("/invite", str(friends))
    if members.joined_room(ctx.tx, ctx.player_id()) is None:
        _enter_own_room(ctx)
    room = replace(_require_owned_room(ctx)[0], awaits=friends or None)
    members.set_auto_start_size(ctx.tx, room, room.awaits)
    return _lobby(ctx, room)


@action(private_only=True)
def change_code(ctx: Context, *, remove: int | None = None) -> Lobby | Started | None:
    """Replace the room's join code, first removing the member with the id ``remove`` if given. Only for the owner.

    Returns:
        None if the player is in no room.
    """
    if members.joined_room(ctx.tx, ctx.player_id()) is None:
        return None
    room, others = _require_owned_room(ctx)
    if remove is not None and remove in {other.player_id for other in others}:
        members.remove_member(ctx.tx, remove, ctx.now)
        ctx.write(kinds.PUT_OUT.to(remove, {}, player_id=remove))
        _recount_votes(ctx, room, remove)
    return _lobby(ctx, replace(room, code=members.change_code(ctx.tx, room, ctx.rules.rng)))


@action(cost=(RateLimitKind.COMMAND, RateLimitKind.JOIN_CODE), private_only=True)
def join(ctx: Context, code: str, confirmed_race: int | None = None) -> Joined:
    """Enter the room with this code, leave the previous one, and notify the members of both rooms.

    Raises:
        NoSuchRoom: no room has this code.
        LeavesRace: see `check_may_leave`.
    """
    if ctx.find_player() is None:
        members.require_room(
            ctx.tx, code
        )  # before registering the sender: any six-letter word is tried as a code
    player = ctx.register()
    previous_room = members.joined_room(ctx.tx, player.id)
    if previous_room is not None and members.require_room(ctx.tx, code).id != previous_room.id:
        check_may_leave(ctx, previous_room, confirmed_race)
    room = members.join(ctx.tx, player, code, ctx.now)
    daily.end(ctx.tx, player.id)
    room_members = members.current_members(ctx.tx, room.id)
    others = [member for member in room_members if member.player_id != player.id]
    if previous_room is None or previous_room.id != room.id:
        data = payloads.Joined(name=player.name, id=player.id, here=len(room_members), awaits=room.awaits)
        data["playing"] = ctx.running(room) is not None
        ctx.write(*(kinds.JOINED.to(other.player_id, data, player_id=player.id) for other in others))
        if previous_room is not None:
            _announce_departure(ctx, previous_room)
        _recount_votes(ctx, room, player.id)
    if (game := ctx.running(room)) is not None:
        ctx.send_card(game, player.id)
    is_playing = game is not None or _start_if_all_joined(ctx, room, room_members) is not None
    return Joined(room, others, is_playing)


@action(private_only=True)
def leave(ctx: Context, *, room_only: bool = False, confirmed_race: int | None = None) -> LeaveResult:
    """Leave the daily if the player is in the middle of it. Otherwise, or if ``room_only``, leave their room.

    Raises:
        LeavesRace: see `check_may_leave`.
    """
    player = ctx.find_player()
    if player is None:
        return LeaveResult()
    if not room_only and daily.still_playing(ctx.tx, [player.id], day := ctx.current_day()):
        past_day = None if ctx.can_resume_daily() else day
        daily.end(ctx.tx, player.id)
        return LeaveResult(daily=True, past_day=past_day)
    if (room := members.joined_room(ctx.tx, player.id)) is not None:
        check_may_leave(ctx, room, confirmed_race)
    return LeaveResult(room=leave_room(ctx))


def check_may_leave(ctx: Context, room: Room, confirmed_race: int | None) -> None:
    """Check that the player may leave their room. Call this before the first write, because a refusal is committed.

    Args:
        confirmed_race: the id of the game that the player has agreed to leave, if any.

    Raises:
        LeavesRace: they have guessed in the room's race, which is still on, and have not agreed to leave it.
    """
    race = ctx.running(room)
    if race is None or race.id == confirmed_race or not race.takes_guesses(ctx.moved_at):
        return
    if routing.has_guessed(ctx.tx, ctx.actor.id, race.id):
        raise LeavesRace(race.id)


def leave_room(ctx: Context) -> Room | None:
    """Take the player out of their room, notify its members, and return it."""
    room = members.leave(ctx.tx, ctx.player(), ctx.now)
    if room is not None:
        _announce_departure(ctx, room)
    return room


def _enter_own_room(ctx: Context) -> Room:
    """Open the player's room, creating it if necessary, and route their guesses there."""
    room = members.get_or_create_room(ctx.tx, ctx.register(), ctx.now, ctx.rules.rng)
    daily.end(ctx.tx, ctx.actor.id)
    return room


def _require_owned_room(ctx: Context) -> tuple[Room, list[Member]]:
    room_and_members = members.owned_room(ctx.tx, ctx.player().id)
    if room_and_members is None:
        raise RoomNotYours
    return room_and_members


def _lobby(ctx: Context, room: Room) -> Lobby | Started:
    room_members = members.current_members(ctx.tx, room.id)
    new_game = _start_if_all_joined(ctx, room, room_members)
    if new_game is not None:
        return new_game
    member_ids = [member.player_id for member in room_members]
    daily_player_ids = daily.still_playing(ctx.tx, member_ids, daily.oldest_day(ctx.at, ctx.rules.tz))
    return Lobby(room, room_members, daily_player_ids, is_owner=room_members[0].player_id == ctx.actor.id)


def _start_if_all_joined(ctx: Context, room: Room, room_members: Sequence[Member]) -> Started | None:
    """Start a game with the owner's default options if the room has the members it was waiting for."""
    if room.awaits is None or len(room_members) < room.awaits or ctx.running(room) is not None:
        return None
    owner = players.known_player(ctx.tx, room_members[0].player_id)
    if owner is None:
        return None
    return open_game(
        ctx, room, owner, resolve_options(ctx.tx, RequestedOptions(), room, owner, ctx.rules.defaults)
    )


def _announce_departure(ctx: Context, room: Room) -> None:
    others, player = members.current_members(ctx.tx, room.id), ctx.player()
    data = payloads.Person(name=player.name, id=player.id)
    ctx.write(*(kinds.LEFT.to(other.player_id, data, player_id=player.id) for other in others))
    _recount_votes(ctx, room, player.id)


def _recount_votes(ctx: Context, room: Room, player_id: int) -> None:
    """Count the votes to give up the room's game again, now that a player has entered or left the room."""
    if (game := ctx.running(room)) is not None:
        ctx.announce(*votes.recount(ctx.tx, game.id, player_id, ctx.now, ctx.rules.mint, ctx.rules.tz))
        ctx.session.cache.games.clear()
