"""A test's folder and markers decide when it runs."""

from __future__ import annotations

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
        ("tests/flows", "", "landing"),
        ("tests/flows", "core", "quick"),
        ("tests/compat/data", "", "full"),
        ("tests/system/cases", "slow matrix", "full"),
        ("tests/system", "smoke", "landing"),
        ("tests/system", "smoke matrix", "landing"),
    ],
)
def test_level_follows_from_the_folder_and_the_markers(folder, markers, level):
    assert levels.level_of(Path(folder, "test_any.py"), markers.split()) == level


def test_every_listed_folder_exists():
    assert [folder for folder in levels.FOLDERS if not (ROOT / folder).is_dir()] == []


def test_make_test_skips_importing_only_what_has_no_quick_test(tmp_path):
    files = {
        "tests/game/test_plain.py": "",
        "tests/game/test_slow.py": "pytestmark = pytest.mark.slow",
        "tests/game/test_listed.py": "pytestmark = [pytest.mark.realtime, pytest.mark.slow]",
        "tests/game/test_one_slow.py": "pytestmark = parametrize('a', [1, param(2, marks=pytest.mark.slow)])",
        "tests/game/test_slow_core.py": "pytestmark = pytest.mark.slow\n@pytest.mark.core",
        "tests/flows/test_plain.py": "",
        "tests/flows/test_marked.py": "@pytest.mark.core",
        "tests/system/test_plain.py": "@pytest.mark.smoke",
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)

    def ignored(selection):
        config = SimpleNamespace(option=SimpleNamespace(markexpr=selection), rootpath=tmp_path)
        paths = (path for path in tmp_path.rglob("*") if levels.pytest_ignore_collect(path, config))
        return {path.relative_to(tmp_path / "tests").as_posix() for path in paths}

    assert ignored("quick") == {
        "game/test_slow.py",
        "game/test_listed.py",
        "flows/test_plain.py",
        "system",
        "system/test_plain.py",
    }
    assert ignored("landing") == ignored("") == set()
