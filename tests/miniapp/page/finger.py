"""Real touch input whose timestamps the test chooses, so that a double tap does not depend on the machine's speed."""

from __future__ import annotations

import asyncio
import time
from pathlib import Path
from typing import Self

import pytest
from playwright.async_api import CDPSession, Locator, Page

Point = dict[str, float]

_PRESS_S = 0.05
_PAUSE_MS = 1000


class Finger:
    """Taps a top-level page, and reports what each tap caused. Its phone must not be `paced`."""

    def __init__(self, page: Page, devtools: CDPSession) -> None:
        self._page, self._devtools = page, devtools
        self._lifted_at = 0.0

    @classmethod
    async def on(cls, page: Page) -> Self:
        """Return a finger for the pages that are loaded from now on."""
        await page.add_init_script(path=Path(__file__).with_name("touches.js"))
        return cls(page, await page.context.new_cdp_session(page))

    async def taps(self, target: Point | Locator, gap_ms: int | None = None) -> list[str]:
        """Tap, and return the immediate effects: ``render``, a request, or an event sent to Telegram.

        Args:
            gap_ms: the time from the end of the previous tap to the start of this one. By default, a long pause.
        """
        if isinstance(target, Locator):
            await target.scroll_into_view_if_needed()
            box = await target.bounding_box()
            target = {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2}
        pressed_at = self._lifted_at + (gap_ms or _PAUSE_MS) / 1000
        if gap_ms is None:
            pressed_at = max(pressed_at, time.time())  # a page cannot see a time before it was loaded
        self._lifted_at = pressed_at + _PRESS_S
        count = await self._page.evaluate("probe.taps.length")
        # Sent together, because a pause between them would be a long press.
        await asyncio.gather(
            self._touch("touchStart", pressed_at, target), self._touch("touchEnd", self._lifted_at)
        )
        await self._page.wait_for_function("(count) => probe.taps.length > count", arg=count)
        *earlier, tap = await self._page.evaluate("probe.taps.slice(-2)")
        if gap_ms is not None:
            assert tap["at"] - earlier[0]["at"] == pytest.approx(gap_ms + _PRESS_S * 1000, abs=20)
        return tap["effects"]

    async def holds_requests(self) -> None:
        """Keep the page's requests from leaving until `rests` is called, as on a slow network."""
        await self._page.evaluate("probe.hold()")

    async def rests(self) -> None:
        """Wait until the page has the responses to all its requests."""
        await self._page.wait_for_function("() => (probe.release(), probe.isIdle())")

    async def _touch(self, kind: str, at: float, *points: Point) -> None:
        event = {"type": kind, "timestamp": at, "touchPoints": list(points)}
        await self._devtools.send("Input.dispatchTouchEvent", event)
