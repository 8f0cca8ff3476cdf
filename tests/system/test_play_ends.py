"""`codemojex play` exits with a one-line message and an exit code, never a traceback."""

from __future__ import annotations

import os
import signal
import subprocess
import sys

import pytest

from tests.commands import codemojex_here

pytestmark = pytest.mark.usefixtures("starts_processes")

MUTE = """
import sys
from codemojex.cli import main
from codemojex.local import play

async def busy(*_):
    return True

play._busy, play._ANSWER_S = busy, 0.5
sys.argv = ["codemojex", "play", "--ephemeral"]
main.main()
"""


def _environment(home):
    keep = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
    return {**keep, "CODEMOJEX_HOME": str(home), "PYTHONIOENCODING": "utf-8"}


def test_a_system_that_stops_answering_ends_a_piped_game_with_a_sentence(short_folder):
    run = subprocess.run(
        [sys.executable, "-c", MUTE],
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


def test_a_game_that_is_ended_while_lines_wait_says_nothing_more(short_folder):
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
        _, said = game.communicate(timeout=200)
        os.close(writing)

    assert said == ""


@pytest.mark.parametrize(
    ("secret", "said"),
    [
        ("🍎🍌🍇", "codemojex: --secret: the code must have 4 to 6 different emojis, but it has 3.\n"),
        (
            "🐶🍌🍇🍓🍒🍍",
            "codemojex: --secret: 🐶 (spot 1) is not in the fruit theme at level expert; choose from ",
        ),
        ("🍎🍎🍇🍓🍒🍍", "codemojex: --secret: emojis must not repeat, but 🍎 is in spots 1 and 2."),
    ],
)
def test_a_secret_that_cannot_be_one_is_refused_in_plain_words(short_folder, secret, said):
    run = codemojex_here("play", "--ephemeral", "--secret", secret, home=short_folder, stdin="")
    assert run.returncode == 1
    assert run.stderr.startswith(said)
    assert run.stderr.count("\n") == 1


def test_commands_while_a_game_is_on_say_which_game_and_how_much_time(short_folder):
    lines = [
        "/new easy hard",
        "/invite",
        "/new hard blind 1",
        "abcdef",
        "abcdef",
        "/giveup yes",
        "/new hard animals 90",
    ]

    run = codemojex_here(
        "play", "--ephemeral", home=short_folder, stdin="\n".join([*lines, "abcdef", "/board", "/verify"])
    )

    assert run.returncode == 0, run.stderr
    assert "Pick one level: easy or hard?" in run.stdout
    assert "You already tried that" in run.stdout
    assert " · game over\n" in run.stdout
    assert "\n🐶🐱🐸🦊🐼🐷 " in run.stdout  # the letters of the game just opened
    assert " · ⏳ 90 min\n" in run.stdout
    assert "your last game never changed" in run.stdout
    assert "fingerprint of your current game" in run.stdout
