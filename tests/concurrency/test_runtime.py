"""`reduced_gc` keeps the garbage collector from scanning long-lived objects."""

from __future__ import annotations

import gc
import weakref
from collections.abc import Iterator

import pytest

from codemojex.concurrency.runtime import reduced_gc


class _Cycle:
    """An object in a reference cycle, which only the garbage collector can free."""

    def __init__(self) -> None:
        self.itself = self


@pytest.fixture
def nothing_frozen() -> Iterator[None]:
    """Restore the collector's default state, because tests/support/collection.py freezes the test session's objects."""
    thresholds = gc.get_threshold()
    gc.unfreeze()
    gc.set_threshold(700, 10, 10)
    yield
    gc.set_threshold(*thresholds)
    gc.freeze()


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.usefixtures("nothing_frozen")
def test_reduced_gc_freezes_existing_objects_until_the_block_ends() -> None:
    before = gc.get_threshold()
    old = _Cycle()
    freed = weakref.ref(old)
    with reduced_gc():
        del old
        gc.collect()
        assert gc.get_freeze_count() > 0
        assert freed() is not None
        assert gc.get_threshold() > before
    assert gc.get_freeze_count() == 0
    assert gc.get_threshold() == before
    gc.collect()
    assert freed() is None


@pytest.mark.slow
@pytest.mark.usefixtures("nothing_frozen")
def test_nested_reduced_gc_does_not_unfreeze_objects() -> None:
    with reduced_gc():
        with reduced_gc():
            pass
        # A command that runs inside another program must not undo that program's freeze.
        assert gc.get_freeze_count() > 0


def test_reduced_gc_still_collects_new_cycles() -> None:
    with reduced_gc():
        freed = weakref.ref(_Cycle())
        for _ in range(2 * gc.get_threshold()[0]):
            [_Cycle()]
        # Freed without an explicit collection.
        assert freed() is None
