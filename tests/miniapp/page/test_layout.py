"""Screens that are short of space, and screens that replace the game."""

from __future__ import annotations

import itertools

import pytest
from playwright.async_api import expect

from codemojex.play.people import access
from tests.miniapp.page.app import FAR, SECRET
from tests.miniapp.page.devices import SMALL_DARK, SMALL_LIGHT, on
from tests.wording import level_name, message_text


@on(SMALL_LIGHT)
async def test_a_crowded_expert_game_shows_four_guesses_on_a_small_phone(game, phones):
    group = await game.group("Fruit", "Ada", "Bo", "Cy")
    await group.ada.says("/new expert")
    (played,) = await game.played()
    guesses = [played.secret[shift:] + played.secret[:shift] for shift in range(1, 5)]
    for player, guess in zip((group.ada, group.cy, group.ada, group.bo), guesses, strict=True):
        await player.guesses(guess)
    await group.ada.says("/giveup")
    phone = await phones.of("Bo", chat="Fruit")
    app = await phone.launches(phone.log.get_by_role("link", name=message_text("open-app")).last)

    async def shows_every_guess() -> None:
        await expect(app.results).to_have_count(4)
        for row in await app.results.all():
            await expect(row).to_be_in_viewport(ratio=0.9)

    await app.reads(message_text("app-vote", votes=1, needed=2))
    await shows_every_guess()
    await app.check("crowded-1-vote")

    await app.taps(message_text("app-close"))
    await expect(app.main).not_to_contain_text(message_text("app-vote", votes=1, needed=2))
    await expect(app.button(message_text("app-hide-tips"))).to_be_visible()
    await shows_every_guess()

    await app.taps(message_text("app-hide-tips"))
    await expect(app.button(message_text("app-only-mine"))).to_be_visible()
    await shows_every_guess()
    await app.check("crowded-2-players")


@on(SMALL_DARK)
@pytest.mark.game(secret=SECRET)
async def test_a_player_can_leave_a_race_from_the_menu(game, phones):
    app = await (await phones.of("Ada")).launches()
    await app.switches_to(message_text("app-race"))
    await app.taps(message_text("app-room-create"), message_text("app-start"))
    await app.guesses(FAR)
    await app.taps(message_text("app-menu"))
    await app.check("leaving-1-menu")

    await app.taps(message_text("app-room-leave"))
    await expect(app.sheet).to_contain_text(message_text("app-leave-title"))
    await app.taps(message_text("app-room-leave"))
    await expect(app.header).to_contain_text(message_text("app-title-solo", level=level_name("first")))
    await expect(app.rows).to_have_count(0)


@on(SMALL_DARK)
async def test_thirty_friends_with_hostile_names_fit_on_a_small_phone(phones):
    names = ["<img src=x onerror=alert(1)>{n}", "W" * 64, "\u202eEve $& {name}"]
    contacts = [{"key": f"k{index}", "name": names[index % 3]} for index in range(30)]
    progress = itertools.cycle(["cracked", "missed", "playing", "not_started"])
    result = {"you": False, "guesses": 10, "hints": 2, "leading": False, "days_won": 7}
    friends = {
        "day": "2026-01-01",
        "limit": 30,
        "results": [
            {**result, "key": None, "name": None, "you": True, "progress": "cracked", "leading": True},
            *({**result, **contact, "progress": next(progress)} for contact in contacts),
        ],
        "distribution": [{"guesses": n or None, "players": 3**n} for n in range(13)],
        **dict.fromkeys(("received", "sent", "suggestions"), contacts[:3]),
    }
    phone = await phones.of("Ada")
    await phone.page.route("**/api/friends", lambda route: route.fulfill(json={"friends": friends}))
    app = await phone.launches()

    await app.taps(message_text("app-menu"), message_text("app-friends"))

    await expect(app.sheet.locator("ol.people li")).to_have_count(31)
    await expect(app.sheet).to_contain_text(names[0])
    await expect(app.frame.locator("img")).to_have_count(0)
    await app.check("friends-1-crowded")


@on(SMALL_LIGHT)
async def test_a_banned_player_gets_a_notice_instead_of_a_game(game, phones):
    phone = await phones.of("Ada")
    phone.expected.append("status of 403")
    ada = await game.person("Ada")
    await ada.says("/start")
    runner = game.app.watched.miniapp.services.runner
    await game.app.store.transact(lambda tx: access.ban(tx, ada.id, runner.rules.mark(ada.id), game.clock()))

    app = await phone.launches(screen="problem")
    await expect(app.title).to_have_text(message_text("app-banned-title"))
    await app.check("banned")
    await app.taps(message_text("app-close"))
    await expect(phone.sheet).to_be_hidden()
