"""Accept a friend's challenge, or play a rematch."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.refusals import NoSuchChallenge
from codemojex.play.actions.action import action
from codemojex.play.actions.friend_rooms import check_may_leave, leave_room
from codemojex.play.actions.games import discard_unplayed, game_in_play, open_game
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.daily import daily
from codemojex.play.friends import rivalries
from codemojex.play.friends.rivalries import Rivalry
from codemojex.play.outbox import cards
from codemojex.play.people import players
from codemojex.play.rooms import challenges, games, members
from codemojex.play.rooms.challenges import Challenge
from codemojex.play.rooms.games import GameOptions, GameView
from codemojex.play.rooms.rooms import Room


@dataclass(frozen=True, slots=True)
class ChallengeAccepted:
    """The player has started a game with a friend's secret code.

    Attributes:
        left_room: the friends' room that they left to play this game.
    """

    challenge: Challenge
    left_room: Room | None


@dataclass(frozen=True, slots=True)
class RematchStarted:
    """The player has started a game with a new secret code, which is sent to the rival when the game ends."""

    rivalry: Rivalry
    left_room: Room | None


@dataclass(frozen=True, slots=True)
class RematchPending:
    """The rival has not yet opened the player's last rematch. No game was started."""

    rivalry: Rivalry


@dataclass(frozen=True, slots=True)
class AlreadyPlaying:
    """The player's open solo game is the one that they asked for. Its card is sent again."""

    left_room: Room | None


@dataclass(frozen=True, slots=True)
class Postponed:
    """The player must finish another solo game first. Nothing has changed.

    Attributes:
        hidden_game_id: that game, if their guesses go to the daily or a room. Otherwise its card is sent again.
    """

    hidden_game_id: int | None


Entry = ChallengeAccepted | RematchStarted | RematchPending | AlreadyPlaying | Postponed
"""The result of asking for a challenge or a rematch."""


@action(cost=(RateLimitKind.COMMAND, RateLimitKind.JOIN_CODE), private_only=True)
def accept(ctx: Context, code: str, confirmed_race: int | None = None) -> Entry:
    """Start a solo game with a friend's secret, leaving the daily and any active room.

    Raises:
        NoSuchChallenge: there is no challenge with this code.
        CodeKnown: the player has already played this secret.
        LeavesRace: see `check_may_leave`.
    """
    ctx.register()
    solo_game = game_in_play(ctx, ctx.room())
    if solo_game is not None and challenges.challenge_code_of(ctx.tx, solo_game.id) == code.upper():
        return _resume(ctx, solo_game, confirmed_race)
    return _accept(ctx, code, solo_game, confirmed_race)


@action(private_only=True)
def rematch(ctx: Context, game_id: int, confirmed_race: int | None = None) -> Entry:
    """Accept the rival's pending rematch if there is one. Otherwise start a game that is sent to them when it ends.

    Args:
        game_id: any duel or rematch between the two players, so that the buttons of earlier rounds keep working.

    Raises:
        NoSuchChallenge: the player has no rival in that game, or the rival was forgotten.
        LeavesRace: see `check_may_leave`.
    """
    rival_id = rivalries.find_opponent_id(ctx.tx, game_id, ctx.player_id())
    rivalry = None if rival_id is None else rivalries.find_rivalry(ctx.tx, ctx.actor.id, rival_id)
    if rivalry is None:
        raise NoSuchChallenge(str(game_id))
    player, room = ctx.player(), ctx.room()
    solo_game = game_in_play(ctx, room)
    if solo_game is not None and rivalries.find_opponent_id(ctx.tx, solo_game.id, player.id) == rival_id:
        return _resume(ctx, solo_game, confirmed_race)
    pending_rematches = rivalries.pending_rematches(ctx.tx, player.id, rivalry.rival_id)
    if rivalry.rival_id in pending_rematches:
        code = _rival_challenge_code(ctx, rivalry.rival_id, pending_rematches[rivalry.rival_id])
        return _accept(ctx, code, solo_game, confirmed_race)
    if player.id in pending_rematches:
        return RematchPending(rivalry)
    last_duel = _require_game(ctx, rivalry.last_duel)
    if solo_game is not None and not _is_disposable(ctx, solo_game):
        return _postpone(ctx, solo_game)
    left_room = _switch_to_solo(ctx, confirmed_race, discards_game=solo_game is not None)
    new_duel = open_game(ctx, room, player, GameOptions(last_duel.level, last_duel.mode, last_duel.theme))
    rivalries.mark_rematch(ctx.tx, new_duel.game.id, rivalry)
    return RematchStarted(rivalry, left_room)


def _accept(ctx: Context, code: str, solo_game: GameView | None, confirmed_race: int | None) -> Entry:
    offer = challenges.require_offer(ctx.tx, ctx.actor.id, ctx.rules.hash_id(ctx.actor.id), code)
    if solo_game is not None and not _is_disposable(ctx, solo_game):
        return _postpone(ctx, solo_game)
    left_room = _switch_to_solo(ctx, confirmed_race, discards_game=solo_game is not None)
    challenge = challenges.accept(ctx.tx, ctx.player(), ctx.room(), offer, ctx.now, ctx.rules.rng)
    ctx.send_card(challenge.game, ctx.actor.id, fresh=True)
    return ChallengeAccepted(challenge, left_room)


def _resume(ctx: Context, game: GameView, confirmed_race: int | None) -> AlreadyPlaying:
    left_room = _switch_to_solo(ctx, confirmed_race)
    ctx.send_card(game, ctx.actor.id)
    return AlreadyPlaying(left_room)


def _is_disposable(ctx: Context, solo_game: GameView) -> bool:
    """Return whether a game has no guesses, and may exist only because the Mini App starts one whenever it opens."""
    if not ctx.actor.in_app and cards.was_sent(ctx.tx, solo_game.id, ctx.actor.id):
        return False
    return games.unplayed_game_id(ctx.tx, ctx.room()) is not None


def _postpone(ctx: Context, solo_game: GameView) -> Postponed:
    if not ctx.watched_room().alone:
        return Postponed(solo_game.id)
    ctx.send_card(solo_game, ctx.actor.id)
    return Postponed(None)


def _switch_to_solo(ctx: Context, confirmed_race: int | None, *, discards_game: bool = False) -> Room | None:
    """Route the player's guesses to their private room, and return the friends' room that they left, if any.

    This makes the request's last check and its first write, so every other reason to refuse must be checked earlier.
    """
    if (active_room := members.active_room(ctx.tx, ctx.actor.id, ctx.now)) is not None:
        check_may_leave(ctx, active_room, confirmed_race)
    if discards_game:
        discard_unplayed(ctx, ctx.room())
    daily.end(ctx.tx, ctx.actor.id)
    return None if active_room is None else leave_room(ctx)


def _rival_challenge_code(ctx: Context, rival_id: int, game_id: int) -> str:
    rival = players.known_player(ctx.tx, rival_id)
    if rival is None:
        raise NoSuchChallenge(str(game_id))
    return challenges.get_or_create_code(ctx.tx, rival, _require_game(ctx, game_id), ctx.now, ctx.rules.rng)


def _require_game(ctx: Context, game_id: int) -> GameView:
    game = games.game(ctx.tx, game_id)
    if game is None:  # retention has just deleted it
        raise NoSuchChallenge(str(game_id))
    return game
