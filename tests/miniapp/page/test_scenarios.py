"""Each kind of game, played by touch from the first tap to the end screen."""

from __future__ import annotations

from datetime import UTC, datetime

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, NEAR, SECRET, SWAPPED
from tests.miniapp.page.devices import LARGE_DARK, LARGE_LIGHT, SMALL_DARK, SMALL_LIGHT, on
from tests.support.wording import level_name, message_text

pytestmark = pytest.mark.game(secret=SECRET)


@pytest.mark.smoke
@on(SMALL_LIGHT)
async def test_a_first_game_teaches_the_rules_and_sends_no_chat_message(game, phones):
    app = await (await phones.of("Ada", reduced_motion="no-preference")).launches()
    await expect(app.main).to_contain_text(message_text("app-tip-begin", n=4))
    await app.check("first-1-empty")

    await app.guesses(FAR)
    await expect(app.results.locator(".mark")).to_have_text(["0", "2"])
    await expect(app.main).to_contain_text("But which ones?")
    await expect(app.header).to_contain_text(message_text("app-guesses-left", n=9))
    await app.guesses(NEAR)
    await app.composes("🍌🍎")
    await app.check("first-2-playing")

    await app.cracks("🍇🍓")
    await expect(app.title).to_have_text(message_text("app-ended-won", n=3))
    await expect(app.frame.get_by_role("img", name=message_text("app-code-is", names=""))).to_have_text(
        SECRET
    )
    await expect(app.frame.locator(".chip")).to_contain_text(message_text("app-guess-count", n=3))
    await expect(app.main).not_to_contain_text("rating", ignore_case=True)
    await expect(app.frame.get_by_text(message_text("app-luck"), exact=True)).to_be_hidden()
    await expect(app.frame.locator(".figure").first).to_have_text(f"1 {message_text('app-stats-played')}")
    await app.frame.get_by_text(message_text("app-review-details")).tap()
    await expect(app.frame.locator(".steps li")).to_have_count(3)
    await app.frame.locator(".hero").scroll_into_view_if_needed()
    await app.check("first-3-won")

    await app.switches_to(message_text("app-change-level"))
    await app.check("first-4-levels")
    await app.taps(message_text("app-close"))
    await expect(app.frame.locator(".actions .primary")).to_have_text(message_text("app-daily-play-new"))
    next_level = app.frame.locator(".actions .secondary").first
    await expect(next_level).to_have_text(message_text("app-next-level", level=level_name("easy")))
    await next_level.tap()
    await expect(app.slots).to_have_count(5)

    await game.rest()
    ada = await game.person("Ada")
    assert [(each.level, each.open) for each in ada.chat.games] == [("first", False), ("easy", True)]
    assert ada.chat.texts == []


@on(LARGE_DARK)
@pytest.mark.game(at=datetime.now(UTC).replace(hour=12))
async def test_the_daily_puzzle_ends_with_a_streak_a_reminder_and_a_link_that_makes_friends(game, phones):
    await game.group("Fruit", "Ada", "Bo")
    phone = await phones.of("Ada")
    app = await phone.launches()
    await app.switches_to(message_text("app-daily"))
    await expect(app.header).to_contain_text(message_text("app-daily"))
    (secret,) = [each.secret for each in await game.played() if each.day]

    await app.guesses(secret[::-1])
    await app.check("daily-1-playing")
    await app.cracks(secret)
    await app.reads(message_text("app-streak-days", n=1))
    await app.reads(message_text("app-friends-none-title"))

    reminder = app.frame.get_by_role("switch", name=message_text("app-remind"))
    await reminder.tap()
    await phone.answers_prompt("Allow")
    await expect(reminder).to_be_checked()
    await expect(app.main).not_to_contain_text(message_text("app-other-game"))
    await app.check("daily-2-alone")

    await app.taps(message_text("app-share"))
    await phone.shares_to("Fruit")

    bo_phone = await phones.of("Bo", chat="Fruit")
    shared = await (await bo_phone.sees("2/1")).inner_text()
    assert "🟢" * len(secret) in shared
    assert not set(secret) & set(shared.replace("🔥 1 day", ""))  # 🔥 is also on one keyboard
    bo = await bo_phone.follows_invitation()
    offer = bo.button(message_text("app-compare", name="Ada"))
    await expect(offer).to_contain_text(message_text("app-compare-about"))
    await bo.check("daily-3-invited")
    await bo.taps(message_text("app-not-now"))
    await expect(offer).to_be_hidden()
    await bo.cracks(secret)
    await expect(bo.frame.locator(".people li")).to_have_count(0)
    offer = bo.button(message_text("app-compare-result", name="Ada"))
    await offer.tap()
    await bo_phone.answers_prompt("Allow")
    await bo.reads(message_text("app-duel-won", name="Ada"))
    await expect(bo.frame.locator(".people li")).to_contain_text([message_text("app-you"), "Ada"])
    await expect(bo.frame.locator(".chart")).to_have_count(0)  # two players are too few
    await expect(offer).to_be_hidden()
    for name in ("Cy", "Di", "Ed"):
        await (await game.person(name)).says("/daily", secret)

    await app.frame.evaluate("dispatchEvent(new Event('focus'))")
    await app.reads(message_text("app-duel-lost", name="Bo"))
    await expect(app.frame.locator(".chart .own .number")).to_have_text("2")
    await app.check("daily-4-friends")
    await app.taps(*map(message_text, ("app-friends-all", "app-friends-manage", "app-friend-remove")))
    await expect(app.sheet).to_contain_text(message_text("app-friend-remove-text", name="Bo"))
    await app.taps(message_text("app-friend-remove"))
    await expect(app.sheet).to_contain_text(message_text("app-friends-none-title"))

    await app.taps(*map(message_text, ("app-friends-manage", "app-link-replace", "app-link-replace")))
    await expect(app.sheet).to_contain_text(message_text("app-link-replaced"))
    async with bo_phone.page.expect_response("**/api/friend-links/*") as old_link:
        await bo.frame.evaluate("setTimeout(() => location.reload())")
    assert await (await old_link.value).json() == {"name": None, "valid": False}
    await bo.reads(message_text("app-friends-none-title"))


