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
async def test_scores_shown_in_the_chat_match_the_test_vectors(game):
    """A symbol earns 100 points, minus 20 for each position that it is off."""
    ada = await game.person("Ada")
    await ada.says("/new hard")

    for row in ROWS:
        await ada.guesses(row["guess"])

        expected = "🎉" if row["total"] == 600 else f"{row['total']}/600 · {row['percent']}%"
        assert any(f"\n{row['guess']} " in text and expected in text for text in ada.chat.texts)


async def test_swapping_two_symbols_never_scores_540_or_580(game):
    # Swapping two positions gives the highest totals below 600.
    ada = await game.person("Ada")
    await ada.says("/new")

    for one, other in list(itertools.combinations(range(6), 2))[:11]:
        six = list(ada.chat.secret)
        six[one], six[other] = six[other], six[one]
        await ada.guesses(six)

    assert {each.points for each in await ada.chat.guessed()} == {560, 520, 480, 440, 400}


async def test_pending_results_for_one_chat_are_delivered_in_one_card(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    message_count = len(ada.chat.messages)

    # All three guesses are admitted before the worker scores any.
    async with game.paused():
        await ada.guesses("🍌🍎🍇🍓🍒🍍", "🍍🍒🍓🍇🍌🍎", "🥝🍑🍋🍉🍈🍐")

    assert len(ada.chat.messages) == message_count
    assert all(
        row in ada.last
        for row in ("🍌🍎🍇🍓🍒🍍 ▰▰▰▰▱ 560", "🍍🍒🍓🍇🍌🍎 ▰▰▱▱▱ 240", "🥝🍑🍋🍉🍈🍐 ▱▱▱▱▱ 0")
    )
