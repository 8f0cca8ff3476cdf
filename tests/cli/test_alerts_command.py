"""`codemojex alerts` finds the operator's chat through a one-time link, whether or not the bot is running."""

from __future__ import annotations

import asyncio
import re

import pytest

from codemojex.cli import alerts
from codemojex.config.errors import CommandError
from codemojex.config.settings import read_settings
from codemojex.local.telegram import LocalTelegram
from codemojex.monitoring.alerts.chat import check_chat, send_text
from codemojex.monitoring.findings import Level
from codemojex.process.connections import make_bot
from codemojex.store import heartbeats
from tests.monitoring.makers import heartbeat
from tests.support.commands import run_codemojex
from tests.support.waiting import until


@pytest.fixture
def payload(monkeypatch):
    """Return a function that waits for the next link, and returns its payload."""
    printed: list[str] = []
    monkeypatch.setattr(alerts, "_say", printed.append)
    monkeypatch.setattr(alerts, "_POLL_INTERVAL_S", 0.01)

    async def wait() -> str:
        found = await until(lambda: re.findall(r"\?startgroup=(\w+)", "".join(printed)))
        printed.clear()
        return found[0]

    return wait


async def test_before_the_first_start_the_chat_is_saved_and_no_update_is_consumed(
    payload, sqlite_url, short_folder
):
    (short_folder / ".env").write_text("# mine\nOPERATOR_CHAT_ID=1\n")
    async with LocalTelegram() as telegram:
        operator, stranger = telegram.person("Operator"), telegram.person("Stranger")
        variables = {
            "DATABASE_URL": sqlite_url,
            "TELEGRAM_TOKEN": telegram.token,
            "TELEGRAM_API_URL": telegram.url,
        }
        command = asyncio.create_task(
            asyncio.to_thread(run_codemojex, "alerts", home=short_folder, **variables)
        )
        code = await payload()
        await stranger.start(code[:-1])
        await operator.start(code)
        await stranger.start(code)

        assert (await command).returncode == 0
        assert (short_folder / ".env").read_text() == f"# mine\nOPERATOR_CHAT_ID={operator.id}\n"
        assert [message.text for message in operator.messages][1:] == [alerts._CONFIRMATION]
        settings = read_settings(_env_file=None, telegram_token=telegram.token, telegram_api_url=telegram.url)
        async with make_bot(settings) as bot:
            assert len([update for update in await bot.get_updates() if update.message]) == 3


@pytest.mark.slow
@pytest.mark.game(privacy=True)
async def test_a_running_bot_reports_the_chat_or_group_and_an_old_link_is_useless(game, payload, monkeypatch):
    await game.app.store.transact(lambda tx: heartbeats.record(tx, [heartbeat(heartbeats.Role.BOT)]))
    ada, stranger = await game.person("Ada"), await game.person("Stranger")
    group = await game.group("Operators", admins=["Bo"])
    async with make_bot(game.app.settings) as bot:
        choice = asyncio.create_task(alerts.choose_chat(game.app.settings, bot))
        old_code = await payload()
        await stranger.starts("alerts_")
        await ada.starts(old_code)
        assert await choice == ada.id

        choice = asyncio.create_task(alerts.choose_chat(game.app.settings, bot))
        code = await payload()
        await stranger.starts(old_code)
        await group.bo.says(f"/start@{bot.username} {code}")
        await stranger.starts(code)
        assert await choice == group.group.id

        monkeypatch.setattr(alerts, "_WAIT_S", 0.05)
        with pytest.raises(CommandError, match="not opened in time"):
            await alerts.choose_chat(game.app.settings, bot)


@pytest.mark.slow
async def test_doctor_notes_a_missing_blocked_or_moved_chat_and_alerts_follow_a_group(game):
    ada, group = await game.person("Ada"), await game.group("Operators", admins=["Bo"])
    await ada.starts()
    old_id = group.group.id
    async with make_bot(game.app.settings) as bot:
        assert (await check_chat(bot, ada.id)).level is Level.OK
        await ada.blocks()
        moved = (await group.upgrades()).group
        for chat_id, fix in {
            None: "codemojex alerts",
            ada.id: "unblock",
            99: "codemojex alerts",
            old_id: str(moved.id),
        }.items():
            finding = await check_chat(bot, chat_id)
            assert (finding.level, fix in finding.cure) == (Level.NOTE, True), finding

        await send_text(bot, old_id, "an alert")
    assert moved.messages[-1].text == "an alert"
