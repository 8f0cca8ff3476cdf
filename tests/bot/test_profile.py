"""The bot detects external changes to its username and webhook."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from structlog.testing import capture_logs
from telegram import Bot, Update
from telegram.error import InvalidToken

from codemojex.bot.handlers import guessing
from codemojex.bot.profile import BotRecord
from codemojex.bot.webhook import Webhook, WebhookAddress
from codemojex.local.telegram import LocalTelegram
from codemojex.monitoring.readiness import of_updates
from tests.bot.test_webhook import SECRET, Book, free_port
from tests.system.deployment import until


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as running:
        yield running


@pytest.fixture
async def bot(telegram: LocalTelegram) -> AsyncIterator[Bot]:
    async with Bot(telegram.token, base_url=f"{telegram.url}/bot") as made:
        yield made


@asynccontextmanager
async def posted(bot: Bot, url: str = "") -> AsyncIterator[tuple[Webhook, BotRecord]]:
    """Run a webhook until it is registered. If ``url`` is given, Telegram posts there instead of to the listener."""
    port = free_port()
    door = WebhookAddress(url or f"http://127.0.0.1:{port}/hook", "127.0.0.1", port, SECRET)
    webhook = Webhook(bot, Book().handle, door)
    task = asyncio.create_task(webhook.run())
    try:
        await until(lambda: _true(webhook.is_set), "Telegram has taken the webhook")
        yield webhook, BotRecord(bot, webhook)
    finally:
        webhook.stop()
        await task


async def _true(value: bool) -> bool:
    return value


async def test_a_bot_that_was_renamed_heeds_commands_under_its_new_name(telegram, bot):
    ada = telegram.person("Ada")
    group = telegram.group("Fruit", [ada])
    telegram.rename("new_name_bot")
    await ada.say(group, "/guess@new_name_bot 🍎")
    update = Update.de_json(telegram.pending()[-1], bot)
    guess = next(guessing.guess.handlers())
    assert not guess.check_update(update)

    await BotRecord(bot, None).once()

    assert guess.check_update(update)


@pytest.mark.parametrize("instead", ["", "http://127.0.0.1:9/elsewhere"], ids=["deleted", "another"])
async def test_a_webhook_that_was_taken_away_is_set_again(telegram, bot, instead):
    async with posted(bot) as (webhook, record):
        ours = telegram.world.courier.webhook
        await bot.set_webhook(instead)

        with capture_logs() as said:
            await record.once()

        assert telegram.world.courier.webhook == ours
        assert [line["log_level"] for line in said] == ["warning", "info"]
        assert of_updates(webhook, time.monotonic()).ready


async def test_an_address_that_telegram_writes_otherwise_is_the_same(telegram, bot):
    async with posted(bot, "http://LocalHost:9") as (_, record):
        await bot.set_webhook("http://localhost:9/")

        with capture_logs() as said:
            await record.once()

        assert said == []


async def test_a_webhook_that_telegram_cannot_reach_is_not_ready_and_says_how_much_waits(telegram, bot):
    async with posted(bot, "http://127.0.0.1:9/hook") as (webhook, record):
        assert of_updates(webhook, time.monotonic()).ready
        await telegram.person("Ada").send("hello")

        async def unreached() -> bool:
            await record.once()
            return not of_updates(webhook, time.monotonic()).ready

        await until(unreached, "it is known that posts fail")

        assert (
            of_updates(webhook, time.monotonic()).reason
            == "Telegram cannot deliver updates: Connection refused; updates waiting: 1"
        )
        assert record.pending == 1


async def test_a_token_that_was_revoked_ends_the_bot_and_other_trouble_does_not(telegram, bot):
    record = BotRecord(bot, None)
    telegram.fail_next("getMe", status=502)
    running = asyncio.create_task(record.run())
    await until(lambda: _true(len(telegram.requests) >= 2), "it has asked")
    record.stop()
    await running

    telegram.fail_next("getMe", status=401)

    with pytest.raises(InvalidToken):
        await BotRecord(bot, None).run()
