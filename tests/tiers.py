"""Mark each test as quick or expensive by its folder and its fixtures, so that nobody has to mark it by hand.

`make test` runs the tests marked ``quick``. `make test-all` runs the others as well.
"""

from __future__ import annotations

import sys
from collections.abc import Generator
from functools import cache
from pathlib import Path
from typing import Any

import pytest

MARKS = {
    "matrix": "uses a queue server other than Valkey, or a database other than SQLite",
    "process": "starts its own processes",
    "browser": "needs Chromium",
    "slow": "takes more than half a second for another reason; listed in tests/slow.txt",
    "again": "repeats a flow or use case with another parameter",
    "end_to_end": "plays the whole game, or is in a folder of such tests",
    "quick": "has none of the other marks, or is a quick flow in `SMOKE`",
}

# `make test` does not even import these folders, except for `SMOKE`.
END_TO_END = (
    "tests/bench/",
    "tests/compat/",
    "tests/emq/native/",
    "tests/examples/",
    "tests/faults/",
    "tests/flows/",
    "tests/growth/",
    "tests/install/",
    "tests/limits/",
    "tests/local/web/",
    "tests/miniapp/page/",
    "tests/swarm/",
    "tests/system/",
)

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

# `make test` runs the flows in this file nevertheless, so that it plays the game.
SMOKE = "tests/flows/test_solo.py"

# With these fixtures, `make test` runs a parametrized test with its first value only.
COSTLY_FIXTURES = {"game", "store"}

_started: list[str] = []


@cache
def slow() -> frozenset[str]:
    """Return the entries of tests/slow.txt, each a ``file::function`` or a whole file."""
    lines = Path(__file__).with_name("slow.txt").read_text("utf-8").splitlines()
    return frozenset(line for line in lines if line and not line.startswith("#"))


def marks_of(item: pytest.Item) -> set[str]:
    """Return the marks that do not depend on other tests."""
    marks = {FIXTURES[name] for name in getattr(item, "fixturenames", ()) if name in FIXTURES}
    if MATRIX_PARAMETERS & set(_fixture_parameters(item)):
        marks.add("matrix")
    if {item.nodeid.partition("[")[0], item.nodeid.partition("::")[0]} & slow():
        marks.add("slow")
    return marks


def has_no_quick_test(path: str) -> bool:
    """Return whether a file or folder, given relative to the repository, holds only end-to-end tests."""
    return f"{path}/".startswith(END_TO_END) and not SMOKE.startswith(path)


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


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Leave out the end-to-end folders if only quick tests will run. Every worker would have to import them."""
    if config.option.markexpr != "quick" or not collection_path.is_relative_to(config.rootpath):
        return None
    return has_no_quick_test(collection_path.relative_to(config.rootpath).as_posix()) or None


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Add the marks."""
    seen_functions: set[str] = set()
    for item in items:
        marks, fixtures = marks_of(item), set(getattr(item, "fixturenames", ()))
        if not marks and COSTLY_FIXTURES & fixtures:
            function = item.nodeid.partition("[")[0]
            if function in seen_functions:
                marks.add("again")
            seen_functions.add(function)
        if not marks and item.nodeid.startswith(SMOKE):
            marks.add("quick")
        if "game" in fixtures or item.nodeid.startswith(END_TO_END):
            marks.add("end_to_end")
        for mark in sorted(marks or {"quick"}):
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
