"""The page's bridge on its own, without a game behind it, compared with Telegram's script."""

from __future__ import annotations

import json
from collections.abc import AsyncIterator
from typing import Any
from urllib.parse import urlsplit

import pytest
from playwright.async_api import Browser, Frame, Page, Route

from codemojex.miniapp.site import STATIC_DIR
from tests.miniapp.page import scripts
from tests.miniapp.page.native import ANDROID, IOS, WINDOWS_PHONE, Bridge, fragment

ORIGIN = "http://localhost"  # every request is answered by `serve`, so nothing connects to it
# The frame reports to its own window, because messages to the parent arrive later.
IFRAME = Bridge(
    "window.parent = { postMessage: (json) => fromApp.push(JSON.parse(json)) };",
    """((eventType, eventData) => dispatchEvent(Object.defineProperty(
        new MessageEvent("message", { data: JSON.stringify({ eventType, eventData }) }), "source", { value: parent }
    )))""",
)

START_OURS = """async () => {
  await import("/platform/transport.js");
  (await import("/platform/appearance.js")).followAppearance();
  window.app = await import("/platform/telegram.js");
}"""
START_THEIRS = """() => {
  window.app = Telegram.WebApp;
  app.ready();
  app.expand();
  app.disableVerticalSwipes();
}"""
SHARE = "app.share({ text: 'a b', link: 'https://t.me/x', prepared_id: 'p1' })"
SHARE_LINK = "app.openTelegramLink('https://t.me/share/url?url=https%3A%2F%2Ft.me%2Fx&text=a%20b')"
# The same action through our bridge and through Telegram's script. `client` sends an event from the client.
ACTIONS = [
    ("app.showBack(true)", "app.BackButton.show()"),
    ("app.showBack(true)", "app.BackButton.show()"),
    (
        "app.onBack(() => app.showBack(false)); client('back_button_pressed', null)",
        "app.BackButton.onClick(() => app.BackButton.hide()); client('back_button_pressed', null)",
    ),
    ("app.haptic('selection')", "app.HapticFeedback.selectionChanged()"),
    *(
        (f"app.haptic('{kind}')", f"app.HapticFeedback.impactOccurred('{kind}')")
        for kind in ("light", "medium")
    ),
    *(
        (f"app.haptic('{kind}')", f"app.HapticFeedback.notificationOccurred('{kind}')")
        for kind in ("success", "warning", "error")
    ),
    ("app.requestWriteAccess()", "if (app.isVersionAtLeast('6.9')) app.requestWriteAccess()"),
    (SHARE, f"app.isVersionAtLeast('8.0') ? app.shareMessage('p1') : {SHARE_LINK}"),
    ("app.switchToChat('https://t.me/x_bot')", "app.openTelegramLink('https://t.me/x_bot'); app.close()"),
]


async def serve(route: Route) -> None:
    path = urlsplit(route.request.url).path
    if path.endswith(".js"):
        await route.fulfill(path=STATIC_DIR / path.lstrip("/"), content_type="text/javascript")
    else:
        await route.fulfill(body="<!doctype html>", content_type="text/html")


@pytest.fixture
async def page(browser: Browser) -> AsyncIterator[Page]:
    async with await browser.new_context() as context:
        await context.route("**/*", serve)
        yield await context.new_page()


async def launch(page: Page, bridge: Bridge, version: str, *, ours: bool = True) -> list[Any]:
    """Start one of the two implementations in a new document, and return the events that it sends."""
    await page.goto(f"{ORIGIN}/{id(bridge)}-{version}-{ours}{fragment('auth_date=1', version)}")
    await page.evaluate(
        f"""() => {{
          window.fromApp = [];
          window.client = (...values) => {bridge.receiver}(...values);
          {bridge.script}
          console.log = console.warn = () => {{}};
          {"" if ours else scripts.source(scripts.TELEGRAM)}
        }}"""
    )
    await page.evaluate(START_OURS if ours else START_THEIRS)
    return await page.evaluate("fromApp.splice(0)")


