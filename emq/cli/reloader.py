"""``--reload``: runs the whole command in a child process, and restarts it when a Python file changes."""

from __future__ import annotations

import logging
import os
import signal
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator, Sequence

from ..errors import EmqError
from ..support.signals import hangup_would_kill
from ..support.subprocesses import describe_exit, die_with_parent
from .runner.config import start_worker_logging
from .runner.shutdown import STOP_SIGNALS, let_next_signal_kill

POLL_INTERVAL_MS = 200

_LIFELINE_VARIABLE = "_EMQ_RELOADER"

log: logging.Logger = logging.getLogger("emq.supervisor")


def reload_on_changes(folders: Sequence[str]) -> None:
    """In the command's first process, restart the command until a signal arrives, then exit. In its child, return.

    Raises:
        EmqError: watchfiles is not installed, or this system is not a Unix.
    """
    if lifeline := os.environ.pop(_LIFELINE_VARIABLE, None):
        die_with_parent(int(lifeline))
        return
    if os.name != "posix":
        raise EmqError("--reload needs Linux, macOS or another Unix; restart the worker after each change")
    start_worker_logging(None, supervised=False)
    changes = _watch(folders)
    next(changes, None)  # start watching first, so that no change is missed
    while _run_until_changed(changes):
        pass
    raise SystemExit(0)


def _watch(folders: Sequence[str]) -> Iterator[list[str]]:
    """Yield the paths that have changed, possibly none, at each interval. End at the first signal."""
    try:
        import watchfiles
    except ModuleNotFoundError as error:
        raise EmqError("--reload needs watchfiles: pip install watchfiles") from error
    logging.getLogger("watchfiles").setLevel(logging.WARNING)
    stopping = threading.Event()

    def stop(*_: object) -> None:
        let_next_signal_kill()  # a second signal kills this process, and the worker with it
        stopping.set()

    for signum in STOP_SIGNALS:
        signal.signal(signum, stop)
    if hangup_would_kill():
        signal.signal(signal.SIGHUP, lambda *_: stopping.set())
    for changes in watchfiles.watch(
        *folders,
        watch_filter=watchfiles.PythonFilter(),
        stop_event=stopping,
        rust_timeout=POLL_INTERVAL_MS,
        yield_on_timeout=True,
        ignore_permission_denied=True,
    ):
        yield sorted(path for _, path in changes)


def _run_until_changed(changes: Iterator[list[str]]) -> bool:
    """Run the command, and shut it down gracefully at the next change or signal. Return whether to run it again."""
    lifeline, child_lifeline = socket.socketpair()
    with (
        lifeline,
        child_lifeline,
        subprocess.Popen(
            [sys.executable, *sys.orig_argv[1:]],
            env={**os.environ, _LIFELINE_VARIABLE: str(child_lifeline.fileno())},
            pass_fds=[child_lifeline.fileno()],
            start_new_session=True,  # otherwise Ctrl-C would reach it twice, and end it at once
        ) as worker,
    ):
        try:
            paths = _next_change(changes, worker)
        finally:
            worker.terminate()
    return bool(paths) and next(changes, None) is not None


def _next_change(changes: Iterator[list[str]], worker: subprocess.Popen[bytes]) -> list[str]:
    for paths in changes:
        if paths:
            path = os.path.relpath(paths[0])
            log.info("%s has changed; restarting the worker", path, extra={"event_key": "emq.work.reloading"})
            return paths
        if worker.returncode is None and (code := worker.poll()) is not None:
            log.warning(
                "the worker %s; it restarts when a file changes",
                describe_exit(code),
                extra={"event_key": "emq.work.awaiting_change"},
            )
    return []
