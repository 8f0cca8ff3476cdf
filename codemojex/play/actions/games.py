"""Start a game, or show the current one."""

from __future__ import annotations

import secrets
from dataclasses import dataclass, replace
from datetime import datetime
from enum import Flag, auto
from functools import partial

from codemojex.game.keyboards import Level, is_valid_secret
from codemojex.game.refusals import GameRunning, NoGame, OnlyAdminsStartGames
from codemojex.play.actions.action import action
from codemojex.play.context import Context
from codemojex.play.daily import daily
from codemojex.play.friends import rivalries
from codemojex.play.lifecycle import settlement, votes
from codemojex.play.lifecycle.settlement import SettledGame
from codemojex.play.outbox import cards, kinds
from codemojex.play.people import languages, preferences
from codemojex.play.people.players import Player
from codemojex.play.rooms import games, members
from codemojex.play.rooms.game_options import RequestedOptions, options_for, resolve_options
from codemojex.play.rooms.games import EndReason, GameOptions, GameView
from codemojex.play.rooms.members import RoomMembership
from codemojex.play.rooms.rooms import Room, RoomKind
from codemojex.play.views import boards
from codemojex.play.views.boards import BoardView


class IfRunning(Flag):
    """What `start` may do when the room already has an open game. The first flag that applies wins."""

    REFUSE = 0
    RESUME = auto()
    """Show that game again."""
    QUEUE = auto()
    """In a group: make the new game the next one."""
    GIVE_UP = auto()
    """In a solo game: give up the open game."""
    REPLACE_UNPLAYED = auto()
    """In a solo game: discard the open game if it has no guesses yet."""
    DISCARD_MISMATCHED = auto()
    """Checked first: discard a solo game that has no guesses and whose level, mode or theme is not as requested."""


@dataclass(frozen=True, slots=True)
class Started:
    """A new game, whose card goes to everyone in the room.

    Attributes:
        left_daily: the actor had not finished the daily, and their guesses now go to this game.
        dormant_room: their friends' room, if this is their first solo game since it went dormant from disuse.
    """

    game: GameView
    room: Room
    left_daily: bool = False
    dormant_room: Room | None = None


@dataclass(frozen=True, slots=True)
class Resumed:
    """The game that was already open. Its card is sent again. See `Started` for ``left_daily``."""

    game: GameView
    left_daily: bool = False


@dataclass(frozen=True, slots=True)
class Queued:
    """A game that starts after the group's current one."""

    options: GameOptions


@action()
def start(
    ctx: Context,
    requested_options: RequestedOptions,
    if_running: IfRunning = IfRunning.REFUSE,
    *,
    solo: bool = False,
    by_button: bool = False,
) -> Started | Resumed | Queued:
    """Open a game in the group or, in a private chat, in the player's active friends' room or else as a solo game.

    Args:
        solo: in a private chat, play alone and pause the player's friends' room. They stay a member.
        by_button: the player pressed Play, which does not send them back to the first level after a daily.

    Raises:
        OnlyAdminsStartGames: the group lets only admins start games.
        GameRunning: a game is open and ``if_running`` does not apply.
        BadOption, BadMinutes: the options are invalid. An open game is left as it is.
    """
    requested_options.check()
    player = ctx.register()
    pauses_room = solo and ctx.actor.private
    room, dormant_membership = (ctx.room(), None) if pauses_room else _room_for_new_game(ctx)
    result = _start_in(ctx, room, player, requested_options, if_running, by_button=by_button)
    if pauses_room:  # only now, because a refusal is committed
        members.pause(ctx.tx, player.id)
    if (
        isinstance(result, Started)
        and dormant_membership is not None
        and not dormant_membership.paused
        and not _played_solo_since(ctx, room, dormant_membership.used_at)
    ):
        return replace(result, dormant_room=dormant_membership.room)
    return result


