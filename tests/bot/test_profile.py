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
from codemojex.bot.profile import ProfileMonitor
from codemojex.bot.webhook import Webhook, WebhookAddress
from codemojex.local.telegram import LocalTelegram
from codemojex.monitoring.readiness import intake_readiness
from tests.bot.webhooks import SECRET, FakeIntake
from tests.support.clients import plain_http_bot
from tests.support.ports import free_port
from tests.support.waiting import until


@pytest.fixture
async def telegram() -> AsyncIterator[LocalTelegram]:
    async with LocalTelegram() as running:
        yield running


@pytest.fixture
async def bot(telegram: LocalTelegram) -> AsyncIterator[Bot]:
    async with plain_http_bot(telegram.token, f"{telegram.url}/bot") as client:
        yield client


@asynccontextmanager
async def registered_webhook(bot: Bot, url: str = "") -> AsyncIterator[tuple[Webhook, ProfileMonitor]]:
    """Run a webhook until it is registered. If ``url`` is given, Telegram posts there instead of to the listener."""
    port = free_port()
    address = WebhookAddress(url or f"http://127.0.0.1:{port}/hook", "127.0.0.1", port, SECRET)
    webhook = Webhook(bot, FakeIntake().handle, address)
    task = asyncio.create_task(webhook.run())
    try:
        await until(lambda: webhook.is_set, "the webhook is registered")
        yield webhook, ProfileMonitor(bot, webhook)
    finally:
        webhook.stop()
        await task


async def test_renamed_bot_accepts_commands_with_its_new_username(telegram, bot):
    ada = telegram.person("Ada")
    group = telegram.group("Fruit", [ada])
    telegram.rename("new_name_bot")
    await ada.say(group, "/guess@new_name_bot 🍎")
    update = Update.de_json(telegram.pending()[-1], bot)
    guess = next(guessing.guess.handlers())
    assert not guess.check_update(update)

    await ProfileMonitor(bot, None).check()

    assert guess.check_update(update)


@pytest.mark.parametrize("instead", ["", "http://127.0.0.1:9/elsewhere"], ids=["deleted", "another"])
async def test_deleted_or_replaced_webhook_is_registered_again(telegram, bot, instead):
    async with registered_webhook(bot) as (webhook, record):
        ours = telegram.world.webhook_pusher.webhook
        await bot.set_webhook(instead)

        with capture_logs() as logs:
            await record.check()

        assert telegram.world.webhook_pusher.webhook == ours
        assert [line["log_level"] for line in logs] == ["warning", "info"]
        assert intake_readiness(webhook, time.monotonic()).ready


async def test_normalized_webhook_url_counts_as_unchanged(telegram, bot):
    async with registered_webhook(bot, "http://LocalHost:9") as (_, record):
        max_connections = (await bot.get_webhook_info()).max_connections
        await bot.set_webhook("http://localhost:9/", max_connections=max_connections)

        with capture_logs() as logs:
            await record.check()

        assert logs == []


@pytest.mark.slow
async def test_unreachable_webhook_is_not_ready_and_reports_pending_updates(telegram, bot):
    async with registered_webhook(bot, "http://127.0.0.1:9/hook") as (webhook, record):
        assert intake_readiness(webhook, time.monotonic()).ready
        await telegram.person("Ada").send("hello")

        async def is_not_ready() -> bool:
            await record.check()
            return not intake_readiness(webhook, time.monotonic()).ready

        await until(is_not_ready, "the delivery failure is detected")

        assert (
            intake_readiness(webhook, time.monotonic()).reason
            == "Telegram cannot deliver updates: Connection refused; updates waiting: 1"
        )
        assert record.pending == 1


async def test_profile_check_raises_only_for_a_revoked_token(telegram, bot, monkeypatch):
    record = ProfileMonitor(bot, None)
    telegram.fail_next("getMe", status=502)
    running = asyncio.create_task(record.run())
    await until(lambda: len(telegram.requests) >= 2, "it has asked")
    record.stop()
    await running

    monkeypatch.setattr("codemojex.net.bot_api._TOKEN_CHECK_DELAYS_S", (0,))
    telegram.fail_next("getMe", status=401, times=2)

    with pytest.raises(InvalidToken):
        await ProfileMonitor(bot, None).run()
