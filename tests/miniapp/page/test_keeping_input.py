"""No note, draft or setting is lost to a second device, another game or a slow network."""

from __future__ import annotations

import asyncio

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import SECRET, App
from tests.miniapp.page.dailies import TUESDAY_NOON, daily_secret
from tests.miniapp.page.gateway import gateway, hang, visitor
from tests.support.wording import message_text

__all__ = ["gateway", "visitor"]

pytestmark = pytest.mark.game(secret=SECRET, at=TUESDAY_NOON)

BLOCK_STORAGE = "Object.defineProperty(window, 'localStorage', { get() { throw new Error('denied'); } })"


async def crosses_out(app: App, symbol: str) -> None:
    async with app.frame.page.expect_response("**/notes*"):
        await app.key(symbol).click(button="right")


async def has_crossed_out(app: App, symbols: str) -> None:
    await expect(app.frame.locator(".key.crossed-out")).to_have_text(list(symbols))


async def test_two_open_copies_show_each_others_notes(phones):
    phone = await phones.of("Ada")
    one = await phone.launches()
    other = await (await phones.of("Ada")).launches()

    await crosses_out(one, "🍎")
    await crosses_out(other, "🍌")
    await has_crossed_out(one, "🍎🍌")
    await has_crossed_out(other, "🍎🍌")

    await crosses_out(one, "🍌")
    await one.composes("🍇")
    await one.slots.first.click(button="right")
    await other.has_draft("🍇...")
    await has_crossed_out(other, "🍎")


async def test_a_copy_that_has_missed_a_note_does_not_erase_it(game, api, gateway, visitor):
    gateway.fail("/api/events", hang)
    app = await visitor.opens()
    ada, path = await game.person("Ada"), f"api/games/{(await game.played())[0].id}"
    await api.request(ada, "PUT", f"{path}/notes", {"crossed_out": ["🍎"]})

    await crosses_out(app, "🍌")

    assert (await api.ok(ada, "GET", path))["game"]["notes"]["crossed_out"] == ["🍎", "🍌"]
    gateway.restart()
    await has_crossed_out(app, "🍎🍌")


async def test_a_note_that_is_still_on_its_way_survives_another_devices_change(game, api, gateway, visitor):
    app = await visitor.opens()
    ada, path = await game.person("Ada"), f"api/games/{(await game.played())[0].id}/notes"
    gateway.fail("/notes", hang)
    await app.composes("🍌")
    await app.slots.first.click(button="right")

    await api.request(ada, "PUT", path, {"crossed_out": ["🍌", "🍒"], "locked": ["🍎"]})

    await has_crossed_out(app, "🍒")
    await app.has_draft("🍌...")


@pytest.mark.parametrize("has_storage", [True, False], ids=["with storage", "without storage"])
async def test_each_game_keeps_its_own_draft(game, visitor, has_storage):
    if not has_storage:
        await visitor.page.add_init_script(BLOCK_STORAGE)
    app = await visitor.opens()
    await app.composes("🍎🍌")
    await app.switches_to(message_text("app-daily"))
    await app.has_draft(".....")
    symbol = (await daily_secret(game))[0]
    await app.composes(symbol)
    if has_storage:
        await visitor.page.reload()

    await app.switches_to(message_text("app-solo"))
    await app.has_draft("🍎🍌..")
    await app.switches_to(message_text("app-daily"))
    await app.has_draft(f"{symbol}....")


async def test_switches_that_are_tapped_before_the_first_response_all_change(game, gateway, visitor):
    ada = await game.person("Ada")
    await ada.says("/new")
    app = await visitor.opens()
    await app.taps(message_text("app-menu"), message_text("app-settings"))
    check, friends, reminder = (
        app.sheet.get_by_role("switch", name=message_text(key))
        for key in ("setting-check", "setting-friends", "app-remind")
    )
    await expect(check).to_be_checked()
    is_released = asyncio.Event()

    async def hold(_) -> None:
        await is_released.wait()

    gateway.fail("/api/settings", hold)
    for switch in (check, friends, reminder):
        await switch.tap()
    is_released.set()

    await expect(reminder).to_be_checked()
    await expect(check).not_to_be_checked()
    await expect(friends).not_to_be_checked()
