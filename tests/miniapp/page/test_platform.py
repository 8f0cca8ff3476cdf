"""The page and its Telegram client: theme, safe areas, back button, haptics, sharing, and what loading costs."""

from __future__ import annotations

import pytest
from playwright.async_api import expect

from tests.miniapp.page import scripts
from tests.miniapp.page.app import FAR, SECRET
from tests.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET)

# Counts the animations and transitions that start, including those of the Web Animations API.
COUNT_MOTION = """() => {
  window.motions = 0;
  const look = () => {
    motions += document.getAnimations().filter((each) => each.effect.getComputedTiming().activeDuration > 1).length;
  };
  new MutationObserver(look).observe(document.body, { subtree: true, childList: true, attributes: true });
}"""


@pytest.mark.parametrize("script", ["stand-in", "real"])
async def test_page_exchanges_platform_events_with_the_telegram_client(game, phones, script):
    group = await game.group("Fruit", "Ada")
    phone = await phones.of("Ada")
    if script == "real":
        await phone.replaces_script("**/js/telegram-web-app.js", scripts.source(scripts.TELEGRAM))
    app = await phone.launches()
    assert await app.frame.evaluate("'WebView' in Telegram") == (script == "real")
    await phone.received("ready")
    await phone.received("setup_swipe_behavior", allow_vertical_swipe=False)

    # Only the client's event can make the page dark: the device itself stays light.
    await phone.sends("theme_changed", theme_params={"bg_color": "#102030", "text_color": "#f0f0f0"})
    await expect(app.frame.locator("html")).to_have_attribute("data-scheme", "dark")
    await expect(app.frame.locator("body")).to_have_css("background-color", "rgb(16, 32, 48)")

    await phone.sends("safe_area_changed", top=40, right=0, bottom=34, left=0)
    await phone.sends("content_safe_area_changed", top=46, right=0, bottom=0, left=0)
    await app.frame.wait_for_function(
        """() => document.querySelector("#switcher").getBoundingClientRect().top >= 40 + 46
            && document.querySelector("#submit").getBoundingClientRect().bottom <= innerHeight - 34"""
    )

    back = phone.sheet.get_by_role("button", name="Back")
    await app.taps(message_text("app-stats"))
    await app.check(f"client-{script}")
    await back.tap()
    await expect(app.sheet).to_be_hidden()
    await expect(back).to_be_hidden()

    await app.submit.tap(force=True)  # the guess is incomplete
    await phone.received("trigger_haptic_feedback", notification_type="warning")
    await app.cracks(SECRET)
    await phone.received("trigger_haptic_feedback", type="selection_change")
    await phone.received("trigger_haptic_feedback", notification_type="success")

    await app.taps(message_text("app-challenge"))
    await phone.received("send_prepared_message")
    await phone.shares_to("Fruit")
    await phone.closes_app()
    await phone.switches_to("Fruit")
    await phone.sees("🟩🟩🟩🟩")
    assert SECRET not in "".join(group.texts)


async def test_animations_are_off_when_the_player_prefers_reduced_motion(phones):
    phone = await phones.of("Ada", reduced_motion="no-preference")
    app = await phone.launches()
    await app.frame.evaluate(COUNT_MOTION)
    await app.guesses(FAR)
    assert await app.frame.evaluate("motions") > 0

    await phone.page.emulate_media(reduced_motion="reduce")
    await app.check("motion")
    await app.frame.evaluate("motions = 0")
    await app.submit.tap(force=True)
    await app.taps(message_text("app-menu"), message_text("app-close"))
    await app.cracks(SECRET)
    assert await app.frame.evaluate("motions") == 0


async def test_the_first_load_takes_less_than_100_kb_on_the_wire(game, phones, network):
    await game.person("Ира", language="ru")  # the larger catalog
    await (await phones.of("Ира")).launches()

    print(f"The first load took {network.counts.reply_bytes:,} bytes, including headers and API responses.")
    assert 10_000 < network.counts.reply_bytes < 100_000
