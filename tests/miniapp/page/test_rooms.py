"""A player who uses only the app learns what happened in their room, and finds its lobby again."""

from __future__ import annotations

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.devices import SMALL_DARK, SMALL_LIGHT, on
from tests.miniapp.page.gateway import gateway, visitor
from tests.miniapp.page.rooms import room_of
from tests.support.wording import message_text

__all__ = ["gateway", "visitor"]

pytestmark = pytest.mark.game(secret=SECRET)


@on(SMALL_LIGHT)
async def test_a_player_is_told_that_a_challenge_took_them_out_of_their_room(game, api, visitor):
    cy = await game.person("Cy")
    await cy.says("/new", SECRET)
    challenge = (await api.ok(cy, "POST", f"api/games/{cy.chat.played.id}/share"))["link"].rpartition("=")[2]
    await game.person("Ира", language="ru")
    code = await room_of(game, api, "Bo", "Ира")

    app = await visitor.opens(name="Ира", payload=challenge)

    await app.reads(message_text("app-room-left", code=code, language="ru"))
    await app.check("room-5-left")
    await app.guesses(FAR)
    await expect(app.frame.locator(".banner")).to_have_count(0)


async def test_a_removed_player_is_told_once_and_one_who_leaves_is_not(game, api, visitor):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    code = await room_of(game, api, "Bo", "Ada")
    await visitor.opens("room")
    await visitor.page.goto("about:blank")
    await bo.says(f"/invite out {ada.id}")

    app = await visitor.opens()
    await app.reads(message_text("app-room-left", code=code))
    app = await visitor.opens()
    await app.switches_to(message_text("app-race"))
    await expect(app.frame.locator(".banner")).to_have_count(0)

    await app.taps(*map(message_text, ("app-room-create", "app-room-leave", "app-room-leave")))
    await app.shows("board")
    await expect(app.frame.locator(".banner")).to_have_count(0)


@on(SMALL_DARK)
async def test_the_lobby_shows_the_result_of_a_race_that_ended_while_the_app_was_closed(game, api, visitor):
    code = await room_of(game, api, "Bo", "Ada")
    bo = await game.person("Bo")
    await bo.says("/new")
    app = await visitor.opens()
    await app.guesses(FAR)
    await visitor.page.goto("about:blank")
    await bo.says(SECRET)

    app = await visitor.opens("room", payload=f"r_{code}")

    await app.reads(message_text("app-ended-winner", name="Bo"))
    await app.check("room-6-last-race")
    await app.taps(message_text("app-race-last"))
    await expect(app.frame.locator(".standings li")).to_contain_text(["Bo", message_text("app-you")])

    await app.taps(message_text("app-play-again"))
    await app.cracks(SECRET)
    await app.switches_to(message_text("app-race"))
    await app.reads(message_text("app-race-won"))


@on(SMALL_LIGHT)
async def test_the_next_races_board_and_the_lobby_show_a_result_that_the_player_missed(game, api, visitor):
    await room_of(game, api, "Bo", "Ada")
    await (await game.person("Bo")).says("/new", SECRET, "/new")
    result, banner = message_text("app-ended-winner", name="Bo"), visitor.page.locator(".banner")

    app = await visitor.opens()

    await expect(banner).to_contain_text(result)
    await app.check("room-7-missed-result")
    await app.taps(message_text("app-rivals-open"))
    await expect(app.title).to_have_text(result)
    await app.taps(message_text("app-race-join"))
    await app.shows("board")
    await expect(banner).to_have_count(0)

    app = await visitor.opens()
    await expect(banner).to_have_count(0)
    await app.switches_to(message_text("app-race"))
    await app.reads(result)
    await app.check("room-8-result-during-race")


@on(SMALL_DARK)
async def test_a_player_who_is_removed_during_a_race_is_told_so_in_the_lobby(game, api, visitor):
    code = await room_of(game, api, "Bo", "Ada")
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await bo.says("/new")
    app = await visitor.opens()
    await app.guesses(FAR)

    await bo.says(f"/invite out {ada.id}")

    await app.shows("room")
    await app.reads(message_text("app-room-left", code=code))
    await app.check("room-9-removed")


async def test_a_reload_returns_to_the_lobby_or_to_the_game_that_followed_it(game, api, visitor):
    code = (await api.ok(await game.person("Bo"), "PUT", "api/room"))["room"]["code"]
    app = await visitor.opens()
    await app.switches_to(message_text("app-race"))
    await app.frame.get_by_role("textbox").fill(f"{code[:3]} {code[3:]}.")
    await app.taps(message_text("app-room-join"))
    await expect(app.title).to_have_text(code)

    await visitor.page.reload()
    await expect(app.title).to_have_text(code)

    await app.switches_to(message_text("app-solo"))
    await app.shows("board")
    await visitor.page.reload()
    await app.shows("board")