@on(LARGE_LIGHT)
async def test_a_shared_result_starts_a_duel_and_then_a_rematch(game, phones):
    await game.group("Fruit", "Ada", "Bo")
    ada_phone = await phones.of("Ada", query="?share-error=UNSUPPORTED")
    ada = await ada_phone.launches()
    await ada.guesses(NEAR)
    await ada.cracks(SECRET)
    await ada.taps(message_text("app-challenge"))
    await ada_phone.answers_prompt("Cancel")
    await ada_phone.received("send_prepared_message")
    await ada_phone.received("open_tg_link")  # the prepared message failed, so the link is shared
    await ada_phone.shares_to("Fruit")

    bo_phone = await phones.of("Bo", chat="Fruit")
    bo = await bo_phone.follows_invitation()
    await bo.reads(message_text("app-rival-cracked", name="Ada", n=2))
    await bo.check("duel-1-challenged")
    await bo.cracks(SECRET)
    await bo.reads(message_text("app-duel-won", name="Ada"))
    await expect(bo.frame.locator(".duel-score")).to_contain_text("1 : 0")
    await bo.check("duel-2-won")
    await bo.taps(message_text("app-compare", name="Ada"))
    await bo_phone.answers_prompt("Cancel")
    await expect(bo.announcements).to_contain_text(message_text("app-friend-requested", name="Ada"))

    await bo.taps(message_text("app-rematch"))
    await bo.reads(message_text("app-rival-next", name="Ada"))
    await bo.guesses(NEAR)
    await bo.cracks(SECRET)

    # Bo has not started the bot, so the result is promised only once he allows messages.
    await bo_phone.answers_prompt("Cancel")
    await bo.reads(message_text("app-duel-waiting-silent", name="Ada"))
    await bo.taps(message_text("app-allow-messages"))
    await bo_phone.answers_prompt("Allow")
    await bo.reads(message_text("app-duel-waiting", name="Ada"))
    await game.rest()
    bo_chat = (await game.person("Bo")).chat
    assert bo_chat.texts == []

    # Ada never allows messages, so the app is her only source of news.
    await ada_phone.closes_app()
    ada = await ada_phone.launches()
    await ada.reads(message_text("app-rivals-your-turn", name="Bo"))
    await ada.taps(message_text("app-rivals-open"))
    await expect(ada.sheet.locator(".duel-score")).to_contain_text("0 : 1")
    await ada.check("duel-3-rivals")
    await ada.taps(message_text("app-rivals-play"))
    await ada.reads(message_text("app-rival-cracked", name="Bo", n=2))
    await ada.guesses(FAR)
    await ada.guesses(NEAR)
    await ada.cracks(SECRET)
    await ada.reads(message_text("app-duel-lost", name="Bo"))
    await expect(ada.main).not_to_contain_text("🏆")
    await bo_chat.sees("Ada")
    duel = (await game.played())[-1]
    await ada.taps(message_text("app-compare", name="Bo"))
    await ada_phone.answers_prompt("Cancel")
    await expect(ada.announcements).to_contain_text(message_text("app-friend-added", name="Bo"))

    await bo.frame.evaluate("dispatchEvent(new Event('focus'))")
    await bo.reads(message_text("app-duel-won", name="Ada"))
    await bo.taps(message_text("app-rivals-open"))
    await expect(bo.sheet.locator(".duel-score")).to_contain_text("2 : 0")
    await expect(bo.frame.locator(".banner")).to_have_count(0)
    await bo.taps(message_text("app-rematch"))
    await bo.reads(message_text("app-rival-next", name="Ada"))
    await bo.cracks(SECRET)

    await ada.relaunches(f"rematch_{duel.id}")
    await ada.reads(message_text("app-rival-cracked", name="Bo", n=1))
    assert (await bo_phone.requests()).count("request_write_access") == 3

    # A rematch without a guess is never sent to the rival, so nothing is promised.
    await ada.cracks(SECRET)
    await ada.taps(message_text("app-rematch"))
    await ada.reads(message_text("app-rival-next", name="Bo"))
    await ada.taps(*map(message_text, ("app-menu", "app-give-up", "app-give-up")))
    await ada.shows("ending")
    await expect(ada.main.get_by_role("heading", name=message_text("app-rematch"))).to_have_count(0)
    assert (await ada_phone.requests()).count("request_write_access") == 2  # to share, and to compare


