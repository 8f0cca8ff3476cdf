"""A new player's first minutes: the greeting, help pages, suggested next steps, typed guesses and the tutorial."""

from __future__ import annotations

import pytest

from tests.support.wording import has_message, message_text

SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR = "🍌🍎🍇🍓🍒🍍"


async def test_the_greeting_is_short_and_its_play_button_starts_a_game(game):
    ada = await game.person("Ada")

    await ada.starts()
    hello, buttons = ada.last, ada.chat.buttons
    await ada.presses(message_text("step-new"))

    assert message_text("start-named", name="Ada") in hello
    assert hello.count("\n") < 3
    assert buttons == [message_text("step-new"), message_text("step-help")]
    assert ada.chat.played.open
    await ada.says("/help groups")
    assert ada.chat.messages[-1].keyboard[-2][0]["url"] == "https://t.me/codemojex_bot?startgroup=hello"


async def test_help_is_one_message_with_a_button_for_each_page(game):
    ada = await game.person("Ada")

    await ada.says("/help")
    first = ada.last
    pages = {}
    for tab in ("playing", "levels", "score", "daily", "groups", "commands"):
        await ada.presses(message_text(f"help-tab-{tab}"))
        pages[tab] = ada.last
    await ada.presses(message_text("help-tab-start"))

    assert len(ada.chat.messages) == 1
    assert "🟢2 🔶1" in first
    assert ada.last == first
    assert "/giveup" in pages["commands"]
    assert message_text("help-playing") in pages["playing"]
    assert len(set(pages.values())) == 6
    await ada.says("/help daily")
    assert ada.last == pages["daily"]


async def test_a_refusal_offers_buttons_for_the_next_step(game):
    ada = await game.person("Ada")

    await ada.guesses(SECRET)
    idle = ada.chat.buttons
    await ada.presses(message_text("step-new"))
    await ada.says("/new")

    assert idle == [message_text("step-new")]
    assert message_text("step-board") in ada.chat.buttons


@pytest.mark.parametrize(
    ("language", "text"),
    [
        ("en", "banana apple grapes strawberry cherries pineapple"),
        ("en", "ban app gra str che pin"),
        ("en", "bacdef"),
        ("en", "2 1 3 4 5 6"),
        ("en", f"My guess: {NEAR}!"),
        ("en", "/guess banana apple grapes strawberry cherry pineapple"),
        ("ru", "банан яблоко виноград клубника вишня ананас"),
        ("ru", f"моя попытка – {NEAR}"),
    ],
)
async def test_guess_spelled_out_in_words_counts_in_a_private_chat(game, language, text):
    """A guess may use names, prefixes, letters or numbers, and may be surrounded by other words."""
    ada = await game.person("Ada", language=language)
    await ada.says("/new")

    await ada.says(text)

    assert [each.symbols for each in await ada.chat.guessed()] == [NEAR]


async def test_conversation_uses_no_attempt_and_a_guess_within_it_needs_confirmation(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    for text in ("hello", "I had an apple and a banana", "what is the code?", f"why not {NEAR}, my friend"):
        await ada.says(text)
    before, asked = await ada.chat.guessed(), ada.last
    await ada.presses(NEAR)
    await game.rest()

    assert before == []
    assert message_text("perhaps") in asked
    assert [each.symbols for each in await ada.chat.guessed()] == [NEAR]


async def test_an_unknown_emoji_name_is_reported_and_uses_no_attempt(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says("apple banana orange grapes cherries pineapple")

    assert "orange" in ada.last
    assert await ada.chat.guessed() == []

    # A name from another theme.
    await ada.says("cat")

    assert message_text("aside-elsewhere", symbols="🐱") in ada.last


async def test_typed_guesses_in_a_group_count_as_a_command_or_reply_but_not_as_chatter(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    before = len(group.messages)

    await group.bo.says("I had a banana and an apple for lunch", "bacdef")
    guesses_from_chatter, silent = await group.guessed(), len(group.messages) == before
    await group.bo.says("/guess banana apple grapes strawberry cherries pineapple")
    await group.ada.replies("2 1 3 4 5 6")

    assert guesses_from_chatter == []
    assert silent
    assert [each.symbols for each in await group.guessed()] == [NEAR, NEAR]


async def test_a_pasted_daily_link_starts_the_daily(game):
    ada = await game.person("Ada")

    await ada.says("look: https://t.me/codemojex_bot?start=daily")

    assert ada.chat.played.kind == "daily"


@pytest.mark.parametrize(("language", "apple"), [("en", "apple"), ("ru", "яблоко")])
async def test_screen_reader_mode_uses_words_in_messages_buttons_and_toasts(game, language, apple):
    """Screen reader mode has no bars, reports results in words and labels buttons with names."""
    ada = await game.person("Ada", language=language)
    await ada.says("/settings reader on", "/new pegs")

    toast = await ada.presses(apple)
    await ada.guesses(NEAR)

    assert toast.startswith(apple)
    assert ada.saw(message_text("board-pegs", language=language, exact=4, misplaced=2))
    shown = "".join(ada.chat.texts) + "".join(ada.chat.buttons)
    assert not set(shown) & set(f"▰▱🟢🔶⬜{SECRET}")
    assert apple in shown


@pytest.mark.game(usual="", secret="🍌🍎🍇🍓")
async def test_tips_cover_only_the_first_three_guesses_of_the_first_game(game):
    """The tutorial covers the first three guesses. It can be skipped and is shown only once."""
    ada = await game.person("Ada")
    await ada.starts()

    await ada.presses(message_text("step-new"))
    cards = [ada.last]
    for guess in ("🍎🍌🍒🍍", "🍌🍎🍒🍇", "🍌🍎🍍🍓", "🍌🍇🍎🍓"):
        await ada.guesses(guess)
        cards.append(ada.last)
    await ada.guesses(ada.chat.secret)
    await ada.says("/new first")

    assert message_text("guide-begin", n=4) in cards[0]
    assert has_message(cards[1], "guide-rest", symbols="🍇🍓")
    assert all("👉" in each for each in cards[:4])
    assert "👉" not in cards[4] + ada.last


@pytest.mark.game(usual="", secret="🍌🍎🍇🍓")
async def test_a_new_player_can_turn_off_the_tips(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    before = ada.last

    await ada.presses(message_text("card-more"))
    await ada.presses(message_text("guide-skip"))

    assert "👉" in before
    assert "👉" not in ada.last
    assert "✅" in ada.chat.buttons
