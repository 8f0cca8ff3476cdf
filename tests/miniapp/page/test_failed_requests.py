"""After a failed request, the page says what is true and loses nothing."""

from __future__ import annotations

import pytest
from playwright.async_api import Route, expect

from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.devices import SMALL_LIGHT, on
from tests.miniapp.page.gateway import gateway, hang, refusal, status, visitor
from tests.miniapp.page.rooms import room_of
from tests.support.wording import message_text

__all__ = ["gateway", "visitor"]

pytestmark = pytest.mark.game(secret=SECRET)


async def lose_response(route: Route) -> None:
    await route.fetch()
    await route.abort()


@pytest.mark.parametrize(
    ("code", "reason"), [(401, "auth_expired"), (401, "auth_missing"), (403, "member_unrecognized")]
)
async def test_a_guess_and_a_note_are_sent_once_the_player_is_let_in_again(gateway, visitor, code, reason):
    app = await visitor.opens()
    gateway.fail("/api/.*/(guesses|notes)", refusal(code, reason))
    async with visitor.page.expect_response("**/api/games/*/notes*"):
        await app.key("🍓").click(button="right")
    await app.composes(FAR)
    await app.submit.tap()
    await app.shows("problem")
    gateway.rules.clear()

    async with visitor.page.expect_response("**/api/games/*/notes*") as resent_note:
        if reason == "auth_expired":
            app = await visitor.opens()
        else:
            await app.taps(message_text("app-try-again"))

    assert (await resent_note.value).status == 204
    await expect(app.results).to_contain_text([FAR])
    await expect(app.frame.locator(".key.crossed-out")).to_have_text("🍓")


async def test_a_hint_whose_response_is_lost_is_shown_without_an_error(visitor):
    app = await visitor.opens()
    await visitor.page.route("**/hints/*", lose_response)
    await visitor.page.evaluate("""new MutationObserver(() => {
        window.lastToast = document.querySelector(".toast")?.textContent ?? window.lastToast;
    }).observe(document.body, { subtree: true, childList: true })""")

    await app.taps(message_text("app-hint"), message_text("app-hint-take"))

    await expect(app.frame.locator(".slot.locked")).to_have_count(1)
    await expect(app.frame.locator("#app[data-busy]")).to_have_count(0)
    assert await app.frame.locator(".slot.locked").inner_text() in await visitor.page.evaluate("lastToast")


@on(SMALL_LIGHT)
async def test_an_unconfirmed_hint_appears_later_and_closes_the_offer_of_another(gateway, visitor):
    gateway.fail("/api/events", hang)
    app = await visitor.opens()
    await visitor.page.route("**/hints/*", lose_response)

    await app.taps(message_text("app-hint"), message_text("app-hint-take"))

    await expect(app.frame.locator(".toast")).to_have_text(message_text("app-hint-unconfirmed"))
    await app.check("hint-3-unconfirmed")
    await app.taps(message_text("app-hint"))
    gateway.restart()
    await expect(app.frame.locator(".slot.locked")).to_have_count(1)
    await expect(app.sheet).to_be_hidden()


async def test_the_board_stays_if_leaving_the_room_or_joining_another_fails(game, api, gateway, visitor):
    ada = await game.person("Ada")
    await api.ok(ada, "PUT", "api/room")
    await api.ok(ada, "POST", "api/room/games", {})
    app = await visitor.opens()
    gateway.fail("/api/room$", status(502))

    await app.taps(*map(message_text, ("app-menu", "app-room-leave", "app-room-leave")))
    await expect(app.frame.locator(".toast")).to_have_text(message_text("app-failed-down"))
    await app.taps(message_text("app-leave-cancel"))
    await app.guesses(FAR)

    await app.switches_to(message_text("app-race"))
    await app.frame.get_by_role("textbox").fill("ZZZZZ9")
    await visitor.page.keyboard.press("Enter")
    await expect(app.frame.locator(".toast")).to_be_visible()
    await visitor.phone.sends("back_button_pressed")
    await expect(app.results).to_contain_text([FAR])


@pytest.mark.parametrize("is_answered", [True, False], ids=["answered", "response lost"])
async def test_leaving_a_race_leads_to_a_solo_game_without_a_warning(game, api, visitor, is_answered):
    await room_of(game, api, "Bo", "Ada")
    await (await game.person("Bo")).says("/new")
    app = await visitor.opens()
    if not is_answered:
        await visitor.page.route("**/api/room", lose_response)

    async with visitor.page.expect_response("**/api/games"):
        await app.taps(*map(message_text, ("app-menu", "app-room-leave", "app-room-leave")))

    await app.shows("board")
    await expect(app.header).not_to_contain_text(message_text("app-title-room", level="").strip())
    await expect(app.frame.locator(".banner, .toast")).to_have_count(0)
