"""Keeps one job's changes to the decimal context from reaching another.

Python keeps that context in a context variable, but changes it in place, so a copy of the variables still shares it.
"""

from __future__ import annotations

import decimal
from contextvars import copy_context


class DecimalContexts:
    """Gives each handler call a copy of the decimal context that the worker's startup left.

    While the variable is unset, Python creates a new context for each call that needs one. A worker that has never
    seen it set therefore does nothing.
    """

    def __init__(self) -> None:
        self._initial = decimal.Context()
        self._is_used = False

    def record(self) -> None:
        """Remember the current decimal context as the one that calls start with."""
        self._initial = current_context().copy()

    def look(self) -> None:
        """Notice if the variable is set in the current context, from which calls may start."""
        if not self._is_used:
            context = copy_context()
            size = len(context)
            context.run(decimal.getcontext)
            self._is_used = len(context) == size

    def renew(self) -> None:
        """Give the call that is about to start its own decimal context."""
        if self._is_used:
            decimal.setcontext(self._initial.copy())


def current_context() -> decimal.Context:
    """Like `decimal.getcontext`, but a context that it creates is not stored, so later tasks cannot share it."""
    return copy_context().run(decimal.getcontext)
