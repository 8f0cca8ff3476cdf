"""The page and its Telegram client: theme, safe areas, back button, haptics, sharing, and what loading costs."""

from __future__ import annotations

import re

import pytest
from playwright.async_api import expect

from codemojex.local.telegram import Launch
from codemojex.testing.game import Game
from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.phone import Phone
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET)

# Counts the animations and transitions that start, including those of the Web Animations API.
COUNT_MOTION = """() => {
  window.motions = 0;
  const look = () => {
    motions += document.getAnimations().filter((each) => each.effect.getComputedTiming().activeDuration > 1).length;
  };
  new MutationObserver(look).observe(document.body, { subtree: true, childList: true, attributes: true });
}"""


async def hang_other_hosts(phone: Phone) -> None:
    """Never answer a request to another machine, as on a network that blocks it."""
    await phone.page.context.route(re.compile(r"^(?!http://127\.0\.0\.1:)"), lambda route: None)


async def launch_of(game: Game, name: str) -> Launch:
    """Return the launch of a player who has followed a link, and has never started the bot."""
    link = "https://t.me/codemojex_bot?startapp"
    return game.telegram.mini_apps.from_link((await game.person(name)).person, link)


async def test_a_game_is_won_in_an_iframe_while_every_other_host_hangs(game, phones):
    group = await game.group("Fruit", "Ada")
    phone = await phones.of("Ada")
    await hang_other_hosts(phone)
    app = await phone.launches()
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
    await app.check("client")
    await back.tap()
    await expect(app.sheet).to_be_hidden()
    await expect(back).to_be_hidden()

    await app.submit.tap(force=True)  # the guess is incomplete
    await phone.received("trigger_haptic_feedback", notification_type="warning")
    await app.cracks(SECRET)
    await phone.received("trigger_haptic_feedback", type="selection_change")
    await phone.received("trigger_haptic_feedback", notification_type="success")

    await app.taps(message_text("app-challenge"))
    await phone.answers_prompt("Allow")
    await phone.received("send_prepared_message")
    await phone.shares_to("Fruit")
    await phone.closes_app()
    await phone.switches_to("Fruit")
    await phone.sees("🟢🟢🟢🟢")
    assert SECRET not in "".join(group.texts)


async def test_a_game_is_won_in_a_native_client_while_every_other_host_hangs(game, phones):
    phone = await phones.native()
    await hang_other_hosts(phone)
    app = await phone.loads(await launch_of(game, "Ada"))
    assert (await phone.requests())[0] == "ready"
    await app.guesses(FAR)

    # The launch parameters survive a reload, and the client's back button does not.
    await app.taps(message_text("app-menu"))
    await phone.received("setup_back_button", is_visible=True)
    await phone.page.reload()
    await expect(app.results).to_contain_text([FAR])
    await phone.received("setup_back_button", is_visible=False)

    # The page uses plausible sizes, and ignores the others.
    page = app.frame.locator("#app")
    for reported, used in [(600, 600), (62, 730), (500, 500), (-1, 730), (9000, 730), ("tall", 730)]:
        await phone.sends("viewport_changed", height=reported, is_expanded=True, is_state_stable=True)
        await expect(page).to_have_css("height", f"{used}px")
    for reported, used in [(59, 59), (700, 0), (20, 20), (-5, 0), ("wide", 0), (None, 0)]:
        await phone.sends("safe_area_changed", top=reported)
        await expect(page).to_have_css("padding-top", f"{used}px")
    await phone.sends("theme_changed", theme_params={"bg_color": "#zzzzzz", "text_color": 7})
    await expect(app.frame.locator("body")).to_have_css("background-color", "rgb(255, 255, 255)")

    await app.cracks(SECRET)
    await expect(app.title).to_have_text(message_text("app-ended-won", n=2))


async def test_the_oldest_telegram_client_gets_only_requests_that_it_knows(game, api, phones):
    await game.group("Fruit", "Ada")
    phone = await phones.of("Ada", query="?version=6.0")
    app = await phone.launches()
    await app.cracks(SECRET)
    await app.taps(message_text("app-challenge"))
    await phone.shares_to("Fruit")
    await expect(phone.sheet).to_be_hidden()  # before 7.0, a link closes the app

    app = await phone.launches()
    await app.taps(message_text("app-menu"), message_text("app-settings"))
    reminder = app.sheet.get_by_role("switch", name=message_text("app-remind"))
    await reminder.tap()
    await expect(app.sheet).to_contain_text(message_text("app-start-chat-first"))
    await app.check("client-start-chat")
    assert not (await api.ok(await game.person("Ada"), "GET", "api/settings"))["reminder"]["enabled"]
    known = {"iframe_ready", "ready", "expand", "request_theme", "request_viewport", "open_tg_link"}
    assert set(await phone.requests()) == known
    await app.taps(message_text("app-open-chat"))
    await phone.received("open_tg_link", path_full="/codemojex_bot")


async def test_a_browser_without_dialogs_offers_to_play_in_chat(game, phones):
    phone = await phones.native()
    await phone.page.add_init_script("delete HTMLDialogElement.prototype.showModal")
    await phone.loads(await launch_of(game, "Ada"), screen=None)
    await expect(phone.page.locator("#boot")).to_contain_text(message_text("app-old-browser-text"))
    await phone.page.get_by_role("link", name=message_text("app-play-in-chat")).tap()
    await phone.received("open_tg_link", path_full="/codemojex_bot?start=play")
    assert await phone.requests() == ["ready", "expand", "open_tg_link", "close"]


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


async def test_the_first_load_takes_less_than_150_kb_on_the_wire(game, phones, network):
    await game.person("Ира", language="ru")  # the larger catalog
    await (await phones.of("Ира")).launches()

    print(f"The first load took {network.counts.reply_bytes:,} bytes, including headers and API responses.")
    assert 10_000 < network.counts.reply_bytes < 150_000
