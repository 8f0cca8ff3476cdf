"""A test's folder and markers decide when it runs."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest

from tests.support import levels

ROOT = Path(__file__).parents[2]


@pytest.mark.parametrize(
    ("folder", "markers", "level"),
    [
        ("tests/game", "", "quick"),
        ("tests/game", "slow", "landing"),
        ("tests/game", "matrix", "landing"),
        ("tests/game", "core slow", "quick"),
        ("tests/game", "core matrix", "landing"),
        ("tests/game", "slow thorough", "full"),
        ("tests/game", "core matrix thorough", "landing"),
        ("tests/flows", "", "landing"),
        ("tests/flows", "thorough", "full"),
        ("tests/flows", "core", "quick"),
        ("tests/compat/data", "", "full"),
        ("tests/system/cases", "slow matrix", "full"),
        ("tests/system", "smoke", "landing"),
        ("tests/system", "smoke matrix", "landing"),
        ("tests/system", "smoke thorough", "full"),
    ],
)
def test_level_follows_from_the_folder_and_the_markers(folder, markers, level):
    assert levels.level_of(Path(folder, "test_any.py"), markers.split()) == level


def test_every_listed_folder_exists():
    assert [folder for folder in levels.FOLDERS if not (ROOT / folder).is_dir()] == []
    assert [path for path in levels.FULLY_REPEATED if not (ROOT / path).exists()] == []


def test_a_level_skips_importing_only_what_has_none_of_its_tests(tmp_path):
    files = {
        "tests/game/test_plain.py": "",
        "tests/game/test_slow.py": "pytestmark = pytest.mark.slow",
        "tests/game/test_listed.py": "pytestmark = [pytest.mark.realtime, pytest.mark.slow]",
        "tests/game/test_one_slow.py": "pytestmark = parametrize('a', [1, param(2, marks=pytest.mark.slow)])",
        "tests/game/test_slow_core.py": "pytestmark = pytest.mark.slow\n@pytest.mark.core",
        "tests/flows/test_plain.py": "",
        "tests/flows/test_marked.py": "@pytest.mark.core",
        "tests/system/test_plain.py": "@pytest.mark.smoke",
        "tests/game/test_thorough.py": "pytestmark = [pytest.mark.slow, pytest.mark.thorough]",
        "tests/faults/test_plain.py": "",
        "tests/swarm/test_plain.py": "",
        "tests/swarm/helper.py": "LAST = pytest.param(1, marks=pytest.mark.smoke)",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)

    def ignored(selection):
        config = SimpleNamespace(option=SimpleNamespace(markexpr=selection), rootpath=tmp_path)
        paths = (path for path in tmp_path.rglob("*") if levels.pytest_ignore_collect(path, config))
        return {path.relative_to(tmp_path / "tests").as_posix() for path in paths}

    assert ignored("landing") == {
        "game/test_thorough.py",
        "faults",
        "faults/test_plain.py",
        "swarm/helper.py",
    }
    assert ignored("quick") - ignored("landing") == {
        "swarm",
        "swarm/test_plain.py",
        "game/test_slow.py",
        "game/test_listed.py",
        "flows/test_plain.py",
        "system",
        "system/test_plain.py",
    }
    assert ignored("") == set()


def landing_cases(path, cases, *markers):
    """Return the cases of one test that run at the landing level. A case is a name, or a server and a name."""
    items = [Item(f"{path}::test[{case}]", [marker.mark for marker in markers]) for case in cases]
    for item, case in zip(items, cases, strict=True):
        if isinstance(case, tuple):
            item.add_marker(pytest.mark.matrix(case[0]).mark)
    levels.pytest_collection_modifyitems(items)
    return [case for item, case in zip(items, cases, strict=True) if item.get_closest_marker("landing")]


class Item:
    def __init__(self, nodeid, marks):
        self.nodeid, self.marks = nodeid, marks

    def add_marker(self, mark):
        self.marks.append(getattr(pytest.mark, mark).mark if isinstance(mark, str) else mark)

    def iter_markers(self, name=None):
        return (mark for mark in self.marks if name in (None, mark.name))

    def get_closest_marker(self, name):
        return next(self.iter_markers(name), None)


REPEATS = [(server, name) for server in ("redis7", "cluster") for name in "abcd"]


def test_a_sample_is_evenly_spaced_on_each_server():
    chosen = landing_cases(
        "tests/game/test_a.py", [*"abcd", *REPEATS], pytest.mark.slow, pytest.mark.sampled(2)
    )

    assert chosen == ["a", "c", *REPEATS[::2]]


def test_a_sample_may_be_larger_than_its_test():
    assert landing_cases("tests/game/test_a.py", "ab", pytest.mark.slow, pytest.mark.sampled(3)) == ["a", "b"]


def test_by_default_only_repeats_and_flows_are_sampled():
    assert landing_cases("tests/game/test_a.py", [*"abcd", *REPEATS], pytest.mark.slow) == [
        *"abcd",
        *REPEATS[::4],
    ]
    assert landing_cases("tests/flows/test_a.py", "abcd") == ["a"]


def test_the_core_and_the_store_are_repeated_in_every_case():
    assert landing_cases("tests/game/test_a.py", REPEATS, pytest.mark.core) == REPEATS
    assert landing_cases("tests/store/backups/test_a.py", REPEATS) == REPEATS


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("level", ["quick", "landing"])
def test_skipping_imports_loses_no_test_of_this_repository(level):
    def collected(selection):
        command = [sys.executable, "-m", "pytest", "--collect-only", "--quiet", "-m", selection]
        output = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True).stdout
        return {line for line in output.splitlines() if "::" in line}

    # No import is skipped for an expression, even one that selects the same tests.
    assert collected(level) == collected(f"({level})")


def test_the_folder_alone_makes_a_test_a_whole_system_test():
    thorough = pytest.mark.thorough.mark
    items = [Item(f"tests/{folder}/test_a.py::test", [thorough]) for folder in ("game", "system")]

    levels.pytest_collection_modifyitems(items)

    assert [bool(item.get_closest_marker("whole_system")) for item in items] == [False, True]
