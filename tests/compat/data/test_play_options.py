"""`codemojex play` accepts the option values of every release. Where they conflict, the later meaning applies."""

from __future__ import annotations

import pytest

from codemojex.config.settings import BadSettings
from codemojex.local.play_options import PlayOptions, read_options
from tests.support.commands import run_codemojex

SECRET = "🍎🍌🍇🍓🍒🍍"


@pytest.mark.parametrize(
    ("keyboard", "typed", "level", "secret"),
    [
        # Valid only in 80f80da.
        ("easy", SECRET, "normal", SECRET),
        ("normal", "abcdel", "hard", "🍎🍌🍇🍓🍒🍐"),
        ("hard", "a b c d e broccoli", "expert", "🍎🍌🍇🍓🍒🥦"),
        ("hard", "ban grapes d e", "expert", "🍌🍎🥑🍇🍓🍒"),
        ("hard", "fir abc", "expert", "🍍🥝🥦🍎🍌🍇"),
        # Valid in 2272a5b, or in both.
        ("easy", "abcde", "easy", "🍎🍌🍇🍓🍒"),
        ("normal", SECRET, "normal", SECRET),
        ("hard", SECRET, "hard", SECRET),
        ("", "ban cde", "first", "🍌🍇🍓🍒"),
    ],
)
def test_read_options_picks_the_level_that_fits_the_secret(keyboard, typed, level, secret):
    setup = read_options(PlayOptions(typed, keyboard))

    assert (setup.defaults.level, setup.secret) == (level, tuple(secret))


@pytest.mark.parametrize(
    ("keyboard", "secret"), [("first", SECRET), ("easy", "abcdel"), ("normal", "abcder")]
)
def test_read_options_rejects_a_secret_that_no_release_accepted(keyboard, secret):
    with pytest.raises(BadSettings, match="--secret"):
        read_options(PlayOptions(secret, keyboard))


@pytest.mark.parametrize("option", [("--keyboard", "easy"), ("--mode", "blind")], ids=" ".join)
def test_play_with_options_of_the_first_release_reaches_a_win(option, short_folder):
    run = run_codemojex(
        "play", *option, "--secret", SECRET, home=short_folder, stdin=f"/new\n{SECRET}\n/verify"
    )

    assert run.returncode == 0, run.stderr
    assert "sha256sum" in run.stdout  # only a finished game can be verified
