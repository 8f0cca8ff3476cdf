"""The `action` decorator, which adds access checks to a function and declares its rate limits."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import update_wrapper
from typing import Concatenate, Generic, ParamSpec, Protocol, TypeVar

from codemojex.game.refusals import PrivateOnly
from codemojex.play.actions.touches import Touches
from codemojex.play.context import Context
from codemojex.play.context.rate_limits import RateLimitKind

P = ParamSpec("P")
R = TypeVar("R")


@dataclass
class Action(Generic[P, R]):
    """A function wrapped so that every call first checks the actor's access. See `action` for the attributes."""

    apply: Callable[Concatenate[Context, P], R]
    cost: Sequence[RateLimitKind]
    private_only: bool
    open_to_banned: bool
    read_only: bool
    touches: Touches

    def __post_init__(self) -> None:
        update_wrapper(self, self.apply)

    def __call__(self, ctx: Context, /, *args: P.args, **kwargs: P.kwargs) -> R:
        """Check access, then call the wrapped function.

        Raises:
            UnderMaintenance, Banned, NotYourGame: see `Context.check_access`.
            PrivateOnly: the action is not available in groups.
        """
        ctx.check_access(open_to_banned=self.open_to_banned)
        if self.private_only and not ctx.actor.private:
            raise PrivateOnly
        try:
            return self.apply(ctx, *args, **kwargs)
        finally:
            if not (self.read_only or self.touches is Touches.GUESS):
                ctx.session.cache.clear()


class _Decorator(Protocol):
    def __call__(self, apply: Callable[Concatenate[Context, P], R], /) -> Action[P, R]: ...


def action(
    *,
    cost: Sequence[RateLimitKind] = (RateLimitKind.COMMAND,),
    private_only: bool = False,
    open_to_banned: bool = False,
    read_only: bool = False,
    touches: Touches = Touches.OTHERS,
) -> _Decorator:
    """Return a decorator that wraps a function in an `Action`, so that `Runner.run` can run it.

    Args:
        cost: the rate limits that a call counts against.
        private_only: the action is refused in groups.
        open_to_banned: banned players may call the action in their private chat.
        read_only: the action writes nothing for an actor in the Mini App, so it needs no write transaction.
        touches: whose rows the action writes. In chat, it is the `command` whose declaration plans the rounds.
    """

    def decorate(apply: Callable[Concatenate[Context, P], R], /) -> Action[P, R]:
        return Action(apply, cost, private_only, open_to_banned, read_only, touches)

    return decorate
