"""Solo games: guesses and their results, the ways a game ends, and verifying the commitment."""

from __future__ import annotations

import hashlib
import re
import subprocess

import pytest

from tests.play.makers import WRONG
from tests.support.wording import has_message, message_text

NEAR = "🍌🍎🍇🍓🍒🍍"  # 560
FAR = "🍍🍒🍓🍇🍌🍎"  # 240


@pytest.mark.core
async def test_a_guess_is_answered_with_its_points_and_the_best_so_far(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.guesses(NEAR)
    first = ada.last
    await ada.guesses(FAR)

    assert "560/600 · 93%" in first
    assert "240/600 · 40%" in ada.last
    assert message_text("result-best", best=560) in ada.last
    assert message_text("result-left", n=10) in ada.last


@pytest.mark.core
async def test_a_correct_guess_ends_the_game_and_reveals_the_secret(game):
    bo = await game.person("Bo")
    await bo.says("/new")
    await bo.guesses(NEAR)

    await bo.guesses(bo.chat.secret)

    assert bo.chat.winner == "Bo"
    assert message_text("ended-you-won", n=2) in bo.last
    assert bo.chat.secret in bo.last
    assert bo.chat.played.nonce not in bo.last


@pytest.mark.core
async def test_giveup_in_a_solo_game_asks_for_confirmation(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.guesses(NEAR)

    await ada.says("/giveup")
    await ada.presses(message_text("giveup-no"))
    still_open = ada.chat.played.open
    await ada.says("/giveup")
    await ada.presses(message_text("giveup-yes"))

    assert still_open
    assert ada.chat.winner is None
    assert ada.chat.played.closed_reason == "gave_up"
    assert message_text("ended-gave-up") in ada.last
    assert ada.chat.secret in ada.last


@pytest.mark.core
async def test_a_game_ends_when_its_time_limit_expires(game):
    ada = await game.person("Ada")
    await ada.says("/new 15")
    await ada.guesses(NEAR)

    await game.pass_time(minutes=14, seconds=50)
    before = ada.chat.played.open
    await game.pass_time(seconds=15)

    assert before
    assert ada.chat.played.closed_reason == "clock"
    assert message_text("ended-clock") in ada.last


@pytest.mark.core
async def test_a_guess_after_the_time_limit_is_refused(game):
    ada = await game.person("Ada")
    await ada.says("/new 1")
    await game.pass_time(minutes=2)

    await ada.guesses(ada.chat.secret)

    assert ada.chat.winner is None
    assert await ada.chat.guessed() == []


@pytest.mark.core
async def test_a_solo_game_has_twelve_guesses_and_no_time_limit(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await game.pass_time(days=30)
    await ada.guesses(*WRONG[:12])

    assert ada.chat.played.closes_at is None
    assert ada.chat.played.closed_reason == "out_of_guesses"
    assert message_text("ended-out-of-guesses") in ada.last
    assert len(await ada.chat.guessed()) == 12


@pytest.mark.core
async def test_new_is_refused_while_a_game_is_open(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says("/new hard")

    assert message_text("refused-game-running-alone") in ada.last
    assert len(ada.chat.games) == 1


@pytest.mark.core
async def test_the_initial_commitment_matches_the_revealed_secret_and_nonce(game):
    ada = await game.person("Ada")
    await ada.says("/new")
    await ada.presses(message_text("card-more"))
    short = re.search(r"\b[0-9a-f]{16}\b", ada.last)
    await ada.says("/verify")
    shown = re.search(r"[0-9a-f]{64}", ada.last)

    await ada.says("/giveup yes", "/verify")
    nonce = re.search(r"\b[0-9a-f]{32}\b", ada.last)

    sealed = "\x1e".join([*ada.chat.secret, nonce[0]])
    assert hashlib.sha256(sealed.encode()).hexdigest() == shown[0]
    assert shown[0].startswith(short[0])


@pytest.mark.slow
async def test_verify_shows_a_shell_command_that_prints_the_commitment(game):
    ada = await game.person("Ada")
    await ada.says("/new", "/giveup yes")

    await ada.says("/verify")
    command = re.search(r"printf .* sha256sum", ada.last)

    assert message_text("verify-kept") in ada.last
    printed = subprocess.run(["bash", "-c", command[0]], capture_output=True, text=True, check=True).stdout
    assert ada.chat.played.commitment in printed


@pytest.mark.core
async def test_verify_shows_the_commitment_but_not_the_nonce_of_an_open_game(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says("/verify")

    assert ada.chat.played.nonce not in ada.last
    assert ada.chat.played.commitment in ada.last


@pytest.mark.core
@pytest.mark.parametrize(
    ("text", "key", "values"),
    [
        ("🍎🍌🍇🍓🍒", "refused-not-six", {"count": 5}),
        ("🍎🍌🍇🍓🍒🍍🍋", "refused-not-six", {"count": 7}),
        ("🍎🍌🍇🍓🍒🍎", "refused-repeated", {"first": 1, "position": 6}),
        ("🍎🍌🍇🍓🍒🥦", "refused-unknown", {"shown": "🥦", "position": 6}),
        ("🍎🍌🍇🍓🍒🏴‍☠️", "refused-unknown", {"position": 6}),
        ("👍🏽🍌🍇🍓🍒🍍", "refused-unknown", {"position": 1}),
    ],
)
async def test_an_invalid_guess_is_refused_with_a_reason_and_uses_no_attempt(game, text, key, values):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says(text)

    assert has_message(ada.last, key, **values)
    assert await ada.chat.guessed() == []


@pytest.mark.core
@pytest.mark.parametrize(
    "text", ["🍎 🍌 🍇 🍓 🍒 🍍", "🍎\ufe0f🍌\u200b🍇🍓🍒🍍\u2069", "/guess 🍎🍌🍇🍓🍒🍍"]
)
async def test_a_guess_may_have_spaces_invisible_characters_or_a_command(game, text):
    ada = await game.person("Ada")
    await ada.says("/new")

    await ada.says(text)

    assert ada.chat.winner == "Ada"


@pytest.mark.core
@pytest.mark.game(guesses_per_second=1, guesses_burst=3)
async def test_a_flood_of_guesses_is_rate_limited_with_one_warning(game):
    ada = await game.person("Ada")
    await ada.says("/new")

    now = game.clock()
    for wrong in WRONG[:8]:
        await ada.says(wrong, at=now)

    assert len(await ada.chat.guessed()) == 3
    assert sum(has_message(text, "refused-too-fast") for text in ada.chat.texts) == 1
