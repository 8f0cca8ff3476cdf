"""Threads and events that also work in a process that gevent has monkey-patched.

In such a process, `threading.Thread` starts a greenlet. An event loop in a greenlet becomes the running loop of the
whole OS thread, so Django treats every other greenlet as async code and rejects its database queries. The loop
therefore needs a real thread, and callers must wait for that thread without blocking other greenlets.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from contextvars import Context
from importlib import import_module
from typing import Any, Protocol


class Signal(Protocol):
    """A one-time event. Any thread may set it, and only its creator may wait for it."""

    def set(self) -> None: ...

    def wait(self) -> object: ...


def is_patched() -> bool:
    """Return whether gevent has monkey-patched this process."""
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_anything_patched())


def get_original(module: str, name: str) -> Any:
    """Return an attribute of a standard library module as it was before any monkey-patching."""
    if is_patched():
        return sys.modules["gevent.monkey"].get_original(module, name)
    return getattr(import_module(module), name)


def start_thread(function: Callable[[], None], name: str) -> None:
    """Run ``function`` in a new OS thread, which does not keep the process alive."""
    if is_patched():
        get_original("_thread", "start_new_thread")(function, ())
    else:
        # On a free-threaded Python, the thread would keep its creator's context, which may hold a whole web request.
        Context().run(threading.Thread(target=function, name=name, daemon=True).start)


def destroy_hub() -> None:
    """Destroy this thread's gevent hub, which patched sockets create. Otherwise its file descriptors leak."""
    if is_patched():
        import_module("gevent").get_hub().destroy(destroy_loop=True)


def new_signal() -> Signal:
    """Return a signal whose ``wait`` blocks only the calling greenlet or thread."""
    return _HubSignal() if is_patched() else _ThreadSignal()


class _ThreadSignal:
    """A signal that consists of a single lock.

    `threading.Event` is not used, because Ctrl-C can leave its internal lock held, and setting the event would then
    hang.
    """

    def __init__(self) -> None:
        lock = threading.Lock()
        lock.acquire()
        self.set: Callable[[], None] = lock.release
        self.wait: Callable[[], object] = lock.acquire


class _HubSignal:
    """A signal that wakes a greenlet through the gevent hub of the thread that the greenlet runs in."""

    def __init__(self) -> None:
        self._loop = import_module("gevent").get_hub().loop
        self._event = import_module("gevent.event").Event()

    def set(self) -> None:
        self._loop.run_callback_threadsafe(self._event.set)

    def wait(self) -> None:
        # Wait with a timeout: the gevent hub does not know that another thread will set the event, so it would report
        # an unlimited wait as a deadlock.
        while not self._event.wait(3_600):
            pass
