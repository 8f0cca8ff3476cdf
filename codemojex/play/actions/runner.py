"""Runs actions: access checks, rate limits, the transaction, and the effects after its commit."""

from __future__ import annotations

import math
import time
from collections.abc import Callable
from typing import ParamSpec, TypeVar

from sqlalchemy import Connection

from codemojex.game.admission import Rate
from codemojex.game.refusals import GameRefused, GuessRefused
from codemojex.play.actions.action import Action
from codemojex.play.context import Actor, AfterCommit, Context, Rules, Session
from codemojex.play.context.rate_limits import RateLimiter, Refusal, rates
from codemojex.play.people import access
from codemojex.play.people.access import Gate
from codemojex.store.engine import Store

P = ParamSpec("P")
R = TypeVar("R")

GATE_MAX_AGE_S = 2.0
"""How long a ban or a change of the maintenance mode can take to reach a process."""


class Runner:
    """The entry point for front ends. Those in one process share a runner, and so its rate limits."""

    def __init__(self, store: Store, rules: Rules, after: AfterCommit) -> None:
        self.store = store
        self.rules = rules
        self.after = after
        guesses = Rate(rules.limits.per_second, rules.limits.burst)
        self._limiter = RateLimiter(rates(rules.acts_per_second, guesses))
        self._gate, self._gate_loaded_at = Gate(), -math.inf
        self._may_have_committed = False

    async def load_gate(self) -> Gate:
        """Read the bans and the maintenance mode from the database."""
        self._gate, self._gate_loaded_at = await self.store.read(access.gate), time.monotonic()
        return self._gate

    async def run(self, actor: Actor, action: Action[P, R], /, *args: P.args, **kwargs: P.kwargs) -> R:
        """Run one action in its own transaction and return its result.

        Raises:
            GuessRefused, GameRefused: the action was refused. What it wrote before refusing is committed.
            StoreError: the database failed. The transaction may have committed.
        """
        # Charged at once, so that concurrent requests count against each other and a flood costs no query.
        at, check = self.rules.clock(), self._limiter.begin()
        try:
            check.charge(actor.id, action.cost, at)
        finally:
            self._limiter.keep(check)
        if time.monotonic() - self._gate_loaded_at > GATE_MAX_AGE_S:
            await self.load_gate()

        def work(session: Session) -> R | Refusal:
            try:
                with Context(session, actor, at) as ctx:
                    return action(ctx, *args, **kwargs)
            except (GuessRefused, GameRefused) as refusal:
                return session.rates.charge_refusal(actor.id, action.cost, at, refusal)

        result = await self.transact(work, self._gate)
        if isinstance(result, GuessRefused | GameRefused):
            raise result
        return result

    async def transact(self, work: Callable[[Session], R], gate: Gate) -> R:
        """Run ``work`` in one transaction. After the commit, apply its rate limit charges and effects.

        Args:
            work: may run any number of actions, and charges their cost itself. After a conflict it is called
                again with a new session.
            gate: from `load_gate`.
        """

        def attempt(tx: Connection) -> tuple[Session, R]:
            session = Session(tx, self.rules.clock(), self.rules, gate, self._limiter.begin())
            return session, work(session)

        try:
            session, result = await self.store.transact(attempt)
        except Exception:
            self._may_have_committed = True  # the failure may have been in the reply to COMMIT
            raise
        if self._may_have_committed:
            self._may_have_committed = False
            self.after.reread()
        self._limiter.keep(session.rates)
        self.after.dispatch(session.effects)
        return result
