"""Imports run one way: tests, then benchmarks, then `tests.support`."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
_IMPORT = re.compile(
    r"^\s*(?:from ((?:tests|bench)\S*) import (\([^)]*|.*)|import ((?:tests|bench)\b\S*))", re.MULTILINE
)


def imports_in(folder: str) -> set[tuple[str, str]]:
    """Return each file with the dotted names that it imports from tests and benchmarks."""
    files = (file for file in (ROOT / folder).rglob("*.py") if "releases" not in file.relative_to(ROOT).parts)
    return {
        (file.relative_to(ROOT).as_posix(), module or f"{package}.{name}")
        for file in files
        for package, names, module in _IMPORT.findall(file.read_text("utf-8"))
        for name in re.findall(r"\w+", names) or [""]
    }


def test_no_test_file_is_imported():
    assert {(file, name) for file, name in imports_in("tests") if ".test_" in name} == set()


def test_benchmarks_and_support_import_no_other_part_of_the_tests():
    found = imports_in("tests/support") | {
        each for each in imports_in("bench") if each[1].startswith("tests")
    }

    assert {(file, name) for file, name in found if not name.startswith("tests.support.")} == set()
