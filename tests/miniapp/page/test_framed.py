"""The page in a frame of another site, as in Telegram Web and Desktop on Linux. The client never focuses the frame."""

from __future__ import annotations

import pytest
from playwright.async_api import expect

from tests.local.web.tab import DESKTOP
from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.dailies import TUESDAY_NOON, wrong_guesses
from tests.miniapp.page.devices import Device
from tests.miniapp.page.phone import Phone
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET, at=TUESDAY_NOON)

UNSENT_TEXT = "see you at 5"
# What a browser does if it blocks third-party cookies.
BLOCK_STORAGE = """if (window !== top) Object.defineProperty(window, "localStorage", {
  get() { throw new DOMException("Access is denied for this document.", "SecurityError"); },
});"""
# A browser reports that a dialog has closed some time after it has hidden it.
WITHHOLD_CLOSE_EVENTS = 'addEventListener("close", (event) => event.stopPropagation(), true)'


@pytest.fixture
def device() -> Device:
    """A window in which the app is beside the chat."""
    return Device(*DESKTOP, "light")


@pytest.fixture
async def window(phones) -> Phone:
    """Ada's client, with a mouse. It is on localhost, so the app on 127.0.0.1 belongs to another site."""
    return await phones.of("Ada", host="localhost", has_touch=False, is_mobile=False)


def letters(game, symbols: str) -> str:
    """Return the keys that type these symbols in the newest game."""
    return "".join(chr(ord("a") + game.games[-1].keyboard.index(each)) for each in symbols)


async def writes_in_chat(window: Phone) -> None:
    await window.text.click()
    await window.page.keyboard.type(UNSENT_TEXT)


async def test_a_daily_is_played_by_keyboard_after_one_click_on_an_emoji(game, window):
    ada, keyboard = await game.person("Ada"), window.page.keyboard
    await ada.says("/daily")
    secret = ada.chat.secret
    first, second = wrong_guesses(secret, 2)
    app = await window.launches()
    await writes_in_chat(window)

    await app.key(first[0]).click()
    await keyboard.type(letters(game, first[2]))
    await keyboard.press("Backspace")
    await keyboard.type(letters(game, first[1:]))
    await expect(window.text).to_have_value(UNSENT_TEXT)
    await keyboard.press("Enter")
    await expect(app.results).to_contain_text([first])
    await keyboard.type(letters(game, second) + "\n")
    await expect(app.results).to_contain_text([first, second])
    await keyboard.type(letters(game, secret))
    await app.check("framed-board")
    await keyboard.press("Enter")

    await app.shows("ending")
    await app.check("framed-ending")
    await game.rest()
    assert [each.symbols for each in await ada.chat.guessed()] == [first, second, secret]
    await expect(window.text).to_have_value(UNSENT_TEXT)


async def test_typing_works_from_the_launch_and_after_the_clients_own_controls(game, window):
    keyboard = window.page.keyboard
    app = await window.launches()
    await keyboard.press("a")
    await app.has_draft("🍎...")

    await app.button(message_text("app-menu")).click()
    await window.sheet.get_by_role("button", name="Back").click()
    await expect(app.sheet).to_be_hidden()
    await keyboard.press("b")
    await app.has_draft("🍎🍌..")

    await app.button(message_text("app-menu")).click()
    await app.button(message_text("app-settings")).click()
    await app.sheet.get_by_role("switch", name=message_text("app-remind")).click()
    await window.page.locator("dialog").get_by_role("button", name="Cancel").click()
    await app.frame.get_by_text(message_text("app-reminder-needs-access")).first.wait_for()
    await keyboard.press("Escape")
    await expect(app.sheet).to_be_hidden()
    await keyboard.press("c")
    await app.has_draft("🍎🍌🍇.")


async def test_a_key_that_follows_escape_at_once_is_typed(window):
    app = await window.launches()
    await app.button(message_text("app-menu")).click()
    await expect(app.sheet).to_be_visible()
    await app.frame.evaluate(WITHHOLD_CLOSE_EVENTS)

    await window.page.keyboard.press("Escape")
    await window.page.keyboard.press("a")

    await app.has_draft("🍎...")
    await expect(app.sheet).to_be_hidden()


async def test_enter_submits_a_clicked_guess_whichever_button_had_the_focus(window):
    app = await window.launches()
    await app.button(message_text("app-hint")).focus()

    for symbol in FAR:
        await app.key(symbol).click()
    await window.page.keyboard.press("Enter")

    await expect(app.results).to_contain_text([FAR])


async def test_a_new_screen_leaves_the_keyboard_to_a_player_who_is_writing_in_the_chat(game, window):
    ada = await game.person("Ada")
    await ada.says("/new")
    app = await window.launches()
    await writes_in_chat(window)

    await ada.guesses(SECRET)
    await app.shows("ending")
    await window.page.keyboard.type("!")

    await expect(window.text).to_have_value(f"{UNSENT_TEXT}!")


async def test_a_game_is_won_where_the_browser_denies_the_frame_its_storage(window):
    await window.page.add_init_script(BLOCK_STORAGE)
    app = await window.launches()
    assert await app.frame.evaluate("() => { try { localStorage } catch (error) { return error.name } }")

    for symbol in SECRET:
        await app.key(symbol).click()
    await app.submit.click()

    await app.shows("ending")
