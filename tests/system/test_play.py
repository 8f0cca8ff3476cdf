"""`codemojex play` with piped input, end to end."""

from __future__ import annotations

import contextlib
import fcntl
import os
import pty
import sqlite3
import stat
import subprocess
import sys
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.keyboards import THEMES
from codemojex.play.daily.daily import local_day, theme_of
from tests.support.commands import run_codemojex
from tests.support.wording import has_message
from tests.system.deployment import codemojex

SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR = "🍌🍎🍇🍓🍒🍍"
CLASSIC = ("play", "--mode", "classic", "--secret", SECRET)


def test_game_can_be_played_from_stdin_in_a_locale_without_emojis(short_folder):
    run = codemojex(
        *CLASSIC,
        "--ephemeral",
        home=short_folder,
        stdin=f"/new\n{NEAR}\n{SECRET}\n",
        LC_ALL="C",
        PYTHONUTF8="0",
        PYTHONIOENCODING="",
    )

    assert run.returncode == 0, run.stderr
    assert f"{NEAR} ▰▰▰▰▱ 560\n560/600 · 93%" in run.stdout
    assert run.stdout.index("560/600") < run.stdout.index("The code:")
    assert run.stderr == ""


def test_play_resumes_the_saved_game(short_folder):
    first = run_codemojex(*CLASSIC, home=short_folder, stdin=f"/new\n{NEAR}\n")
    assert first.returncode == 0, first.stderr

    second = run_codemojex(*CLASSIC, home=short_folder, stdin=f"/board\n{SECRET}\n")

    assert second.returncode == 0, second.stderr
    assert "560" in second.stdout
    assert "The code:" in second.stdout


def test_letters_select_the_symbols_of_the_current_game(short_folder):
    # Choose a theme that differs from the daily's, both today and after midnight.
    now = datetime.now(UTC)
    daily = {theme_of(local_day(now + timedelta(days=days), "UTC")) for days in (0, 1)}
    own = next(theme for theme in THEMES if theme not in daily)

    run = run_codemojex(
        "play",
        "--ephemeral",
        home=short_folder,
        stdin=f"/new normal {own}\n/daily\nabcde\nabcdef\n/leave\nabcdef\n",
    )

    # The letters select the daily's symbols (five, or six on some days), and after /leave those of the solo game.
    assert run.returncode == 0, run.stderr
    assert "This game doesn't use" not in run.stdout
    assert run.stdout.count("  🟢") == 2


@pytest.mark.parametrize(
    "secret", ["abcdef", "ABC def", "apple banana grapes strawberry cherries pineapple", ":apple: b c d e f"]
)
def test_a_secret_may_be_letters_or_emoji_names(short_folder, secret):
    run = run_codemojex("play", "--ephemeral", "--secret", secret, home=short_folder, stdin="/new\nabcdef\n")
    assert run.returncode == 0, run.stderr
    assert "The code:" in run.stdout


def test_letters_work_in_pins_and_partial_guesses(short_folder):
    lines = ["/new", "/pin 1 a", "/pin 2 banana", "cdfe"]
    run = run_codemojex(*CLASSIC, "--ephemeral", home=short_folder, stdin="\n".join(lines))

    # The card is not printed again for each pin.
    assert run.returncode == 0, run.stderr
    assert "🍎🍌🍇🍓🍍🍒 ▰▰▰▰▱ 560" in run.stdout
    assert run.stdout.count("Crack the code") == 1
    assert "(edited)" not in run.stdout


def test_privacy_export_is_saved_with_owner_only_permissions(short_folder):
    run = run_codemojex("play", home=short_folder, stdin="/new normal\nabcdef\n/privacy export\n")

    export_file = short_folder / "play/downloads/codemojex.json"
    assert run.returncode == 0, run.stderr
    assert str(export_file) in run.stdout
    assert stat.S_IMODE(export_file.stat().st_mode) == 0o600
    assert "🍎🍌🍇🍓🍒🍍" in export_file.read_text(encoding="utf-8")
    assert [file.name for file in short_folder.iterdir()] == ["play"], (
        "play must write only to its own subfolder"
    )


def test_ephemeral_play_leaves_only_the_exported_file(short_folder):
    environment = {"TMPDIR": str(short_folder)}
    quiet = run_codemojex("play", "--ephemeral", home=short_folder, stdin="/new\n", **environment)
    asked = run_codemojex(
        "play", "--ephemeral", home=short_folder, stdin="/new\n/privacy export\n", **environment
    )

    assert (quiet.returncode, asked.returncode) == (0, 0), asked.stderr
    [export_file] = [path for path in short_folder.rglob("*") if path.is_file()]
    assert str(export_file) in asked.stdout


@pytest.mark.parametrize(
    ("locale", "greeting"), [("ru_RU.UTF-8", "Разгадай код"), ("de_DE.UTF-8", "Crack the code")]
)
def test_language_follows_the_locale_until_it_is_set(short_folder, locale, greeting):
    first = run_codemojex("play", home=short_folder, stdin="/new\n\n", LC_ALL=locale)
    second = run_codemojex("play", home=short_folder, stdin="/settings language en\n\n", LC_ALL=locale)

    assert (first.returncode, second.returncode) == (0, 0), first.stderr + second.stderr
    assert greeting in first.stdout
    assert ("Введи попытку" in first.stdout) == locale.startswith("ru")
    assert "Type a guess or a command" in second.stdout


