"""Composing a guess: gestures, notes, the keyboard, screen readers and languages."""

from __future__ import annotations

import pytest
from playwright.async_api import Locator, expect

from tests.miniapp.page.app import FAR, NEAR, SECRET
from tests.miniapp.page.devices import LARGE_DARK, SMALL_DARK, SMALL_LIGHT, on
from tests.support.wording import level_name, message_text

pytestmark = pytest.mark.game(secret=SECRET)


@on(LARGE_DARK)
async def test_gestures_and_notes_work_offline_and_are_saved_later(phones, network):
    phone = await phones.of("Ada")
    app = await phone.launches()
    await app.guesses(FAR)
    phone.expected.append("net::ERR_")
    await network.stop()
    await expect(app.header).to_contain_text(message_text("app-reconnecting"))

    await app.rows.first.tap()
    await app.has_draft("🍎🍌🍒🍍")
    await phone.drags(app.slots.nth(0), app.slots.nth(1))
    await app.has_draft("🍌🍎🍒🍍")
    await app.slots.nth(2).tap()  # a quick drag must not swallow the next tap
    await app.slots.nth(3).tap()
    await app.has_draft("🍌🍎🍍🍒")
    await app.taps(message_text("app-erase"))
    await app.key("🍍").tap()
    await app.has_draft("🍌🍎..")

    async with phone.touching(app.key("🍒")):
        await expect(app.key("🍒")).to_have_accessible_name(
            message_text("app-key-crossed-out", name="cherries")
        )
    await app.taps(message_text("app-notes"))
    await app.slots.first.tap()
    await app.key("🍍").tap()
    await app.check("notes-1-offline")
    await app.taps(message_text("app-notes"))
    await app.composes("🍓🍇")
    await app.submit.tap()
    await app.has_draft("🍌...")
    await expect(app.rows).to_have_count(2)
    await expect(app.results).to_have_count(1)

    def has_all_notes(response):
        return "/notes" in response.url and len(response.request.post_data_json["crossed_out"]) == 2

    async with phone.page.expect_response(has_all_notes):
        await network.start()
        await app.frame.evaluate("dispatchEvent(new Event('online'))")
    await expect(app.results).to_contain_text([FAR, "🍌🍎🍓🍇"])

    elsewhere = await (await phones.of("Ada")).launches()
    await expect(elsewhere.frame.locator(".key.crossed-out")).to_have_text(["🍒", "🍍"])
    await expect(elsewhere.slots.first).to_have_accessible_name(
        message_text("app-slot-locked", spot=1, name="banana")
    )


async def test_a_game_can_be_played_with_a_keyboard_and_a_screen_reader(phones):
    phone = await phones.of("Ada")
    app = await phone.launches()
    keyboard = phone.page.keyboard

    async def tab_to(target: Locator) -> None:
        for _ in range(30):
            await keyboard.press("Tab")
            if await target.evaluate("element => element.matches(':focus-visible')"):
                return
        pytest.fail(f"Tab does not reach {target}")

    await keyboard.type("ab5d")
    await keyboard.press("Backspace")
    await keyboard.press("f")
    await expect(app.announcements).to_contain_text(
        message_text("app-draft-ready", names="apple, banana, cherries, pineapple")
    )
    await keyboard.press("Enter")
    await expect(app.announcements).to_contain_text(
        f"{message_text('app-result-marks', exact=0, misplaced=2)}. {message_text('app-guesses-left', n=9)}"
    )

    await keyboard.press("ArrowUp")
    await app.has_draft(FAR)
    await keyboard.press("Delete")
    await tab_to(app.key("🍌"))
    await keyboard.press("Space")
    await expect(app.announcements).to_contain_text(message_text("app-slot", spot=1, name="banana"))

    await tab_to(app.button(message_text("app-hint")))
    await keyboard.press("Enter")
    await expect(app.sheet.get_by_role("heading", name=message_text("app-hint"))).to_be_focused()
    await keyboard.press("Escape")
    await expect(app.button(message_text("app-hint"))).to_be_focused()

    await keyboard.type("acd")
    await keyboard.press("Enter")
    await app.shows("ending")
    await expect(app.title).to_be_focused()
    next_level = app.button(message_text("app-next-level", level=level_name("easy")))
    await tab_to(next_level)
    await expect(next_level).to_be_enabled()  # it has only just appeared
    await keyboard.press("Enter")
    await app.has_draft(".....")


@on(SMALL_DARK)
@pytest.mark.game(secret="🍎🍌🍇🍓🍒🍍", usual="expert")
async def test_the_largest_board_and_every_sheet_fit_in_russian(game, phones):
    ira = await game.person("Ира", language="ru")
    await ira.says("/new")
    for turn in range(1, 9):
        await ira.guesses(ira.chat.played.keyboard[turn : turn + 6])
    app = await (await phones.of("Ира")).launches()
    await expect(app.frame.locator("html")).to_have_attribute("lang", "ru")
    await expect(app.header).to_contain_text("6 попыток")
    await app.check("russian-1-expert")

    await app.taps("Подсказка")
    await app.check("russian-2-hint")
    await app.sheet.locator(".primary").tap()
    hinted_key = app.frame.locator(".key:has(.hinted)")
    symbol, spot = (
        await hinted_key.locator(".emoji").inner_text(),
        int(await hinted_key.locator(".hinted").inner_text()),
    )
    assert ira.chat.played.secret[spot - 1] == symbol
    await app.rows.last.tap()  # a copied guess keeps the hinted emoji in its spot
    await expect(app.frame.locator(".slot.filled")).to_have_count(6)
    await expect(app.slots.nth(spot - 1)).to_have_text(symbol)

    await app.taps("Меню")
    await app.check("russian-3-menu")
    await app.taps("Как играть")
    await app.check("russian-4-help")
    await app.taps("Закрыть")
    await app.switches_to(message_text("app-change-level", language="ru"))
    await app.check("russian-5-levels")
    await app.taps("Закрыть", "Меню", "Сдаться", "Сдаться")
    await app.shows("ending")
    await app.check("russian-6-lost")


@on(SMALL_LIGHT)
async def test_hostile_names_are_rendered_as_text_and_do_not_break_the_layout(game, phones):
    markup, wide, reversing = "<img src=x onerror=alert(1)>{n}", "W" * 64, "\u202eEve $& {name}"
    group = await game.group("<h1>Fruit</h1>", "Ada", markup, wide, reversing)
    await group.ada.says("/new")
    for name in (wide, reversing, markup):
        await group[name].guesses(NEAR)
    phone = await phones.of("Ada", chat="Fruit")
    app = await phone.launches(phone.keyboard().get_by_role("link", name=message_text("open-app")))
    await app.reads("Eve $& {name}")
    await app.check("names-1-playing")

    await group[markup].guesses(SECRET)
    await app.reads(message_text("app-ended-winner", name=markup))
    await app.check("names-2-lost")
    await app.frame.locator("#switcher").tap()
    await expect(app.sheet).to_contain_text("<h1>Fruit</h1>")
    await expect(app.frame.locator("img, dialog h1")).to_have_count(0)
