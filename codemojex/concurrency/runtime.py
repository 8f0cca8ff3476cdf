"""Run the event loop and tune the garbage collector."""

from __future__ import annotations

import asyncio
import atexit
import contextlib
import gc
from collections.abc import Callable, Coroutine, Iterator
from typing import Any, TypeVar

T = TypeVar("T")


# Reference counting frees almost all objects, and reference cycles are rare. These thresholds make collections less
# frequent, so most of a batch's objects are already freed before the collector would examine them.
_GC_THRESHOLDS = (20_000, 20, 20)


@contextlib.contextmanager
def reduced_gc() -> Iterator[None]:
    """Freeze the existing objects and collect new garbage less often, until the block ends.

    In nested use, objects stay frozen until the outermost block ends.
    """
    previous_thresholds = gc.get_threshold()
    gc.freeze()  # freeze without collecting first, because imports leave almost no garbage
    gc.set_threshold(*_GC_THRESHOLDS)
    try:
        yield
    finally:
        gc.set_threshold(*previous_thresholds)
        # Unfreeze only in the outermost block. In a nested block, the previous thresholds are already `_GC_THRESHOLDS`.
        # gc.get_freeze_count() could also detect nesting, but it visits every frozen object.
        if previous_thresholds != _GC_THRESHOLDS:
            gc.unfreeze()


def skip_final_collection() -> None:
    """Skip garbage collection at interpreter exit, where it takes a quarter of a short command's run time.

    Objects in reference cycles are then not finalized, so the process must close its files and connections itself.
    """
    atexit.register(gc.freeze)


def run(main: Callable[[], Coroutine[Any, Any, T]]) -> T:
    """Run a coroutine, on uvloop if it is installed, and return its result."""
    try:
        import uvloop
    except ImportError:
        return asyncio.run(main())
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        return runner.run(main())
