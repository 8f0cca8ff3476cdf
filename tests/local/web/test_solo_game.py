"""A solo game in the web client, played by typing, with buttons and without a mouse."""

from __future__ import annotations

from playwright.async_api import expect

SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR = "🍌🍎🍇🍓🍒🍍"


async def test_a_player_wins_by_typing_guesses(windows):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.sees("Hi, Ada!")

    await ada.says("/new classic")
    await expect(ada.keyboard()).to_be_visible()
    await ada.says(NEAR)
    await ada.sees("560/600")
    await ada.says(SECRET)

    await ada.sees("cracked!")
    await expect(ada.message("cracked!").get_by_role("group", name="Buttons")).to_have_count(0)


async def test_a_player_wins_by_composing_a_guess_with_buttons(windows, game):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.says("/new classic")
    await expect(ada.keyboard()).to_be_visible()

    # Press the buttons without waiting for the answers.
    await ada.presses(*SECRET, "✅")

    await ada.sees("cracked!")
    await expect(ada.log.locator("[aria-busy]")).to_have_count(0)
    assert len(await game.app.store.read(_guesses)) == 1


def _guesses(tx):
    from codemojex.testing import facts

    (played,) = facts.all_games(tx)
    return facts.guesses_of(tx, played.id)


async def test_a_button_press_shows_a_toast_updates_the_card_and_keeps_the_focus(windows):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.says("/new classic")
    banana = ada.keyboard().get_by_role("button", name="banana")

    await banana.focus()
    await ada.page.keyboard.press("Enter")

    await ada.sees_toast("🍌")
    await ada.sees("🍌⬜")
    await expect(banana).to_be_focused()


async def test_a_game_can_be_played_without_a_mouse(windows):
    ada = await windows.window("Ada")
    key = ada.page.keyboard

    # Start from the top of the page, and never use the pointer.
    await ada.page.reload()
    await expect(ada.page.get_by_role("button", name="Start", exact=True)).to_be_visible()
    await key.press("Tab")
    await expect(ada.page.locator("#skip")).to_be_focused()
    await key.press("Enter")
    await key.press("Enter")  # Start
    await ada.sees("Hi, Ada!")
    await key.press("Escape")  # focuses the text box from anywhere
    await key.type("/ne")
    await expect(ada.page.get_by_role("option", name="/new")).to_have_attribute("aria-selected", "true")
    await key.press("Enter")
    apple = ada.keyboard().get_by_role("button", name="apple 🍎")
    await expect(apple).to_be_visible()
    while not await apple.evaluate("each => each === document.activeElement"):
        await key.press("Shift+Tab")
    for _ in SECRET:
        await key.press("Enter")
        await key.press("ArrowRight")
    await ada.sees(SECRET)
    await key.press("End")
    await key.press("ArrowLeft")  # from More to Hint
    await key.press("ArrowLeft")
    await key.press("Enter")

    await ada.sees("cracked!")


async def test_the_palette_inserts_the_symbols_of_the_running_game(windows):
    ada = await windows.window("Ada")
    await ada.starts()
    await ada.says("/new easy animals")
    await expect(ada.keyboard().get_by_role("button", name="dog")).to_be_visible()

    await ada.page.get_by_role("button", name="Game emojis").click()
    palette = ada.page.get_by_role("group", name="Game emojis")
    await palette.get_by_role("button", name="fox").click()
    await palette.get_by_role("button", name="dog").click()

    await expect(ada.text).to_have_value("🦊🐶")
    await expect(palette.get_by_role("button")).to_have_count(8)
    await expect(palette.locator(".used")).to_have_count(2)
