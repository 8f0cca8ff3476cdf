"""Browsers send every cookie of a host to all of its ports. The game's page servers ignore them."""

from __future__ import annotations

from urllib.parse import urlsplit

import pytest

from codemojex.local.telegram import LocalTelegram
from codemojex.local.web import People, Site, Symbols
from tests.emq.control.console import FOREIGN_COOKIES, send
from tests.security.listeners import ops_listener

pytestmark = pytest.mark.parametrize("cookies", FOREIGN_COOKIES.values(), ids=FOREIGN_COOKIES)


async def test_local_page_and_local_telegram_ignore_foreign_cookies(cookies: str) -> None:
    async with LocalTelegram() as telegram:
        site = Site(People(telegram), Symbols({}, ()))
        await site.start()
        try:
            assert (await send(site.url, "GET", urlsplit(site.url).path, Cookie=cookies)).status == 200
            assert (
                await send(telegram.url, "GET", f"/bot{telegram.token}/getMe", Cookie=cookies)
            ).status == 200
        finally:
            await site.stop()


async def test_metrics_server_ignores_foreign_cookies(cookies: str) -> None:
    async with ops_listener() as port:
        address = f"http://127.0.0.1:{port}"
        without = await send(address, "GET", "/ready")

        assert (await send(address, "GET", "/ready", Cookie=cookies)).status == without.status != 400
