"""The comparison behind the upgrade tests detects every kind of loss."""

from __future__ import annotations

import pytest

from tests.compat.data.rows import losses

ROW = {"points": 600, "rank": None}


@pytest.mark.parametrize(
    "new",
    [{}, {"finishes": []}, {"finishes": [{"points": 600}]}, {"finishes": [ROW | {"points": 0}]}],
    ids=["table", "row", "column", "value"],
)
def test_losses_reports_missing_data(new):
    assert losses({"finishes": [ROW]}, new) == {"finishes": [ROW]}


def test_losses_counts_identical_rows():
    assert losses({"finishes": [ROW, ROW]}, {"finishes": [ROW]}) == {"finishes": [ROW]}


def test_losses_allows_additions_and_ignored_columns():
    new = {"finishes": [{"points": 0}, ROW | {"won": True, "rank": 1}], "days": [{}]}
    assert losses({"finishes": [ROW]}, new, ignore={"finishes.rank"}) == {}
