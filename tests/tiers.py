"""Mark expensive tests by the fixtures that they use, so that nobody has to mark them by hand.

`make test` runs the unmarked tests and `SMOKE`. `make test-all` runs everything.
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
    "matrix": "uses a queue server other than Valkey, or a database other than SQLite",
    "process": "starts its own processes",
    "browser": "needs Chromium",
    "slow": "takes more than a second for another reason; listed in tests/slow.txt",
    "again": "repeats a flow or use case with another parameter",
    "flow": "plays the whole game in one process, and is not the first such test of its file",
    "smoke": "runs in `make test` regardless of its cost; listed in tests/tiers.py",
}

# A test that uses one of these fixtures, directly or through another, gets the mark.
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

# The values of parametrized fixtures that select a server or database of the matrix.
MATRIX_PARAMETERS = {"redis7", "fakeredis", "cluster", "postgres", "own_postgres"}

# One test for each thing that only real processes or a browser can show.
SMOKE = {
    "tests/system/test_guess_path.py::test_a_guess_sent_to_the_bot_is_scored_by_the_worker_and_answered[postgres]",
    "tests/system/test_guess_path.py::test_token_never_appears_in_the_log[sqlite]",  # `codemojex up`
    "tests/system/test_worker_death.py::test_another_worker_scores_the_guesses_of_a_killed_one[sqlite]",
    "tests/local/web/test_solo_game.py::test_a_player_wins_by_typing_guesses",
}

# With these fixtures, `make test` runs a parametrized test with its first value only.
COSTLY_FIXTURES = {"game", "store"}

_started: list[str] = []


@cache
def slow() -> frozenset[str]:
    """Return the tests listed in tests/slow.txt, as ``file::function``."""
    lines = Path(__file__).with_name("slow.txt").read_text("utf-8").splitlines()
    return frozenset(line for line in lines if line and not line.startswith("#"))


def marks_of(item: pytest.Item) -> set[str]:
    """Return the marks that do not depend on other tests."""
    marks = {FIXTURES[name] for name in getattr(item, "fixturenames", ()) if name in FIXTURES}
    if MATRIX_PARAMETERS & set(_fixture_parameters(item)):
        marks.add("matrix")
    if item.nodeid.partition("[")[0] in slow():
        marks.add("slow")
    if item.nodeid in SMOKE:
        marks.add("smoke")
    return marks


def _fixture_parameters(item: pytest.Item) -> list[str]:
    """Return the parameters of a test's fixtures. Its own parameters do not select servers."""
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
    """Register the marks, and start recording new processes."""
    for name, meaning in MARKS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")
    sys.addaudithook(_record_process)


def _record_process(event: str, arguments: tuple[Any, ...]) -> None:
    if event == "subprocess.Popen":
        _started.append(str(arguments[0]))


@pytest.hookimpl(wrapper=True)
def pytest_collection() -> Generator[None, object, object]:
    """Disable the garbage collector during collection, which creates many objects and frees few."""
    gc.disable()
    try:
        return (yield)
    finally:
        gc.enable()


@pytest.hookimpl(wrapper=True)
def pytest_runtestloop() -> Generator[None, object, object]:
    """Keep the garbage collector from scanning the collected tests while they run."""
    with reduced_gc():
        return (yield)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Add the marks."""
    seen_functions: set[str] = set()
    files_with_a_flow: set[Path] = set()
    for item in items:
        marks, fixtures = marks_of(item), set(getattr(item, "fixturenames", ()))
        if not marks and COSTLY_FIXTURES & fixtures:
            function = item.nodeid.partition("[")[0]
            if function in seen_functions:
                marks.add("again")
            seen_functions.add(function)
        if not marks and "game" in fixtures:
            if item.path in files_with_a_flow:
                marks.add("flow")
            files_with_a_flow.add(item.path)
        for mark in sorted(marks):
            item.add_marker(mark)


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup() -> None:
    """Forget the processes of the previous test."""
    _started.clear()


@pytest.hookimpl(wrapper=True)
def pytest_fixture_setup(fixturedef: pytest.FixtureDef[object]) -> Generator[None, object, object]:
    """Do not attribute a shared fixture's processes to the first test that uses it."""
    before = len(_started)
    try:
        return (yield)
    finally:
        if fixturedef.scope != "function":
            del _started[before:]


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, object, object]:
    """Fail a test that starts a process without declaring it, so that `make test` does not slow down unnoticed."""
    result = yield
    if _started and not {"process", "browser"} & {mark.name for mark in item.iter_markers()}:
        pytest.fail(f"ask for the fixture `starts_processes`: this test started {_started}", pytrace=False)
    return result
