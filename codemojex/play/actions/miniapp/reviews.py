"""Request the coach's review of a finished game, and read it once the worker has computed it."""

from __future__ import annotations

from typing import Any

from codemojex.game.refusals import (
    ModeNotCoached,
    NothingToReview,
    ReviewFailed,
)
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import snapshot
from codemojex.play.actions.touches import Touches
from codemojex.play.aids import coaching
from codemojex.play.aids.coaching import Question, ReviewState
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind


@action(cost=(RateLimitKind.TAP,), touches=Touches.PLAYER)
def request(ctx: Context, game_id: int) -> dict[str, Any] | None:
    """Return the review as the data of a ``coach_reviews`` notice, or None while the coach is working on it.

    Only a call that queues a new review counts against `RateLimitKind.COACH`.

    Raises:
        NoSuchGame, NotYourGame: the actor may not use the game.
        ModeNotCoached: its mode has no coach.
        NothingToReview: the player did not guess in it, or has not finished it.
        ReviewFailed: the coach could not compute it. The next call tries again.
    """
    game = snapshot(ctx, game_id)
    if game.game.mode.spec.coach is None:
        raise ModeNotCoached
    if game.ending is None or not game.ending.can_review:
        raise NothingToReview
    state = _state(ctx, game_id)
    if state.failed:
        coaching.clear_failure(ctx.tx, game_id, ctx.actor.id)
        raise ReviewFailed
    if state.data is None and not state.pending:
        ctx.session.rates.charge(ctx.actor.id, [RateLimitKind.COACH], ctx.at)
        coaching.ask(ctx.tx, Question(game_id, ctx.actor.id, in_app=True), ctx.rules.mint, ctx.now)
        ctx.effects.requests = True
    return state.data


@action(cost=(), read_only=True)
def result(ctx: Context, game_id: int) -> dict[str, Any] | None:
    """Return the actor's review if it is ready. Not rate limited, because the front end polls it after `request`."""
    return _state(ctx, game_id).data


def _state(ctx: Context, game_id: int) -> ReviewState:
    key = game_id, ctx.actor.id
    return coaching.review_states(ctx.tx, [key])[key]
