"""A guess that was typed in time counts after a kill. `tests/flows/test_outage_deadlines.py` has the other outages."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

import tests
from codemojex.local.telegram import LocalTelegram, Options
from codemojex.local.telegram.updates import WebhookRetries
from codemojex.store import schema
from codemojex.store.engine import open_store
from codemojex.testing.clock import MovableClock
from tests.faults.host import CLOCK
from tests.support.statements import rows
from tests.support.waiting import until
from tests.system.deployment import Deployment, with_webhook

ROOT = Path(tests.__file__).parents[1]


@pytest.mark.parametrize("transport", ["polling", "webhook"])
async def test_a_guess_typed_in_time_counts_after_a_kill(
    transport, short_folder, sqlite_url, valkey_url, queue
):
    clock = MovableClock(datetime.now(UTC).replace(hour=23, minute=30) + timedelta(days=1))
    options = Options(clock=clock.unix, privacy=False, patience=WebhookRetries(0.1, 0.1))
    store = open_store(sqlite_url)

    def start(role):
        deployment.settings[CLOCK] = str((clock() - datetime.now(UTC)).total_seconds())
        return deployment.run(role, "tests.faults.host", "codemojex", role)

    async def is_idle():
        return not telegram.pending() and not await rows(store, schema.guesses, told_at=None)

    async def begin(person, command, where=None):
        await person.say(where, command)
        await until(is_idle, "the game is open")
        return max(await rows(store, schema.games), key=lambda game: game.id)

    async with LocalTelegram(options=options) as telegram:
        names = {"GUESS_QUEUE": queue, "NOTIFY_QUEUE": f"{queue}.notify", "PYTHONPATH": str(ROOT)}
        settings = names | {"TELEGRAM_TOKEN": telegram.token}
        deployment = Deployment(short_folder, sqlite_url, valkey_url, settings, telegram_url=telegram.url)
        if transport == "webhook":
            with_webhook(deployment)
        try:
            bot = start("bot")
            ada, bo, cy, di = map(telegram.person, ["Ada", "Bo", "Cy", "Di"])
            group = telegram.group("Fruit", [ada])
            solo, late_solo = await begin(ada, "/new 15"), await begin(bo, "/new 15")
            race = await begin(ada, "/new 15", group)
            await begin(cy, "/daily")
            daily = await begin(di, "/daily")

            bot.kill()
            await ada.send(solo.secret)
            await ada.say(group, race.secret)
            await cy.send(daily.secret)
            clock.forward(timedelta(hours=1))
            await bo.send(late_solo.secret)
            await di.send(daily.secret)
            worker = start("worker")
            await until(
                lambda: "process.running" in worker.output, "the worker sweeps before the bot is back"
            )
            start("bot")
            await until(is_idle, "every guess is answered")

            winners = {(row.game_id, row.player_id) for row in await rows(store, schema.guesses)}
            assert winners == {(solo.id, ada.id), (race.id, ada.id), (daily.id, cy.id)}
            assert len(await rows(store, schema.games, winner_id=ada.id)) == 2
            assert [row.player_id for row in await rows(store, schema.days)] == [cy.id]
        finally:
            await deployment.close()
            await store.aclose()
