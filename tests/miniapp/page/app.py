"""The Mini App's page, as a player uses it: by touch, and by the names that a screen reader reads."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

import pytest
from playwright.async_api import Frame, Locator, expect

from tests.miniapp.page import scripts

# The code of the first level in these tests, and three wrong guesses: 🟢0 🔶2, 🟢2 🔶1 and 🟢2 🔶2.
SECRET, FAR, NEAR, SWAPPED = "🍌🍎🍇🍓", "🍎🍌🍒🍍", "🍌🍇🍒🍓", "🍌🍇🍎🍓"

_INSPECT = Path(__file__).with_name("inspect.js").read_text("utf-8")


class App:
    """The page in one frame.

    Args:
        screenshots: where `check` saves the screen, with ``{}`` for its name.
    """

    def __init__(self, frame: Frame, screenshots: str | None = None) -> None:
        self.frame, self._screenshots = frame, screenshots
        self.title = frame.locator("#screen-title")
        self.header = frame.get_by_role("banner")
        self.main = frame.get_by_role("main")
        self.sheet = frame.get_by_role("dialog")
        self.announcements = frame.get_by_role("log")
        self.slots = frame.locator(".slot")
        self.rows = frame.locator(".history li .row")
        self.results = frame.locator(".history li .row:not(.pending)")
        self.submit = frame.locator("#submit")
        self.draft_check = frame.locator("#draft-check")
        self.marked_rows = frame.locator(".row.contradicted")
        self.main_button = frame.locator(".actions .primary")

    def button(self, name: str) -> Locator:
        """Return the button whose name starts with ``name``, in the open sheet if there is one."""
        scope = self.frame.locator("dialog[open], #app:not(:has(dialog[open]))")
        return scope.get_by_role("button", name=re.compile(f"^{re.escape(name)}"))

    def key(self, symbol: str) -> Locator:
        return self.frame.locator(".key", has_text=symbol)

    async def taps(self, *names: str) -> None:
        for name in names:
            await self.button(name).tap()

    async def switches_to(self, name: str) -> None:
        """Choose from the menu of games."""
        await self.frame.locator("#switcher").tap()
        await self.taps(name)

    async def relaunches(self, payload: str) -> None:
        """Load the page as a ``web_app`` button does, and wait for its first screen."""
        async with self.frame.page.expect_response(f"**/api/session?start={payload}"):
            await self.frame.evaluate(
                "(query) => setTimeout(() => location.search = query)", f"?start={payload}"
            )
        await expect(self.header).to_be_visible()

    async def composes(self, symbols: Iterable[str]) -> None:
        for symbol in symbols:
            await self.key(symbol).tap()

    async def guesses(self, symbols: str) -> None:
        """Compose and submit a wrong guess, and wait for its result."""
        await self.composes(symbols)
        await self.submit.tap()
        await expect(self.results.filter(has_text=symbols)).to_be_visible()

    async def cracks(self, secret: str) -> None:
        await self.composes(secret)
        await self.submit.tap()
        await self.shows("ending")

    async def shows(self, screen: str) -> None:
        """Wait for the board, ending, room, group or problem screen."""
        await expect(self.frame.locator("#app")).to_have_attribute("data-screen", screen)

    async def reads(self, text: str) -> None:
        """Wait for this text. The page puts invisible marks around names, to isolate their writing direction."""
        pattern = "[\u2068\u2069]?".join(map(re.escape, text))
        await expect(self.main).to_contain_text(re.compile(pattern))

    async def has_draft(self, symbols: str) -> None:
        """Wait until the spots hold these emojis, with a dot for an empty spot."""
        await expect(self.slots).to_have_text([each.strip(".") for each in symbols])

    async def check(self, screen: str) -> None:
        """Check the accessibility and the layout of the screen, once it has loaded all its parts."""
        await expect(self.frame.locator(".placeholder, #app[data-busy]")).to_have_count(0)
        if not await self.frame.evaluate("'axe' in window"):
            await self.frame.evaluate(f"() => {{ {scripts.source(scripts.AXE)} }}")
        flaws = await self.frame.evaluate(_INSPECT)
        if self._screenshots:
            await self.frame.page.screenshot(path=self._screenshots.format(screen))
        if flaws:
            pytest.fail("\n".join([f"Flaws on the screen {screen}:", *flaws]))
