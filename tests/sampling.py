"""``--sample N``: run every Nth selected test of each file, starting with its first."""

from __future__ import annotations

from collections import defaultdict
from itertools import count

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--sample", type=int, default=1, metavar="N", help="run every Nth test of each file")


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    step = config.getoption("--sample")
    if step < 1:
        raise pytest.UsageError(f"--sample must be at least 1, got {step}")
    positions = defaultdict(count)
    kept, dropped = [], []
    for item in items:
        (dropped if next(positions[item.path]) % step else kept).append(item)
    items[:] = kept
    config.hook.pytest_deselected(items=dropped)
