"""Ask the coach for help during a game, or for a review after it. The answer is a private message."""

from __future__ import annotations

from dataclasses import dataclass

from codemojex.game.refusals import ModeNotCoached, NotCoached, NothingToReview
from codemojex.play.actions.action import action
from codemojex.play.aids import coaching
from codemojex.play.aids.coaching import Question
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.people import preferences
from codemojex.play.rooms import games, rooms
from codemojex.play.rooms.games import GameView
from codemojex.play.rooms.rooms import Room, RoomKind

_RATE_LIMIT_COST = (RateLimitKind.COMMAND, RateLimitKind.COACH)


@dataclass(frozen=True, slots=True)
class QuestionAccepted:
    """A valid question to the coach. It was stored only if the bot can message the player (``reachable``)."""

    reachable: bool


@dataclass(frozen=True, slots=True)
class NeedsConsent:
    """With the coach's help this game could not raise the player's rating, and the player has not agreed to that."""

    game: GameView


@action(cost=_RATE_LIMIT_COST)
def ask(
    ctx: Context, *, agreed: bool = False, replaces: int | None = None
) -> QuestionAccepted | NeedsConsent:
    """Ask for help in the current game, or for a review of the last one if none is open.

    Args:
        agreed: the player accepts that a solo game can no longer raise their rating.
        replaces: a message in the player's private chat that the coach's answer replaces.

    Raises:
        NotCoached: the player competes with others, and no group admin has allowed the coach.
        ModeNotCoached: the game's mode has no coach.
        NothingToReview: the player has neither an open nor a finished game.
    """
    player_id, room = ctx.player_id(), ctx.watched_room()
    game = ctx.running(room)
    if game is None:
        return _review(ctx, _last_game(ctx))
    _check_help_allowed(ctx, game, room)
    _check_mode(game)
    if room.alone and not agreed and not coaching.was_helped(ctx.tx, game.id, player_id):
        return NeedsConsent(game)
    edited_message_id = replaces if room.alone else None
    return _store_question(
        ctx, Question(game.id, player_id, ctx.actor.topic_in(player_id), edited_message_id)
    )


@action(cost=_RATE_LIMIT_COST)
def review(ctx: Context, game_id: int | None = None) -> QuestionAccepted:
    """Ask for a review of a finished game, by default the last one.

    Raises:
        NothingToReview: the player did not guess in that game, or has not finished it.
        ModeNotCoached: the game's mode has no coach.
    """
    ctx.find_player()
    return _review(ctx, _last_game(ctx) if game_id is None else games.game(ctx.tx, game_id))


def _last_game(ctx: Context) -> GameView | None:
    room = ctx.room()
    if room.alone:
        return coaching.last_played(ctx.tx, ctx.actor.id, ctx.current_day())
    return games.last_closed_game(ctx.tx, room)


def _review(ctx: Context, game: GameView | None) -> QuestionAccepted:
    player_id = ctx.actor.id
    if game is None or not coaching.is_over(ctx.tx, game, player_id, ctx.today):
        raise NothingToReview
    _check_mode(game)
    return _store_question(ctx, Question(game.id, player_id, ctx.actor.topic_in(player_id)))


def _check_help_allowed(ctx: Context, game: GameView, room: Room) -> None:
    if room.kind is RoomKind.DAILY:
        raise NotCoached("daily")
    if room.kind is RoomKind.LINK or coaching.is_challenge(ctx.tx, game.id):
        raise NotCoached("link")
    if (
        room.group_id is not None
        and preferences.chosen(ctx.tx, room.group_id, room.thread_id).get("coach") != "on"
    ):
        raise NotCoached("group")


def _check_mode(game: GameView) -> None:
    if game.mode.spec.coach is None:
        raise ModeNotCoached


def _store_question(ctx: Context, question: Question) -> QuestionAccepted:
    is_reachable = ctx.actor.private or rooms.has_private_chat(ctx.tx, question.player_id)
    if is_reachable:
        coaching.ask(ctx.tx, question, ctx.rules.mint, ctx.now)
        ctx.effects.requests = True
    return QuestionAccepted(is_reachable)
