"""Which tests `make test` runs: what a test asks for says what it costs, and nobody marks one by hand.

`make test` runs the tests without a mark, and `SMOKE`, so every function that needs nothing dear
runs; `make test-all` runs everything.
"""

from __future__ import annotations

import gc
import sys
from collections.abc import Generator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

from codemojex.concurrency.runtime import reduced_gc

MARKS = {
    "matrix": "runs on another queue server than Valkey, or on another database than SQLite",
    "process": "starts processes of its own",
    "browser": "looks at the page in Chromium",
    "slow": "takes more than a second without any of that; tests/slow.txt names these",
    "again": "is a flow or a use case once more, with another value",
    "smoke": "is in `make test` whatever it costs; tests/tiers.py names these",
}

# A test that asks for one of these, itself or through its other fixtures, has the mark.
FIXTURES = {
    "starts_processes": "process",
    "chromium_address": "browser",
    "aiogram": "slow",
    "redis7_url": "matrix",
    "fakeredis_url": "matrix",
    "cluster_url": "matrix",
    "module": "matrix",  # the native module, which servers load
    "postgres_url": "matrix",
    "own_postgres_url": "matrix",
    "empty_postgres_url": "matrix",
}

# What fixtures that stand for each server or database in turn have as their parameter.
OTHERS = {"redis7", "fakeredis", "cluster", "postgres", "own_postgres"}

# The whole system as it really runs, once for each thing that only shows there.
SMOKE = {
    "tests/system/test_guess_path.py::test_a_guess_sent_to_the_bot_is_scored_by_the_worker_and_answered[postgres]",
    "tests/system/test_guess_path.py::test_token_never_appears_in_the_log[sqlite]",  # `codemojex up`
    "tests/system/test_worker_death.py::test_another_worker_scores_the_guesses_of_a_killed_one[sqlite]",
    "tests/local/web/test_solo_game.py::test_a_player_wins_by_typing_guesses",
}

# Where these are asked for, one value of a parameter says whether the function works; others are for `make test-all`.
WHOLE = {"game", "store"}

_started: list[str] = []


@cache
def slow() -> frozenset[str]:
    """The tests, as ``file::function``, that take more than a second without a process or another server."""
    lines = Path(__file__).with_name("slow.txt").read_text("utf-8").splitlines()
    return frozenset(line for line in lines if line and not line.startswith("#"))


def marks_of(item: pytest.Item) -> set[str]:
    """What makes this test dear."""
    marks = {FIXTURES[name] for name in getattr(item, "fixturenames", ()) if name in FIXTURES}
    if OTHERS & set(_chosen(item)):
        marks.add("matrix")
    if item.nodeid.partition("[")[0] in slow():
        marks.add("slow")
    if item.nodeid in SMOKE:
        marks.add("smoke")
    return marks


def _chosen(item: pytest.Item) -> list[str]:
    """The parameters of this test's fixtures; what the test itself is parametrized with says nothing of servers."""
    callspec: Any = getattr(item, "callspec", None)
    if callspec is None:
        return []
    own = {
        name.strip()
        for mark in item.iter_markers("parametrize")
        for name in (mark.args[0].split(",") if isinstance(mark.args[0], str) else mark.args[0])
    }
    return [value for name, value in callspec.params.items() if name not in own and isinstance(value, str)]


def pytest_configure(config: pytest.Config) -> None:
    """Make the marks known, and listen for processes."""
    for name, meaning in MARKS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")
    sys.addaudithook(_listen)


def _listen(event: str, about: tuple[Any, ...]) -> None:
    if event == "subprocess.Popen":
        _started.append(str(about[0]))


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Collect without looking for garbage: nothing is thrown away, and every look would cover thousands of tests."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_runtestloop() -> Generator[None, object, object]:
    """What was collected is left alone while tests run."""
    with reduced_gc():
        return (yield)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark each test by what it asks for, and as a repetition when it is one."""
    seen: set[str] = set()
    for item in items:
        marks = marks_of(item)
        if not marks and WHOLE & set(getattr(item, "fixturenames", ())):
            function = item.nodeid.partition("[")[0]
            if function in seen:
                marks.add("again")
            seen.add(function)
        for mark in sorted(marks):
            item.add_marker(mark)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    """Count processes from here on."""
    _started.clear()


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(fixturedef: pytest.FixtureDef[object]) -> Generator[None, object, object]:
    """What many tests share is no cost of the one that came first."""
    before = len(_started)
    try:
        return (yield)
    finally:
        if fixturedef.scope != "function":
            del _started[before:]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, object, object]:
    """Refuse processes to tests that do not say that they start some: `make test` would become slow unseen."""
    result = yield
    if _started and not {"process", "browser"} & {mark.name for mark in item.iter_markers()}:
        pytest.fail(f"ask for the fixture `starts_processes`: this test started {_started}", pytrace=False)
    return result