def _start_in(
    ctx: Context,
    room: Room,
    player: Player,
    requested_options: RequestedOptions,
    if_running: IfRunning,
    *,
    by_button: bool,
) -> Started | Resumed | Queued:
    if (
        IfRunning.DISCARD_MISMATCHED in if_running
        and room.alone
        and _differs_from_request(ctx.running(room), requested_options)
    ):
        discard_unplayed(ctx, room)
    if IfRunning.RESUME in if_running and (game := game_in_play(ctx, room)) is not None:
        left_daily = False
        if ctx.actor.private and player.daily is not None:
            left_daily = bool(daily.still_playing(ctx.tx, [player.id], ctx.daily_day()))
            daily.end(ctx.tx, player.id)
        _send_card_again(ctx, room, game)
        return Resumed(game, left_daily)
    options = resolve_options(ctx.tx, requested_options, room, player, ctx.rules.defaults)
    is_level_chosen = requested_options.level or ctx.rules.defaults.level
    if by_button and not is_level_chosen and options.level is Level.FIRST and _played_daily_last(ctx, room):
        options = replace(options, level=Level.EASY)
    if IfRunning.QUEUE in if_running and room.group_id is not None:
        if games.plan_next(ctx.tx, room, options):
            return Queued(options)
    elif IfRunning.GIVE_UP in if_running and room.alone:
        _give_up(ctx, room, player)
    elif IfRunning.REPLACE_UNPLAYED in if_running and room.alone:
        discard_unplayed(ctx, room)
    return open_game(ctx, room, player, options)


@action()
def preview(ctx: Context, requested_options: RequestedOptions) -> GameOptions:
    """Return the options that `start` would use. Raises the same permission and option errors as `start`."""
    requested_options.check()
    player = ctx.find_player()
    room, _ = _room_for_new_game(ctx)
    chosen_mode = None if player is None else player.mode
    return options_for(ctx.tx, room, ctx.actor.id, chosen_mode, ctx.rules.defaults, requested_options)


@action()
def current(ctx: Context) -> GameView | None:
    """Return the open game that the actor plays or watches."""
    return ctx.running(ctx.watched_room())


@action()
def show_board(ctx: Context) -> BoardView | None:
    """Send the open game's card again and return None, or return the board of the last finished game.

    Raises:
        NoGame: the room has never had a game.
    """
    room = ctx.watched_room()
    game = ctx.running(room) or games.last_closed_game(ctx.tx, room)
    if game is None:
        raise NoGame(daily_paused=ctx.has_unfinished_daily())
    if not game.open:
        view = boards.board(ctx.tx, game.id, ctx.actor.id)
        return replace(view, is_lost_duel=room.alone and rivalries.has_lost(ctx.tx, game.id, ctx.actor.id))
    _send_card_again(ctx, room, game)
    return None


@action()
def has_unfinished_daily(ctx: Context) -> bool:
    """Return whether to offer the daily to an actor who has no game in progress, because they have begun it."""
    return ctx.has_unfinished_daily()


def _send_card_again(ctx: Context, room: Room, game: GameView) -> None:
    if room.group_id is None:
        ctx.send_card(game, ctx.actor.id)
    else:
        card = cards.get_or_create_board(ctx.tx, game.id, room.group_id, room.thread_id)
        ctx.announce(cards.repost(ctx.tx, ctx.rules.mint, ctx.now, card, ctx.actor.reply_thread))


def game_in_play(ctx: Context, room: Room) -> GameView | None:
    """Return a room's open game, after settling one whose time was up when the request was sent.

    Such a game is left open if a guess that was sent in time may still arrive.
    """
    game = ctx.running(room)
    if game is None or game.takes_guesses(ctx.moved_at) or ctx.may_overtake_guesses(room, game):
        return game
    _settle(ctx, game.id)
    return None


def open_game(ctx: Context, room: Room, opener: Player, options: GameOptions) -> Started:
    """Open a game and send its cards. The caller has checked permission.

    Args:
        opener: the player recorded as starting the game. This is the actor, unless the game starts automatically
            because the last awaited friend has joined.
    """
    rules, secret = ctx.rules, ctx.rules.fixed_secret
    if secret is not None and is_valid_secret(secret, options.level, options.theme):
        options = replace(options, fixed_secret=secret)
    nonce = secrets.token_hex(16)
    insert = partial(games.open_game, ctx.tx, room, opener, options, ctx.now, rules.rng, nonce, rules.limits)
    try:
        game = insert()
    except GameRunning:
        ctx.session.cache.games.clear()  # another process may have opened the game since the room was read
        if game_in_play(ctx, room) is not None:
            raise
        game = insert()
    if room.awaits is not None:
        members.set_auto_start_size(ctx.tx, room, None)
    if room.kind is RoomKind.LINK:
        members.mark_active(ctx.tx, room, ctx.actor.id, ctx.now)
        members.end_pauses(ctx.tx, room)
    if room.group_id is None:
        return Started(game, room, left_daily=_send_cards_to_members(ctx, room, game, opener))
    languages.adopt_language(ctx.tx, room.group_id, opener.language)
    card = cards.get_or_create_board(ctx.tx, game.id, room.group_id, room.thread_id)
    ctx.announce(cards.refresh(ctx.tx, rules.mint, ctx.now, card, thread_id=ctx.actor.reply_thread))
    return Started(game, room)


