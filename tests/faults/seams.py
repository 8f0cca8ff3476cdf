"""Stop or kill a process at a step that is named in `steps`.

The production code has no hooks: `host` wraps each step's function before the program starts. The wrapper reads its
orders from the file that FAULTS_ORDERS names. For example, ``claimed 1 kill`` kills the process the first time that it
reaches the step `claimed`. The file is deleted when the order is carried out.
"""

from __future__ import annotations

import contextvars
import functools
import importlib
import inspect
import os
import signal
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.faults.steps import APP_SEAMS, SEAMS, Seam

ORDERS = "FAULTS_ORDERS"

# The wrapped calls in progress. A connection writes for many callers, and only a write within a flush is a step.
_within: contextvars.ContextVar[tuple[str, ...]] = contextvars.ContextVar("within", default=())


@dataclass
class Orders:
    """The orders file of this process, which is read again at every step."""

    path: Path
    text: str = ""
    hits: int = 0

    def reached(self, step: str) -> None:
        """Carry out the order, if it names this step and the step has been reached often enough."""
        try:
            text = self.path.read_text()
        except FileNotFoundError:
            return
        wanted, nth, act = text.split()
        if wanted != step:
            return
        if text != self.text:
            self.text, self.hits = text, 0
        self.hits += 1
        if self.hits < int(nth):
            return
        self.path.unlink()
        self.text = ""
        os.kill(os.getpid(), signal.SIGKILL if act == "kill" else signal.SIGSTOP)


@dataclass
class _Wrapped:
    """The steps before and after one wrapped function."""

    name: str
    before: list[Seam] = field(default_factory=list)
    after: list[Seam] = field(default_factory=list)

    def around(self, call: Callable[..., Any], orders: Orders) -> Callable[..., Any]:
        if not inspect.iscoroutinefunction(call):

            @functools.wraps(call)
            def sync(*args: Any, **kwargs: Any) -> Any:
                with self._entered(orders):
                    return call(*args, **kwargs)

            return sync

        @functools.wraps(call)
        async def awaited(*args: Any, **kwargs: Any) -> Any:
            with self._entered(orders):
                return await call(*args, **kwargs)

        return awaited

    @contextmanager
    def _entered(self, orders: Orders) -> Iterator[None]:
        """Trigger the steps before the call and, unless it raises, those after it."""
        self._trigger(self.before, orders)
        token = _within.set((*_within.get(), self.name))
        try:
            yield
        finally:
            _within.reset(token)
        self._trigger(self.after, orders)

    @staticmethod
    def _trigger(seams: list[Seam], orders: Orders) -> None:
        for seam in seams:
            if not seam.within or seam.within in _within.get():
                orders.reached(seam.step)


def install(orders: Orders) -> None:
    """Wrap the function of every step."""
    wrapped: dict[str, _Wrapped] = {}
    for seam in (*SEAMS, *APP_SEAMS) if "MINIAPP_URL" in os.environ else SEAMS:
        target = wrapped.setdefault(seam.target, _Wrapped(seam.target))
        (target.before if seam.edge == "before" else target.after).append(seam)
    for name, target in wrapped.items():
        owner, attribute = resolve(name)
        setattr(owner, attribute, target.around(inspect.getattr_static(owner, attribute), orders))


def resolve(target: str) -> tuple[Any, str]:
    """Return the module or class that owns a step's function, and its attribute name.

    Raises:
        AttributeError: the function no longer exists.
    """
    module, _, path = target.partition(":")
    owner: Any = importlib.import_module(module)
    *parts, attribute = path.split(".")
    for part in parts:
        owner = getattr(owner, part)
    getattr(owner, attribute)
    return owner, attribute
