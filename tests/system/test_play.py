"""`codemojex play` with piped input, end to end."""

from __future__ import annotations

import fcntl
import os
import pty
import stat
import subprocess
import sys
from datetime import UTC, datetime, timedelta

import pytest

from codemojex.game.keyboards import THEMES
from codemojex.play.daily.daily import local_day, theme_of
from tests.commands import codemojex_here
from tests.system.test_cli import codemojex

pytestmark = pytest.mark.usefixtures("starts_processes")

SECRET = "🍎🍌🍇🍓🍒🍍"
NEAR = "🍌🍎🍇🍓🍒🍍"
CLASSIC = ("play", "--mode", "classic", "--secret", SECRET)


def test_a_round_is_played_from_a_pipe_in_a_locale_without_emojis(short_folder):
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


def test_what_was_played_is_there_the_next_time(short_folder):
    first = codemojex_here(*CLASSIC, home=short_folder, stdin=f"/new\n{NEAR}\n")
    assert first.returncode == 0, first.stderr

    second = codemojex_here(*CLASSIC, home=short_folder, stdin=f"/board\n{SECRET}\n")

    assert second.returncode == 0, second.stderr
    assert "560" in second.stdout
    assert "The code:" in second.stdout


def test_letters_are_those_of_the_game_that_guesses_go_to(short_folder):
    # Choose a theme that differs from the daily's, both today and after midnight.
    now = datetime.now(UTC)
    daily = {theme_of(local_day(now + timedelta(days=days), "UTC")) for days in (0, 1)}
    own = next(theme for theme in THEMES if theme not in daily)

    run = codemojex_here(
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
def test_a_secret_may_be_letters_or_names(short_folder, secret):
    run = codemojex_here("play", "--ephemeral", "--secret", secret, home=short_folder, stdin="/new\nabcdef\n")
    assert run.returncode == 0, run.stderr
    assert "The code:" in run.stdout


def test_pins_take_letters_and_the_rest_of_a_guess_does_as_well(short_folder):
    lines = ["/new", "/pin 1 a", "/pin 2 banana", "cdfe"]
    run = codemojex_here(*CLASSIC, "--ephemeral", home=short_folder, stdin="\n".join(lines))

    # The card is not printed again for each pin.
    assert run.returncode == 0, run.stderr
    assert "🍎🍌🍇🍓🍍🍒 ▰▰▰▰▱ 560" in run.stdout
    assert run.stdout.count("Crack the code") == 1
    assert "(edited)" not in run.stdout


def test_what_is_asked_for_is_saved_for_its_owner_alone(short_folder):
    run = codemojex_here("play", home=short_folder, stdin="/new normal\nabcdef\n/privacy export\n")

    kept = short_folder / "play/downloads/codemojex.json"
    assert run.returncode == 0, run.stderr
    assert str(kept) in run.stdout
    assert stat.S_IMODE(kept.stat().st_mode) == 0o600
    assert "🍎🍌🍇🍓🍒🍍" in kept.read_text(encoding="utf-8")
    assert [file.name for file in short_folder.iterdir()] == ["play"], "the rest is a deployment's"


def test_an_ephemeral_game_leaves_nothing_but_what_was_asked_for(short_folder):
    place = {"TMPDIR": str(short_folder)}
    quiet = codemojex_here("play", "--ephemeral", home=short_folder, stdin="/new\n", **place)
    asked = codemojex_here("play", "--ephemeral", home=short_folder, stdin="/new\n/privacy export\n", **place)

    assert (quiet.returncode, asked.returncode) == (0, 0), asked.stderr
    [kept] = [path for path in short_folder.rglob("*") if path.is_file()]
    assert str(kept) in asked.stdout


@pytest.mark.parametrize(
    ("locale", "greeting"), [("ru_RU.UTF-8", "Разгадай код"), ("de_DE.UTF-8", "Crack the code")]
)
def test_the_language_is_that_of_the_machine_until_another_is_chosen(short_folder, locale, greeting):
    first = codemojex_here("play", home=short_folder, stdin="/new\n\n", LC_ALL=locale)
    second = codemojex_here("play", home=short_folder, stdin="/settings language en\n\n", LC_ALL=locale)

    assert (first.returncode, second.returncode) == (0, 0), first.stderr + second.stderr
    assert greeting in first.stdout
    assert ("Введи попытку" in first.stdout) == locale.startswith("ru")
    assert "Type a guess or a command" in second.stdout


def test_who_comes_back_is_told_how_the_game_stands(short_folder):
    first = codemojex_here(*CLASSIC, home=short_folder, stdin=f"/new\n{NEAR}\n/pin 3 c\n")
    assert first.returncode == 0, first.stderr

    # Resume in a dumb terminal, and exit at the first prompt.
    master, slave = pty.openpty()
    with subprocess.Popen(
        [sys.executable, "-m", "codemojex.cli.main", "play", "--secret", SECRET],
        env={**os.environ, "CODEMOJEX_HOME": str(short_folder), "TERM": "dumb", "LC_ALL": "C.UTF-8"},
        cwd=short_folder,
        stdin=slave,
        stdout=slave,
    ) as game:
        os.close(slave)
        said = b""
        while b"\n> " not in said:
            said += os.read(master, 4096)
        os.write(master, b"\x04")
        assert game.wait(30) == 0
    os.close(master)

    greeted = said.decode()
    assert f"1. {NEAR}  560/600" in greeted
    assert "11 guesses left" in greeted
    assert "Pinned: ⬜⬜🍇⬜⬜⬜" in greeted


def test_bad_input_gets_a_short_answer_and_costs_nothing(short_folder):
    bad = {
        "/dance": "I don't know the command /dance.",
        f"{SECRET}🍉": "you sent 7.",
        "🍎🍎🍇🍓🍒🍍": "🍎 is in spots",
        "🐶🍌🍇🍓🍒🍍": "This game doesn't use 🐶 (spot 1).",
        "🍎" * 4000: "That's too long for a guess.",
        "hello there": "To guess, send emojis or their names.",
    }

    lines = ["/new", *bad, NEAR]
    run = codemojex_here(*CLASSIC, "--ephemeral", home=short_folder, stdin="\n".join(lines))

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
def test_an_option_that_cannot_work_is_one_sentence(short_folder, option, value):
    run = codemojex_here("play", "--ephemeral", option, value, home=short_folder, stdin="")

    assert run.returncode == 1
    assert len(run.stderr.strip().splitlines()) == 1, run.stderr
    assert option in run.stderr


def test_streams_that_were_closed_are_empty_ones(short_folder):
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


def test_a_second_game_in_the_same_folder_is_refused_in_one_sentence(short_folder):
    (short_folder / "play").mkdir()
    with (short_folder / "play/play.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)

        run = codemojex_here("play", home=short_folder, stdin="/new\n")

    assert run.returncode == 1
    assert run.stderr.count("\n") == 1
    assert "--ephemeral" in run.stderr
