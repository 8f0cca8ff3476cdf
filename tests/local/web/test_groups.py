"""Group play in the web client, with a separate window for each person."""

from __future__ import annotations

from playwright.async_api import expect

from tests.local.web.tab import PHONE

SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR = "🍌🍎🍇🍓🍒🍍"
FAR = "🍌🍎🍓🍇🍍🍒"


async def test_two_players_share_a_board_and_both_see_the_winner(windows):
    ada, bo = await windows.window("Ada"), await windows.window("Bo", size=PHONE)
    for each in (ada, bo):
        await each.opens("Code breakers")

    await ada.says("/new classic")
    await ada.says(FAR)
    await bo.sees("480")
    await bo.says(NEAR)
    await ada.sees("560")
    await bo.presses(*SECRET, "✅")

    # Both see the winner, and a board without buttons.
    for each in (ada, bo):
        await each.sees("Bo cracked")
        board = await each.sees("cracked!")
        await expect(board.get_by_role("group", name="Buttons")).to_have_count(0)
    await expect(ada.log.locator(".row.mine")).to_have_count(2)
    await expect(bo.log.locator(".row.mine")).to_have_count(1)


async def test_a_draft_toast_in_a_group_is_shown_only_to_its_author(windows):
    ada, bo = await windows.window("Ada"), await windows.window("Bo")
    for each in (ada, bo):
        await each.opens("Code breakers")
    await ada.says("/new classic")
    await expect(bo.keyboard()).to_be_visible()

    await bo.presses("🍌", "🍎")

    await bo.sees_toast("🍌🍎")
    await expect(ada.page.locator("#toast")).to_be_hidden()


async def test_unread_badges_show_until_the_chat_is_opened(windows):
    ada, bo = await windows.window("Ada"), await windows.window("Bo")
    await bo.opens("Code breakers")

    await bo.says("Who is in?")
    await bo.says("Anybody?")

    await expect(ada.entry("Code breakers").locator(".badge")).to_have_text("2")
    await expect(ada.page.get_by_role("radio", name="Ada, 2 unread")).to_be_visible()
    await expect(bo.entry("Code breakers").locator(".badge")).to_be_hidden()

    await ada.opens("Code breakers")

    await expect(ada.entry("Code breakers").locator(".badge")).to_be_hidden()


async def test_one_window_can_switch_between_people(windows):
    page = await windows.window("Ada")
    await page.opens("Code breakers")
    await page.says("I am Ada")

    await page.page.get_by_role("button", name="Sending as Ada").click()
    await page.page.get_by_role("menuitemradio", name="Bo").click()
    await page.says("And I am Bo")

    await expect(page.message("And I am Bo")).to_have_class("row mine first last")
    await expect(page.message("I am Ada").locator(".who")).to_have_text("Ada")


async def test_replies_edits_reactions_and_removals_reach_everybody(windows):
    ada, bo = await windows.window("Ada"), await windows.window("Bo")
    for each in (ada, bo):
        await each.opens("Code breakers")
    await ada.says("Red ones firts")

    await bo.menu(await bo.sees("Red ones firts"), "Reply")
    await bo.says("Why?")
    await bo.menu(bo.log.locator(".row.theirs").last, "React with 🔥")

    answer = await ada.sees("Why?")
    await expect(answer.get_by_role("button", name="In reply to Ada: Red ones firts")).to_be_visible()
    await expect(ada.log.get_by_role("button", name="🔥 from Bo")).to_be_visible()

    await ada.menu(ada.log.locator(".row.mine"), "Edit")
    await expect(ada.text).to_have_value("Red ones firts")
    await ada.says("Red ones first")
    await ada.says("Never mind")
    await ada.menu(await ada.sees("Never mind"), "Delete")

    await expect(
        bo.log.locator(".row.theirs").filter(has_text="Red ones first").locator(".edited")
    ).to_be_visible()
    await expect(bo.message("Never mind")).to_have_count(0)


async def test_the_add_button_creates_a_person_and_adds_them_to_the_group(windows):
    ada = await windows.window("Ada")

    await ada.page.locator("#newcomer").click()

    await ada.becomes("Dee")
    await ada.opens("Code breakers")
    await ada.sees("Ada added Dee")


async def test_a_new_group_contains_the_bot_and_the_selected_members(windows):
    ada, cy = await windows.window("Ada"), await windows.window("Cy")

    await ada.page.get_by_role("button", name="New group or person").click()
    await ada.page.get_by_role("menuitem", name="New group").click()
    await ada.page.get_by_label("Title").fill("Two of us")
    await ada.page.get_by_role("checkbox", name="Cy").uncheck()
    await ada.page.get_by_role("button", name="Create").click()

    await ada.sees("Hi, everyone!")
    await expect(ada.page.locator("#chat-about")).to_have_text("Ada, Bo and the bot")
    await expect(cy.entry("Two of us")).to_have_count(0)


async def test_a_person_created_with_russian_is_greeted_in_russian(windows):
    ada = await windows.window("Ada")

    await ada.page.get_by_role("button", name="New group or person").click()
    await ada.page.get_by_role("menuitem", name="New person").click()
    await ada.page.get_by_label("Name").fill("Юля")
    await ada.page.get_by_label("Language").select_option("ru")
    await ada.page.get_by_role("button", name="Add", exact=True).last.click()
    await ada.becomes("Юля")
    await ada.opens("codemojex")
    await ada.starts()

    await ada.sees("Привет, Юля!")
