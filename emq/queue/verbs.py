"""An older import path of :class:`emq.queue.base.QueueBase` and its limits."""

from .base import QueueBase
from .core import MOVE_SLICE
from .settling import ERROR_LENGTH, TRACEBACK_LENGTH
from .tokens import NOT_AN_ID, about

__all__ = ["ERROR_LENGTH", "MOVE_SLICE", "NOT_AN_ID", "TRACEBACK_LENGTH", "QueueBase", "about"]
