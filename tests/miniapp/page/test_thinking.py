"""The board's help: the check of a draft against earlier results, and hints."""

from __future__ import annotations

import itertools
import re

import pytest
from playwright.async_api import expect

from tests.miniapp.page.app import FAR, NEAR, SECRET
from tests.miniapp.page.dailies import TUESDAY_NOON, daily_secret, finishes_daily, reopens, wrong_guesses
from tests.miniapp.page.devices import LARGE_DARK, LARGE_LIGHT, SMALL_DARK, on
from tests.support.wording import message_text

pytestmark = pytest.mark.game(secret=SECRET, at=TUESDAY_NOON)


@on(LARGE_LIGHT)
async def test_a_complete_draft_marks_the_row_that_it_contradicts_and_can_still_be_submitted(phones):
    app = await (await phones.of("Ada")).launches()
    await app.composes(FAR)
    await expect(app.draft_check).to_have_count(0)  # there is no result to fit yet
    await app.submit.tap()
    await app.guesses(NEAR)
    draft_box = await app.slots.first.bounding_box()

    await app.composes("🍌🍇🍒")
    await expect(app.draft_check).to_have_text("")
    await app.composes("🍎")
    await expect(app.marked_rows).to_contain_text([NEAR])
    sentence = "Can't be the code. From guess 2, keep 2 in place and move 1, then drop the rest."
    await expect(app.draft_check).to_contain_text(sentence)
    await expect(app.marked_rows).to_have_accessible_description(re.compile(sentence))
    assert await app.slots.first.bounding_box() == draft_box
    await app.check("check-1-contradicted")

    await app.submit.tap()
    await expect(app.results).to_have_count(3)
    await expect(app.marked_rows).to_have_count(0)
    await app.composes(SECRET)
    await expect(app.draft_check).to_contain_text(message_text("app-check-fits"))
    await expect(app.marked_rows).to_have_count(0)
    await app.check("check-2-fits")


@on(LARGE_DARK)
@pytest.mark.game(secret=None, dice=11, usual="", at=TUESDAY_NOON)
async def test_a_newcomer_follows_the_marks_and_beats_a_friend(game, phones):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says(await finishes_daily(game, await game.person("Ada"), guess_count=6))
    phone = await phones.of("Bo", chat="Fruit")
    app = await phone.follows_invitation()
    await app.taps(message_text("app-not-now"), message_text("app-hide-tips"))
    for guess in ("🍕🍔🍟🍩🍪", "🍩🍪🎂🍦🧀", "🎂🧀🍪🍩🍦", "🍪🧀🍦🍩🎂"):
        await app.guesses(guess)

    await app.composes("🍦🧀🎂🍩🍪")
    await expect(app.marked_rows).to_contain_text(["🍩🍪🎂🍦🧀"])
    await app.check("marks-1-contradicted")
    await app.taps(*[message_text("app-erase")] * 5)
    await app.composes("🧀🍦🍪🍩🎂")
    await expect(app.draft_check).to_contain_text(message_text("app-check-fits"))
    await app.check("marks-2-fits")

    await app.submit.tap()
    await app.main_button.tap()
    await phone.answers_prompt("Allow")
    await app.reads(message_text("app-duel-won", name="Ada"))
    await expect(app.frame.locator(".toast")).to_have_count(0)
    await app.check("marks-3-won")


@on(SMALL_DARK)
async def test_a_hint_avoids_a_spot_that_was_just_locked_and_a_draft_must_follow_it(phones):
    app = await (await phones.of("Ada")).launches()
    await app.guesses("🍎🍌🍓🍇")  # every emoji is in the wrong spot, so a hint would reveal the first
    await app.composes("🍌")

    await app.slots.first.click(button="right")
    await app.taps(message_text("app-hint"), message_text("app-hint-take"))

    await app.has_draft("🍌🍎..")
    await app.slots.nth(1).click(button="right")
    await app.taps(message_text("app-erase"))
    await app.composes("🍇🍎🍓")  # this fits the result
    await expect(app.draft_check).to_contain_text("Can't be the code. 🍎 (apple) goes in spot 2.")
    await app.check("check-4-hint")


async def test_the_chats_setting_turns_the_check_off_and_the_apps_turns_it_on(game, phones):
    ada = await game.person("Ada")
    await ada.says("/new", "/settings check off")
    await ada.guesses(FAR)
    app = await (await phones.of("Ada")).launches()

    await app.rows.first.tap()
    await app.has_draft(FAR)
    await expect(app.draft_check.or_(app.marked_rows)).to_have_count(0)

    await app.taps(message_text("app-menu"), message_text("app-settings"))
    await app.sheet.get_by_role("switch", name=message_text("setting-check")).tap()
    await expect(app.marked_rows).to_contain_text([FAR])


@on(SMALL_DARK, any_size=False)  # a large phone shows all ten guesses without scrolling
async def test_in_a_group_the_marked_guess_may_be_another_players_and_is_scrolled_into_view(game, phones):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.ada.guesses("🍌🍎🍇🍒")
    # None of these has 🍌 or 🍎, so they cannot tell the code from a draft that swaps the two.
    for guess in list(map("".join, itertools.permutations("🍇🍓🍒🍍")))[:9]:
        await group.ada.guesses(guess)
    phone = await phones.of("Bo", chat="Fruit")
    app = await phone.launches(phone.log.get_by_role("link", name=message_text("open-app")).last)
    await expect(app.results).to_have_count(10)
    await app.check("check-3-scrolled")
    await expect(app.results.first).not_to_be_in_viewport()

    await app.composes("🍎🍌🍇🍓")

    await expect(app.marked_rows).to_contain_text(["🍌🍎🍇🍒"])
    await expect(app.marked_rows).to_be_in_viewport(ratio=0.95)
    await expect(app.draft_check).to_contain_text("From the marked guess, ")


@on(LARGE_LIGHT, any_size=False)  # a small phone omits the offer, to make room for the guesses
async def test_the_daily_has_hints_from_the_third_guess_and_the_offer_stays_until_it_is_dismissed(
    game, phones
):
    phone = await phones.of("Ada")
    app = await phone.launches()
    hint, offer = app.button(message_text("app-hint")), message_text("app-tip-stuck")
    await expect(hint).to_be_visible()
    await app.switches_to(message_text("app-daily"))
    await expect(app.header).to_contain_text(message_text("app-daily"))
    secret = await daily_secret(game)
    first, second, *others = wrong_guesses(secret[::-1], 4)

    await app.guesses(first)
    await expect(hint).to_have_count(0)
    await app.check("hint-1-none")
    await app.guesses(second)
    await expect(hint).to_be_visible()

    for guess in (*others, secret[::-1]):
        await app.guesses(guess)
    app = await reopens(phone)
    await app.reads(offer)
    await app.check("hint-2-offered")
    await app.taps(message_text("app-not-now"))
    await expect(app.main).not_to_contain_text(offer)
    app = await reopens(phone)
    await expect(app.results).to_have_count(5)
    await expect(app.main).not_to_contain_text(offer)
