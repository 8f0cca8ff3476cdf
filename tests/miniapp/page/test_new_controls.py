"""A control that a response or another player has put under the finger ignores taps for a second.

The page's clock stands still, so each test decides how long a control has been there.
"""

from __future__ import annotations

from datetime import timedelta

import pytest
from playwright.async_api import Locator, Route, expect

from tests.miniapp.page.app import FAR, NEAR, SECRET, App
from tests.miniapp.page.dailies import TUESDAY_NOON
from tests.miniapp.page.rooms import room_of
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET, at=TUESDAY_NOON)

ROUND_TRIP_S = 0.4
INACTIVE = "[data-guarded][aria-disabled]"


class Player:
    """A player's open app, and the writes that it has sent."""

    def __init__(self, app: App) -> None:
        self.app, self.page, self.clock = app, app.frame.page, app.frame.page.clock
        self.writes: list[str] = []
        self.page.on("request", lambda each: each.method == "GET" or self.writes.append(each.url))

    async def taps_at(self, control: Locator) -> None:
        """Tap where a control is. Playwright's own tap would wait until it is active."""
        box = await control.bounding_box()
        await self.page.touchscreen.tap(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)

    async def taps_in_vain(self, control: Locator) -> None:
        """Tap steadily for just under a second, then check that nothing happened and that the control is active."""
        await expect(control).to_be_visible()
        self.writes.clear()
        for pause_ms in (500, 499, 1):
            await expect(control).to_be_disabled()
            await self.taps_at(control)
            await self.clock.run_for(pause_ms)
        await expect(control).to_be_enabled()
        assert self.writes == []

    async def sees_ending(self, pause_ms: int = 0) -> None:
        """Wait for the game's end, and pass the pause on the player's own last guess, if there is one."""
        await expect(self.app.frame.locator(".row.code.revealed, .hero")).to_be_attached()
        await self.clock.run_for(pause_ms)
        await self.app.shows("ending")


@pytest.fixture
def opens(game, phones, network):
    """Open a player's app with a stopped clock, then slow the network down."""

    async def open_app(name: str, screen: str = "board") -> Player:
        phone, person = await phones.native(), (await game.person(name)).person
        launch = game.telegram.mini_apps.from_link(person, "https://t.me/codemojex_bot?startapp")
        network.delay(0)
        await phone.page.clock.install(time=TUESDAY_NOON)
        await phone.page.clock.pause_at(TUESDAY_NOON + timedelta(minutes=2))
        async with phone.page.expect_response("**/api/events*"):
            app = await phone.loads(launch, screen)
        await expect(app.frame.locator(INACTIVE)).to_have_count(0)  # the first screen never waits
        network.delay(ROUND_TRIP_S)
        return Player(app)

    return open_app


async def starts_race(game, api) -> None:
    await room_of(game, api, "Bo", "Ada")
    await (await game.person("Bo")).says("/new")


async def test_a_rivals_win_does_not_turn_a_tap_on_the_board_into_a_new_race(game, api, opens):
    await starts_race(game, api)
    ada, bo = await opens("Ada"), await opens("Bo")
    await ada.app.composes(FAR[:2])

    await bo.app.composes(SECRET)
    await bo.app.submit.tap()

    for player, pause_ms in ((ada, 0), (bo, 400)):
        await player.sees_ending(pause_ms)
        await player.taps_in_vain(player.app.button(message_text("app-play-again")))
    await ada.app.reads(message_text("app-ended-winner", name="Bo"))
    await bo.app.reads(message_text("app-ended-won", n=1))
    assert len(await game.played()) == 1


