"""The tests and folders that the tier lists name exist, and `make test` imports every quick test."""

from __future__ import annotations

from pathlib import Path

from tests import tiers

ROOT = Path(__file__).parents[1]


def _exists(name: str) -> bool:
    path, _, function = name.partition("::")
    file = ROOT / path
    return file.is_file() and (not function or f"def {function}(" in file.read_text("utf-8"))


def test_every_test_listed_as_slow_exists():
    assert [name for name in tiers.slow() if not _exists(name)] == []


def test_every_end_to_end_folder_exists():
    assert [name for name in tiers.END_TO_END if not (ROOT / name).is_dir()] == []


def test_the_smoke_tests_exist():
    assert _exists(tiers.SMOKE)


def test_files_skipped_by_make_test_contain_no_quick_tests(request):
    quick = {
        item.nodeid.partition("::")[0] for item in request.session.items if item.get_closest_marker("quick")
    }

    assert [name for name in quick if tiers.has_no_quick_test(name)] == []
    assert tiers.has_no_quick_test("tests/install")
    assert tiers.has_no_quick_test("tests/flows/test_daily.py")
    assert not any(map(tiers.has_no_quick_test, ["tests/flows", "tests/flows/test_solo.py", "tests/game"]))
