"""Layout and accessibility on phone and desktop, light and dark: no overflow, and enough contrast."""

from __future__ import annotations

import pytest
from playwright.async_api import expect

from tests.local.web.tab import CONTRAST, DESKTOP, PHONE

NEAR = "🍌🍎🍇🍓🍒🍍"
NARROW = (360, 640)

# The minimum WCAG contrast ratio for each kind of text. Large or bold text needs only 3.
MIN_CONTRAST = {
    ".chat-name": 4.5,
    ".chat-last": 4.5,
    ".chip-name": 4.5,
    "#chat-about": 4.5,
    ".row.theirs .text": 4.5,
    ".row.theirs .meta": 4.5,
    ".row.mine .text": 4.5,
    ".row.mine .meta": 4.5,
    ".command": 4.5,
    ".day span": 4.5,
    ".avatar:not(.bot):not(.add)": 3,
}
TOO_WIDE = """
() => [...document.querySelectorAll(".app *")]
  .filter((each) => each.checkVisibility() && !each.closest(".people, .sr, .who, .skip"))
  .filter((each) => each.getBoundingClientRect().right > innerWidth + 1)
  .map((each) => each.className)
"""


async def _play(tab):
    await tab.opens("codemojex")
    await tab.starts()
    await tab.sees("Hi, Ada!")
    await tab.says("/new classic")
    await expect(tab.keyboard()).to_be_visible()
    await tab.says(NEAR)
    await tab.sees("560/600")


@pytest.mark.parametrize("size", [DESKTOP, PHONE, NARROW], ids=["desktop", "phone", "narrow"])
@pytest.mark.parametrize("scheme", ["light", "dark"])
async def test_a_game_renders_without_overflow_and_with_enough_contrast(windows, tmp_path, size, scheme):
    ada = await windows.window("Ada", size=size, scheme=scheme)
    await ada.shot(tmp_path / "list.png")
    phone = size is not DESKTOP

    await _play(ada)
    private = await ada.shot(tmp_path / "private.png")
    if phone:
        await ada.page.get_by_role("button", name="Back to chats").click()
        await expect(ada.log).to_be_hidden()
    await ada.opens("Code breakers")
    await ada.says("/new classic 15")
    await expect(ada.keyboard()).to_be_visible()
    await ada.says(NEAR)
    await ada.sees("560")
    group = await ada.shot(tmp_path / "group.png")

    assert await ada.page.evaluate(TOO_WIDE) == []
    assert await ada.log.evaluate("log => log.scrollHeight - log.scrollTop - log.clientHeight") < 2
    for selector, minimum in MIN_CONTRAST.items():
        for element in (await ada.page.locator(f"{selector}:visible").all())[:6]:
            contrast = await element.evaluate(CONTRAST)
            assert contrast >= minimum, f"{selector} has a contrast of {contrast:.2f}"
    assert private.stat().st_size > 20_000
    assert group.stat().st_size > 20_000


async def _is_fully_visible(locator):
    """Return whether the element lies entirely within the row of people."""
    box = await locator.bounding_box()
    row = await locator.page.locator(".people").bounding_box()
    return row["x"] <= box["x"] and box["x"] + box["width"] <= row["x"] + row["width"] + 1


@pytest.mark.parametrize("size", [DESKTOP, PHONE], ids=["desktop", "phone"])
async def test_an_overflowing_people_row_shows_arrows_and_keeps_the_add_button_visible(windows, roster, size):
    for _ in range(6):
        roster.add_person()
    page = (ada := await windows.window("Ada", size=size)).page
    row, after, before = (
        page.locator(each) for each in ("#people", ".people-more.after", ".people-more.before")
    )

    await expect(after).to_be_visible()
    await expect(before).to_be_hidden()
    assert await _is_fully_visible(page.locator("#newcomer"))

    await after.click()

    await expect(before).to_be_visible()

    # Select the person at the far end of the row.
    await ada.becomes("Ivo")

    await expect(after).to_be_hidden()
    assert await _is_fully_visible(page.get_by_role("radio", name="Ivo"))
    assert await row.evaluate("row => row.scrollLeft + row.clientWidth >= row.scrollWidth - 1")


async def test_opening_the_palette_on_a_phone_hides_the_inline_emoji_keyboard(windows):
    ada = await windows.window("Ada", size=PHONE)
    await _play(ada)
    await expect(ada.keyboard()).to_be_visible()

    await ada.page.get_by_role("button", name="Game emojis").click()

    await expect(ada.page.get_by_role("button", name="banana")).to_have_count(1)
    await expect(ada.log.get_by_role("button", name="banana")).to_have_count(0)

    await ada.page.get_by_role("button", name="Game emojis").click()

    await expect(ada.keyboard()).to_be_visible()


async def test_touch_targets_are_at_least_36_pixels_on_a_phone(windows):
    ada = await windows.window("Ada", size=NARROW)

    await _play(ada)

    for button in await ada.page.locator("button.key:visible, .bar button:visible").all():
        box = await button.bounding_box()
        assert box is not None
        assert box["width"] >= 36
        assert box["height"] >= 36


async def test_the_theme_follows_the_system_until_the_user_chooses_one(windows):
    ada = await windows.window("Ada", scheme="dark")
    page = ada.page
    background = "() => getComputedStyle(document.body).backgroundColor"
    dark = await page.evaluate(background)

    await page.emulate_media(color_scheme="light")

    light = await page.evaluate(background)
    assert light != dark

    # Choose light, then dark.
    await page.get_by_role("button", name="Colours: auto").click()
    assert await page.evaluate(background) == light
    await page.get_by_role("button", name="Colours: light").click()

    # The choice survives a reload.
    assert await page.evaluate(background) == dark
    await page.reload()
    await expect(page.get_by_role("button", name="Colours: dark")).to_be_visible()
    assert await page.evaluate(background) == dark


async def test_reduced_motion_disables_transitions(windows):
    ada = await windows.window("Ada")
    await ada.page.emulate_media(reduced_motion="reduce")

    await ada.starts()
    await ada.says("/new classic")
    key = ada.keyboard().get_by_role("button", name="apple 🍎")
    await expect(key).to_be_visible()

    assert await key.evaluate("each => parseFloat(getComputedStyle(each).transitionDuration)") <= 0.001


async def test_every_control_has_an_accessible_name(windows):
    ada = await windows.window("Ada")
    await _play(ada)

    nameless = await ada.page.evaluate(
        "() => [...document.querySelectorAll('button, a, input, textarea, select')]"
        ".filter((each) => each.checkVisibility())"
        ".filter((each) => !(each.ariaLabel || each.textContent.trim() || each.labels?.length))"
        ".map((each) => each.outerHTML)"
    )

    assert nameless == []
    assert await ada.page.locator("h1, h2, main, nav, aside, [role=log]").count() >= 5
