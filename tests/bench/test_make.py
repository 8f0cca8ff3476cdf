"""The Makefile's targets install the test dependencies that they need, and check their arguments."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
RULES = re.findall(r"^([a-z-]+):([^=\n#]*).*\n((?:.+\n?)+)", (ROOT / "Makefile").read_text(), re.MULTILINE)
NEEDS_TESTS = [
    (name, needs)
    for name, needs, recipe in RULES
    if re.search(r"-m (bench|tests|pytest)\b|\$\((SOAK|PYTEST|QUICK_TESTS|call TESTS)", recipe)
]


def test_makefile_parser_finds_the_expected_targets() -> None:
    assert {"bench", "bench-peers", "bench-growth", "soak", "test", "test-env", "faults"} <= {
        name for name, _ in NEEDS_TESTS
    }


@pytest.mark.parametrize(("name", "needs"), NEEDS_TESTS, ids=[name for name, _ in NEEDS_TESTS])
def test_make_target_that_imports_tests_depends_on_the_test_environment(name: str, needs: str) -> None:
    assert "$(VENV)/tests" in needs.split(), f"`make {name}` fails on a fresh machine: pytest is not there"


@pytest.mark.parametrize(("target", "kind"), [("test-env", ""), ("test-env", "lowst"), ("soak", "lowest")])
def test_make_refuses_an_unknown_kind_before_it_runs_the_recipe(target: str, kind: str) -> None:
    command = ["make", "--dry-run", "--assume-old=.venv/tests", target, f"KIND={kind}"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    assert done.returncode == 2
    assert "KIND must be" in done.stderr
    assert ".venv/bin" not in done.stdout
