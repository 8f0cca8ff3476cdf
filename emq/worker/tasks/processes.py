"""Runs tasks in child processes that can be killed.

`ProcessPoolExecutor` is unsuitable: it cannot stop a running call, and one crash fails all of its calls. Here each
child runs one job at a time and is reused unless its task has raised an error or it has grown too large. The child's
code is in `emq.worker.tasks.child`.
"""

from __future__ import annotations

import asyncio
import contextlib
import decimal
import json
import logging
import os
import signal
import socket
import subprocess
import sys
import weakref
from collections.abc import Sequence
from dataclasses import replace
from typing import Any, TypeAlias

from ... import redirection
from ...app.app_task import AppTask
from ...app.definition import TaskDefinition
from ...app.job import HeldJob
from ...errors import MalformedArgument, ProcessDied
from ...queue.running_job import RunningJob, running_job
from ...results import DONE, Again
from ...support.subprocesses import describe_exit, python_command
from ..memory_limit import MemoryLimit
from ..options import JobPolicy
from .child_job import REQUEST_PREFIX, JobFields, answer
from .child_protocol import (
    LENGTH_PREFIX,
    Location,
    decode_reply,
    encode_decimal_context,
    frame_message,
    is_error,
)
from .runner import Runner, as_async_task

START_TIMEOUT_S = 60
"""How long a child may take to start and import a task. This does not count towards the task's timeout, but it
does count towards the worker's ``timeout_ms``."""

EXIT_TIMEOUT_S = 3
"""How long a child that is being replaced has for its ``atexit`` handlers. Sentry's takes up to two seconds."""

CHILD_OPTIONS = ("strict",)
"""The options that are sent to a child, as JSON. All others take effect in the worker."""

log: logging.Logger = logging.getLogger("emq.worker")

_IS_UNIX = os.name == "posix"

_Source: TypeAlias = tuple[Location, dict[str, Any], RunningJob | None, JobFields | None]
"""Where a child finds a task, the values of `CHILD_OPTIONS`, and the job that it is about to run. The last item is
``None`` unless the task takes its job.
"""

# Set sys.path before the import, so that the child loads the same emq as the worker.
_BOOTSTRAP = "import sys; sys.path[:] = sys.argv[3:]; from emq.worker.tasks.child import main; main()"


class ProcessRunner(Runner):
    """Runs a task with ``process=True``. Its middleware stays in the worker."""

    def __init__(
        self, task: TaskDefinition[..., ..., Any], middleware: Sequence[Any], pool: ProcessPool
    ) -> None:
        super().__init__(task, middleware)
        self._pool = pool
        self._options = {name: getattr(task.options, name) for name in CHILD_OPTIONS}
        self._location = _locate(task)
        _require_carried_variables(task)
        if task.timeout_ms is not None:  # allow for startup; the pool enforces the exact limit
            self.policy = replace(
                self.policy or JobPolicy(), timeout_ms=task.timeout_ms + START_TIMEOUT_S * 1_000
            )

    async def outcome(self, job: HeldJob, values: Any) -> object:
        return await as_async_task(self._ask_child)(job)

    async def _ask_child(self, job: HeldJob) -> object:
        with self._entered(job, None):
            fields = JobFields.of(job) if self.task.arguments.job_parameters else None
            source = (self._location, self._options, running_job(), fields)
            return await self._pool.run(source, job, self.task.timeout_ms)
        return DONE  # a middleware has suppressed the exception


def system_refusal(task: TaskDefinition[..., ..., Any]) -> str | None:
    """Return why this operating system cannot run ``task``, or ``None`` if it can."""
    if task.process and not _IS_UNIX:
        return f"task {task.name} has process=True, which needs Linux, macOS or another Unix"
    return None


def _locate(task: TaskDefinition[..., ..., Any]) -> Location:
    """Return where a child can import ``task``.

    Raises:
        MalformedArgument: the task cannot run in a child process.
    """
    if refusal := system_refusal(task):
        raise MalformedArgument(refusal)
    function = task.function
    module, attribute = sys.modules.get(function.__module__), getattr(function, "__qualname__", "")
    module_attribute = getattr(module, attribute, None)
    if (
        module is not None
        and (module_attribute.function if isinstance(module_attribute, TaskDefinition) else module_attribute)
        is function
    ):
        if module.__spec__ is not None:
            return Location(task.name, module.__spec__.name, attribute, None)
        if os.path.isfile(script := getattr(module, "__file__", "")):
            return Location(task.name, module.__name__, attribute, script)
    raise MalformedArgument(
        f"task {task.name} has process=True, so it must be defined at the top level of a module or script"
    )


def _require_carried_variables(task: TaskDefinition[..., ..., Any]) -> None:
    """Raise ``MalformedArgument`` if a child could not reach the task's app, which lists the variables to set."""
    module = sys.modules[task.function.__module__]
    if (
        isinstance(task, AppTask)
        and task.app.carry
        and not any(each is task for each in vars(module).values())
    ):
        raise MalformedArgument(
            f"task {task.name} has process=True and its app has carry, so it must be declared in the module of its "
            f"function, {module.__name__}, which is all that its child process imports"
        )