async def events_of(page: Page | Frame, *actions: str) -> list[list[Any]]:
    """Run the actions, and return the events that each one sends."""
    steps = "".join(f"{each}; sent.push(fromApp.splice(0));" for each in actions)
    return await page.evaluate(f"() => {{ const sent = []; {steps} return sent; }}")


async def test_the_bridge_sends_what_telegrams_script_sends(page):
    clients = [(ANDROID, version) for version in ("6.1", "6.9", "7.7", "7.10", "8.0")]
    for bridge, version in [
        *clients,
        (IOS, "10.2"),
        (WINDOWS_PHONE, "8.0"),
        (IFRAME, "6.0"),
        (IFRAME, "8.0"),
    ]:
        their_start = set(map(json.dumps, await launch(page, bridge, version, ours=False)))
        theirs = await events_of(page, *(each for _, each in ACTIONS))
        our_start = set(map(json.dumps, await launch(page, bridge, version)))
        ours = await events_of(page, *(each for each, _ in ACTIONS))

        assert ours == theirs, (bridge.receiver, version)
        assert any(ours)
        # At its start, Telegram's script also sends events that an older client does not know.
        assert our_start == their_start if version in ("8.0", "10.2") else our_start < their_start


async def test_sharing_falls_back_to_the_link_unless_the_player_declined(page):
    await launch(page, ANDROID, "8.0")

    async def share(answer: str) -> list[str]:
        (events,) = await events_of(page, f"{SHARE}; {answer}")
        return [each["eventType"].removeprefix("web_app_") for each in events]

    for error in ("UNSUPPORTED", "MESSAGE_EXPIRED", "MESSAGE_SEND_FAILED", "UNKNOWN_ERROR"):
        failure = f"client('prepared_message_failed', {json.dumps({'error': error})})"
        assert await share(f"{failure}; {failure}") == ["send_prepared_message", "open_tg_link"]
    # Telegram for macOS reports a closed dialog as a failure without data.
    for declined in ("{ error: 'USER_DECLINED' }", "null", "undefined", "{}", "{ error: '' }"):
        assert await share(f"client('prepared_message_failed', {declined})") == ["send_prepared_message"]
    assert await share("client('prepared_message_sent')") == ["send_prepared_message"]

    # The client never answers, so the player taps Share again.
    assert await share("") == ["send_prepared_message"]
    assert await share("") == ["open_tg_link"]


async def test_a_native_client_of_version_6_0_follows_a_link_by_navigation(page):
    await launch(page, ANDROID, "6.0")
    async with page.expect_navigation(url=f"{ORIGIN}/x_bot"):
        assert await events_of(page, f"app.switchToChat('{ORIGIN}/x_bot')") == [[]]


async def test_only_the_parent_window_can_send_events(page):
    await page.goto(ORIGIN)
    await page.set_content(
        f'<iframe src="/app{fragment("auth_date=1", "8.0")}"></iframe><iframe src="/other">'
    )
    _, app, other = page.frames
    await app.evaluate(START_OURS)
    await app.evaluate(
        """async () => {
          window.accepted = [];
          window.delivered = 0;
          (await import("/platform/bridge.js")).on("test", ({ from }) => accepted.push(from));
          addEventListener("message", () => delivered++);
          addEventListener("error", ({ message }) => accepted.push(message));
        }"""
    )
    post = "(data) => top.frames[0].postMessage(data, '*')"
    for name, sender in {"other": other, "app": app, "parent": page}.items():
        await sender.evaluate(post, json.dumps({"eventType": "test", "eventData": {"from": name}}))
    for malformed in ("not JSON", "null", {"eventType": "test"}, '{"eventType": "theme_changed"}'):
        await page.evaluate(post, malformed)
    await app.wait_for_function("delivered === 7")
    assert await app.evaluate("accepted") == ["parent"]

    # Telegram Web's "Reload page" command.
    async with app.expect_navigation():
        await page.evaluate(post, '{"eventType": "reload_iframe"}')
    assert "tgWebAppData" in app.url
