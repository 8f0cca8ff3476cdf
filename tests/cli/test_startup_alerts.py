"""A bot that cannot start tells its operator why, once."""

from __future__ import annotations

import asyncio

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.store import revision
from tests.support.commands import run_codemojex

pytestmark = pytest.mark.slow


@pytest.fixture
async def telegram():
    async with LocalTelegram() as running:
        yield running


@pytest.fixture
def start_twice(telegram, short_folder):
    """Return a function that starts a bot twice with one more line in its settings, and returns the alerts."""
    operator = telegram.person("Operator", known=True)

    async def start_twice(line: str) -> list[str]:
        settings = f"TELEGRAM_TOKEN={telegram.token}\nTELEGRAM_API_URL={telegram.url}\nOPERATOR_CHAT_ID={operator.id}"
        (short_folder / ".env").write_text(f"{settings}\n{line}\n")
        for _ in range(2):
            done = await asyncio.to_thread(run_codemojex, "up", home=short_folder)
            assert done.returncode == 1, done
        return [message.text for message in operator.messages]

    return start_twice


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("DAILY_TZ=Europe/Berlinn", "line 4: DAILY_TZ"),
        ("GUESSES_PER_SECOND=1,5", "line 4: GUESSES_PER_SECOND"),
        ('BACKUP_DIR="/srv/backups', "line 4: the line must be NAME=value"),
        ("OTHER=1 BACKUPS_KEPT=3", "line 4: each setting must be on its own line"),
        ("NOTIFY_QUEUE=cm", "NOTIFY_QUEUE"),
        ("DATABASE_URL_FILE=/run/secrets/absent", "/run/secrets/absent"),
        ("REDIS_URL=“redis://:hunter2@queue”", "line 4: REDIS_URL"),
    ],
)
async def test_an_invalid_setting_is_named_in_one_alert(start_twice, line, cause):
    [alert] = await start_twice(line)

    assert cause in alert
    assert "hunter2" not in alert


@pytest.mark.parametrize(
    "line",
    [
        "TELEGRAM_PROXY=sock5://proxy.example:1080",
        "OPERATOR_CHAT_ID=@me",
        'https_proxy="http://proxy.example',
    ],
)
async def test_nothing_is_sent_if_the_route_to_the_operator_is_invalid(start_twice, telegram, line):
    assert await start_twice(line) == []
    assert not telegram.requests


async def test_an_unexpected_error_is_named_without_its_text(start_twice, monkeypatch):
    def fail(*_):
        raise KeyError("a player's name")

    monkeypatch.setattr(revision, "upgrade", fail)
    # The command runs in a thread here, and only the main thread can install signal handlers.
    monkeypatch.setattr("codemojex.process.run._stop_on_signals", lambda _: None)

    [alert] = await start_twice("")

    assert ("KeyError" in alert, "name" in alert.partition("Reported")[0]) == (True, False)