def _send_cards_to_members(ctx: Context, room: Room, game: GameView, opener: Player) -> bool:
    """Send each player a card, and return whether the actor left an unfinished daily.

    Other members who are playing the daily stay in it, and get a notice about the new game.
    """
    actor_id = ctx.actor.id
    player_ids = members.member_chat_ids(ctx.tx, room.id) if room.kind is RoomKind.LINK else [actor_id]
    daily_player_ids: set[int] = set()
    if opener.daily is not None or len(player_ids) > 1:
        daily_player_ids = daily.still_playing(ctx.tx, player_ids, daily.oldest_day(ctx.at, ctx.rules.tz))
        if not ctx.can_resume_daily():  # "Resume" would open the new puzzle, so do not offer it
            daily_player_ids.discard(actor_id)
        daily.end(ctx.tx, actor_id)
    for player_id in player_ids:
        ctx.send_card(game, player_id, fresh=True)
        if player_id in daily_player_ids and player_id != actor_id:
            reminder = kinds.IN_DAILY.to(player_id, {}, player_id=player_id, game_id=game.id)
            ctx.after_reply(partial(ctx.write, reminder))
    return actor_id in daily_player_ids


def _room_for_new_game(ctx: Context) -> tuple[Room, RoomMembership | None]:
    """Return the room for the actor's new game (never the daily's), and their dormant room membership, if any.

    Raises:
        OnlyAdminsStartGames: the group lets only admins start games.
    """
    room = ctx.room()
    if room.group_id is None:
        membership = members.membership(ctx.tx, ctx.actor.id)
        return (
            (room, membership)
            if membership is None or membership.is_dormant(ctx.now)
            else (membership.room, None)
        )
    if not ctx.actor.admin and preferences.admin_only_group_ids(ctx.tx, [room.group_id]):
        raise OnlyAdminsStartGames
    return room, None


def _played_solo_since(ctx: Context, room: Room, since: datetime) -> bool:
    last_game = games.last_closed_game(ctx.tx, room)
    return last_game is not None and last_game.opened_at > since


def _played_daily_last(ctx: Context, room: Room) -> bool:
    """Return whether the room is the actor's own, and they have finished a daily since its last game."""
    if not room.alone:
        return False
    last_game = games.last_closed_game(ctx.tx, room)
    since = None if last_game is None else last_game.closed_at
    return daily.last_finished(ctx.tx, ctx.actor.id, since) is not None


def _give_up(ctx: Context, room: Room, player: Player) -> None:
    """Give up the room's game, unless its time is up. `open_game` settles a game in that state."""
    if (game := ctx.running(room)) is not None and game.takes_guesses(ctx.moved_at):
        rules = ctx.rules
        result = votes.give_up(ctx.tx, room, player, ctx.now, rules.mint, sent_at=ctx.moved_at, tz=rules.tz)
        if isinstance(result, SettledGame):
            ctx.announce(*result.notices)


def _differs_from_request(game: GameView | None, requested_options: RequestedOptions) -> bool:
    return game is not None and (
        requested_options.level not in (None, game.level)
        or requested_options.mode not in (None, game.mode)
        or requested_options.theme not in (None, game.theme)
    )


def discard_unplayed(ctx: Context, room: Room) -> None:
    """Close the room's open game if it has no guesses and is not a challenge."""
    game_id = games.unplayed_game_id(ctx.tx, room)
    if game_id is not None:
        _settle(ctx, game_id, EndReason.REPLACED)


def _settle(ctx: Context, game_id: int, cause: EndReason | None = None) -> None:
    settled_game = settlement.settle(ctx.tx, game_id, ctx.now, ctx.rules.mint, cause, tz=ctx.rules.tz)
    if settled_game is not None:
        ctx.announce(*settled_game.notices)
    ctx.session.cache.games.clear()
