"""The Mini App's page as it is deployed: real processes that get killed, and a native client's web view."""

from __future__ import annotations

import time

from playwright.async_api import expect
from sqlalchemy import select

from codemojex.local.telegram import Launch
from codemojex.local.telegram.init_data import sign
from codemojex.store.schema import games, guesses
from tests.faults import places
from tests.faults.miniapp import SETTINGS, Balancer
from tests.miniapp.page.devices import LARGE_LIGHT
from tests.miniapp.page.native import NativePhone
from tests.support.waiting import until
from tests.system.deployment import TOKEN

# The process to kill, and the step of `tests.faults.steps` at which it dies.
KILLS = (("bot", "app_in_transaction"), ("bot", "committed"), ("worker", "scored"))


async def test_each_guess_counts_once_when_the_bot_or_the_worker_is_killed(at_length, browser):
    init_data = sign(TOKEN, {"id": 1_001, "first_name": "Ada"}, auth_date=int(time.time()))
    async with (
        places.stage("sqlite", places.PAIRS["sqlite"], settings=SETTINGS) as stage,
        Balancer(stage.bot) as network,
    ):
        phone = await NativePhone.start(browser, LARGE_LIGHT, (network.url,))
        phone.expected.append("net::ERR_")
        app = await phone.loads(Launch(network.url, init_data))
        secret = await stage.store.read(lambda tx: tx.scalar(select(games.c.secret)))
        made = [secret[turn:] + secret[:turn] for turn in range(1, len(KILLS) + 1)]

        for (who, step), guess in zip(KILLS, made, strict=True):
            actor = stage.actors[who]
            actor.order(step, "kill")
            await app.composes(guess)
            await app.submit.tap()

            async def died(actor=actor) -> bool:
                return actor.now.code is not None

            await until(died, f"the {who} dies at {step}")
            await stage.start(actor)
            await expect(app.results.filter(has_text=guess).locator(".mark")).to_have_text(["0", "4"])

        await app.cracks(secret)
        await expect(app.title).to_have_text("Cracked in 4 guesses!")
        stored = select(guesses.c.symbols).order_by(guesses.c.ordinal)
        assert await stage.store.read(lambda tx: list(tx.scalars(stored))) == [*made, secret]
        assert phone.faults == []
        await phone.page.context.close()
        assert (await stage.examine()).holds
