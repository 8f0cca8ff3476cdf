"""Runs several worker processes, replaces those that crash, get stuck or retire, and stops them together.

The first process starts alone, and the others once it is ready. If one fails to start, all are stopped. A process that
exits is restarted after a backoff. One that retires, because it is stuck or has reached ``--max-jobs`` or
``--max-memory``, is replaced when it exits, or after ``--grace`` if it is still running jobs then. One that stays
silent for three leases, and at least five seconds, is killed after printing its stacks. A second signal, or
``kill -9``, ends the supervisor at once, and its workers with it.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import logging
import math
import os
import signal
import socket
import sys
import time
from collections import Counter
from dataclasses import dataclass, field, fields, replace
from typing import Any

from ...backoff import doubling
from ...errors import EmqError
from ...support.background import wait_at_most
from ...support.signals import hangup_would_kill
from ...support.subprocesses import describe_exit, python_command
from .child import DUMP_SIGNAL, USAGE_ERROR_EXIT_CODE
from .config import Config
from .group import Totals
from .loading import LoadError
from .script import SCRIPT_VARIABLE
from .shutdown import STOP_SIGNALS, let_next_signal_kill

RESTART_DELAY_MS = doubling(first_ms=250, cap_ms=30_000)

STABLE_UPTIME_S = 10.0
"""A process that crashes after running for at least this long is restarted with the shortest delay."""

KILL_AFTER_S = 1.0
"""How long after a worker's shutdown deadline the supervisor sends SIGKILL.