@on(SMALL_DARK)
async def test_three_friends_see_each_others_progress_but_not_their_guesses(game, phones):
    await game.group("Fruit", "Ada", "Bo", "Cy")
    ada_phone = await phones.of("Ada")
    ada = await ada_phone.launches()
    await ada.switches_to(message_text("app-race"))
    await ada.check("room-1-none")
    await ada.taps(message_text("app-room-create"), message_text("app-room-invite"))
    await ada_phone.answers_prompt("Allow")
    await ada_phone.shares_to("Fruit")

    # Bo follows the invitation, and Cy types the room's code.
    bo_phone = await phones.of("Bo", chat="Fruit")
    bo = await bo_phone.follows_invitation("room")
    cy_phone = await phones.of("Cy")
    cy = await cy_phone.launches()
    await cy.switches_to(message_text("app-race"))
    code = await ada.title.inner_text()
    await cy.frame.get_by_role("textbox", name=message_text("app-room-code")).fill(code.lower())
    await cy.taps(message_text("app-room-join"))
    await expect(ada.frame.locator(".members li")).to_contain_text(["Ada", "Bo", "Cy"])
    await ada.check("room-2-lobby")

    await ada.taps(message_text("app-start"))
    await bo.guesses(FAR)
    await cy.guesses(SWAPPED)
    await ada.guesses(NEAR)
    players = ada.frame.get_by_role("list", name=message_text("app-players")).get_by_role("listitem")
    await expect(players.filter(has_text="Bo")).to_contain_text(
        message_text("app-result-marks", exact=0, misplaced=2)
    )
    await expect(players.filter(has_text="Cy")).to_contain_text(
        message_text("app-result-marks", exact=2, misplaced=2)
    )
    await expect(ada.rows).to_have_count(1)
    await ada.check("room-3-race")

    await cy.cracks(SECRET)
    await ada.reads(message_text("app-ended-winner", name="Cy"))
    await bo.reads(message_text("app-ended-winner", name="Cy"))
    await expect(ada.frame.locator(".standings li")).to_contain_text(["Cy", message_text("app-you"), "Bo"])
    await ada.check("room-4-lost")

    await ada.taps(message_text("app-compare", name="Cy"))
    await expect(ada.frame.locator(".offer")).to_contain_text([message_text("app-compare", name="Bo")])
    await expect(ada.announcements).to_contain_text(message_text("app-friend-requested", name="Cy"))
    await cy.taps(*map(message_text, ("app-menu", "app-friends")))
    await cy.taps(f"{message_text('app-compare-short')}: Ada")
    await cy_phone.answers_prompt("Allow")
    await expect(cy.sheet).to_contain_text(message_text("app-friend-added", name="Ada"))

    await ada.switches_to(message_text("app-solo"))
    await expect(ada.header).to_contain_text(message_text("app-title-solo", level=""))
    await ada.frame.locator("#switcher").tap()
    await expect(ada.sheet).to_contain_text(message_text("app-room-summary", code=code, n=3))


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
    await phone.sees(message_text("ended-you-won", n=4))
    await phone.sees(NEAR)  # the board in the chat includes the guess from the app
    assert [each.symbols for each in await ada.chat.guessed()] == [FAR, NEAR, SWAPPED, SECRET]


@on(SMALL_LIGHT)
async def test_a_group_link_opens_the_groups_game_for_members_only(game, phones):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.ada.guesses(FAR)
    phone = await phones.of("Bo", chat="Fruit")
    link = phone.keyboard().get_by_role("link", name=message_text("open-app"))
    forwarded = await link.get_attribute("href")

    app = await phone.launches(link)
    await app.guesses(NEAR)
    await group.ada.guesses(SWAPPED)
    await expect(app.results.locator(".name")).to_contain_text(["Ada", message_text("app-you"), "Ada"])
    await app.check("group-1-playing")

    stranger = await phones.of("Eve")
    stranger.expected.append("status of 403")
    await stranger.starts()
    await stranger.says(forwarded)
    refused = await stranger.launches(stranger.log.locator("a[href*='startapp=g_']"), "problem")
    await expect(refused.title).to_have_text(message_text("app-not-member-title"))
    await refused.reads(message_text("app-not-member-advice"))
    await refused.check("group-2-refused")
    await stranger.is_sent_to_chat(refused.button(message_text("app-play-solo-in-chat")), "new")
    await stranger.sees("⬜⬜⬜⬜")

    await app.cracks(SECRET)
    await app.check("group-3-won")
    await group.sees(message_text("ended-other-won", winner="Bo"))
