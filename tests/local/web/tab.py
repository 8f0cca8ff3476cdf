"""Page objects for driving the web client in a browser."""

from __future__ import annotations

from pathlib import Path
from typing import Literal

from playwright.async_api import Browser, BrowserContext, Frame, Locator, Page, Request, expect

DESKTOP = (1180, 820)
PHONE = (390, 844)
# Console messages that the browser logs when a test cuts the connection or provokes a refusal.
_EXPECTED_MESSAGES = ("WebSocket", "ERR_CONNECTION", "status of 409")
TIMEOUT_MS = 60_000
expect.set_options(timeout=TIMEOUT_MS)

Scheme = Literal["light", "dark"]
CONTRAST = """
(element) => {
  const canvas = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true });
  const layers = (name) => {
    const found = [];
    for (let each = element; each; each = each.parentElement) found.unshift(getComputedStyle(each)[name]);
    return found;
  };
  canvas.fillStyle = "#fff";
  canvas.fillRect(0, 0, 1, 1);
  const read = () => [...canvas.getImageData(0, 0, 1, 1).data].slice(0, 3);
  const gradient = getComputedStyle(element).backgroundImage.match(/(?:oklab|rgb|color)[^)]*\\)/);
  for (const colour of [...layers("backgroundColor"), ...(gradient ? [gradient[0]] : [])]) {
    canvas.fillStyle = colour;
    canvas.fillRect(0, 0, 1, 1);
  }
  const behind = read();
  canvas.fillStyle = getComputedStyle(element).color;
  canvas.fillRect(0, 0, 1, 1);
  const linear = (each) => each <= 0.04045 ? each / 12.92 : ((each + 0.055) / 1.055) ** 2.4;
  const light = (rgb) => rgb.map((each) => linear(each / 255))
    .reduce((sum, each, index) => sum + each * [0.2126, 0.7152, 0.0722][index], 0);
  const [one, other] = [light(behind), light(read())];
  return (Math.max(one, other) + 0.05) / (Math.min(one, other) + 0.05);
}
"""


class Windows:
    """Opens browser windows, and records the errors that occur in any of them.

    Args:
        scale: the device scale factor for screenshots.
        app_url: the Mini App, which may also be requested.
    """

    def __init__(self, browser: Browser, url: str, scale: float = 1, app_url: str | None = None) -> None:
        self._browser, self.url, self._scale = browser, url, scale
        self._allowed = (url,) if app_url is None else (url, app_url)
        self._contexts: list[BrowserContext] = []
        self.errors: list[str] = []
        self.requested_urls: list[str] = []
        """The URL of every request from any window."""

    async def window(
        self, person: str = "Ada", *, size: tuple[int, int] = DESKTOP, scheme: Scheme = "light"
    ) -> Tab:
        """Open a window in a new browser context, with ``person`` selected."""
        width, height = size
        context = await self._browser.new_context(
            viewport={"width": width, "height": height},
            color_scheme=scheme,
            device_scale_factor=self._scale,
        )
        self._contexts.append(context)
        page = await context.new_page()
        page.set_default_timeout(TIMEOUT_MS)
        page.on("console", lambda message: self._record(message.type in ("error", "warning"), message.text))
        page.on("pageerror", lambda error: self._record(True, str(error)))
        page.on("dialog", lambda dialog: self._record(True, f"a dialog: {dialog.message}"))
        page.on("request", self._on_request)
        await page.goto(self.url)
        tab = Tab(page)
        await tab.becomes(person)
        return tab

    async def close(self) -> None:
        for context in self._contexts:
            await context.close()

    def _record(self, is_error: bool, description: str) -> None:
        if is_error and not any(words in description for words in _EXPECTED_MESSAGES):
            self.errors.append(description)

    def _on_request(self, request: Request) -> None:
        self.requested_urls.append(request.url)
        if not request.url.startswith(self._allowed):
            self.errors.append(f"a request to {request.url}")


class Tab:
    """One window."""

    def __init__(self, page: Page) -> None:
        self.page = page
        self.text = page.get_by_role("combobox", name="Message")
        self.log = page.get_by_role("log")
        self.sheet = page.get_by_role("dialog", name="Mini App of")

    # -- navigation ------------------------------------------------------------------------------

    async def becomes(self, person: str) -> None:
        """Switch to another person."""
        await self.page.get_by_role("radio", name=person).click()

    async def opens(self, chat: str) -> None:
        """Open a chat from the list."""
        await self.entry(chat).click()

    async def opens_app(self, button: Locator | None = None) -> Frame:
        """Open the Mini App, by default with the menu button, and return its frame."""
        async with self.page.expect_event("frameattached") as attached:
            await (button or self.page.locator("#open-app")).click()
        frame = await attached.value
        await frame.wait_for_url(lambda url: "tgWebAppData" in url)
        return frame

    def entry(self, chat: str) -> Locator:
        """Locate a chat in the list."""
        return self.page.locator(".chat", has=self.page.locator(".chat-name", has_text=chat))

    # -- actions ---------------------------------------------------------------------------------

    async def starts(self) -> None:
        """Press Start in an empty private chat."""
        await self.page.get_by_role("button", name="Start", exact=True).click()

    async def says(self, text: str) -> None:
        """Type and press Enter."""
        await self.text.fill(text)
        await self.text.press("Enter")

    async def presses(self, *labels: str) -> None:
        """Press buttons of the newest keyboard, one after the other."""
        for label in labels:
            await self.keyboard().get_by_role("button", name=label).click()

    async def menu(self, message: Locator, item: str) -> None:
        """Choose from the menu of a message."""
        await message.hover()
        await message.get_by_role("button", name="Message actions").click()
        await self.page.get_by_role("menu").get_by_role("menuitem", name=item).click()

    # -- inspection ------------------------------------------------------------------------------

    def keyboard(self) -> Locator:
        """Locate the newest inline keyboard."""
        return self.log.get_by_role("group", name="Buttons").last

    def message(self, words: str) -> Locator:
        """Locate the newest message that contains this text."""
        return self.log.locator("[data-id]").filter(has_text=words).last

    async def sees(self, words: str) -> Locator:
        """Wait for a message that contains this text, and return its locator."""
        message = self.message(words)
        await expect(message).to_be_visible()
        return message

    async def sees_toast(self, words: str) -> None:
        """Wait for a toast that contains this text."""
        await expect(self.page.locator("#toast")).to_contain_text(words)

    async def shot(self, path: Path) -> Path:
        """Save a screenshot of the window, with animations fast-forwarded to their end."""
        await self.page.screenshot(path=path, animations="disabled")
        return path