def play_at_terminal(home, *lines: str, options: Sequence[str] = ("--secret", SECRET)) -> list[str]:
    """Type lines at a dumb terminal, and then quit. Return the output before each prompt."""
    master, slave = pty.openpty()
    with subprocess.Popen(
        [sys.executable, "-m", "codemojex.cli.main", "play", *options],
        env={**os.environ, "CODEMOJEX_HOME": str(home), "TERM": "dumb", "LC_ALL": "C.UTF-8"},
        cwd=home,
        stdin=slave,
        stdout=slave,
    ) as game:
        os.close(slave)
        outputs = []
        for line in (*lines, "/quit"):
            output = b""
            while b"\n> " not in output:
                output += os.read(master, 4096)
            outputs.append(output.decode())
            os.write(master, f"{line}\n".encode())
        assert game.wait(30) == 0
    os.close(master)
    return outputs


def test_a_board_is_waiting_at_a_terminal_and_is_kept_once_it_is_played(short_folder):
    board, result = play_at_terminal(short_folder, "abcd", options=("--secret", "bacd"))
    [resumed] = play_at_terminal(short_folder)

    assert "10 guesses left" in board
    assert not has_message(board, "guide-begin")  # the terminal has no keys to tap
    assert "🟢2 🔶2" in result
    assert "9 guesses left" in resumed


def test_an_unplayed_waiting_board_gives_way_without_a_loss(short_folder):
    play_at_terminal(short_folder, options=())
    piped = run_codemojex("play", home=short_folder, stdin="abcd\n/quit\n")
    _, hard, refusal = play_at_terminal(short_folder, "/new hard", "/new", options=())

    assert has_message(piped.stdout, "refused-no-game")
    assert "/giveup" in piped.stdout
    assert "First level" not in piped.stdout
    assert "Hard level · 12 guesses left" in hard
    assert "gave up" not in hard
    assert has_message(refusal, "refused-game-running-alone")


def test_resumed_game_shows_its_guesses_and_pins(short_folder):
    first = run_codemojex(*CLASSIC, home=short_folder, stdin=f"/new\n{NEAR}\n/pin 3 c\n")
    assert first.returncode == 0, first.stderr

    [greeted] = play_at_terminal(short_folder)

    assert f"1. {NEAR}  560/600" in greeted
    assert "11 guesses left" in greeted
    assert "Pinned: ⬜⬜🍇⬜⬜⬜" in greeted


def test_bad_input_is_explained_and_uses_no_guess(short_folder):
    bad = {
        "/dance": "I don't know the command /dance.",
        f"{SECRET}🍉": "you sent 7.",
        "🍎🍎🍇🍓🍒🍍": "🍎 is in spots",
        "🐶🍌🍇🍓🍒🍍": "This game doesn't use 🐶 (spot 1).",
        "🍎" * 4000: "That's too long for a guess.",
        "hello there": "To guess, send emojis or their names.",
    }

    lines = ["/new", *bad, NEAR]
    run = run_codemojex(*CLASSIC, "--ephemeral", home=short_folder, stdin="\n".join(lines))

    # The valid guess at the end is the first of twelve.
    assert run.returncode == 0, run.stderr
    assert [answer for answer in bad.values() if answer not in run.stdout] == []
    assert "560/600" in run.stdout
    assert "11 guesses left" in run.stdout


@pytest.mark.parametrize(
    ("option", "value"),
    [
        ("--secret", "🍎🍌🍇"),
        ("--secret", "🐶🍌🍇🍓🍒🍍"),
        ("--secret", "abcdez"),
        ("--secret", "dog banana grapes strawberry cherries pineapple"),
        ("--keyboard", "huge"),
        ("--mode", "chess"),
        ("--theme", "rocks"),
    ],
)
def test_invalid_option_gives_a_one_line_error(short_folder, option, value):
    run = run_codemojex("play", "--ephemeral", option, value, home=short_folder, stdin="")

    assert run.returncode == 1
    assert len(run.stderr.strip().splitlines()) == 1, run.stderr
    assert option in run.stderr


def test_play_exits_cleanly_with_closed_standard_streams(short_folder):
    command = f"{sys.executable} -m codemojex.cli.main play --ephemeral <&- >&- 2>&-"
    environment = {**os.environ, "CODEMOJEX_HOME": str(short_folder)}
    run = subprocess.run(
        ["/bin/sh", "-c", command],
        env=environment,
        cwd=short_folder,
        stdin=subprocess.DEVNULL,
        timeout=200,
        check=False,
    )

    assert run.returncode == 0


def test_second_play_in_the_same_folder_is_refused(short_folder):
    (short_folder / "play").mkdir()
    with (short_folder / "play/play.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)

        run = run_codemojex("play", home=short_folder, stdin="/new\n")

    assert run.returncode == 1
    assert run.stderr.count("\n") == 1
    assert "--ephemeral" in run.stderr


def test_a_deletion_leaves_no_trace_in_the_database(short_folder):
    trace = "Pacific/Kiritimati"  # the terminal's player has no distinctive name
    first = run_codemojex(*CLASSIC, home=short_folder, stdin=f"/new\n/daily zone {trace}\n")
    assert first.returncode == 0, first.stderr
    [database] = short_folder.rglob("*.sqlite3")
    assert trace.encode() in database.read_bytes()

    # While another connection is open, SQLite keeps its log after the game has exited.
    with contextlib.closing(sqlite3.connect(database)) as connection:
        connection.execute("SELECT * FROM players").fetchall()
        second = run_codemojex(*CLASSIC, home=short_folder, stdin="/board\n/privacy forget yes\n")
        assert has_message(second.stdout, "privacy-forgotten"), second

        files = database.parent.glob(f"{database.name}*")
        assert [file.name for file in files if trace.encode() in file.read_bytes()] == []