A worker misses its deadline only if the process is frozen or some code never releases the GIL.
"""

FROZEN_REASON = "it stopped responding; if a C call holds the interpreter lock, give its task process=True"

# Start a new interpreter instead of forking, so that no connection or thread is shared.
# The child receives this process's sys.path, so that it imports the same emq.
_BOOTSTRAP_CODE = "import sys; sys.path[:] = sys.argv[3:]; from emq.cli.runner.child import main; main()"

log: logging.Logger = logging.getLogger("emq.supervisor")


@dataclass(eq=False, slots=True)
class _ProcessRun:
    """The status and results of one worker process."""

    pid: int = 0
    ready_at: float | None = None
    totals: Totals | None = None
    error: str | None = None
    script_error: str | None = None
    code: int = 0
    stuck: str | None = None
    is_working: bool = False  # whether heartbeats are due; startup and shutdown have none
    is_retiring: bool = False
    extra_shutdown_s: float = 0.0
    replaceable: asyncio.Event = field(default_factory=asyncio.Event)  # it has exited or handed over
    has_exited: bool = False

    def __str__(self) -> str:
        if not self.pid:
            return f"cannot start a worker process: {self.error}"
        description = f"worker process {self.pid} {describe_exit(self.code)}"
        reason = self.error or self.stuck
        return f"{description} ({reason})" if reason else description


class Supervisor:
    """Keeps ``size`` worker processes running.

    Attributes:
        totals: the job counts of the processes that ended cleanly.
        failed: whether a crash may have left jobs unfinished, during shutdown or with ``until_empty``.
    """

    def __init__(self, config: Config, size: int) -> None:
        self.totals: Totals = {queue: Counter() for queue in config.queues}
        self.failed: bool = False
        self._config = config
        self._size = size
        self._has_warned_of_script = False
        self._was_signalled = False
        os.environ.pop(SCRIPT_VARIABLE, None)  # an inherited value was meant for another supervisor's process
        self._processes: dict[_ProcessRun, asyncio.subprocess.Process] = {}
        self._startup_error: EmqError | None = None
        self._first_started = asyncio.Event()
        self._stopping = asyncio.Event()

    async def run(self) -> None:
        """Run until a signal arrives, or with ``until_empty`` until every process has finished.

        Raises:
            EmqError: a process could not start. The others have been shut down.
        """
        for signum in STOP_SIGNALS:
            asyncio.get_running_loop().add_signal_handler(signum, self._on_signal)
        if hangup_would_kill():
            asyncio.get_running_loop().add_signal_handler(signal.SIGHUP, self._stop)
        await asyncio.gather(*map(self._keep_running, range(self._size)))
        if self._startup_error is not None:
            raise self._startup_error

    def stuck(self) -> str | None:
        """Return a reason if every process is stuck and none has been replaced yet. Thread-safe."""
        reasons = [run.stuck for run in list(self._processes)]
        return reasons[0] if len(reasons) >= self._size and all(reasons) else None

    def _on_signal(self) -> None:
        # The loop also calls this for each echo. Another pause would ignore the signal that is meant to kill.
        if not self._was_signalled:
            self._was_signalled = True
            let_next_signal_kill()  # a second signal kills the supervisor, and the workers exit with it
            self._stop()

    def _stop(self) -> None:
        if not self._stopping.is_set():
            self._stopping.set()
            self._first_started.set()
            self._signal_all(signal.SIGTERM)
            asyncio.get_running_loop().call_later(self._config.shutdown_s + KILL_AFTER_S, self._kill_late)

    def _kill_late(self) -> None:
        for run in self._processes:
            if run.extra_shutdown_s < math.inf:
                asyncio.get_running_loop().call_later(run.extra_shutdown_s, self._signal, run, signal.SIGKILL)

    def _signal_all(self, signum: int) -> None:
        for run in self._processes:
            self._signal(run, signum)

    def _signal(self, run: _ProcessRun, signum: int) -> None:
        if run in self._processes and self._processes[run].returncode is None:
            # Avoid process.send_signal, which can reap the process before asyncio reads its exit code.
            with contextlib.suppress(ProcessLookupError):
                os.kill(run.pid, signum)

    async def _keep_running(self, index: int) -> None:
        if index:  # the first process starts alone, so that an application error is reported only once
            await self._first_started.wait()
        async with asyncio.TaskGroup() as tasks:
            await self._start_and_replace(index, tasks)

    async def _start_and_replace(self, index: int, tasks: asyncio.TaskGroup) -> None:
        until_empty, has_started, crashes = self._config.until_empty, False, 0
        vacancies = asyncio.Semaphore(2)  # one process that is finishing its jobs, and its replacement
        while await vacancies.acquire() and not self._stopping.is_set():
            run = _ProcessRun()
            tasks.create_task(self._supervise(index, run)).add_done_callback(lambda _: vacancies.release())
            await run.replaceable.wait()
            if self._stopping.is_set():
                return
            if run.is_retiring and not (run.has_exited and run.code):
                has_started, crashes = True, 0
                continue
            if run.ready_at is None and (until_empty or not has_started):
                message = run.error if run.pid and run.error else f"startup failed: {run}"
                is_usage_error = run.error is not None and run.code == USAGE_ERROR_EXIT_CODE
                self._startup_error = LoadError(message) if is_usage_error else EmqError(message)
                self._stop()
                return
            if until_empty and run.totals is not None and not run.stuck:
                return
            has_started = True
            self.failed |= until_empty
            was_stable = run.ready_at is not None and time.monotonic() - run.ready_at >= STABLE_UPTIME_S
            crashes = 1 if was_stable else crashes + 1
            delay_s = RESTART_DELAY_MS(crashes) / 1_000
            log.error("%s; restarting in %g s", run, delay_s, extra={"event_key": "emq.work.restarting"})
            await wait_at_most(delay_s, self._stopping)

    def _record_shutdown(self, run: _ProcessRun) -> None:
        # A signal kills a process that is still starting up. That is not a failure, because it has claimed no jobs.
        # Nor is it for a retired process whose interpreter was already exiting, and had dropped its signal handlers.
        was_exiting = run.code == -signal.SIGTERM and run.totals is not None and not run.stuck
        if run.code and run.ready_at is not None and not was_exiting:
            self.failed = True
            log.error("shutdown failed: %s", run, extra={"event_key": "emq.work.shutdown_failed"})

    async def _supervise(self, index: int, run: _ProcessRun) -> None:
        """Run one worker process, and record how it ended."""
        try:
            await self._run_process(index, run, self._config.script)
            if run.script_error and not self._stopping.is_set():
                if not self._has_warned_of_script:
                    log.warning(
                        "a worker process starts without running %s, because %s; its tasks lack what that file sets up",
                        self._config.script[0],
                        run.script_error,
                        extra={"event_key": "emq.work.script_skipped"},
                    )
                self._has_warned_of_script = True
                # A script that has worked before may work again, as after the next deploy.
                if not self._first_started.is_set():
                    self._config = replace(self._config, script=())
                await self._run_process(index, run, ())
            for queue, counts in (run.totals or {}).items():
                self.totals.setdefault(queue, Counter()).update(counts)
            if self._stopping.is_set():
                self._record_shutdown(run)
            elif run.code and run.replaceable.is_set():
                self.failed |= self._config.until_empty
                log.error("%s after it was replaced", run, extra={"event_key": "emq.work.retired_failed"})
        finally:
            run.has_exited = True
            run.replaceable.set()

    async def _run_process(self, index: int, run: _ProcessRun, script: tuple[str, ...]) -> None:
        """Start a worker process and wait until it exits."""
        with contextlib.ExitStack() as sockets:
            try:
                channel, child_channel = map(sockets.enter_context, socket.socketpair())
                _lifeline, child_lifeline = map(sockets.enter_context, socket.socketpair())
                fds = (child_channel.fileno(), child_lifeline.fileno())
                process = await asyncio.create_subprocess_exec(
                    *(*python_command(), "-c", _BOOTSTRAP_CODE, *map(str, fds), *sys.path),
                    stdin=asyncio.subprocess.DEVNULL,
                    env=os.environ | {SCRIPT_VARIABLE: json.dumps(script)} if script else None,
                    pass_fds=fds,
                    start_new_session=True,
                )
            except OSError as error:  # possibly transient, such as running out of memory
                run.code, run.error = 1, str(error)
                return
            child_channel.close()
            child_lifeline.close()
            run.pid = process.pid
            self._processes[run] = process
            if self._stopping.is_set():
                self._signal_all(signal.SIGTERM)
            listen_task = asyncio.create_task(self._listen(channel, self._config_for_process(index), run))
            run.code = await process.wait()
            del self._processes[run]
            # Use a timeout, because a subprocess forked by a job handler can keep the channel open.
            with contextlib.suppress(TimeoutError):
                await asyncio.wait_for(listen_task, 1)

    async def _listen(self, channel: socket.socket, config: Config, run: _ProcessRun) -> None:
        """Send a process its settings, and record its reports in ``run``."""
        reader, writer = await asyncio.open_connection(sock=channel, limit=sys.maxsize)
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            # Omit defaults, because after a rollback the process may not know the newest settings.
            settings = {
                each.name: value
                for each in fields(config)
                if (value := getattr(config, each.name)) != each.default
            }
            writer.write(json.dumps([settings, sys.argv]).encode() + b"\n")
            while (line := await self._next_line(reader, run)).endswith(b"\n"):
                self._record(json.loads(line), run)

    async def _next_line(self, reader: asyncio.StreamReader, run: _ProcessRun) -> bytes:
        """Return a process's next report, or nothing once it has exited. Kill it if it stays silent while working."""
        # Count intervals rather than time, so that suspending the machine or the supervisor kills no process.
        silent_s = 0.0
        while not run.is_working or silent_s < self._config.frozen_after_s:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(self._config.heartbeat_s):
                    return await reader.readline()
            silent_s += self._config.heartbeat_s
        run.stuck = FROZEN_REASON
        self._signal(run, DUMP_SIGNAL)
        asyncio.get_running_loop().call_later(KILL_AFTER_S, self._signal, run, signal.SIGKILL)
        return b""

    def _record(self, report: dict[str, Any], run: _ProcessRun) -> None:
        run.is_working &= "finishing" not in report
        run.totals, run.error = report.get("totals", run.totals), report.get("error", run.error)
        run.script_error = report.get("script_error", run.script_error)
        run.stuck = report.get("stuck", run.stuck)
        run.is_retiring = report.get("retiring", run.is_retiring)
        if "ready" in report:
            run.ready_at, run.is_working = time.monotonic(), True
            run.extra_shutdown_s = report.get("extra_shutdown_s", 0.0)
            self._first_started.set()
        if "handed_over" in report:
            run.replaceable.set()

    def _config_for_process(self, index: int) -> Config:
        """Return the settings of process ``index``, with its own metrics port that stays the same across restarts."""
        # Two processes with one fixed node id would mint the same job ids.
        config = replace(self._config, liveness=None, script=(), overlap=not os.environ.get("EMQ_NODE"))
        if config.metrics is None:
            return config
        host, port = config.metrics
        return replace(config, metrics=(host, port and port + index))
