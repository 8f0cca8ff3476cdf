"""Watches a worker process from a thread, and ends the process if it is stuck."""

from __future__ import annotations

import contextlib
import logging
import os
import threading
from collections.abc import Callable, Iterator

from ...worker.running.health import Stuck
from .config import Config
from .shutdown import exit_now

CONFIRM_AFTER_S = 0.2
"""A process that was suspended can look stuck until its other threads have run, so the watchdog checks twice."""

log: logging.Logger = logging.getLogger("emq.worker")


class Watchdog:
    """Checks the workers of a process at an interval.

    Args:
        report: sends a message to the supervisor. The watchdog's messages show that Python threads can still run.

    Attributes:
        stuck: why the process is stuck. Once set, it is never cleared, because the process is about to exit.
    """

    def __init__(self, config: Config, report: Callable[..., object]) -> None:
        self.stuck: str | None = None
        self._config = config
        self._report = report
        self._finished = threading.Event()

    @contextlib.contextmanager
    def watching(self, check: Callable[[], str | None], retire: Callable[[], object]) -> Iterator[None]:
        """Watch for the duration of the block. Both callbacks run on the watchdog's thread.

        Args:
            check: returns why a worker is stuck, or ``None``.
            retire: ends the process gracefully. It is not called for a blocked event loop, which could not do that.
        """
        thread = threading.Thread(target=self._run, args=(check, retire), name="emq-watchdog", daemon=True)
        thread.start()
        try:
            yield
        finally:
            self._finished.set()
            thread.join()

    def _run(self, check: Callable[[], str | None], retire: Callable[[], object]) -> None:
        while not self._finished.is_set():
            if check() not in (None, self.stuck) and not self._finished.wait(CONFIRM_AFTER_S):
                self._act_on(check(), retire)
            self._report(stuck=self.stuck)
            self._finished.wait(self._config.heartbeat_s)
        self._act_on(check(), retire)  # with --until-empty, a stuck worker ends by itself
        self._report(stuck=self.stuck)

    def _act_on(self, reason: str | None, retire: Callable[[], object]) -> None:
        if reason in (None, self.stuck):
            return
        self.stuck = reason
        if reason == Stuck.LOOP:
            threading.Timer(1, os._exit, [1]).start()  # the loop may be blocked in the log, and hold its lock
            self._log("exiting")
            exit_now(1)
        self._log(self._describe_retirement())
        retire()

    def _log(self, plan: str) -> None:
        log.error(
            "this process is stuck, because %s; %s", self.stuck, plan, extra={"event_key": "emq.work.stuck"}
        )

    def _describe_retirement(self) -> str:
        plan, config = "exiting once its other jobs have finished", self._config
        if config.stuck_wait_s is None:
            return plan
        remedy = "unset EMQ_NODE" if config.supervised else "run with --processes 1"
        return (
            f"{plan}. Jobs still running in {config.stuck_wait_s + config.grace_ms / 1_000:g} s will be interrupted, "
            f"which dead-letters those with a single attempt; to let them finish, {remedy}"
        )
