"""The Mini App inside the local web client, in Chromium, with the whole game behind it."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from typing import Any

import pytest
from playwright.async_api import Browser

from codemojex.local.web import Listener, People, Site
from codemojex.testing.game import Game
from codemojex.testing.setup import Setup
from tests.local.web.conftest import served
from tests.local.web.hosted import listener
from tests.miniapp.page import scripts
from tests.miniapp.page.devices import LARGE_LIGHT, Device
from tests.miniapp.page.native import NativePhone
from tests.miniapp.page.phone import Phone
from tests.support.proxy import FaultProxy, Stream


class Network(FaultProxy):
    """The connections between the phones and the Mini App's server, which a test can count and cut."""

    server: tuple[str, int]

    async def _dial(self) -> Stream:
        return await asyncio.open_connection(*self.server)


class Phones:
    """Hands out phones that show the local web client."""

    def __init__(self, browser: Browser, device: Device, game: Game, site: Site) -> None:
        self._browser, self._device, self._game, self._site = browser, device, game, site
        self.all: list[Phone] = []

    async def of(
        self, name: str, chat: str = "codemojex", query: str = "", host: str = "127.0.0.1", **options: Any
    ) -> Phone:
        """Return this player's phone, with a chat open.

        Args:
            query: the web client's query string, such as ``?version=6.0``.
            host: the name by which the phone reaches the web client.
            options: those of Playwright's ``new_context``.
        """
        await self._game.person(name)
        url = self._site.url.replace("127.0.0.1", host)
        allowed = (url, self._game.app.settings.miniapp_url)
        phone = await Phone.start(self._browser, self._device, allowed, **options)
        self.all.append(phone)
        await phone.page.goto(url + query)
        await phone.becomes(name)
        await phone.opens(chat)
        return phone

    async def native(self, *, paced: bool = True) -> NativePhone:
        """Return a phone that loads the app as a native client does. See `Phone.start` for ``paced``."""
        allowed = (self._game.app.settings.miniapp_url,)
        phone = await NativePhone.start(self._browser, self._device, allowed, paced=paced)
        self.all.append(phone)
        return phone


@pytest.fixture
def device() -> Device:
    """The default, for tests that do not use `devices.on`."""
    return LARGE_LIGHT


@pytest.fixture
async def network() -> AsyncIterator[Network]:
    async with Network("http://127.0.0.1/", resp=False) as network:
        yield network


@pytest.fixture
def game_setup(game_setup: Setup, listener: Listener, network: Network) -> Setup:
    settings = {**game_setup.settings, "miniapp_url": network.url}
    return replace(game_setup, miniapp_host=listener.origin, settings=settings)


@pytest.fixture
async def phones(
    published_profile: None,
    browser: Browser,
    device: Device,
    game: Game,
    listener: Listener,
    network: Network,
) -> AsyncIterator[Phones]:
    """The test fails if a phone logs an error, violates the CSP or makes a request to another origin."""
    scripts.source(scripts.AXE)
    network.server = game.app.watched.miniapp.address
    async with served(People(game.telegram), listener) as site:
        phones = Phones(browser, device, game, site)
        yield phones
        faults = [fault for phone in phones.all for fault in phone.faults]
        for phone in phones.all:
            await phone.page.context.close()
    assert faults == []
