"""`codemojex play --web` as a process: it prints its URL, serves the page and exits with 0 on Ctrl-C."""

from __future__ import annotations

import json
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request

from codemojex.config.locales import LANGUAGES
from tests.support.commands import run_codemojex
from tests.support.ports import held

SECRET = "🍎🍌🍇🍓🍒🍍"
# A deployment's settings, which local play must ignore.
DEPLOYED = {"MINIAPP_URL": "https://game.example/", "MINIAPP_LISTEN": "127.0.0.1:1"}


def _start_play(home, *arguments):
    inherited = {name: os.environ[name] for name in ("PATH", "HOME", "LANG") if name in os.environ}
    return subprocess.Popen(
        [sys.executable, "-m", "codemojex.cli.main", "play", "--web", *arguments],
        env={**inherited, **DEPLOYED, "CODEMOJEX_HOME": str(home), "PYTHONIOENCODING": "utf-8"},
        cwd=home,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )


def _get(url, **headers):
    request = urllib.request.Request(url, headers=headers)  # noqa: S310 # the address is our own
    with urllib.request.urlopen(request, timeout=60) as response:  # noqa: S310
        return json.load(response)


def _post_action(url, act, **body):
    request = urllib.request.Request(  # noqa: S310 # the address is our own
        f"{url}do/{act}", json.dumps(body).encode(), {"Content-Type": "application/json"}
    )
    with urllib.request.urlopen(request, timeout=60) as response:  # noqa: S310
        return json.load(response)


def _interrupt_and_check(run):
    run.send_signal(signal.SIGINT)
    stdout, stderr = run.communicate(timeout=200)
    assert (run.returncode, stdout, stderr) == (0, "", "")


def _wait_for(url, words):
    deadline = time.monotonic() + 60
    while time.monotonic() < deadline:
        texts = [message["text"] for chat in _get(f"{url}state")["chats"] for message in chat["messages"]]
        if any(words in text for text in texts):
            return
        time.sleep(0.05)
    raise AssertionError(f"no message contains {words!r}: {texts}")


def test_play_web_prints_its_url_and_restores_the_game_after_a_restart(short_folder):
    with _start_play(short_folder, "--secret", SECRET) as first:
        line = first.stdout.readline()
        (url,) = re.findall(r"http://127\.0\.0\.1:\d+/[\w-]+/", line)
        state = _get(f"{url}state")
        ada = state["people"][0]["id"]
        _post_action(url, "start", person=ada, payload="")
        _post_action(url, "say", person=ada, chat=ada, text="/new")
        _wait_for(url, "guess")
        launch = _post_action(url, "launch", person=ada, chat=ada)
        assert launch["url"].startswith("http://127.0.0.1:")
        session = _get(f"{launch['url']}api/session", Authorization=f"tma {launch['init_data']}")
        assert (session["player"]["name"], session["game"]["kind"]) == ("Ada", "solo")

        _interrupt_and_check(first)

    assert line.startswith("codemojex: open http://")
    assert [person["name"] for person in state["people"]] == ["Ada", "Bo", "Cy"]
    port = int(re.findall(r"127\.0\.0\.1:(\d+)", line)[0])
    with held(port), _start_play(short_folder) as second:
        assert second.stdout.readline() == line
        again = _get(f"{url}state")
        assert "/new" in [message["text"] for message in again["chats"][0]["messages"]]
        _post_action(url, "say", person=ada, chat=ada, text=SECRET)
        _wait_for(url, "cracked!")
        _interrupt_and_check(second)


def test_play_web_accepts_game_options_and_saves_nothing_if_ephemeral(short_folder):
    arguments = ("--ephemeral", "--keyboard", "easy", "--mode", "pegs", "--theme", "animals")
    with _start_play(short_folder, *arguments) as run:
        (url,) = re.findall(r"http\S+/", run.stdout.readline())

        state = _get(f"{url}state")
        _interrupt_and_check(run)

    assert len(state["symbols"]["keys"]) == 8
    assert [each["code"] for each in state["languages"]] == list(LANGUAGES)
    assert state["symbols"]["names"][state["symbols"]["keys"][0]] == "dog"
    assert list(short_folder.iterdir()) == []


def test_play_web_reports_an_invalid_option_in_one_line(short_folder):
    run = run_codemojex("play", "--web", "--mode", "chess", home=short_folder, stdin="")

    assert run.returncode == 1
    assert run.stderr.count("\n") == 1
