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
        ([("Bo", None), ("Bo", None), ("Bo (2)", None)], ["Bo", "Bo (3)", "Bo (2)"]),
        ([("Bo", "Wolfeschlegelsteinhausen")] * 2, ["Bo Wolfeschlegelste…", "Bo Wolfeschlegelste… (2)"]),
    ],
)
def test_distinct_names(people, expected):
    assert list(distinct_names(dict(enumerate(people))).values()) == expected
