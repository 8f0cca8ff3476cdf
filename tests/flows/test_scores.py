"""The scores of guesses, as shown to the player."""

from __future__ import annotations

import itertools
import json
from pathlib import Path

import pytest

VECTORS = json.loads((Path(__file__).parents[1] / "game" / "scores.json").read_text("utf-8"))
# The correct guess goes last, because it ends the game.
ROWS = sorted(VECTORS["rows"], key=lambda row: row["total"])


@pytest.mark.game(secret=VECTORS["secret"])
async def test_a_guess_earns_what_the_vectors_say(game):
    """A symbol earns 100 points, minus 20 for each position that it is off."""
    ada = await game.person("Ada")
    await ada.says("/new hard")

    for row in ROWS:
        await ada.guesses(row["guess"])

        told = "🎉" if row["total"] == 600 else f"{row['total']}/600 · {row['percent']}%"
        assert any(f"\n{row['guess']} " in text and told in text for text in ada.chat.texts)


async def test_540_and_580_never_come_about(game):
    # Swapping two positions gives the highest totals below 600.
    ada = await game.person("Ada")
    await ada.says("/new")

    for one, other in list(itertools.combinations(range(6), 2))[:11]:
        six = list(ada.chat.secret)
        six[one], six[other] = six[other], six[one]
        await ada.guesses(six)

    assert {each.points for each in await ada.chat.guessed()} == {560, 520, 480, 440, 400}


async def test_results_that_wait_for_one_chat_are_told_at_once(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    said = len(ada.chat.messages)

    # All three guesses are admitted before the worker scores any.
    async with game.paused():
        await ada.guesses("🍌🍎🍇🍓🍒🍍", "🍍🍒🍓🍇🍌🍎", "🥝🍑🍋🍉🍈🍐")

    assert len(ada.chat.messages) == said
    assert all(
        row in ada.last
        for row in ("🍌🍎🍇🍓🍒🍍 ▰▰▰▰▱ 560", "🍍🍒🍓🍇🍌🍎 ▰▰▱▱▱ 240", "🥝🍑🍋🍉🍈🍐 ▱▱▱▱▱ 0")
    )
