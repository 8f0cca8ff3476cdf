"""A phone with a touch screen, which records everything that a page should never do."""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator
from typing import Any, Self

from playwright.async_api import Browser, ConsoleMessage, Locator, Page, Request

from tests.local.web.tab import TIMEOUT_MS, Tab
from tests.miniapp.page.app import App
from tests.miniapp.page.devices import SCREENSHOTS, Device

_WATCH = """
window.fromApp = [];
addEventListener("message", ({ data }) => window === top && fromApp.push(JSON.parse(data)));
addEventListener("securitypolicyviolation", (event) => console.error(`CSP: ${event.violatedDirective}`));
"""
# Playwright taps faster than a person can read, so the page would take some taps for the second half of a double tap.
_PACE = """{
  let pausesMs = 0;
  const delay = (event) => Object.defineProperty(event, "timeStamp", { value: event.timeStamp + (pausesMs += 1000) });
  addEventListener("click", delay, true);
}"""


class Phone(Tab):
    """A browser of its own, for one player.

    Attributes:
        faults: console errors and warnings, CSP violations, exceptions and requests outside ``allowed``.
        expected: parts of console messages that the test provokes.
    """

    def __init__(self, page: Page, device: Device, allowed: tuple[str, ...]) -> None:
        super().__init__(page)
        self.faults: list[str] = []
        self.expected: list[str] = []
        self._allowed = allowed
        self._screenshots = SCREENSHOTS and str(SCREENSHOTS / str(device) / "{}.png")
        page.set_default_timeout(TIMEOUT_MS)
        page.on("console", self._on_console)
        page.on("request", self._on_request)
        page.on("pageerror", lambda error: self.faults.append(str(error)))
        page.on("dialog", lambda dialog: self.faults.append(f"a dialog: {dialog.message}"))

    @classmethod
    async def start(
        cls, browser: Browser, device: Device, allowed: tuple[str, ...], *, paced: bool = True, **options: Any
    ) -> Self:
        """Return a phone with a blank page.

        Args:
            paced: the page sees at least a second between any two taps, although the test does not wait.
            options: those of Playwright's ``new_context``.
        """
        context = await browser.new_context(
            viewport={"width": device.width, "height": device.height},
            color_scheme=device.scheme,
            device_scale_factor=2 if SCREENSHOTS else 1,
            # Animations make a test take twice as long, so the tests that cover them turn them on.
            **{"reduced_motion": "reduce", "has_touch": True, "is_mobile": True} | options,
        )
        await context.add_init_script(_WATCH + _PACE if paced else _WATCH)
        return cls(await context.new_page(), device, allowed)

    async def launches(self, button: Locator | None = None, screen: str = "board") -> App:
        """Open the Mini App from a button or link in the chat, by default the menu button."""
        app = App(await self.opens_app(button), self._screenshots)
        await app.shows(screen)
        return app

    async def closes_app(self) -> None:
        await self.sheet.get_by_role("button", name="Close the Mini App").tap()

    async def switches_to(self, chat: str) -> None:
        """Go back to the list of chats, and open another."""
        await self.page.locator("#back").tap()
        await self.opens(chat)

    async def follows_invitation(self, screen: str = "board") -> App:
        """Tap the newest link that opens the Mini App."""
        return await self.launches(self.log.locator("a[href*='?startapp=']").last, screen)

    async def shares_to(self, chat: str) -> None:
        """Answer Telegram's chat picker."""
        picker = self.page.locator("dialog")
        await picker.get_by_role("radio", name=chat).check()
        await picker.get_by_role("button", name="Send").tap()

    async def answers_prompt(self, answer: str) -> None:
        """Answer Telegram's question whether the bot may send messages."""
        await self.page.locator("dialog").get_by_role("button", name=answer).tap()

    async def drags(self, source: Locator, target: Locator) -> None:
        async with self.touching(source, target):
            pass

    @contextlib.asynccontextmanager
    async def touching(self, *path: Locator) -> AsyncIterator[None]:
        """Move a finger along these elements, and keep it down during the block. Playwright can only tap."""
        devtools = await self.page.context.new_cdp_session(self.page)

        async def touch(kind: str, *points: dict[str, float]) -> None:
            await devtools.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": list(points)})

        boxes = [await each.bounding_box() for each in path]
        first, *rest = (
            {"x": box["x"] + box["width"] / 2, "y": box["y"] + box["height"] / 2} for box in boxes
        )
        # Sent together, because a pause after the first would be a long press.
        await asyncio.gather(touch("touchStart", first), *(touch("touchMove", each) for each in rest))
        yield
        await touch("touchEnd")

    async def sends(self, event: str, **data: object) -> None:
        """Send an event to the app as its Telegram client."""
        message = json.dumps({"eventType": event, "eventData": data})
        await self.page.evaluate("(message) => frames[0].postMessage(message, '*')", message)

    async def received(self, event: str, **data: object) -> None:
        """Wait until the app has sent this event to Telegram."""
        await self.page.wait_for_function(
            """([type, data]) => fromApp.some(({ eventType, eventData }) =>
                eventType === type && Object.entries(data).every(([key, value]) => eventData[key] === value))""",
            arg=[f"web_app_{event}", data],
        )

    async def is_sent_to_chat(self, button: Locator, payload: str) -> None:
        """Tap a button, and wait until the app has asked for the bot's chat with this ``/start`` payload."""
        await self.page.evaluate("fromApp.length = 0")
        await button.tap()
        await self.received("open_tg_link", path_full=f"/codemojex_bot?start={payload}")

    async def requests(self) -> list[str]:
        """Return the names of the events that the app has sent to Telegram."""
        events = await self.page.evaluate("fromApp")
        return [each["eventType"].removeprefix("web_app_") for each in events]

    def _on_console(self, message: ConsoleMessage) -> None:
        if message.type in ("error", "warning") and not any(each in message.text for each in self.expected):
            self.faults.append(f"{message.text} ({message.location.get('url')})")

    def _on_request(self, request: Request) -> None:
        if not request.url.startswith(self._allowed):
            self.faults.append(f"a request to {request.url}")
