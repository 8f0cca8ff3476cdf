"""Record which coroutines a block of code drops, from Python's warning that a coroutine "was never awaited".

This uses only the documented hooks: a warning filter, `warnings.showwarning` and `gc.callbacks`. Applications and test
runners replace the first two, so they are checked at the start of each block.
"""

from __future__ import annotations

import gc
import re
import threading
import warnings
from collections.abc import Callable, Iterable
from contextvars import ContextVar
from dataclasses import dataclass
from functools import cache
from typing import Any, TypeVar

T = TypeVar("T")

_dropped_names: ContextVar[dict[str, None] | None] = ContextVar("emq_dropped_names", default=None)
_thread = threading.local()


def call_recording(function: Callable[[], T], names: frozenset[str]) -> tuple[T, Iterable[str]]:
    """Return the function's result, and those of these qualified names whose coroutines it dropped."""
    _install_hooks(_warning_pattern(names))
    dropped_names: dict[str, None] = {}
    token = _dropped_names.set(dropped_names)
    try:
        return function(), dropped_names
    finally:
        _dropped_names.reset(token)


def is_recording() -> bool:
    """Return whether the caller is inside `call_recording`."""
    return _dropped_names.get() is not None


@cache
def _warning_pattern(names: frozenset[str]) -> re.Pattern[str]:
    gc.callbacks.append(_track_collection)
    return re.compile(f"coroutine '({'|'.join(map(re.escape, sorted(names)))})' was never awaited")


def _track_collection(phase: str, _: object) -> None:
    _thread.is_collecting = phase == "start"


@dataclass(frozen=True)
class _Recorder:
    """A `warnings.showwarning` that records matching warnings, and passes on all but a block's repeats."""

    pattern: re.Pattern[str]
    show: Callable[..., None]

    def __call__(self, message: Warning | str, *args: Any, **kwargs: Any) -> None:
        dropped_names, match = _dropped_names.get(), self.pattern.match(str(message))
        # The garbage collector runs in any thread, and what it finds may belong to another job.
        if match and dropped_names is not None and not getattr(_thread, "is_collecting", False):
            if match[1] in dropped_names:
                return
            dropped_names[match[1]] = None
        self.show(message, *args, **kwargs)


def _install_hooks(pattern: re.Pattern[str]) -> None:
    if not isinstance(show := warnings.showwarning, _Recorder):
        warnings.showwarning = _Recorder(pattern, show)
    # By default, Python shows the warning only once for each line.
    if not warnings.filters or getattr(warnings.filters[0][1], "pattern", None) != pattern.pattern:
        warnings.filterwarnings("always", pattern.pattern, RuntimeWarning)
