"""Modes, levels and themes: the feedback that a player gets, and the symbols that they play with."""

from __future__ import annotations

import re

import pytest

from codemojex.game.keyboards import THEMES, Level, keyboard
from codemojex.game.modes import Mode
from tests.support.wording import has_message, message_text

NEAR = "🍌🍎🍇🍓🍒🍍"  # four in place, two elsewhere; 560


async def test_classic_mode_shows_points_but_no_marks(game):
    ada = await game.person("Ada")
    await ada.says("/new classic")

    await ada.guesses(NEAR)

    assert "560/600" in ada.last
    assert not any(word in ada.last for word in ("✅", "❌", "🟢", "🔶"))
    assert not any(has_message(ada.last, key) for key in ("card-pegs", "result-pegs"))


async def test_pegs_mode_shows_exact_and_misplaced_counts_but_no_points(game):
    ada = await game.person("Ada")
    await ada.says("/new pegs")

    await ada.guesses(NEAR)

    assert "🟢4 🔶2" in ada.last
    assert not re.search(r"\b560\b", ada.last)  # the fingerprint may contain these digits


async def test_the_ending_of_a_pegs_game_shows_marks_but_no_points(game):
    ada = await game.person("Ada")
    await ada.says("/new pegs")

    await ada.guesses(NEAR)
    await ada.says("/giveup yes")

    assert message_text("ended-best-pegs", exact=4, misplaced=2) in ada.last
    assert not ada.saw("560/600")


@pytest.mark.parametrize(
    ("mode", "expected"),
    [
        ("classic", message_text("refused-already-tried-points", total=560)),
        ("pegs", message_text("refused-already-tried-pegs", exact=4, misplaced=2)),
        ("blind", message_text("refused-already-tried", number=1)),
    ],
    ids=["classic", "pegs", "blind"],
)
async def test_a_repeated_guess_uses_no_attempt_and_restates_its_feedback(game, mode, expected):
    ada = await game.person("Ada")
    await ada.says("/invite", f"/new {mode}")
    await ada.guesses(NEAR)

    await ada.guesses(NEAR)

    assert ada.last.startswith(expected)
    assert len(await game.guesses_of(ada.chat.played)) == 1


async def test_a_repeated_guess_is_refused_before_the_first_is_scored(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    async with game.paused():
        await ada.guesses(NEAR, NEAR)

    assert ada.saw(message_text("refused-already-tried", number=1))
    assert len(await ada.chat.guessed()) == 1


async def test_blind_mode_shows_no_score_until_the_end(game):
    ada = await game.person("Ada")
    await ada.says("/invite", "/new blind")

    await ada.guesses(NEAR)
    await ada.says("/board")
    before = "\n".join(ada.chat.texts)
    await ada.says("/giveup yes")

    assert "560" not in before
    for key in ("card-pegs", "board-pegs", "result-best", "result-best-now", "ended-best"):
        assert not has_message(before, key)
    assert "560/600" in ada.last


@pytest.mark.parametrize("mode", list(Mode))
async def test_a_crack_wins_in_every_mode(game, mode):
    ada = await game.person("Ada")
    await ada.says("/invite", f"/new {mode}")

    await ada.guesses(ada.chat.secret)

    assert ada.chat.played.winner_id == ada.id


@pytest.mark.parametrize("level", list(Level))
async def test_the_level_sets_the_code_length_keyboard_and_guess_limit(game, level):
    ada = await game.person("Ada")

    await ada.says(f"/new {level}")

    assert ada.chat.played.keyboard == "".join(keyboard("fruit", level).chars)
    assert (len(ada.chat.secret), len(ada.chat.played.keyboard)) == (level.places, level.size)
    assert all(symbol in ada.last for symbol in ada.chat.played.keyboard)
    assert message_text("result-left", n=level.guesses) in ada.last
    await ada.guesses(ada.chat.secret[1:] + ada.chat.secret[0], ada.chat.secret)
    assert message_text("ended-you-won", n=2) in ada.last


@pytest.mark.parametrize("theme", THEMES)
async def test_every_theme_can_be_played(game, theme):
    ada = await game.person("Ada")

    await ada.says(f"/new hard {theme}")
    await ada.guesses(ada.chat.secret)

    assert ada.chat.winner == "Ada"
    assert len(set(ada.chat.secret)) == 6


async def test_new_accepts_options_in_any_order_and_refuses_unknown_ones(game):
    ada = await game.person("Ada")

    await ada.says("/new 15 animals pegs hard")
    played = ada.chat.played
    await ada.says("/giveup yes", "/new chess")

    assert (played.level, played.mode, played.theme) == ("hard", "pegs", "animals")
    assert played.closes_at is not None
    assert has_message(ada.last, "refused-bad-option", option="chess")
    assert len(ada.chat.games) == 1


@pytest.mark.game(secret=None, dice=7)
async def test_a_seeded_rng_draws_a_reproducible_secret(game):
    ada = await game.person("Ada")

    await ada.says("/new")

    assert ada.chat.secret == "🍍🍇🍋🍎🍌🍑"  # random.Random(7)
