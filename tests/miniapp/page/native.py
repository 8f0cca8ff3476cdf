"""Telegram's native clients, which show the app in a web view and put a bridge into its window.

The local web client cannot do that, because a page has no access to the window of a frame from another origin.
"""

from __future__ import annotations

import json
from dataclasses import dataclass
from urllib.parse import quote, urlencode

from codemojex.local.telegram import Launch
from tests.miniapp.page.app import App
from tests.miniapp.page.phone import Phone

THEME = {"bg_color": "#ffffff", "bottom_bar_bg_color": "#ffffff", "text_color": "#000000"}

_PROXY = """window.TelegramWebviewProxy = {
  postEvent: (eventType, json) => fromApp.push({ eventType, eventData: JSON.parse(json) }),
};"""
_NOTIFY = "window.external = { notify: (json) => fromApp.push(JSON.parse(json)) };"


@dataclass(frozen=True)
class Bridge:
    """How a client exchanges events with the page.

    Attributes:
        script: runs before the page, and appends the page's events to ``fromApp``.
        receiver: the page's function that the client calls with its own events.
    """

    script: str
    receiver: str


ANDROID = Bridge(_PROXY, "Telegram.WebView.receiveEvent")
IOS = Bridge(_PROXY, "TelegramGameProxy.receiveEvent")
WINDOWS_PHONE = Bridge(_NOTIFY, "TelegramGameProxy_receiveEvent")


def fragment(init_data: str, version: str) -> str:
    """Return the launch parameters that a client appends to the app's URL."""
    values = {"tgWebAppData": init_data, "tgWebAppVersion": version, "tgWebAppThemeParams": json.dumps(THEME)}
    return f"#{urlencode(values, quote_via=quote)}"


class NativePhone(Phone):
    """Telegram for Android. It answers nothing by itself: the test sends its events."""

    async def loads(self, launch: Launch, screen: str | None = "board") -> App:
        """Open the app, and wait for the end of loading and for ``screen``, if one is given."""
        await self.page.add_init_script(ANDROID.script)
        await self.page.goto(launch.url + fragment(launch.init_data, "8.0"))
        app = App(self.page.main_frame, self._screenshots)
        if screen:
            await app.shows(screen)
        return app

    async def sends(self, event: str, **data: object) -> None:
        await self.page.evaluate(f"(values) => {ANDROID.receiver}(...values)", [event, data])
