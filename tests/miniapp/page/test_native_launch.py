"""A launch in a web view that the client and other scripts also use, from its first moment."""

from __future__ import annotations

import asyncio

import pytest
from aiohttp import web
from playwright.async_api import expect

from tests.miniapp.page import native
from tests.miniapp.page.app import SECRET
from tests.miniapp.page.gateway import gateway, visitor
from tests.miniapp.page.native import ANDROID, IOS, WINDOWS_PHONE

__all__ = ["gateway", "visitor"]

pytestmark = pytest.mark.game(secret=SECRET)

RECORD_PROBLEMS = """
window.problems = [];
new MutationObserver((changes) => problems.push(...changes.map(({ target }) => target.dataset.problem)))
  .observe(document, { subtree: true, attributeFilter: ["data-problem"] });
"""
EVENTS = (
    "viewport_changed",
    "theme_changed",
    "safe_area_changed",
    "visibility_changed",
    "back_button_pressed",
    "prepared_message_failed",
    "an_event_of_a_later_version",
)
# A client can call as soon as the page has sent its first event.
CALL_EVERY_RECEIVER = f"""
window.calls = 0;
setInterval(() => {{
  if (!fromApp.length) return;
  for (const type of {list(EVENTS)}) for (const data of [undefined, null, {{}}]) {{
    {";".join(f"window.{each.receiver}(type, data)" for each in (ANDROID, IOS, WINDOWS_PHONE))};
  }}
  calls++;
}}, 100);
"""
FAIL_ELSEWHERE = """
setInterval(() => { throw new Error("another script"); }, 100);
setInterval(() => Promise.reject(new Error("another script")), 100);
setInterval(() => Promise.reject("another script"), 100);
"""


async def test_a_slow_launch_shows_only_the_splash_whatever_other_scripts_do(gateway, visitor):
    page = visitor.page
    for script in (RECORD_PROBLEMS, CALL_EVERY_RECEIVER, FAIL_ELSEWHERE):
        await page.add_init_script(script)
    stages = {pattern: asyncio.Event() for pattern in ("/main.js", "/api/session", "/api/games$")}
    for pattern, stage in stages.items():

        async def delay(_, stage=stage):
            await stage.wait()

        gateway.fail(pattern, delay)

    app = await visitor.opens(None)
    for stage in stages.values():
        await page.wait_for_function("(from) => calls > from + 2", arg=await page.evaluate("calls"))
        stage.set()
    await app.shows("board")

    # A busy machine may take long enough for the notice about a slow connection.
    assert set(await page.evaluate("problems")) <= {"", "slow"}
    await page.close()
    assert set(visitor.phone.faults) == {"another script"}
    visitor.phone.faults.clear()


@pytest.mark.parametrize(
    "source",
    [
        "throw new Error('a bug');",
        "export const = 1;",
        "import { absent } from './state.js';",
        "(async () => null.property)();",
        "JSON.parse('{');",
    ],
    ids=["exception", "syntax", "import", "rejection", "built-in"],
)
async def test_an_error_in_our_files_shows_the_failure_screen(gateway, visitor, source):
    async def broken(_):
        return web.Response(text=source, content_type="text/javascript")

    gateway.fail("/main.js", broken)
    app = await visitor.opens(None)

    await expect(app.frame.locator("#boot")).to_have_attribute("data-problem", "broken")
    visitor.phone.faults.clear()


async def test_a_theme_may_have_integer_colours_and_an_unusable_one_is_ignored(gateway, visitor, monkeypatch):
    def android_color(rgb: int) -> int:
        return (0xFF000000 | rgb) - 2**32

    monkeypatch.setattr(native, "THEME", {"bg_color": android_color(0x102030), "text_color": -1})
    loaded = asyncio.Event()

    async def delay(_):
        await loaded.wait()

    gateway.fail("/main.js", delay)
    app = await visitor.opens(None)
    await expect(app.frame.locator("#boot")).to_have_css("background-color", "rgb(16, 32, 48)")
    loaded.set()
    await app.shows("board")

    body = app.frame.locator("body")
    await visitor.phone.sends("theme_changed", theme_params={"bg_color": android_color(0x000A14)})
    await expect(body).to_have_css("background-color", "rgb(0, 10, 20)")
    for unusable in ({}, {"bg_color": "dark"}, {"bg_color": None, "text_color": "#000000"}, "night", None):
        await visitor.phone.sends("theme_changed", theme_params=unusable)
        await expect(body).to_have_css("background-color", "rgb(0, 10, 20)")