async def test_no_spot_of_an_ending_that_has_just_appeared_starts_anything(game, api, opens):
    await starts_race(game, api)
    ada = await opens("Ada")
    await (await game.person("Bo")).says(SECRET)
    await ada.sees_ending()
    size = ada.page.viewport_size

    for y in range(
        size["height"] - 20, 60, -44
    ):  # no control is lower than 44 px; the header only opens sheets
        for x in (40, size["width"] // 2, size["width"] - 40):
            await ada.page.touchscreen.tap(x, y)

    await ada.app.reads(message_text("app-ended-winner", name="Bo"))
    assert ada.writes == []


async def test_a_second_tap_on_a_level_does_not_give_up_the_game(game, opens):
    await (await game.person("Ada")).says("/new", FAR)
    ada = await opens("Ada")
    await ada.app.switches_to(message_text("app-change-level"))

    await ada.app.sheet.locator(".item").last.tap()

    confirm = ada.app.button(message_text("app-replace-confirm"))
    await expect(confirm).to_be_visible()
    await expect(ada.app.button(message_text("app-keep-playing"))).to_be_enabled()
    await ada.taps_in_vain(confirm)
    async with ada.page.expect_request("**/give-up"):
        await ada.taps_at(confirm)


async def test_a_new_race_takes_guesses_at_once_but_no_hint(game, api, opens):
    await room_of(game, api, "Bo", "Ada")
    ada = await opens("Ada", "room")

    await (await game.person("Bo")).says("/new")

    await ada.app.guesses(FAR)
    await ada.app.guesses(NEAR)
    await ada.taps_in_vain(ada.app.button(message_text("app-hint")))
    await expect(ada.app.sheet).to_be_hidden()


async def test_a_rivals_vote_adds_a_button_that_waits_and_deactivates_no_other(game, api, opens):
    await starts_race(game, api)
    for name in ("Ada", "Bo"):
        await (await game.person(name)).says(FAR)
    ada = await opens("Ada")

    await api.ok(await game.person("Bo"), "POST", f"api/games/{game.games[-1].id}/give-up")

    give_up = ada.app.button(message_text("app-give-up"))
    await expect(give_up).to_be_visible()
    await expect(ada.app.button(message_text("app-hint"))).to_be_enabled()
    await ada.taps_in_vain(give_up)


async def test_a_button_waits_if_it_changes_its_meaning_in_place(game, api, opens):
    await starts_race(game, api)
    ada = await opens("Ada")
    await ada.app.switches_to(message_text("app-race"))
    await expect(ada.app.button(message_text("app-race-join"))).to_be_enabled()

    await (await game.person("Bo")).says(SECRET)

    await ada.taps_in_vain(ada.app.button(message_text("app-start")))


async def test_a_button_waits_if_a_response_uncovers_or_moves_it(opens):
    async def add_rival(route: Route) -> None:
        rival = {"name": "Bo", "game_id": 9, "turn": "yours", "challenger": False}
        await route.fulfill(json=await (await route.fetch()).json() | {"rivals": [rival]})

    ada = await opens("Ada")
    await ada.app.switches_to(message_text("app-solo"))  # its response only closes the sheet
    await expect(ada.app.sheet).to_be_hidden()
    await ada.taps_in_vain(ada.app.button(message_text("app-hint")))

    await ada.app.frame.locator("#switcher").tap()
    async with ada.page.expect_response("**/api/session"):
        await ada.page.route("**/api/session", add_rival)
        await ada.page.evaluate("dispatchEvent(new Event('focus'))")
    await expect(ada.app.button(message_text("app-rivals"))).to_be_visible()  # it pushes the other items up
    await ada.taps_in_vain(ada.app.button(message_text("app-daily")))


async def test_the_players_own_taps_and_the_back_button_reveal_active_controls(opens):
    ada = await opens("Ada")
    inactive = ada.app.frame.locator(INACTIVE)

    for names in (["app-hint"], ["app-close"], ["app-menu", "app-give-up"]):
        await ada.app.taps(*map(message_text, names))
        await expect(inactive).to_have_count(0)
    await ada.page.keyboard.press("Escape")
    await ada.app.taps(message_text("app-menu"))
    await ada.page.evaluate("Telegram.WebView.receiveEvent('back_button_pressed')")

    await expect(ada.app.sheet).to_be_hidden()
    await expect(inactive).to_have_count(0)


@pytest.mark.parametrize("was_offline", [False, True], ids=["slow", "offline"])
async def test_a_races_ending_stays_for_three_seconds_although_the_next_race_has_begun(
    game, api, opens, phones, network, was_offline
):
    await starts_race(game, api)
    ada, bo = await opens("Ada"), await game.person("Bo")
    phones.all[0].expected.append("net::ERR_")
    if was_offline:
        await ada.page.route("**/api/events*", lambda route: route.abort())
        network.cut()

    async with ada.page.expect_response("**/api/session" if was_offline else "**/api/games/2"):
        await bo.says(SECRET, "/new")
        if was_offline:
            await ada.page.evaluate("dispatchEvent(new Event('online'))")

    await ada.sees_ending()
    await ada.clock.run_for(2999)
    await ada.app.reads(message_text("app-ended-winner", name="Bo"))
    await ada.app.shows("ending")
    await ada.clock.run_for(1)
    await ada.app.shows("board")
    await expect(ada.app.main).not_to_contain_text(message_text("app-race-last"))


async def test_an_ending_that_was_opened_late_also_stays_for_three_seconds(game, api, opens):
    await starts_race(game, api)
    bo = await game.person("Bo")
    await bo.says(SECRET)
    ada = await opens("Ada", "room")
    await ada.app.taps(message_text("app-race-last"))
    await ada.app.shows("ending")

    async with ada.page.expect_response("**/api/games/2") as next_race:
        await bo.says("/new")
    await (await next_race.value).finished()

    await ada.clock.run_for(2999)
    await ada.app.reads(message_text("app-ended-winner", name="Bo"))
    await ada.clock.run_for(1)
    await ada.app.shows("board")
