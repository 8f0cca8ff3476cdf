"""Recognizes an exception that a signal handler raised, such as the ``TimeoutError`` of an alarm."""

from __future__ import annotations

import signal
import traceback
from itertools import pairwise
from types import FrameType


def reraise_if_interrupt(error: BaseException) -> None:
    """Raise ``error`` again if it came from a signal handler. Call this before handling it as a failure."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    # A handler is usually still installed. If it has restored the previous one, its arguments give it away.
    handlers = {getattr(signal.getsignal(number), "__code__", None) for number in signal.valid_signals()}
    if any(frame.f_code in handlers or _has_received(frame, caller) for caller, frame in pairwise(frames)):
        raise error


def _has_received(frame: FrameType, caller: FrameType) -> bool:
    """Return whether a function got its caller's frame as an argument, as a handler does."""
    values = [value[-1] if type(value) is tuple and value else value for value in frame.f_locals.values()]
    return any(value is caller for value in values)
