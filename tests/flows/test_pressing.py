"""A flow can press a button by its command, which stays the same when the label changes."""

import pytest

from codemojex.local.telegram import CannotDo, Person

MISS = "🍌🍎🍇🍓🍒🍍"


@pytest.fixture
def pressed(monkeypatch):
    """The callback data of each press."""
    presses, press = [], Person.press

    def record(self, message, button, **options):
        presses.append(message.callback_data(button))
        return press(self, message, button, **options)

    monkeypatch.setattr(Person, "press", record)
    return presses


@pytest.mark.parametrize("language", ["en", "ru"])
async def test_a_command_presses_the_newest_button_that_runs_it(game, pressed, language):
    ada = await game.person("Ada", language=language)
    for _ in range(2):
        await ada.says("/new")
        await ada.guesses(ada.chat.secret)

    await ada.presses("/share")

    assert pressed[-1] == f"/share {ada.chat.played.id}"


async def test_the_hint_button_is_pressed_by_its_command(game, pressed):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(MISS)

    await ada.presses("/hint")

    assert ":hint:" in pressed[-1]


async def test_a_command_is_looked_up_on_the_given_message(game, pressed):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)
    first, ending = ada.chat.played, ada.chat.messages[-1]
    await ada.says("/new")
    await ada.guesses(ada.chat.secret)

    await ada.presses("/share", on=ending)

    assert pressed[-1] == f"/share {first.id}"


async def test_an_ambiguous_or_unknown_command_presses_nothing_and_lists_the_commands(game, pressed):
    ada = await game.person("Ada")
    await ada.says("/settings language")

    for button in ("/settings language", "/settings language e", "/sett", "A former label", ""):
        with pytest.raises(CannotDo, match="/settings language ru"):
            await ada.presses(button)
    assert pressed == []
