"""Accept a friend's challenge, or play a rematch."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.refusals import GameRunning, NoSuchChallenge
from codemojex.play.actions.action import action
from codemojex.play.actions.friend_rooms import leave_room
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
class StillPlaying:
    """The player's solo game is still open, and its card is sent again.

    Attributes:
        is_same_game: the open game is the one that the player asked for.
    """

    is_same_game: bool
    left_room: Room | None


@action(cost=(RateLimitKind.COMMAND, RateLimitKind.JOIN_CODE), private_only=True)
def accept(ctx: Context, code: str) -> ChallengeAccepted | StillPlaying:
    """Start a solo game with a friend's secret, leaving the daily and any active room.

    Raises:
        NoSuchChallenge: there is no challenge with this code.
        CodeKnown: the player has already played this secret.
    """
    ctx.register()
    running_game = game_in_play(ctx, ctx.room())
    if running_game is not None and challenges.challenge_code_of(ctx.tx, running_game.id) == code.upper():
        return _resume(ctx, running_game, is_same_game=True)
    try:
        return _accept(ctx, code)
    except GameRunning:
        running_game = games.find_open_game(ctx.tx, ctx.room())
        if running_game is None:
            raise
        # Opening the Mini App can start a game, which a player in the chat has never seen.
        if not cards.was_sent(ctx.tx, running_game.id, ctx.actor.id) and discard_unplayed(ctx, ctx.room()):
            return _accept(ctx, code)
        return _resume(ctx, running_game, is_same_game=False)


@action(private_only=True)
def rematch(ctx: Context, game_id: int) -> ChallengeAccepted | RematchStarted | RematchPending | StillPlaying:
    """Accept the rival's pending rematch if there is one. Otherwise start a game that is sent to them when it ends.

    Args:
        game_id: any duel or rematch between the two players, so that the buttons of earlier rounds keep working.

    Raises:
        NoSuchChallenge: the player has no rival in that game, or the rival was forgotten.
    """
    rival_id = rivalries.find_opponent_id(ctx.tx, game_id, ctx.player_id())
    rivalry = None if rival_id is None else rivalries.find_rivalry(ctx.tx, ctx.actor.id, rival_id)
    if rivalry is None:
        raise NoSuchChallenge(str(game_id))
    player, room = ctx.player(), ctx.room()
    if (running_game := game_in_play(ctx, room)) is not None:
        return _resume(
            ctx,
            running_game,
            is_same_game=rivalries.find_opponent_id(ctx.tx, running_game.id, player.id) == rival_id,
        )
    pending_rematches = rivalries.pending_rematches(ctx.tx, player.id, rivalry.rival_id)
    if rivalry.rival_id in pending_rematches:
        return _accept(ctx, _rival_challenge_code(ctx, rivalry.rival_id, pending_rematches[rivalry.rival_id]))
    if player.id in pending_rematches:
        return RematchPending(rivalry)
    last_duel = _require_game(ctx, rivalry.last_duel)
    new_duel = open_game(ctx, room, player, GameOptions(last_duel.level, last_duel.mode, last_duel.theme))
    rivalries.mark_rematch(ctx.tx, new_duel.game.id, rivalry)
    return RematchStarted(rivalry, _switch_to_solo(ctx))


def _accept(ctx: Context, code: str) -> ChallengeAccepted:
    mark = ctx.rules.mark(ctx.actor.id)
    challenge = challenges.accept(ctx.tx, ctx.player(), ctx.room(), code, ctx.now, ctx.rules.rng, mark)
    ctx.send_card(challenge.game, ctx.actor.id, fresh=True)
    return ChallengeAccepted(challenge, _switch_to_solo(ctx))


def _resume(ctx: Context, game: GameView, *, is_same_game: bool) -> StillPlaying:
    ctx.send_card(game, ctx.actor.id)
    return StillPlaying(is_same_game, _switch_to_solo(ctx))


def _switch_to_solo(ctx: Context) -> Room | None:
    """Route the player's guesses to their solo game, and return the friends' room that they left, if any."""
    daily.end(ctx.tx, ctx.actor.id)
    return None if members.active_room(ctx.tx, ctx.actor.id, ctx.now) is None else leave_room(ctx)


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