class ProcessPool:
    """Starts child processes on demand. The worker's concurrency limits their number.

    Attributes:
        memory_limit: if a child is above it when its job ends, the child is not reused.
    """

    def __init__(self) -> None:
        self.memory_limit: MemoryLimit | None = None
        self._idle_children: list[_Child] = []

    async def run(self, source: _Source, job: HeldJob, timeout_ms: int | None) -> object:
        """Run a job in a child and return its outcome, or raise what the task raised. Cancelling kills the child.

        Raises:
            Again: the timeout expired.
            ProcessDied: the child crashed or did not start.
        """
        child = await self._get_ready_child(source)
        too_slow = Again(error=f"the task took longer than {timeout_ms} ms, so its process was killed")
        reply = await child.ask(
            job.payload, None if timeout_ms is None else timeout_ms / 1_000, too_slow, job
        )
        if is_error(reply):  # it may have left the process broken, as a failed GPU call does
            await child.retire()
        elif self.memory_limit and (size_mib := self.memory_limit.exceeding_mib(child.pid)):
            log.info(
                "the child process of task %s uses %d MiB, which is above --max-memory, and is replaced",
                source[0].name,
                size_mib,
                extra={"event_key": "emq.work.child_max_memory"},
            )
            await child.retire()
        else:
            self._idle_children.append(child)
        return decode_reply(reply)

    async def close(self) -> None:
        """Kill the idle children. The pool stays usable."""
        idle_children, self._idle_children = self._idle_children, []
        await asyncio.gather(*(child.kill() for child in idle_children))

    async def _get_ready_child(self, source: _Source) -> _Child:
        """Return a child that has imported the task."""
        while self._idle_children:
            with contextlib.suppress(ProcessDied):  # an idle child died; try the next without failing the job
                return await self._idle_children.pop().prepare(source)
        return await _Child().prepare(source)


class _Child:
    """One child process. It leads a process group, so that killing it also kills whatever the task started."""

    def __init__(self) -> None:
        self._channel, child_channel = socket.socketpair()
        # Nothing is ever sent on the lifeline. It closes when the worker dies, and the child then kills its group.
        lifeline, child_lifeline = socket.socketpair()
        with child_channel, child_lifeline, contextlib.ExitStack() as on_failure:
            on_failure.enter_context(self._channel)
            on_failure.enter_context(lifeline)
            fds = (child_channel.fileno(), child_lifeline.fileno())
            self._process = subprocess.Popen(
                [*python_command(), "-c", _BOOTSTRAP, *map(str, fds), *sys.path],
                stdin=subprocess.DEVNULL,
                pass_fds=fds,
                start_new_session=True,
            )
            on_failure.pop_all()
        self.pid: int = self._process.pid
        self._channel.setblocking(False)
        # The finalizer kills the child and closes its sockets. It runs on `kill`, at garbage collection or at exit.
        self._finalize = weakref.finalize(self, _reap, os.getpid(), self._process, self._channel, lifeline)

    async def prepare(self, source: _Source) -> _Child:
        """Have the child import a task. If that fails, kill the child."""
        location, options, job, fields = source
        too_slow = ProcessDied(f"the task's process did not start within {START_TIMEOUT_S} s")
        test = redirection.current(for_application=True)
        # The lifespan does not run in the child, so the child needs the decimal context that it left.
        setup = [
            location,
            sys.argv,
            logging.root.level,
            options,
            encode_decimal_context(decimal.getcontext()),
            job,
            fields,
            test and [test.server_url(), test.session_due_ms, test.test_due_ms],
        ]
        reply = await self.ask(json.dumps(setup).encode(), START_TIMEOUT_S, too_slow)
        try:
            decode_reply(reply)
        except Exception:
            await self.kill()
            raise
        return self

    async def ask(
        self, message: bytes, timeout_s: float | None, too_slow: Exception, job: HeldJob | None = None
    ) -> bytes:
        """Send a message and return the reply. If that fails or is cancelled, kill the child.

        Args:
            job: the job about which the child may make requests before it replies.
        """
        try:
            async with asyncio.timeout(timeout_s):
                while True:
                    with contextlib.suppress(ConnectionError):  # `_read` reports how the child died
                        await asyncio.get_running_loop().sock_sendall(self._channel, frame_message(message))
                    (size,) = LENGTH_PREFIX.unpack(await self._read(LENGTH_PREFIX.size))
                    reply = bytes(await self._read(size))
                    if job is None or not reply.startswith(REQUEST_PREFIX):
                        return reply
                    message = await answer(job, reply)
        except BaseException as error:
            await self.kill()
            if isinstance(error, TimeoutError):
                raise too_slow from None
            raise

    async def retire(self) -> None:
        """Let an idle child exit normally, so that it sends its pending reports and its programs keep running."""
        try:
            with contextlib.suppress(ConnectionError, TimeoutError):
                async with asyncio.timeout(EXIT_TIMEOUT_S):
                    await asyncio.get_running_loop().sock_sendall(self._channel, frame_message(b""))
                    await self._wait()
        finally:
            await self.kill()

    async def kill(self) -> None:
        """Kill the process group, unless the child has exited, and wait for the child."""
        try:
            _kill_group(self._process)
            await self._wait()
        finally:
            self._finalize()

    async def _wait(self) -> None:
        while self._process.poll() is None:  # noqa: ASYNC110 - a thread could be queued behind tasks
            await asyncio.sleep(0.002)

    async def _read(self, size: int) -> bytearray:
        data = bytearray()
        while len(data) < size:
            try:
                part = await asyncio.get_running_loop().sock_recv(
                    self._channel, min(size - len(data), 1 << 20)
                )
            except ConnectionError:
                part = b""
            if not part:
                await self.kill()
                raise ProcessDied(f"the task's process {describe_exit(self._process.returncode)}")
            data += part
        return data


def _kill_group(process: subprocess.Popen[bytes]) -> None:
    if process.returncode is None:  # once the child is reaped, its PID may be reused
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(process.pid, signal.SIGKILL)


def _reap(owner_pid: int, process: subprocess.Popen[bytes], *sockets: socket.socket) -> None:
    if os.getpid() == owner_pid:  # a process forked from the worker must not kill the worker's children
        _kill_group(process)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(1)
    for sock in sockets:
        sock.close()
