"""The scenario tables refer only to tests that exist."""

from __future__ import annotations

import re
from pathlib import Path

from tests.emq.scenarios import SCENARIOS, STRICTER


def existing_tests() -> set[str]:
    """Return every test in the subfolders, in the notation of the tables."""
    here = Path(__file__).parent
    return {
        f"{path.parent.name}/{path.stem.removeprefix('test_')}: {name.replace('_', ' ')}"
        for path in here.glob("*/test_*.py")
        for name in re.findall(r"\n(?:async )?def test_(\w+)", path.read_text("utf-8"))
    }


def test_every_test_named_in_the_scenario_tables_exists():
    named = {test for table in (SCENARIOS, STRICTER) for tests in table.values() for test in tests}
    assert sorted(named - existing_tests()) == []


def test_every_scenario_has_a_test():
    assert [
        scenario for table in (SCENARIOS, STRICTER) for scenario, tests in table.items() if not tests
    ] == []
