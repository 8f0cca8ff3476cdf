"""The tests that the tier lists name exist."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests import tiers

ROOT = Path(__file__).parents[1]


def _exists(name: str) -> bool:
    path, _, function = name.partition("::")
    file = ROOT / path
    return file.is_file() and f"def {function}(" in file.read_text("utf-8")


def test_every_test_that_is_named_as_slow_exists():
    assert [name for name in tiers.slow() if not _exists(name)] == []


def test_every_smoke_test_exists(request):
    # Where a file was collected whole, what is named of it is there under that very id.
    option = request.config.option
    if option.keyword or option.sample > 1 or any("::" in word for word in request.config.args):
        pytest.skip("only some tests of a file were asked for")
    found = {item.nodeid for item in request.session.items}
    files = {name.partition("::")[0] for name in found}

    assert [name for name in tiers.SMOKE if name.partition("::")[0] in files and name not in found] == []
    assert all(_exists(name.partition("[")[0]) for name in tiers.SMOKE)
