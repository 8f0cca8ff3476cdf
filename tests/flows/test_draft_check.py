"""The board says which earlier result a complete draft contradicts."""

from __future__ import annotations

import pytest

from codemojex.testing.leaks import LeakScan
from tests.wording import has_message

SECRET = "🍎🍌🍇🍓🍒🍍"
SWAPPED, ROTATED = "🍌🍎🍇🍓🍒🍍", "🍌🍇🍎🍓🍒🍍"
LAST_SWAPPED = "🍎🍌🍇🍓🍍🍒"
MARK = "🔎"

pytestmark = pytest.mark.game(usual="hard pegs")


async def draft(player, symbols: str) -> str:
    """Tap the symbols without submitting them, and return the last pop-up."""
    return [await player.presses(symbol) for symbol in symbols][-1]


def is_checked(text: str) -> bool:
    return MARK in text or has_message(text, "check-fits")


@pytest.mark.core
async def test_a_complete_draft_marks_the_row_that_it_contradicts_without_a_message(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(SWAPPED, ROTATED)
    message_count = len(ada.chat.messages)

    await draft(ada, "🍌🍎🍇🍓🍍")
    assert not is_checked(ada.last)
    await draft(ada, "🍒")

    assert has_message(ada.last, "check-contradicts", n=2, result="🟢2 🔶4")
    assert [line[:6] for line in ada.last.splitlines() if line.endswith(MARK)] == [ROTATED]
    assert len(ada.chat.messages) == message_count
    await ada.presses("✅")
    assert len(await ada.chat.guessed()) == 3
    assert not is_checked(ada.last)


async def test_the_code_gets_the_same_answer_as_any_other_draft_that_fits(game):
    answers = []
    for name, symbols in (("Ada", SECRET), ("Bo", "🍌🍎🍇🍓🍍🍒")):
        player = await game.person(name)
        await player.says("/new")
        await player.guesses(SWAPPED)
        await draft(player, symbols)
        answers.append(player.last.replace(symbols, ""))

    assert has_message(answers[0], "check-fits")
    assert answers[0] == answers[1]


async def test_pins_complete_the_draft(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(SWAPPED)
    await ada.says("/pin 1 🍎", "/board")

    await draft(ada, LAST_SWAPPED[1:])

    assert has_message(ada.last, "check-contradicts", n=1, result="🟢2 🔶4")


async def test_a_group_checks_against_everyones_rows_in_the_pop_up(game):
    group = await game.group("Fruit", "Ada", "Bo")
    await group.ada.says("/new")
    await group.ada.guesses(SWAPPED)
    texts = list(group.texts)

    toast = await draft(group.bo, LAST_SWAPPED)

    assert has_message(toast, "check-contradicts-symbols", symbols=SWAPPED, result="🟢2 🔶4")
    assert group.texts == texts


async def test_a_rivals_hidden_guesses_are_not_checked(game):
    ada, bo = await game.person("Ada"), await game.person("Bo")
    await ada.says("/invite")
    await bo.starts(ada.chat.shared_link)
    await ada.says("/new")
    await ada.guesses(SWAPPED)

    toast = await draft(bo, LAST_SWAPPED)

    assert not is_checked(toast + bo.last)


async def test_one_setting_turns_it_off_everywhere(game):
    group = await game.group("Fruit", "Ada")
    await group.ada.alone.says("/settings check off")

    for ada in (group.ada, group.ada.alone):
        await ada.says("/new")
        await ada.guesses(SWAPPED)
        assert await draft(ada, LAST_SWAPPED) == LAST_SWAPPED
        assert not is_checked(ada.last)


@pytest.mark.game(secret=None, dice=71)
@pytest.mark.parametrize(("mode", "shown"), [("pegs", "🟢"), ("classic", "scored"), ("blind", None)])
async def test_the_check_leaks_nothing_in_any_mode(game, mode, shown):
    scan = LeakScan(game)
    group = await game.group("Fruit", "Ada")

    for ada in (group.ada, group.ada.alone):
        await ada.says(f"/new easy {mode}")
        secret = ada.chat.secret
        await ada.guesses(secret[1:] + secret[0])
        await draft(ada, secret[2:] + secret[:2])
        await ada.presses("✅")
        toast = await draft(ada, secret[2:] + secret[:2])  # a repeated guess contradicts its own result
        lines = [line for line in [*toast.splitlines(), *ada.last.splitlines()] if line.startswith(MARK)]
        if shown is None:
            assert not is_checked(toast + ada.last)
        else:
            assert [(shown in line, "🟢" in line) for line in lines] == [(True, mode == "pegs")]

    assert await scan.look() == []
