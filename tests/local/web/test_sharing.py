"""Sharing, inline mode, pins, photos and collapsed quotes in the web client."""

from __future__ import annotations

from playwright.async_api import expect

from tests.local.telegram.conftest import client
from tests.local.telegram.pictures import png

LONG = "<blockquote expandable>" + "\n".join(f"guess {n}" for n in range(1, 9)) + "</blockquote>"


async def test_a_result_can_be_shared_by_button_and_by_inline_query(windows, game):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.says("/new")
    await expect(ada.keyboard()).to_be_visible()
    await game.rest()
    await ada.says(game.games[-1].secret)
    await ada.says("/share")
    await ada.sees("Can you beat me")

    await ada.keyboard().get_by_role("link", name="Send to a friend").click()
    await ada.page.get_by_role("menu").get_by_role("menuitem", name="Code breakers").click()

    assert "start=c_" in await ada.text.input_value()

    await ada.text.fill("@codemojex_bot ")
    await ada.page.get_by_role("button", name="Invite a friend to the daily puzzle").click()

    await expect((await ada.sees("today's emoji code")).get_by_text("via codemojex")).to_be_visible()


async def test_pinned_messages_spoiler_photos_and_collapsed_quotes_are_rendered(windows, game):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.sees("Hi, Ada!")
    (person,) = [each for each in game.telegram.people.values() if each.name == "Ada"]

    async with client(game.telegram) as bot:
        board = await bot.send_message(person.id, f"The board\n{LONG}", parse_mode="HTML")
        await board.pin()
        await bot.send_photo(person.id, png(300, 200), caption="A picture", has_spoiler=True)

    await expect(ada.page.get_by_role("button", name="Pinned message")).to_contain_text("The board")
    await ada.log.get_by_role("button", name="Show all").click()
    await expect(ada.log.get_by_role("button", name="Show less")).to_be_visible()
    await ada.log.get_by_role("button", name="Hidden picture; press to show").click()
    await expect(ada.log.get_by_role("img", name="Picture")).to_be_visible()

    async with client(game.telegram) as bot:
        await bot.delete_message(person.id, board.message_id)

    await expect(ada.page.get_by_role("button", name="Pinned message")).to_be_hidden()
