"""Run the event loop and tune the garbage collector."""

from __future__ import annotations

import asyncio
import contextlib
import gc
from collections.abc import Callable, Coroutine, Iterator
from typing import Any, TypeVar

T = TypeVar("T")


# Almost everything goes without a collector, when nobody holds it any more; cycles are few and small. The more objects
# there are between two looks, the more of those of a batch are gone by then and cost none.
_THRESHOLDS = (20_000, 20, 20)


@contextlib.contextmanager
def reduced_gc() -> Iterator[None]:
    """Freeze the existing objects and collect new garbage less often, until the block ends.

    In nested use, objects stay frozen until the outermost block ends.
    """
    before = gc.get_threshold()
    gc.freeze()  # without a look before: what was loaded so far has no cycles that nobody holds
    gc.set_threshold(*_THRESHOLDS)
    try:
        yield
    finally:
        gc.set_threshold(*before)
        # Else within another one. To count what is left alone would take a look at all of it.
        if before != _THRESHOLDS:
            gc.unfreeze()


def run(make: Callable[[], Coroutine[Any, Any, T]]) -> T:
    """Run a coroutine to its end; its result."""
    try:
        import uvloop
    except ImportError:
        return asyncio.run(make())
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        return runner.run(make())
