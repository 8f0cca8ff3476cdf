"""A wrong TELEGRAM_API_URL looks like a wrong token, so the error must tell them apart."""

from __future__ import annotations

import asyncio
import queue
import threading
from collections.abc import Iterator

import pytest

from codemojex.config.advice import api_url_mistake
from codemojex.local.telegram import LocalTelegram
from tests.support.commands import run_codemojex


@pytest.mark.parametrize(
    ("path", "first_word"),
    [
        ("", None),
        ("/bot", "remove"),
        ("/v1/bot7:hush/getMe", "remove"),
        ("/bots", "check"),
        ("/bot/a", "check"),
    ],
)
def test_the_advice_depends_on_the_path_and_never_quotes_it(path, first_word):
    advice = api_url_mistake(f"https://bot.example.org{path}")

    assert (advice and advice.split()[0]) == first_word
    assert "hush" not in str(advice)


@pytest.fixture
def telegram() -> Iterator[LocalTelegram]:
    """A local Telegram in its own thread, because commands run an event loop in this one."""
    started, stop = queue.Queue[LocalTelegram](), threading.Event()

    async def serve() -> None:
        async with LocalTelegram() as running:
            started.put(running)
            await asyncio.to_thread(stop.wait)

    thread = threading.Thread(target=asyncio.run, args=(serve(),))
    thread.start()
    yield started.get(timeout=60)
    stop.set()
    thread.join()


@pytest.mark.thorough
@pytest.mark.parametrize("command", ["up", "doctor --preflight", "webhook info"])
def test_a_command_names_the_url_that_ends_in_bot(short_folder, telegram, command):
    settings = {"TELEGRAM_TOKEN": telegram.token, "TELEGRAM_API_URL": f"{telegram.url}/bot/"}

    done = run_codemojex(*command.split(), home=short_folder, **settings)

    assert done.returncode == 1
    assert "remove /bot" in done.stdout + done.stderr
