"""Modes, levels and themes: the feedback that a player gets, and the symbols that they play with."""

from __future__ import annotations

import re

import pytest

from codemojex.game.keyboards import THEMES, Level, keyboard
from codemojex.game.modes import Mode

NEAR = "🍌🍎🍇🍓🍒🍍"  # four in place, two elsewhere; 560


async def test_classic_tells_points_and_never_a_mark_for_a_position(game):
    ada = await game.person("Ada")
    await ada.says("/new classic")

    await ada.guesses(NEAR)

    assert "560/600" in ada.last
    assert not any(word in ada.last for word in ("in place", "elsewhere", "✅", "❌", "🟩", "🟨"))


async def test_pegs_counts_what_is_right_and_what_is_misplaced(game):
    ada = await game.person("Ada")
    await ada.says("/new pegs")

    await ada.guesses(NEAR)

    assert "🟢4 🔶2" in ada.last
    assert not re.search(r"\b560\b", ada.last)  # the fingerprint may contain these digits


async def test_the_end_of_a_pegs_game_tells_pegs_and_no_points(game):
    ada = await game.person("Ada")
    await ada.says("/new pegs")

    await ada.guesses(NEAR)
    await ada.says("/giveup yes")

    assert "Your best: 🟢4 🔶2." in ada.last
    assert not ada.saw("560/600")


@pytest.mark.parametrize(
    ("mode", "told"),
    [
        ("classic", "560 points"),
        ("pegs", "4 in the right spot, 2 in the wrong spot"),
        ("blind", "on guess 1"),
    ],
)
async def test_the_same_guess_again_costs_nothing_and_tells_what_its_mode_tells(game, mode, told):
    ada = await game.person("Ada")
    await ada.says("/invite", f"/new {mode}")
    await ada.guesses(NEAR)

    await ada.guesses(NEAR)

    assert ada.last.startswith("You already tried that")
    assert told in ada.last
    assert len(await game.guesses_of(game.games[-1])) == 1


async def test_the_same_guess_again_before_its_score_is_known_is_refused_too(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    async with game.paused():
        await ada.guesses(NEAR, NEAR)

    assert ada.saw("You already tried that on guess 1.")
    assert len(await ada.chat.guessed()) == 1


async def test_blind_says_nothing_until_the_end(game):
    ada = await game.person("Ada")
    await ada.says("/invite", "/new blind")

    await ada.guesses(NEAR)
    await ada.says("/board")
    before = "\n".join(ada.chat.texts)
    await ada.says("/giveup yes")

    assert not any(word in before for word in ("560", "in place", "elsewhere", "best"))
    assert "560/600" in ada.last


@pytest.mark.parametrize("mode", list(Mode))
async def test_a_crack_wins_in_every_mode(game, mode):
    ada = await game.person("Ada")
    await ada.says("/invite", f"/new {mode}")

    await ada.guesses(game.games[-1].secret)

    assert game.games[-1].winner_id == ada.id


@pytest.mark.parametrize("level", list(Level))
async def test_codes_keyboards_and_guesses_are_those_of_the_level(game, level):
    ada = await game.person("Ada")

    await ada.says(f"/new {level}")

    assert ada.chat.played.keyboard == "".join(keyboard("fruit", level).chars)
    assert (len(ada.chat.secret), len(ada.chat.played.keyboard)) == (level.places, level.size)
    assert all(symbol in ada.last for symbol in ada.chat.played.keyboard)
    assert f"{level.guesses} guesses left" in ada.last
    await ada.guesses(ada.chat.secret[1:] + ada.chat.secret[0], ada.chat.secret)
    assert "in 2 guesses" in ada.last


@pytest.mark.parametrize("theme", THEMES)
async def test_every_theme_can_be_played(game, theme):
    ada = await game.person("Ada")

    await ada.says(f"/new hard {theme}")
    await ada.guesses(ada.chat.secret)

    assert ada.chat.winner == "Ada"
    assert len(set(ada.chat.secret)) == 6


async def test_options_come_in_any_order_and_what_is_none_is_explained(game):
    ada = await game.person("Ada")

    await ada.says("/new 15 animals pegs hard")
    played = ada.chat.played
    await ada.says("/giveup yes", "/new chess")

    assert (played.level, played.mode, played.theme) == ("hard", "pegs", "animals")
    assert played.closes_at is not None
    assert "I don't know the option “chess”" in ada.last
    assert len(ada.chat.games) == 1


@pytest.mark.game(secret=None, dice=7)
async def test_known_dice_draw_the_same_secret_again(game):
    ada = await game.person("Ada")

    await ada.says("/new")

    assert ada.chat.secret == "🍍🍇🍋🍎🍌🍑"  # random.Random(7)
