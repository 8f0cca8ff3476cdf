"""Only `process/connections.py` opens connections; other modules receive them."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

PACKAGE = Path(__file__).parents[2] / "codemojex"
OPENS = re.compile(r"\b(open_store|emq\.connect|EmbeddedServer\.start|create_async_engine|Bot)\(")


def test_only_one_module_opens_connections():
    opening = {
        str(path.relative_to(PACKAGE)): found
        for path in PACKAGE.rglob("*.py")
        # The pytest plugin starts servers for tests; no program imports it.
        if "testing" not in path.relative_to(PACKAGE).parts
        if (found := list(OPENS.findall(path.read_text())))
    }
    # store/engine.py defines `open_store`.
    assert set(opening) == {"process/connections.py", "store/engine.py"}
