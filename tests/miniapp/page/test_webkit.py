"""The page in WebKit, inside the local web client."""

from __future__ import annotations

import pytest

from codemojex.local.web import People
from tests.local.web.conftest import served
from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.devices import SCREENSHOTS
from tests.miniapp.page.webkit import start_webkit
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET)

# The browser's window has a minimum size, so the frame gets the size of the smallest phone instead.
RESIZE = "document.querySelector('iframe').style.cssText = 'flex: none; width: 320px; height: 520px'"
FITS = """[...document.querySelectorAll("dialog[open] .sheet, header button, .key, .slot, #submit, .actions button")]
  .map((element) => element.getBoundingClientRect())
  .every((box) => box.width > 0 && box.left >= 0 && box.top >= 0 && box.right <= 320 && box.bottom <= 520)"""
SETTLE = """document.getAnimations()
  .filter((each) => each.effect.getTiming().iterations === 1)
  .forEach((each) => each.finish())"""


async def test_a_game_is_won_in_webkit(game, listener, network, tmp_path):
    network.server = game.app.watched.miniapp.address
    ada = await game.person("Ada")
    async with start_webkit(tmp_path) as webkit, served(People(game.telegram), listener) as site:

        async def guess(symbols: str) -> None:
            for symbol in symbols:
                await webkit.clicks(f"//*[@class='keys']/button[contains(., '{symbol}')]")
            await webkit.clicks("//*[@id='submit']")

        async def check(screen: str) -> None:
            await webkit.evaluate(SETTLE)
            if SCREENSHOTS:
                await webkit.command("frame/parent")
                await webkit.screenshot(SCREENSHOTS / "webkit" / f"{screen}.png")
                await webkit.command("frame", id=frame)
            assert await webkit.evaluate(FITS), screen

        await webkit.command("url", url=f"{site.url}#{ada.id}/{ada.id}")
        await webkit.clicks("//*[@id='open-app' and not(@hidden)]")
        frame = await webkit.find("//iframe")
        await webkit.evaluate(RESIZE)
        await webkit.command("frame", id=frame)

        await guess(FAR)
        await webkit.find("//li//*[contains(@class, 'misplaced') and . = '2']")
        await check("board")

        await webkit.clicks(f"//button[@aria-label='{message_text('app-menu')}']")
        await webkit.find("//dialog[@open]")
        await check("menu")
        await webkit.clicks(f"//dialog//button[@aria-label='{message_text('app-close')}']")

        await guess(SECRET)
        await webkit.find(f"//h1[. = '{message_text('app-ended-won', n=2)}']")
        await check("won")

    await game.rest()
    assert [each.symbols for each in await ada.chat.guessed()] == [FAR, SECRET]
