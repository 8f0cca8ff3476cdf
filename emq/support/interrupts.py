"""Recognizes an exception that a signal handler raised, such as the ``TimeoutError`` of an alarm.

Python raises such an exception inside whatever code happens to be running. emq must pass it on to the application,
and not mistake it for a failure of its own operation.
"""

from __future__ import annotations

import signal
import traceback
from itertools import pairwise
from types import FrameType


def reraise_if_interrupt(error: BaseException) -> None:
    """Raise ``error`` again if a signal handler raised it. Call this before treating the error as a failure."""
    frames = [frame for frame, _ in traceback.walk_tb(error.__traceback__)]
    # Look for a signal handler in the traceback. Usually the handler is still installed, so its code object is among
    # those of the installed handlers. A handler that has already uninstalled itself is recognized by its arguments
    # instead; see `_has_received`.
    handlers = {getattr(signal.getsignal(number), "__code__", None) for number in signal.valid_signals()}
    if any(frame.f_code in handlers or _has_received(frame, caller) for caller, frame in pairwise(frames)):
        raise error


def _has_received(frame: FrameType, caller: FrameType) -> bool:
    """Return whether the function running in ``frame`` was passed its caller's frame as an argument.

    Python passes the interrupted frame to a signal handler, and ordinary functions rarely receive one.
    """
    values = [value[-1] if type(value) is tuple and value else value for value in frame.f_locals.values()]
    return any(value is caller for value in values)
