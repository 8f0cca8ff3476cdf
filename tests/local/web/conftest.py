"""Fixtures: the web client in front of a running game, and headless Chromium."""

from __future__ import annotations

import contextlib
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
from tests.local.web.chromium import QUIET, chromium
from tests.local.web.tab import Desk

_START_S = 90.0


@pytest.fixture
def crowd(game: Game) -> People:
    """Ada, Bo, Cy and their group "Code breakers", connected to the running game."""
    crowd = People(game.telegram)
    crowd.settle()
    return crowd


@pytest.fixture
async def silent_site() -> AsyncIterator[Site]:
    """The web client with the default people, on a local Telegram without a bot."""
    async with LocalTelegram() as telegram, served(People(telegram)) as site:
        site.crowd.settle()
        yield site


@pytest.fixture
def listener() -> Listener | None:
    """None picks any free port. `hosted` replaces this fixture."""
    return None


@pytest.fixture
async def site(crowd: People, listener: Listener | None) -> AsyncIterator[Site]:
    """The page's server."""
    async with served(crowd, listener) as site:
        yield site


@contextlib.asynccontextmanager
async def served(crowd: People, listener: Listener | None = None) -> AsyncIterator[Site]:
    names = {symbol.char: symbol.name for theme in THEMES.values() for symbol in theme.symbols}
    site = Site(crowd, Symbols(names, keyboard().chars), listener)
    await site.start()
    yield site
    await site.stop()


@pytest.fixture(scope="session")
def chromium_address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """Start one headless Chromium for this process, and yield its DevTools address."""
    found = chromium()
    if found is None:
        pytest.skip("no Chromium: set CHROMIUM, or put chromium or google-chrome on PATH")
    folder = tmp_path_factory.mktemp("chromium")
    order = [
        found,
        "--headless",
        *QUIET,
        "--remote-debugging-port=0",
        f"--user-data-dir={folder}",
        "about:blank",
    ]
    with subprocess.Popen(order, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as running:
        try:
            yield _address(folder / "DevToolsActivePort", running)
        finally:
            running.terminate()


def _address(file: Path, running: subprocess.Popen[bytes]) -> str:
    """Wait for Chromium to write its DevTools port to ``file``, and return the address."""
    until = time.monotonic() + _START_S
    while not (file.exists() and file.read_text("utf-8").count("\n")):
        assert running.poll() is None, f"Chromium ended with {running.returncode}"
        assert time.monotonic() < until, f"Chromium did not start within {_START_S:g} s"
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
async def desk(browser: Browser, site: Site) -> AsyncIterator[Desk]:
    """Opens windows on the web client. Fails the test if any logged an error or made an external request."""
    desk = Desk(browser, site.url, app_url=site.crowd.telegram.world.options.main_web_app)
    yield desk
    await desk.close()
    assert desk.wrong == []
