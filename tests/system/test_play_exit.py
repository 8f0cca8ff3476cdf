"""`codemojex play` exits with a one-line message and an exit code, never a traceback."""

from __future__ import annotations

import os
import signal
import subprocess
import sys

import pytest

from tests.support.commands import run_codemojex
from tests.system.messages import english

UNRESPONSIVE_PLAY = """
import sys
from codemojex.cli import main
from codemojex.local import play

async def busy(*_):
    return True

play._is_busy, play._ANSWER_TIMEOUT_S = busy, 0.5
sys.argv = ["codemojex", "play", "--ephemeral"]
main.main()
"""


def _environment(home):
    keep = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
    return {**keep, "CODEMOJEX_HOME": str(home), "PYTHONIOENCODING": "utf-8"}


def test_non_interactive_play_exits_with_an_error_if_the_bot_stops_responding(short_folder):
    run = subprocess.run(
        [sys.executable, "-c", UNRESPONSIVE_PLAY],
        input="/new\n",
        env=_environment(short_folder),
        cwd=short_folder,
        capture_output=True,
        text=True,
        timeout=200,
        check=False,
    )

    assert run.returncode == 1
    assert run.stderr == "codemojex: no answer within 0.5 s; see play/play.log in CODEMOJEX_HOME\n"


def test_sigterm_with_pending_input_prints_no_error(short_folder):
    reading, writing = os.pipe()
    with subprocess.Popen(
        [sys.executable, "-m", "codemojex.cli.main", "play", "--ephemeral"],
        stdin=reading,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env=_environment(short_folder),
        cwd=short_folder,
        text=True,
    ) as game:
        os.close(reading)
        os.write(writing, b"abcdef\n" * 5_000)
        assert game.stdout is not None
        game.stdout.readline()

        game.send_signal(signal.SIGTERM)
        _, stderr = game.communicate(timeout=200)
        os.close(writing)

    assert stderr == ""


@pytest.mark.parametrize(
    ("secret", "expected"),
    [
        ("🍎🍌🍇", "codemojex: --secret: the code must have 4 to 6 different emojis, but it has 3.\n"),
        (
            "🐶🍌🍇🍓🍒🍍",
            "codemojex: --secret: 🐶 (spot 1) is not in the fruit theme at level expert; choose from ",
        ),
        ("🍎🍎🍇🍓🍒🍍", "codemojex: --secret: emojis must not repeat, but 🍎 is in spots 1 and 2."),
    ],
)
def test_invalid_secret_option_is_explained(short_folder, secret, expected):
    run = run_codemojex("play", "--ephemeral", "--secret", secret, home=short_folder, stdin="")
    assert run.returncode == 1
    assert run.stderr.startswith(expected)
    assert run.stderr.count("\n") == 1


def test_non_interactive_play_shows_the_current_game_and_its_time_limit(short_folder):
    lines = [
        "/new easy hard",
        "/invite",
        "/new hard blind 1",
        "abcdef",
        "abcdef",
        "/giveup yes",
        "/new hard animals 90",
    ]

    run = run_codemojex(
        "play", "--ephemeral", home=short_folder, stdin="\n".join([*lines, "abcdef", "/board", "/verify"])
    )

    assert run.returncode == 0, run.stderr
    assert english("refused-one-level", first="easy", option="hard") in run.stdout
    assert "You already tried that" in run.stdout
    assert f" · {english('card-ended')}\n" in run.stdout
    assert "\n🐶🐱🐸🦊🐼🐷 " in run.stdout  # the letters of the game just opened
    assert "⏳ until " in run.stdout
    assert english("verify-kept") in run.stdout
    assert "seal of your current game" in run.stdout
