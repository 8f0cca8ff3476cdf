"""`--pause` really stops a test, and says how often it did."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

SAMPLE = """
import time, pytest

def test_races_a_timer():
    readings = [time.monotonic()]
    while readings[-1] - readings[0] < 60:  # until the pause has come
        readings.append(time.sleep(0.001) or time.monotonic())
        assert readings[-1] - readings[-2] < 1

def test_is_over_before_its_pause(): ...

@pytest.mark.realtime
def test_in_real_time(): ...

@pytest.mark.parametrize("number", range(200))
def test_many(number): ...
"""


@pytest.fixture
def run(tmp_path):
    (tmp_path / "test_sample.py").write_text(SAMPLE)
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers = realtime")
    environment = os.environ | {
        "PYTHONPATH": str(Path(__file__).parents[2]),
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
    }

    def run(*words: str) -> str:
        command = [sys.executable, "-m", "pytest", "-p", "tests.support.pauses", *words]
        done = subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True, timeout=100
        )
        return done.stdout + done.stderr

    return run


def test_a_pause_fails_a_test_that_races_a_timer_and_spares_one_in_real_time(run, tmp_path):
    durations = tmp_path / ".pytest_cache/v/pauses/durations"
    run("-k", "over")
    assert list(json.loads(durations.read_text())) == ["test_sample.py::test_is_over_before_its_pause"]
    seconds = {"test_races_a_timer": 2, "test_is_over_before_its_pause": 1_000}
    durations.write_text(json.dumps({f"test_sample.py::{name}": value for name, value in seconds.items()}))

    output = run("--pause", "1", "-v", "-k", "not many")

    assert "FAILED test_sample.py::test_races_a_timer" in output
    assert "not paused: test_sample.py::test_in_real_time" in output
    assert "ended before its pause: test_sample.py::test_is_over_before_its_pause" in output
    assert "near their start" not in output
    assert list(json.loads(durations.read_text()).values()) == list(seconds.values())  # so the seed repeats
    assert "1 of 2 pauses landed inside a test" in output


def test_the_summary_asks_for_a_first_run_without_pauses(run):
    assert "1 tests were paused only near their start" in run("--pause", "1", "-k", "over")


def test_a_share_depends_only_on_the_seed(run):
    def drawn(seed: str) -> list[str]:
        output = run("--collect-only", "-q", "--pause", seed, "--pause-share", "0.1")
        return [line for line in output.splitlines() if "::" in line]

    assert drawn("1") == (first := drawn("1")) != drawn("2")
    assert 10 <= len(first) <= 30


@pytest.mark.parametrize(
    "words", ["--pause-share 0.1", "--pause 1 --pause-share 10", "--pause 1 --pause-share 0"]
)
def test_a_share_needs_a_seed_and_must_be_a_fraction(run, words):
    assert "ERROR: --pause-share" in run(*words.split())
