"""Turns SIGINT, SIGTERM and SIGHUP into a graceful shutdown with a deadline."""

from __future__ import annotations

import asyncio
import contextlib
import logging
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterable, Iterator
from types import FrameType
from typing import NoReturn

from ...support.background import call_on
from ...support.signals import Handler, hangup_would_kill, killing_handler, wait_for_echo
from ...worker.interruptions import note_stop_signal
from ...worker.running.finishing import POLL_INTERVAL_S

STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM)

log: logging.Logger = logging.getLogger("emq.worker")


class _Deadline(threading.Timer):
    """A timer that begins to count once ``wait_while`` returns false, even if a handler is blocking the event loop."""

    wait_while: Callable[[], object]

    def run(self) -> None:
        while self.wait_while() and not self.finished.wait(POLL_INTERVAL_S):
            pass
        super().run()


class Shutdown:
    """Ensures that a worker process exits by its deadline, even if its handlers or the server hang.

    Args:
        within_s: the time from the first signal until the process exits.
        escalate: let a second signal kill the process. This must be off in a supervised process, which can receive
            the same stop request twice: from systemd, which signals the whole service, and from its supervisor.

    Attributes:
        exit_code: the exit code to use if the deadline forces an exit.
    """

    def __init__(self, within_s: float, *, escalate: bool) -> None:
        self.exit_code: int = 0
        self._escalate = escalate
        self._pid = os.getpid()
        self._deadline = _Deadline(min(within_s, threading.TIMEOUT_MAX), self._exit)
        self._deadline.name, self._deadline.daemon = "emq-deadline", True
        self._deadline_started = False

    def on_signal(
        self, stop: Callable[[], object], *, wait_while: Callable[[], object] = lambda: False
    ) -> None:
        """Call ``stop`` on the running event loop when a signal arrives, and start the timer.

        Args:
            wait_while: the timer does not run while this returns true. It must be thread-safe.
        """
        loop = asyncio.get_running_loop()

        def handle(signum: int, frame: FrameType | None) -> None:
            # A child process forked by a job handler holds no jobs, so the signal can simply kill it.
            if os.getpid() != self._pid:
                signal.signal(signum, killing_handler())
                os.kill(os.getpid(), signum)
                return
            note_stop_signal()
            if self._escalate and signum in STOP_SIGNALS:
                let_next_signal_kill()
            self.start_deadline(wait_while)
            call_on(loop, stop)

        # Avoid loop.add_signal_handler, because the shutdown timer must start even while a job handler is blocking the
        # event loop.
        self._handle: Handler = handle
        _set_handlers(handle)

    def stop_on_hangup(self) -> None:
        """Make SIGHUP do what `on_signal` last arranged, if it would kill the process.

        It neither forces a stop nor lets the next signal do so. A closing terminal can send it twice, and systemd can
        send it together with SIGTERM.
        """
        if hangup_would_kill():
            _set_handlers(self._handle, [signal.SIGHUP])

    def start_deadline(self, wait_while: Callable[[], object] = lambda: False) -> None:
        """Start the shutdown timer, unless it is already running."""
        if not self._deadline_started:
            self._deadline_started = True
            self._deadline.wait_while = wait_while
            self._deadline.start()

    def _exit(self) -> None:
        log.warning(
            "a handler, a thread or the lifespan did not stop in time; exiting anyway. "
            "Any jobs still held return when their leases expire",
            extra={"event_key": "emq.work.forced_exit"},
        )
        os._exit(self.exit_code)


@contextlib.contextmanager
def keeping_process() -> Iterator[None]:
    """For a program that goes on after its worker: cancel the deadline, and restore its signal handlers."""
    signals = (*STOP_SIGNALS, signal.SIGHUP) if hangup_would_kill() else STOP_SIGNALS
    handlers = {signum: signal.getsignal(signum) or signal.SIG_DFL for signum in signals}
    try:
        yield
    finally:
        for thread in threading.enumerate():
            if isinstance(thread, _Deadline):
                thread.cancel()
        with contextlib.suppress(ValueError):  # only the main thread can handle signals
            for signum, handler in handlers.items():
                signal.signal(signum, handler)


def exit_now(code: int) -> NoReturn:
    """Flush the output and exit, without waiting for other threads."""
    threading.Timer(1, os._exit, [code]).start()  # another thread may hold the lock of a stream
    for stream in (sys.stdout, sys.stderr):
        with contextlib.suppress(Exception):
            stream.flush()
    os._exit(code)


def let_next_signal_kill() -> None:
    """Call this after a first SIGINT or SIGTERM, so that a second one kills the process, unless it is only an echo."""
    _set_handlers(lambda *_: None)
    wait_for_echo()
    restore_default_signals()


def restore_default_signals() -> None:
    """Let SIGINT and SIGTERM kill the process."""
    _set_handlers(killing_handler())


def _set_handlers(handler: Handler, signals: Iterable[int] = STOP_SIGNALS) -> None:
    with contextlib.suppress(ValueError):  # only the main thread can handle signals
        for signum in signals:
            signal.signal(signum, handler)
