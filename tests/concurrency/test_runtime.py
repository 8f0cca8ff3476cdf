"""`reduced_gc` keeps the garbage collector from scanning long-lived objects."""

from __future__ import annotations

import gc
import weakref
from collections.abc import Iterator

import pytest

from codemojex.concurrency.runtime import reduced_gc


class _Ring:
    """An object in a reference cycle, which only the garbage collector can free."""

    def __init__(self) -> None:
        self.itself = self


@pytest.fixture
def nothing_frozen() -> Iterator[None]:
    """Restore the collector's default state, because tests/tiers.py freezes the test session's objects."""
    thresholds = gc.get_threshold()
    gc.unfreeze()
    gc.set_threshold(700, 10, 10)
    yield
    gc.set_threshold(*thresholds)
    gc.freeze()


@pytest.mark.usefixtures("nothing_frozen")
def test_what_was_there_at_the_start_is_left_alone_until_the_end() -> None:
    before = gc.get_threshold()
    old = _Ring()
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


@pytest.mark.usefixtures("nothing_frozen")
def test_who_was_not_the_first_leaves_the_end_to_the_first() -> None:
    with reduced_gc():
        with reduced_gc():
            pass
        # A command that runs inside another program must not undo that program's freeze.
        assert gc.get_freeze_count() > 0


def test_a_ring_made_meanwhile_is_freed() -> None:
    with reduced_gc():
        freed = weakref.ref(_Ring())
        for _ in range(2 * gc.get_threshold()[0]):
            [_Ring()]
        # Freed without an explicit collection.
        assert freed() is None
