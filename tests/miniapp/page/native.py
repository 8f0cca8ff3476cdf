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

# Android evaluates a call of the receiver in the page, without checking that it exists. It answers `web_app_expand`
# too, which the page sends before it has loaded anything.
_ANDROID_ANSWERS = f"""{{
  const viewport = () => ["viewport_changed", {{ height: innerHeight, is_state_stable: true, is_expanded: true }}];
  const insets = {{ left: 0, top: 0, right: 0, bottom: 0 }};
  const answers = {{
    web_app_expand: viewport,
    web_app_request_viewport: viewport,
    web_app_request_theme: () => ["theme_changed", {{ theme_params: {json.dumps(THEME)} }}],
    web_app_request_safe_area: () => ["safe_area_changed", insets],
    web_app_request_content_safe_area: () => ["content_safe_area_changed", insets],
  }};
  const record = TelegramWebviewProxy.postEvent;
  TelegramWebviewProxy.postEvent = (eventType, json) => {{
    record(eventType, json);
    if (eventType in answers) setTimeout(() => window.{ANDROID.receiver}(...answers[eventType]()));
  }};
}}"""


def fragment(init_data: str, version: str) -> str:
    """Return the launch parameters that a client appends to the app's URL."""
    values = {"tgWebAppData": init_data, "tgWebAppVersion": version, "tgWebAppThemeParams": json.dumps(THEME)}
    return f"#{urlencode(values, quote_via=quote)}"


class NativePhone(Phone):
    """Telegram for Android. It reports its theme, size and safe areas by itself; the test sends other events."""

    _has_bridge = False

    async def loads(self, launch: Launch, screen: str | None = "board", version: str = "8.0") -> App:
        """Open the app, and wait for the end of loading and for ``screen``, if one is given."""
        if not self._has_bridge:
            await self.page.add_init_script(ANDROID.script + _ANDROID_ANSWERS)
            self._has_bridge = True
        await self.page.goto(launch.url + fragment(launch.init_data, version))
        app = App(self.page.main_frame, self._screenshots)
        if screen:
            await app.shows(screen)
        return app

    async def sends(self, event: str, **data: object) -> None:
        await self.page.evaluate(f"(values) => {ANDROID.receiver}(...values)", [event, data])
