"""Request the coach's review of a finished game, and read it once the worker has computed it."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from codemojex.game.refusals import (
    GameRefused,
    ModeNotCoached,
    NothingToReview,
    ReviewFailed,
    TooManyRequests,
)
from codemojex.play.actions.action import action
from codemojex.play.actions.miniapp.access import game_snapshots, only_result
from codemojex.play.aids import coaching
from codemojex.play.aids.coaching import Question, ReviewState
from codemojex.play.context import Context, Session
from codemojex.play.context.rate_limits import RateLimitKind
from codemojex.play.views.miniapp.snapshots import GameSnapshot


@action(cost=(RateLimitKind.TAP,))
def request(ctx: Context, game_id: int) -> dict[str, Any] | None:
    """Return the review as the data of a ``coach_reviews`` notice, or None while the coach is working on it.

    Only a call that queues a new review counts against `RateLimitKind.COACH`.

    Raises:
        NoSuchGame, NotYourGame: the actor may not use the game.
        ModeNotCoached: its mode has no coach.
        NothingToReview: the player did not guess in it, or has not finished it.
        ReviewFailed: the coach could not compute it. The next call tries again.
    """
    return only_result(request_many(ctx.session, [ctx], [game_id]))


def request_many(
    session: Session, contexts: Sequence[Context], game_ids: Sequence[int]
) -> list[dict[str, Any] | GameRefused | None]:
    """Return the result or the refusal of `request` for each actor, in a constant number of statements."""
    keys = [(game_id, ctx.actor.id) for ctx, game_id in zip(contexts, game_ids, strict=True)]
    snapshots = game_snapshots(session, [(ctx.actor, id) for ctx, id in zip(contexts, game_ids, strict=True)])
    refusals = [each if isinstance(each, GameRefused) else _refusal(each) for each in snapshots]
    states = coaching.review_states(
        session.tx, {key for key, refusal in zip(keys, refusals, strict=True) if refusal is None}
    )
    questions = []

    def answer(ctx: Context, key: tuple[int, int]) -> dict[str, Any] | GameRefused | None:
        state = states[key]
        if state.failed:
            coaching.clear_failure(session.tx, *key)
            return ReviewFailed()
        if state.data is None and not state.pending:
            try:
                session.rates.charge(ctx.actor.id, [RateLimitKind.COACH], ctx.at)
            except TooManyRequests as refusal:
                return refusal
            questions.append(Question(*key, in_app=True))
            states[key], ctx.effects.requests = ReviewState(pending=True), True
        return state.data

    outcomes = [
        refusal or answer(ctx, key) for ctx, key, refusal in zip(contexts, keys, refusals, strict=True)
    ]
    coaching.ask_all(session.tx, questions, session.rules.mint, session.now)
    return outcomes


@action(cost=(), keeps_cache=True, read_only=True)
def result(ctx: Context, game_id: int) -> dict[str, Any] | None:
    """Return the actor's review if it is ready. Not rate limited, because the front end polls it after `request`."""
    return result_many(ctx.session, [ctx], [game_id])[0]


def result_many(
    session: Session, contexts: Sequence[Context], game_ids: Sequence[int]
) -> list[dict[str, Any] | None]:
    """Return the `result` of each actor, in one statement. The caller checks their access."""
    keys = [(game_id, ctx.actor.id) for ctx, game_id in zip(contexts, game_ids, strict=True)]
    states = coaching.review_states(session.tx, set(keys))
    return [states[key].data for key in keys]


def _refusal(snapshot: GameSnapshot) -> GameRefused | None:
    if snapshot.game.mode.spec.coach is None:
        return ModeNotCoached()
    return NothingToReview() if snapshot.ending is None or not snapshot.ending.can_review else None
