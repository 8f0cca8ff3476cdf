"""`Session`: a database transaction and the state shared by the actions that run in it."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property

from sqlalchemy import Connection

from codemojex.game.refusals import Banned, UnderMaintenance
from codemojex.play.admission.guesses import Guesses
from codemojex.play.context.cache import ReadCache
from codemojex.play.context.effects import Effects
from codemojex.play.context.rate_limits import RateCheck
from codemojex.play.context.rules import Rules
from codemojex.play.outbox.once import record_if_new
from codemojex.play.people import players, pseudonyms
from codemojex.play.people.access import Gate
from codemojex.play.people.players import Person, Player


@dataclass(frozen=True)
class Session:
    """The state of one attempt at a transaction. `Runner.transact` creates it.

    Attributes:
        now: the time of every write in the transaction.
        gate: the bans and the maintenance mode.
        rates: rate limit charges, which count if the transaction commits.
        effects: dispatched if the transaction commits.
    """

    tx: Connection
    now: datetime
    rules: Rules
    gate: Gate
    rates: RateCheck
    effects: Effects = field(default_factory=Effects)
    cache: ReadCache = field(default_factory=ReadCache)

    @cached_property
    def guesses(self) -> Guesses:
        """The `Guesses` instance that admits guesses in this transaction."""
        rules = self.rules
        return Guesses(self.tx, self.now, rules.mint, rules.limits, rules.tz, rules.hash_id)

    def register(self, people: Collection[Person], reachable_ids: Collection[int] = ()) -> dict[int, Player]:
        """Create or update the players for different people, and return them by id. Every new player is stored here.

        Call this only for people who have explicitly asked to take part. A player who was forgotten gets their guesses
        in the daily puzzle back; see `pseudonyms`.

        Args:
            reachable_ids: those whose request proves that the bot may send them private messages.
        """
        registered = players.upsert_all(self.tx, people, self.now, reachable_ids)
        new_ids = [id for id, player in registered.items() if player.created_at == self.now]
        pseudonyms.restore_dailies(self.tx, {self.rules.hash_id(id): id for id in new_ids})
        return registered

    def check_access(
        self, actor_id: int, *, private: bool, open_to_banned: bool = False, in_app: bool = False
    ) -> None:
        """Refuse an actor who may not use the game now.

        Args:
            private: the request came from a private chat. A ban is announced only there, and only once.
            open_to_banned: banned players may make this request in their private chat.
            in_app: the request came from the Mini App, which shows a ban every time. Nothing is written.

        Raises:
            UnderMaintenance: maintenance mode is on.
            Banned: the actor is banned.
        """
        if self.gate.closed_at is not None:
            raise UnderMaintenance
        if self.gate.refuses(actor_id, self.rules.hash_id) and not (private and open_to_banned):
            raise Banned(
                tell=in_app or (private and record_if_new(self.tx, actor_id, Banned.reason, self.now))
            )
