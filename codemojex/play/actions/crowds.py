"""The actions that everyone in a crowd performs in the Mini App, and their batched forms."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import datetime
from typing import Any, NamedTuple

from codemojex.game.refusals import GameRefused
from codemojex.play.actions import friends
from codemojex.play.actions.action import Action
from codemojex.play.actions.miniapp import dailies, games, reviews, sessions, views
from codemojex.play.context import Actor, Context, Session


class CrowdRequest(NamedTuple):
    """An actor's call of an action: when it arrived, and its arguments."""

    actor: Actor
    at: datetime
    args: tuple[object, ...]


@dataclass(frozen=True, slots=True)
class CrowdAction:
    """An action and its batched form.

    Attributes:
        apply_many: takes the session, the contexts and a sequence for each of the action's arguments. For each context
            it returns the action's result, its refusal or `NotBatched`.
        argument_count: only calls with this many arguments are batched.
    """

    action: Action[..., Any]
    apply_many: Callable[..., Sequence[Any]]
    argument_count: int = 0

    def __call__(self, session: Session, requests: Sequence[CrowdRequest]) -> list[Any]:
        """Check each actor's access, and return the outcome of each request."""
        outcomes: dict[int, Any] = {}
        allowed: dict[int, Context] = {}
        with ExitStack() as stack:
            for index, request in enumerate(requests):
                ctx = stack.enter_context(Context(session, request.actor, request.at))
                try:
                    ctx.check_access()
                except GameRefused as refusal:
                    outcomes[index] = refusal
                else:
                    allowed[index] = ctx
            if allowed:
                arguments = zip(*(requests[index].args for index in allowed), strict=True)
                results = self.apply_many(session, list(allowed.values()), *arguments)
                outcomes.update(zip(allowed, results, strict=True))
        return [outcomes[index] for index in range(len(requests))]


CROWD_ACTIONS = (
    CrowdAction(views.session, sessions.read_many),
    CrowdAction(games.daily, dailies.open_many),
    CrowdAction(views.game, views.game_many, argument_count=1),
    CrowdAction(views.stats, views.stats_many),
    CrowdAction(friends.overview, friends.overview_many),
    CrowdAction(reviews.request, reviews.request_many, argument_count=1),
    CrowdAction(reviews.result, reviews.result_many, argument_count=1),
    CrowdAction(games.share, games.share_many, argument_count=1),
)
