"""Threads and events that also work in a process that gevent has monkey-patched.

There, `threading.Thread` starts a greenlet. An event loop in a greenlet is the running loop of the whole OS thread, so
every other greenlet looks like async code, and Django refuses its queries. The loop therefore needs a real thread,
and callers must wait for it without blocking other greenlets.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from importlib import import_module
from typing import Any, Protocol


class Signal(Protocol):
    """A one-time event. Any thread may set it, and only its creator may wait for it."""

    def set(self) -> None: ...

    def wait(self) -> object: ...


def patched() -> bool:
    """Return whether gevent has monkey-patched this process."""
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_anything_patched())


def original(module: str, name: str) -> Any:
    """Return an attribute of a standard library module as it was before any monkey-patching."""
    if patched():
        return sys.modules["gevent.monkey"].get_original(module, name)
    return getattr(import_module(module), name)


def start_thread(function: Callable[[], None], name: str) -> None:
    """Run ``function`` in a new OS thread, which does not keep the process alive."""
    if patched():
        original("_thread", "start_new_thread")(function, ())
    else:
        threading.Thread(target=function, name=name, daemon=True).start()


def destroy_hub() -> None:
    """Free the hub that patched sockets created in this thread. gevent leaks its descriptors otherwise."""
    if patched():
        import_module("gevent").get_hub().destroy(destroy_loop=True)


def new_signal() -> Signal:
    """Return a signal whose waiter blocks only itself."""
    return _HubSignal() if patched() else threading.Event()


class _HubSignal:
    """Wakes a greenlet through the hub of its own thread."""

    def __init__(self) -> None:
        self._loop = import_module("gevent").get_hub().loop
        self._event = import_module("gevent.event").Event()

    def set(self) -> None:
        self._loop.run_callback_threadsafe(self._event.set)

    def wait(self) -> None:
        # The hub cannot see the other thread. Without a timer, it would take this wait for a deadlock.
        while not self._event.wait(3_600):
            pass
