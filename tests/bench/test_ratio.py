"""Contenders are compared within each round, and a range that includes 1 is neither a win nor a loss."""

from __future__ import annotations

import pytest

from bench import records
from bench.page import readme, summary
from bench.page.summary import Standing


@pytest.mark.parametrize(
    ("measure", "ours", "cell"),
    [
        ("drain", (300, 220, 480), "1.20× huey (1.10 to 3.00)"),  # the ratio of the medians is 1.5
        ("drain", (50, 120, 396), "**0.60× huey (0.50 to 0.99)**"),
        ("drain", (50, 120, 399), "0.60× huey (0.50 to 1.00, a tie)"),
        ("drain", (50, 120, 800), "0.60× huey (0.50 to 2.00, a tie)"),
        ("pickup_ms", (50, 120, 396), "0.60× huey (0.50 to 0.99)"),
        ("pickup_ms", (101, 400, 800), "**2.00× huey (1.01 to 2.00)**"),
        ("pickup_ms", (100, 400, 800), "2.00× huey (1.00 to 2.00, a tie)"),
    ],
)
def test_a_cell_has_the_median_and_range_of_the_rounds(measure, ours, cell):
    peers = {"huey": [{measure: value} for value in (100, 200, 400)]}

    text = summary.section([Standing("emq", "all", [{measure: value} for value in ours], peers)])

    assert f"| {cell} |" in text


def test_the_best_peer_has_the_best_median_not_the_best_round():
    steady, erratic = ([{"drain": rate} for rate in rates] for rates in ((5, 5, 5), (99, 4, 4)))

    _, peer = Standing("emq", "all", steady, {"erratic": erratic, "steady": steady}).against_best("drain")

    assert peer == "steady"


def test_a_front_page_reports_a_tie_without_a_ratio():
    results = records.load(records.ROOT / "bench/results")
    runs = results["everyday"].data["runs"]
    for ours, theirs, share in zip(runs["emq.App"], runs["mayu"], (0.9, 1.9, 2, 2, 2), strict=True):
        ours["enqueue"], theirs["enqueue"] = share * 1e6, 1e6  # mayu is the best peer on any machine

    [row] = [row for row in readme.outdated_rows("", results) if "blocking enqueues" in row]

    assert row.endswith("| a tie with mayu |")
