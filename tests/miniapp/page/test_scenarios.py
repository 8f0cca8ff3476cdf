"""Each kind of game, played by touch from the first tap to the end screen."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, NEAR, SECRET, SWAPPED
from tests.miniapp.page.devices import LARGE_DARK, LARGE_LIGHT, SMALL_DARK, SMALL_LIGHT, on

pytestmark = pytest.mark.game(secret=SECRET)


@on(SMALL_LIGHT)
async def test_a_first_game_teaches_the_rules_and_sends_no_chat_message(game, phones):
    app = await (await phones.of("Ada", reduced_motion="no-preference")).launches()
    await expect(app.main).to_contain_text("Tap any 4 to make your first guess")
    await app.check("first-1-empty")

    await app.guesses(FAR)
    await expect(app.results.locator(".mark")).to_have_text(["0", "2"])
    await expect(app.main).to_contain_text("But which ones?")
    await expect(app.header).to_contain_text("9 guesses left")
    await app.guesses(NEAR)
    await app.composes("🍌🍎")
    await app.check("first-2-playing")

    await app.cracks("🍇🍓")
    await expect(app.title).to_have_text("Cracked in 3 guesses!")
    await expect(app.frame.get_by_role("img", name="The code")).to_have_text(SECRET)
    await expect(app.frame.locator(".chip .up")).to_contain_text("+")
    await expect(app.frame.locator(".figure").first).to_have_text("1 Played")
    await app.frame.get_by_text("Guess by guess").tap()
    await expect(app.frame.locator(".steps li")).to_have_count(3)
    await app.frame.locator(".hero").scroll_into_view_if_needed()
    await app.check("first-3-won")

    await app.taps("Change level")
    await app.check("first-4-levels")
    await app.taps("Easy")
    await expect(app.slots).to_have_count(5)

    await game.rest()
    ada = await game.person("Ada")
    assert [(each.level, each.open) for each in ada.chat.games] == [("first", False), ("easy", True)]
    assert ada.chat.texts == []


@on(LARGE_DARK)
@pytest.mark.game(at=datetime.now(UTC).replace(hour=12))
async def test_the_daily_puzzle_ends_with_a_streak_a_rank_a_reminder_and_a_share(game, phones):
    await game.group("Fruit", "Ada")
    phone = await phones.of("Ada")
    app = await phone.launches()
    await app.switches_to("Daily puzzle")
    await expect(app.header).to_contain_text("Daily puzzle")
    (secret,) = [each.secret for each in await game.played() if each.day]

    await app.guesses(secret[::-1])
    await app.check("daily-1-playing")
    await app.cracks(secret)
    await app.reads("Day 1 of your streak")
    await expect(app.frame.get_by_role("region", name="Daily puzzle")).to_contain_text("#1")

    reminder = app.frame.get_by_role("switch", name="Remind me daily")
    await reminder.tap()
    await phone.page.locator("dialog").get_by_role("button", name="Allow").tap()
    await expect(reminder).to_be_checked()
    await expect(app.main).not_to_contain_text("You have a game in progress")
    await app.check("daily-2-won")

    await app.taps("Share")
    await phone.shares_to("Fruit")
    await phone.closes_app()
    await phone.switches_to("Fruit")
    shared = await (await phone.sees("2/1")).inner_text()
    assert "🟢" * len(secret) in shared
    assert not set(secret) & set(shared)


@on(LARGE_LIGHT)
async def test_a_shared_result_starts_a_duel_and_then_a_rematch(game, phones):
    await game.group("Fruit", "Ada", "Bo")
    ada_phone = await phones.of("Ada")
    ada = await ada_phone.launches()
    await ada.guesses(NEAR)
    await ada.cracks(SECRET)
    await ada.taps("Challenge a friend")
    await ada_phone.shares_to("Fruit")

    bo_phone = await phones.of("Bo", chat="Fruit")
    bo = await bo_phone.follows_invitation()
    await bo.reads("Ada cracked it in 2 guesses")
    await bo.check("duel-1-challenged")
    await bo.cracks(SECRET)
    await bo.reads("You beat Ada!")
    await expect(bo.frame.locator(".duel-score")).to_contain_text("1 : 0")
    await bo.check("duel-2-won")

    await bo.taps("Rematch")
    await bo.reads("Ada gets this code after you")
    await bo.guesses(NEAR)
    await bo.cracks(SECRET)
    await bo.reads("Now it's over to Ada")

    # Neither has started the bot, so the app is their only source of news.
    await ada_phone.closes_app()
    ada = await ada_phone.launches()
    await ada.reads("Your turn against Bo")
    await ada.taps("View")
    await expect(ada.sheet.locator(".duel-score")).to_contain_text("0 : 1")
    await ada.check("duel-3-rivals")
    await ada.taps("Play their code")
    await ada.reads("Bo cracked it in 2 guesses")
    await ada.cracks(SECRET)
    await ada.reads("You beat Bo!")

    await bo.frame.evaluate("dispatchEvent(new Event('focus'))")
    await bo.reads("Ada wins this round")
    await bo.taps("View")
    await expect(bo.sheet.locator(".duel-score")).to_contain_text("1 : 1")
    await expect(bo.frame.locator(".banner")).to_have_count(0)
    await bo.taps("Rematch")
    await bo.reads("Ada gets this code after you")


@on(SMALL_DARK)
async def test_three_friends_see_each_others_progress_but_not_their_guesses(game, phones):
    await game.group("Fruit", "Ada", "Bo", "Cy")
    ada_phone = await phones.of("Ada")
    ada = await ada_phone.launches()
    await ada.switches_to("Play with friends")
    await ada.check("room-1-none")
    await ada.taps("Create a room", "Invite")
    await ada_phone.shares_to("Fruit")

    # Bo follows the invitation, and Cy types the room's code.
    bo_phone = await phones.of("Bo", chat="Fruit")
    bo = await bo_phone.follows_invitation("room")
    cy = await (await phones.of("Cy")).launches()
    await cy.switches_to("Play with friends")
    await cy.frame.get_by_role("textbox", name="Room code").fill((await ada.title.inner_text()).lower())
    await cy.taps("Join")
    await expect(ada.frame.locator(".members li")).to_contain_text(["Ada", "Bo", "Cy"])
    await ada.check("room-2-lobby")

    await ada.taps("Start game")
    await bo.guesses(FAR)
    await cy.guesses(SWAPPED)
    await ada.guesses(NEAR)
    players = ada.frame.get_by_role("list", name="Players").get_by_role("listitem")
    await expect(players.filter(has_text="Bo")).to_contain_text("0 in the right spot, 2 in the wrong spot")
    await expect(players.filter(has_text="Cy")).to_contain_text("2 in the right spot, 2 in the wrong spot")
    await expect(ada.rows).to_have_count(1)
    await ada.check("room-3-race")

    await cy.cracks(SECRET)
    await ada.reads("Cy cracked it first")
    await bo.reads("Cy cracked it first")
    await expect(ada.frame.locator(".standings li")).to_contain_text(["Cy", "You", "Bo"])
    await ada.check("room-4-lost")


@on(LARGE_LIGHT)
async def test_a_game_moves_from_chat_to_the_app_and_back(game, phones):
    phone = await phones.of("Ada")
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(FAR)

    app = await phone.launches()
    await expect(app.results).to_contain_text([FAR])
    messages = list(ada.chat.texts)
    await app.guesses(NEAR)
    await game.rest()
    assert ada.chat.texts == messages

    await ada.guesses(SWAPPED)  # on another device, while the app is open
    await expect(app.results).to_contain_text([FAR, NEAR, SWAPPED])
    await app.check("moved-1-both")

    await phone.closes_app()
    await phone.says(SECRET)
    await phone.sees("You cracked it in 4 guesses")
    await phone.sees(NEAR)  # the board in the chat includes the guess from the app
    assert [each.symbols for each in await ada.chat.guessed()] == [FAR, NEAR, SWAPPED, SECRET]


@on(SMALL_LIGHT)
async def test_a_group_link_opens_the_groups_game_for_members_only(game, phones):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.ada.guesses(FAR)
    phone = await phones.of("Bo", chat="Fruit")
    link = phone.keyboard().get_by_role("link", name="Open app")
    forwarded = await link.get_attribute("href")

    app = await phone.launches(link)
    await app.guesses(NEAR)
    await group.ada.guesses(SWAPPED)
    await expect(app.results.locator(".name")).to_contain_text(["Ada", "You", "Ada"])
    await app.check("group-1-playing")

    stranger = await phones.of("Eve")
    stranger.expected.append("status of 403")
    await stranger.starts()
    await stranger.says(forwarded)
    refused = await stranger.launches(stranger.log.locator("a[href*='startapp=g_']"), "problem")
    await expect(refused.title).to_have_text("Members only")
    await refused.check("group-2-refused")

    await app.cracks(SECRET)
    await app.check("group-3-won")
    await group.sees("Bo cracked the code")
