"""A near miss is answered with "Did you mean…?" and a button that works, and costs no guess."""

from __future__ import annotations


def offered(person) -> list[str]:
    """Return the commands on the buttons of the last message."""
    return [button["callback_data"] for row in person.chat.messages[-1].keyboard for button in row]


async def test_a_mistyped_command_is_offered_with_its_arguments(game):
    ada = await game.person("Ada")

    await ada.says("/nwe hrad animals")
    await ada.presses("/new hrad animals")
    await ada.presses("/new hard animals")

    assert (ada.chat.played.level, ada.chat.played.theme) == ("hard", "animals")


async def test_a_mistyped_guess_counts_only_once_it_is_confirmed(game):
    ada = await game.person("Ada", language="ru")
    await ada.says("/play hard")

    await ada.says("яблако банан виноград клубнику лимон арбуз")
    assert offered(ada) == ["/guess 🍎🍌🍇🍓🍋🍉"]
    await ada.says("/guess appel banana grapes strawberries lemon watermelon")
    assert offered(ada) == ["/guess 🍎🍌🍇🍓🍋🍉"]
    await ada.presses("🍎🍌🍇🍓🍋🍉")
    await ada.says("1. 🍎🍌🍇🍓🍋🍉")

    assert "уже был" in ada.last


async def test_a_word_that_names_a_command_is_offered_as_that_command(game):
    ada = await game.person("Ada")

    await ada.says("помощь")

    assert offered(ada) == ["/help"]


async def test_suggested_coach_command_offers_help_with_the_open_game(game):
    ada = await game.person("Ada")
    await ada.says("/new", "tip")

    await ada.presses("/coach")

    assert offered(ada) == ["/coach yes", "/coach no"]


async def test_help_and_rules_tolerate_typos(game):
    ada = await game.person("Ada")

    await ada.says("/help levels", "/help levles", "/rules animals", "/rules жывотные")

    levels, mistyped_levels, animals, mistyped_animals = ada.chat.texts
    assert (mistyped_levels, mistyped_animals) == (levels, animals)


async def test_a_guess_with_an_extra_emoji_from_the_theme_counts_once_it_is_confirmed(game):
    ada = await game.person("Ada")
    await ada.says("/new first", "🍎🍌🍇🍓🥝")

    await ada.presses("🍎🍌🍇🍓")

    assert [each.symbols for each in await ada.chat.guessed()] == ["🍎🍌🍇🍓"]
