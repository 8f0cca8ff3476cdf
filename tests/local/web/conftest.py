"""Fixtures: the web client in front of a running game, and headless Chromium."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
from playwright.async_api import Browser, async_playwright

from codemojex.game.keyboards import THEMES, keyboard
from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import Listener, People, Site, Symbols
from codemojex.testing.game import Game
from tests.local.web.chromium import CHROMIUM_FLAGS, find_chromium
from tests.local.web.tab import Windows

_START_TIMEOUT_S = 90.0


@pytest.fixture
def roster(game: Game) -> People:
    """Ada, Bo, Cy and their group "Code breakers", connected to the running game."""
    roster = People(game.telegram)
    roster.add_defaults()
    return roster


@pytest.fixture
async def site_without_bot() -> AsyncIterator[Site]:
    """The web client with the default people, on a local Telegram without a bot."""
    async with LocalTelegram() as telegram, served(People(telegram)) as site:
        site.roster.add_defaults()
        yield site


@pytest.fixture
def listener() -> Listener | None:
    """None picks any free port. `hosted` replaces this fixture."""
    return None


@pytest.fixture
async def site(roster: People, listener: Listener | None) -> AsyncIterator[Site]:
    """The page's server."""
    async with served(roster, listener) as site:
        yield site


@contextlib.asynccontextmanager
async def served(roster: People, listener: Listener | None = None) -> AsyncIterator[Site]:
    names = {symbol.char: symbol.name for theme in THEMES.values() for symbol in theme.symbols}
    site = Site(roster, Symbols(names, keyboard().chars), listener)
    await site.start()
    yield site
    await site.stop()


@pytest.fixture(scope="session")
def chromium_address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Start one headless Chromium for this process, and yield its DevTools address."""
    executable = find_chromium()
    if executable is None:
        pytest.skip("no Chromium: set CHROMIUM, or put chromium or google-chrome on PATH")
    folder = tmp_path_factory.mktemp("chromium")
    command = [
        executable,
        "--headless",
        *CHROMIUM_FLAGS,
        "--remote-debugging-port=0",
        f"--user-data-dir={folder}",
        "about:blank",
    ]
    # The executable may be a script that starts the browser as its child, so the whole group is stopped.
    with subprocess.Popen(
        command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, process_group=0
    ) as process:
        try:
            yield _wait_for_devtools(folder / "DevToolsActivePort", process)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGTERM)


def _wait_for_devtools(file: Path, process: subprocess.Popen[bytes]) -> str:
    """Wait for Chromium to write its DevTools port to ``file``, and return the address."""
    deadline = time.monotonic() + _START_TIMEOUT_S
    while not (file.exists() and file.read_text("utf-8").count("\n")):
        assert process.poll() is None, f"Chromium ended with {process.returncode}"
        assert time.monotonic() < deadline, f"Chromium did not start within {_START_TIMEOUT_S:g} s"
        time.sleep(0.02)
    return f"http://127.0.0.1:{file.read_text('utf-8').splitlines()[0]}"


@pytest.fixture
async def browser(
    chromium_address: str, monkeypatch: pytest.MonkeyPatch, tmp_path_factory: pytest.TempPathFactory
) -> AsyncIterator[Browser]:
    """A connection to Chromium. Closing it closes the pages opened through it."""
    # Cache Playwright's compiled driver, so that each test does not compile it again.
    monkeypatch.setenv("NODE_COMPILE_CACHE", str(tmp_path_factory.getbasetemp() / "node"))
    async with async_playwright() as playwright:
        yield await playwright.chromium.connect_over_cdp(chromium_address)


@pytest.fixture
async def windows(browser: Browser, site: Site) -> AsyncIterator[Windows]:
    """Opens windows on the web client. Fails the test if any logged an error or made an external request."""
    windows = Windows(browser, site.url, app_url=site.roster.telegram.world.options.main_web_app)
    yield windows
    await windows.close()
    assert windows.errors == []
