"""Faults on the path of a guess from the Mini App, with two bot processes behind a load balancer.

In each case, a new player opens a stream on both bots and cracks a code while something goes wrong.
"""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import re
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from operator import itemgetter
from typing import Any

from sqlalchemy import select

from codemojex.local.miniapp_client import MiniAppClient, open_http
from codemojex.local.telegram.init_data import sign
from codemojex.store.schema import games, guesses
from tests.faults import places
from tests.faults.actors import Actor
from tests.faults.stage import Stage
from tests.support.proxy import FaultProxy, Stream
from tests.support.waiting import until
from tests.system.deployment import TOKEN

SETTINGS = {"MINIAPP_URL": "https://game.example/", "MINIAPP_LISTEN": "127.0.0.1:0"}
_WITHIN_S = 45
_marks = itemgetter("id", "exact", "misplaced", "late")
_player_ids = itertools.count(1_001)


class Balancer(FaultProxy):
    """Forwards each connection to the first of ``bots`` that accepts it."""

    def __init__(self, *bots: Actor) -> None:
        super().__init__("http://127.0.0.1", resp=False)
        self._bots = bots

    async def _dial(self) -> Stream:
        for bot in self._bots:
            if listening := re.search(r"miniapp\.listening.*?port\W+(\d+)", bot.now.output):
                with contextlib.suppress(OSError):
                    return await asyncio.open_connection("127.0.0.1", int(listening[1]))
        raise ConnectionRefusedError


@dataclass
class Case:
    """A player who is about to send the winning guess.

    Attributes:
        network: the connections of ``client``, which go to ``stage.bot`` while it runs.
        other: a client of the same player whose connections go to the second bot.
    """

    stage: Stage
    network: Balancer
    client: MiniAppClient
    other: MiniAppClient
    game_id: int
    secret: str

    def guess(self, client: MiniAppClient | None = None) -> asyncio.Task[Any]:
        """Start sending the winning guess, always under the same key, until it has a receipt."""
        return asyncio.create_task((client or self.client).guess(self.game_id, self.secret, "winning-guess"))

    async def stored(self) -> list[Any]:
        """Return the game's guesses from the database."""
        query = select(guesses).where(guesses.c.game_id == self.game_id).order_by(guesses.c.number)
        return await self.stage.store.read(lambda tx: list(tx.execute(query)))

    async def guess_until(self, step: str) -> asyncio.Task[Any]:
        """Start `guess`, and return once the bot has frozen at ``step``."""
        self.stage.bot.order(step, "stop")
        sending = self.guess()
        await self.stage.bot.now.wait_until_stopped(_WITHIN_S)
        return sending


Fault = Callable[[Case], Awaitable[Any]]
"""Sends the winning guess while breaking something, and returns the receipt."""


async def drop_during_request(case: Case) -> Any:
    cuts = case.network.counts.cuts
    case.network.cut_after_bytes(40)
    receipt = await case.guess()
    assert (case.network.counts.cuts, receipt["duplicate"]) == (cuts + 1, False)
    return receipt


async def drop_at(step: str, case: Case) -> Any:
    sending = await case.guess_until(step)
    case.network.cut()
    case.stage.bot.now.resume()
    receipt = await sending
    assert receipt["duplicate"]  # the first request was completed although its client had gone
    return receipt


async def double_tap(case: Case, *, two_bots: bool) -> Any:
    first, second = await asyncio.gather(case.guess(), case.guess(case.other if two_bots else None))
    assert first["id"] == second["id"]
    assert sorted([first["duplicate"], second["duplicate"]]) == [False, True]
    return first


async def offline_until_settled(case: Case) -> Any:
    """The result appears while the client has no stream."""
    await case.network.stop()
    receipt = await case.guess(case.other)
    await _ending(case.other, case.game_id)
    await case.network.start()
    return receipt


async def kill_at(who: str, step: str, case: Case) -> Any:
    actor = case.stage.actors[who]
    actor.order(step, "kill")
    sending = case.guess()

    async def died() -> bool:
        return actor.now.code is not None

    await until(died, f"the {who} dies at {step}", within_s=_WITHIN_S)
    receipt = await sending  # if the bot has died, from the other one
    await case.stage.start(actor)
    return receipt


async def restart_queue_at(step: str, case: Case, *, empty: bool) -> Any:
    sending = await case.guess_until(step)
    await case.stage.kill_server(forget=empty)
    case.stage.bot.now.resume()
    return await sending


