"""Drive the Mini App's actions and the worker's part, without HTTP, a queue or Telegram."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from itertools import count, islice, permutations

import emq
from codemojex.play.actions.miniapp import games, guesses, rooms, views
from codemojex.play.actions.runner import Runner
from codemojex.play.aids import coaching
from codemojex.play.context import Actor
from codemojex.play.lifecycle import scores, settlement
from codemojex.play.outbox import outbox
from codemojex.play.people.players import Person
from codemojex.store import schema
from tests.play.actions.front_end import GROUP, HARD, Dispatched
from tests.play.makers import SECRET, T0
from tests.support.statements import rows

ADA, BO, CY = (
    Actor.for_app(Person(id, name), reachable=True) for id, name in ((101, "Ada"), (102, "Bo"), (103, "Cy"))
)
REVIEW = {"guesses": [{"symbols": SECRET}]}


def in_chat(actor):
    return replace(actor, in_app=False)


def in_group(actor):
    return replace(actor, chat=GROUP)


@dataclass
class App:
    runner: Runner
    dispatched: Dispatched
    keys: count = field(default_factory=count)

    @property
    def store(self):
        return self.runner.store

    async def run(self, actor, action, *args, **kwargs):
        return await self.runner.run(actor, action, *args, **kwargs)

    async def batch(self, function, *args):
        return await self.runner.transact(
            lambda session: function(session, *args), await self.runner.load_gate()
        )

    async def solo(self, actor=ADA, options=HARD):
        return (await self.run(actor, games.start, options)).game.id

    async def daily(self, actor=ADA):
        return (await self.run(actor, games.daily)).game.id

    async def room(self, owner=ADA, others=(BO,), options=HARD):
        room = await self.run(owner, rooms.enter)
        for other in others:
            await self.run(other, rooms.join, room.code)
        return (await self.run(owner, rooms.start, options)).game.id

    async def group(self, opener=ADA, options=HARD):
        return (await self.run(in_group(opener), games.start, options, in_group=True)).game.id

    async def submit(self, actor, game_id, symbols, key=None):
        return await self.run(actor, guesses.submit, game_id, key or f"key-{next(self.keys)}", list(symbols))

    async def guess(self, actor, game_id, *codes):
        for symbols in codes:
            await self.submit(actor, game_id, symbols)
        await self.work()
        return await self.see(actor, game_id)

    async def work(self, *, settle=True):
        """Score the dispatched guesses and settle their games, as the worker does."""
        ids = [job.id for job in self.dispatched.guesses]
        batch = await self.store.transact(lambda tx: scores.score(tx, ids, T0, emq.mint, tz="UTC"))
        if settle:
            self.dispatched.guesses.clear()
            await self.store.transact(
                lambda tx: settlement.settle_all(tx, batch.to_settle, T0, emq.mint, tz="UTC")
            )

    async def coach(self, kind="coach_reviews"):
        """Answer the one pending question, as the coach's worker does."""
        [job] = await self.store.read(lambda tx: coaching.pending_jobs(tx, 10))
        draft = outbox.NewNotice(job.player_id, kind, REVIEW, player_id=job.player_id, game_id=job.game_id)
        await self.store.transact(lambda tx: coaching.answer(tx, job.id, draft, emq.mint, T0))

    async def see(self, actor, game_id):
        return await self.run(actor, views.game, game_id)

    async def codes(self, game_id):
        """Return a game's secret, and as many wrong guesses as it allows."""
        [game] = await rows(self.store, schema.games, id=game_id)
        wrong = ("".join(each) for each in permutations(game.keyboard, len(game.secret)))
        return game.secret, list(islice((each for each in wrong if each != game.secret), game.guess_limit))

    async def deliver(self):
        """Mark the pending notices as sent, and return their kinds by chat."""
        pending = [row for row in await rows(self.store, schema.notices) if row.sent_at is None]
        await self.store.transact(lambda tx: outbox.mark_delivered(tx, [row.id for row in pending], 1, T0))
        kinds = {}
        for row in sorted(pending, key=lambda row: row.id):
            kinds.setdefault(row.chat_id, []).append(row.kind)
        return kinds
