"""Make targets that import test code install the test dependencies first."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
RULES = re.findall(r"^([a-z-]+):([^=\n#]*).*\n((?:\t.*\n?)+)", (ROOT / "Makefile").read_text(), re.MULTILINE)
NEEDS_TESTS = [
    (name, needs)
    for name, needs, recipe in RULES
    if re.search(r"-m (bench|tests|pytest)\b|\$\((PYTEST|QUICK_TESTS|call TESTS)", recipe)
]


def test_makefile_parser_finds_the_expected_targets() -> None:
    assert {"bench", "bench-peers", "bench-growth", "soak", "test", "faults"} <= {
        name for name, _ in NEEDS_TESTS
    }


@pytest.mark.parametrize(("name", "needs"), NEEDS_TESTS, ids=[name for name, _ in NEEDS_TESTS])
def test_make_target_that_imports_tests_depends_on_the_test_environment(name: str, needs: str) -> None:
    assert "$(VENV)/tests" in needs.split(), f"`make {name}` fails on a fresh machine: pytest is not there"