async def lose_reply_to_commit(case: Case) -> Any:
    """PostgreSQL commits the guess, and the bot never learns of it."""
    database = case.stage.bot.proxies.database
    assert database is not None
    sending = await case.guess_until("app_in_transaction")
    database.delay(1.0)
    case.stage.bot.now.resume()

    async def committed() -> bool:
        return len(await case.stored()) == 2

    await until(committed, "the guess is committed", within_s=_WITHIN_S)
    database.cut()
    database.heal()
    receipt = await sending
    assert receipt["duplicate"]
    return receipt


_BOT_STEPS = (
    "app_received",
    "app_in_transaction",
    "committed",
    "buffered",
    "flushing",
    "flush_sent",
    "pushing",
)
_WORKER_STEPS = ("claimed", "scored", "publishing", "settling", "settled", "scores_committed", "completing")

FAULTS: dict[str, Fault] = {
    "drop during the request": drop_during_request,
    "drop before the commit": partial(drop_at, "app_in_transaction"),
    "drop after the commit": partial(drop_at, "committed"),
    "double tap": partial(double_tap, two_bots=False),
    "double tap on two bots": partial(double_tap, two_bots=True),
    "offline until settled": offline_until_settled,
    **{f"kill the bot at {step}": partial(kill_at, "bot", step) for step in _BOT_STEPS},
    **{f"kill the worker at {step}": partial(kill_at, "worker", step) for step in _WORKER_STEPS},
    **{
        f"{'empty' if empty else 'restart'} the queue at {step}": partial(restart_queue_at, step, empty=empty)
        for step in ("flushing", "flush_sent")
        for empty in (False, True)
    },
    "lose the reply to COMMIT": lose_reply_to_commit,
}


def app_stage(database: str) -> contextlib.AbstractAsyncContextManager[Stage]:
    """Run two bots that serve the Mini App, one of them as the standby poller, and a worker."""
    return places.stage(places.available(database), places.PAIRS[database], bots=2, settings=SETTINGS)


async def survive(stage: Stage, fault: Fault) -> None:
    """Play a game through ``fault``, and check that each guess counts once and that both streams show its result."""
    async with asyncio.timeout(2 * _WITHIN_S), _case(stage) as case, asyncio.TaskGroup() as tasks:
        miss = await case.client.guess(case.game_id, case.secret[::-1])
        scored = [asyncio.Event(), asyncio.Event()]
        endings = [
            tasks.create_task(_ending(client, case.game_id, event))
            for client, event in zip((case.client, case.other), scored, strict=True)
        ]
        for event in scored:
            await event.wait()

        receipt = await fault(case)

        shown, shown_elsewhere = await asyncio.gather(*endings)
        assert shown == shown_elsewhere
        assert shown["ending"]["won"]
        assert [each["id"] for each in shown["guesses"]] == [miss["id"], receipt["id"]]
        assert [(each.id, each.exact) for each in await case.stored()] == [
            (each["id"], each["exact"]) for each in shown["guesses"]
        ]
        assert await case.guess() == {**receipt, "duplicate": True}


async def _ending(client: MiniAppClient, game_id: int, scored: asyncio.Event | None = None) -> Any:
    """Return the first snapshot with an ending, and check that no result changes on the way there."""
    results: list[Any] = []
    async with contextlib.aclosing(client.follow(game_id)) as events:
        async for event in events:
            assert event.name != "error", event.data
            if event.name == "game":
                before, results = (
                    results,
                    [_marks(each) for each in event.data["guesses"] if not each["pending"]],
                )
                assert results[: len(before)] == before
                if results and scored is not None:
                    scored.set()
                if event.data["ending"]:
                    return event.data
    raise AssertionError("the client reconnects until it is cancelled")


@contextlib.asynccontextmanager
async def _case(stage: Stage) -> AsyncIterator[Case]:
    bots = stage.bot, stage.actors["bot2"]
    init_data = sign(TOKEN, {"id": next(_player_ids), "first_name": "Ada"}, auth_date=int(time.time()))
    async with Balancer(*bots) as network, Balancer(*reversed(bots)) as other_network, open_http() as http:
        client, other = (MiniAppClient(http, each.url, init_data) for each in (network, other_network))
        game_id = (await client.call("POST", "api/games", {}))["game"]["id"]
        secret = await stage.store.read(
            lambda tx: tx.scalar(select(games.c.secret).where(games.c.id == game_id))
        )
        yield Case(stage, network, client, other, game_id, secret)
