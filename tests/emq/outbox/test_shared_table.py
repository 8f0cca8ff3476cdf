"""The application's threads and the relay's thread share the objects that describe the outbox's table."""

from __future__ import annotations

import subprocess
import sys

import pytest

PROGRAM = """
import gc, os, emq, sqlalchemy as sa

class SecondThread:
    def __del__(self):
        seen.append(kind.__dict__)

outbox = emq.sqlalchemy.Outbox(sa.create_engine("sqlite://"), sa.MetaData())
for kind in [column.type for column in outbox.table.columns]:
    seen = []
    gc.collect()
    cycle = SecondThread()
    cycle.itself = cycle
    del cycle
    gc.set_threshold(1)
    attributes = kind.__dict__
    gc.set_threshold(700)
    gc.collect()
    if seen[0] is not attributes:
        os._exit(1)  # freeing both dicts would crash
"""


@pytest.mark.thorough
def test_a_collection_during_the_first_use_of_a_column_type_does_not_corrupt_it():
    """A finalizer stands in for the thread that can run while the garbage collector calls Python code."""
    assert subprocess.run([sys.executable, "-c", PROGRAM], check=False, timeout=90).returncode == 0
