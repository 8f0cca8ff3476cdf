"""Each part of a long run updates its own summary and leaves the others unchanged."""

from __future__ import annotations

import shutil

import pytest

from tests.faults import report
from tests.faults.crowd import Sent
from tests.faults.delivery_checks import Findings
from tests.faults.harms import HARMS
from tests.faults.matrix import Case, Outcome
from tests.faults.report import FaultCounts, Part, write
from tests.faults.soak import GuessTimeline, Impact, SoakResult, impacts
from tests.faults.steps import SEAMS
from tests.faults.storm import InjectedFault


@pytest.fixture
def page(tmp_path):
    return shutil.copy(report.PAGE, tmp_path / "guarantees.md")


@pytest.mark.parametrize("part", Part)
def test_write_replaces_only_the_summary_of_the_given_report_section(page, part):
    for each in Part:
        write(each, f"the figures of {each}, before", "abc1234", page)
    before = page.read_text()

    write(part, f"the figures of {part}, now\n\n| details |", "abc1234", page)

    assert page.read_text() == before.replace(f"{part}, before", f"{part}, now")


def test_write_raises_and_leaves_a_page_without_an_end_marker_unchanged(page):
    page.write_text(text := "<!-- figures of the soak --> and more")
    with pytest.raises(ValueError, match="must contain the markers"):
        write(Part.SOAK, "figures", "abc1234", page)
    assert page.read_text() == text


def test_the_matrix_counts_each_case_once_by_fault_and_once_by_step():
    outcomes = [Outcome(Case(seam, HARMS[0]), Findings(7), 1.5) for seam in SEAMS[:3]]

    text = report.of_matrix(outcomes, FaultCounts(3, 4))

    assert f"| {HARMS[0].description} | 3 | 21 | 0 | 0 | 0 | 1.5 | 1.5 |" in text
    assert f"| {SEAMS[0].who}: {SEAMS[0].description} | 1 | 7 | 0 | 0 | 0 | 1.5 | 1.5 |" in text
    assert "Of 21 guesses, 0 were lost" in text.partition("\n\n")[0]
    assert "killed 3 times and connections cut 4 times" in text


def soaked(**found) -> SoakResult:
    """Return a soak with a fault at 10 s and three guesses, delivered at 9 s, at 12 s and never."""
    sent = [Sent(1, number, "") for number in range(3)]
    ends = (9.0, 12.0, None)
    timelines = [GuessTimeline(guess, 5.0, end) for guess, end in zip(sent, ends, strict=True)]
    return SoakResult(Findings(3, **found), [InjectedFault("cut", 10.0)], timelines, {}, 0, 0, 0)


def test_fault_impact_counts_only_guesses_in_flight():
    # The third guess was refused, so it is not in flight.
    assert impacts(soaked()) == {"cut": [Impact(1, 0, 0, 0, 2.0)]}
    assert impacts(soaked(redelivered={Sent(1, 1, "")})) == {"cut": [Impact(1, 0, 0, 1, 2.0)]}


def test_lost_guess_is_attributed_to_the_fault_that_occurred_while_it_was_in_flight():
    lost = soaked(lost={Sent(1, 2, ""): "is scored"})

    assert impacts(lost) == {"cut": [Impact(2, 1, 0, 0, 2.0)]}
    assert lost.found.broken == ["Sent(chat_id=1, message_id=2, symbols='') is scored"]
    assert "| all connections of a process are cut | 1 | 2 | 1 | 0 | 0 | 2.0 | 2.0 |" in report.of_soak(
        [lost], FaultCounts(), 60
    )
