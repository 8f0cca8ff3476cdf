"""Fixtures: the web client in front of a running game, and browser windows on it."""

from __future__ import annotations

import contextlib
from collections.abc import AsyncIterator

import pytest
from playwright.async_api import Browser

from codemojex.game.keyboards import THEMES, keyboard
from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import Listener, People, Site, Symbols
from codemojex.testing.game import Game
from tests.local.web.tab import Windows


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


@pytest.fixture
async def windows(browser: Browser, site: Site) -> AsyncIterator[Windows]:
    """Opens windows on the web client. Fails the test if any logged an error or made an external request."""
    windows = Windows(browser, site.url, app_url=site.roster.telegram.world.options.main_web_app)
    yield windows
    await windows.close()
    assert windows.errors == []
