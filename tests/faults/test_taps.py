"""A tapped guess is admitted and scored once, through kills, a lost database and two bots behind one webhook."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
from collections import Counter
from dataclasses import dataclass, field

import httpx
import pytest
from aiohttp import web

from codemojex.store import schema
from tests.faults import places
from tests.faults.crowd import KEYS, Player, together
from tests.faults.delivery_checks import count_quarantined, wait_until_delivered, wait_until_idle
from tests.faults.harms import wake
from tests.faults.lengths import SEED
from tests.faults.matrix import REACHED_WITHIN_S, named
from tests.faults.stage import Stage
from tests.support.ports import free_ports
from tests.support.statements import rows

pytestmark = [pytest.mark.asyncio(loop_scope="session"), pytest.mark.timeout(300)]


@dataclass
class Tappers:
    """Three players with solo games, and three who share a group's board.

    Attributes:
        seats: each player, with their group or None.
        submitted: the guesses for which they have tapped ✅, with their player ids.
    """

    stage: Stage
    rng: random.Random
    seats: list[tuple[Player, int | None]]
    submitted: list[tuple[int, str]] = field(default_factory=list)

    @classmethod
    async def seat(cls, stage: Stage) -> Tappers:
        rng = random.Random(SEED)
        players = [await Player.create(stage, rng) for _ in range(6)]
        members = {"title": "Tappers", "members": [player.id for player in players[3:]]}
        group = (await stage.control("POST", "groups", members))["id"]
        await together(players[3].say("/new hard", group), *(player.play() for player in players[:3]))
        await wait_until_idle(stage)
        return cls(stage, rng, list(zip(players, [None] * 3 + [group] * 3, strict=True)))

    async def tap_guesses(self) -> None:
        """Have everyone tap a guess with a double tap on ✅, without waiting for the bot."""
        await together(*(self._tap_guess(player, group) for player, group in self.seats))

    async def check(self) -> None:
        """Wait until everything is delivered, and check that each tapped guess was stored and scored once."""
        await wait_until_idle(self.stage)
        await wait_until_delivered(self.stage, [])
        await wait_until_idle(self.stage)
        ids = {player.id for player, _ in self.seats}
        stored = [row for row in await rows(self.stage.store, schema.guesses) if row.player_id in ids]
        assert Counter((row.player_id, row.symbols) for row in stored) == Counter(self.submitted)
        assert all(row.scored_at and row.told_at for row in stored)
        report = await self.stage.examine()
        assert report.holds, report.violations

    async def _tap_guess(self, player: Player, group: int | None) -> None:
        messages = await self.stage.control("GET", f"chats/{group or player.id}")
        card = [message for message in messages if "reply_markup" in message][-1]
        symbols = self.rng.sample(KEYS, 6)
        self.submitted.append((player.id, "".join(symbols)))
        for button in (*symbols, "✅", "✅"):
            press = {"message_id": card["message_id"], "button": button} | ({"chat": group} if group else {})
            await self.stage.control("POST", f"people/{player.id}/press", press)


@pytest.mark.parametrize(
    "faults",
    [
        [("in_transaction", "dies"), ("committed", "dies"), ("flush_sent", "both_die")],
        [("in_transaction", "database_drops"), ("in_transaction", "lines_cut"), ("received", "row_locked")],
    ],
    ids=["kill", "database"],
)
async def test_tapped_guesses_are_scored_once_after_a_fault(shared_stage, faults):
    stage, bot = shared_stage, shared_stage.bot
    tappers, quarantined = await Tappers.seat(stage), await count_quarantined(stage)

    for step, harm in faults:
        # Freeze the bot at its first tap, so that the rest of everyone's taps wait at Telegram, and come as one batch.
        bot.order("received", "stop")
        await tappers.tap_guesses()
        await bot.now.wait_until_stopped(REACHED_WITHIN_S)
        bot.order(step, "stop", 2 if step in ("in_transaction", "committed") else 1)
        wake(bot)
        await bot.now.wait_until_stopped(REACHED_WITHIN_S)
        await named(step, harm).harm.do(stage, bot)
        wake(bot)
        await tappers.check()

    assert await count_quarantined(stage) == quarantined


@contextlib.asynccontextmanager
async def balancer(port: int, bot_ports: list[int]):
    """Pass requests to the bots in turn, and every third to both at once, as Telegram's re-sends can."""
    turns = itertools.cycle([bot_ports[:1], bot_ports[1:], bot_ports])

    async def forward(request: web.BaseRequest) -> web.Response:
        body, headers = await request.read(), {k: v for k, v in request.headers.items() if k != "Host"}
        calls = [
            client.request(request.method, f"http://127.0.0.1:{each}/hook", content=body, headers=headers)
            for each in next(turns)
        ]
        replies = await asyncio.gather(*calls, return_exceptions=True)
        statuses = [reply.status_code for reply in replies if isinstance(reply, httpx.Response)]
        return web.Response(status=min(statuses, default=502))

    runner = web.ServerRunner(web.Server(forward))
    async with httpx.AsyncClient(timeout=60, trust_env=False) as client:
        await runner.setup()
        await web.TCPSite(runner, "127.0.0.1", port).start()
        try:
            yield
        finally:
            await runner.cleanup()


@pytest.mark.parametrize("database", list(places.PAIRS))
async def test_tapped_guesses_are_scored_once_by_two_bots_behind_a_webhook(at_length, database):
    port, *bot_ports = free_ports(3)
    options = {
        "settings": {"WEBHOOK_URL": f"http://127.0.0.1:{port}/hook", "WEBHOOK_SECRET": "sharedByBothBots"},
        "own_settings": {
            name: {"WEBHOOK_LISTEN": f"127.0.0.1:{each}"}
            for name, each in zip(("bot", "bot2"), bot_ports, strict=True)
        },
    }
    async with (
        balancer(port, bot_ports),
        places.stage(places.available(database), places.PAIRS[database], bots=2, **options) as stage,
    ):
        tappers = await Tappers.seat(stage)
        await tappers.tap_guesses()
        await tappers.check()

        stage.bot.order("in_transaction", "stop", 5)
        await tappers.tap_guesses()
        await stage.bot.now.wait_until_stopped(REACHED_WITHIN_S)
        await stage.replace(stage.bot)
        await tappers.check()

        assert await count_quarantined(stage) == 0
