"""First names are extended only as far as it takes to tell people apart."""

from __future__ import annotations

import pytest

from codemojex.game.names import distinct_names


@pytest.mark.parametrize(
    ("people", "expected"),
    [
        ([("Anna", "Kowalska"), ("Mary Jane", "Lee")], ["Anna", "Mary Jane"]),
        ([("Bo", "Lee"), ("bo", "Ng"), ("Bo", None)], ["Bo L.", "bo N.", "Bo"]),
        ([("Bo", "Lee"), ("Bo", "Li"), ("Bo", "Ng")], ["Bo Lee", "Bo Li", "Bo N."]),
        ([("Bo", None), ("Bo", ""), ("BO", None)], ["Bo", "Bo (2)", "BO (3)"]),
        ([("Bo", "👩‍👧"), ("Bo", "Lee")], ["Bo 👩‍👧", "Bo L."]),
        (
            [("Anna Kowalska", None), ("Christopher Lee", None), ("Christopher", "Ng")],
            ["Anna", "Christopher L.", "Christopher N."],
        ),
    ],
)
def test_distinct_names(people, expected):
    assert list(distinct_names(dict(enumerate(people))).values()) == expected
