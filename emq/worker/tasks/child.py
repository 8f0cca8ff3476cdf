"""The main loop of a task's child process; see `emq.worker.tasks.processes`.

For each job, the child receives the task's import location and confirms that it has imported the task. It then receives
the payload and replies with the outcome. In between, a task that takes its job may send requests; see
`emq.worker.tasks.child_job`.
"""

from __future__ import annotations

import asyncio
import contextlib
import decimal
import importlib
import importlib.machinery
import inspect
import json
import logging
import os
import signal
import socket
import sys
from collections.abc import Awaitable, Callable, Iterator
from contextvars import copy_context
from functools import cache, partial
from types import ModuleType
from typing import Any, cast

from ...app.app_task import AppTask
from ...app.application import context_of
from ...app.arguments import parse_payload
from ...app.carry import Carrier, applied
from ...app.definition import TaskDefinition
from ...integration import integrations
from ...queue.running_job import RunningJob, current_job
from ...results import DONE, ungrouped
from ...support.background import run_now
from ...support.escaping import SafeFormatter
from ...support.output import LOG_LAYOUT_WITH_PID, escape_unencodable, outlive_terminal, print_promptly
from ...support.signals import hangup_would_kill
from ...support.subprocesses import die_with_parent
from .child_job import JobFields, WorkerRecords
from .child_protocol import (
    LENGTH_PREFIX,
    Location,
    decode_decimal_context,
    encode_raised,
    encode_returned,
    frame_message,
)
from .runner import Runner, as_async_task


def main() -> None:
    """Run jobs until the worker sends an empty message, kills this process or dies."""
    channel = socket.socket(fileno=int(sys.argv[1]))
    channel.set_inheritable(False)
    die_with_parent(int(sys.argv[2]))
    # systemd signals every process of a service, but the worker decides when a running job ends.
    signal.signal(signal.SIGTERM, _ignore)
    if hangup_would_kill():
        signal.signal(signal.SIGHUP, _ignore)
    os.register_at_fork(after_in_child=lambda: _reset_after_fork(channel))
    print_promptly()
    outlive_terminal()
    escape_unencodable()
    while setup := _receive(channel):
        location, sys.argv, log_level, options, decimal_fields, job, fields, test = json.loads(setup)
        if test:
            _redirect(*test)
        try:
            runner = _load(Location(*location))
        except BaseException as error:
            channel.sendall(frame_message(encode_raised(error)))
            continue
        vars(runner.task.options).update(options)
        _start_logging(log_level)
        for integration in integrations():
            integration.start_worker(None)
        current_job.set([RunningJob(*job)] if job else [])
        decimal.setcontext(decode_decimal_context(decimal_fields))
        channel.sendall(frame_message(encode_returned(DONE)))
        records = fields and WorkerRecords(JobFields(*fields), partial(_exchange, channel))
        with _restoring_folder():
            channel.sendall(frame_message(_run(runner, _receive(channel), records)))


@contextlib.contextmanager
def _restoring_folder() -> Iterator[None]:
    """Return to the working directory after the block. Unlike a path, a descriptor works even if it was deleted."""
    with contextlib.ExitStack() as stack:
        with contextlib.suppress(OSError):  # a worker may have been started in a folder that it cannot read
            stack.callback(os.close, folder := os.open(os.curdir, os.O_RDONLY))
            stack.callback(os.fchdir, folder)
        yield


class _ChildRunner(Runner):
    """Runs a plain ``def`` task in the main thread, without an event loop. Only a task that takes it has a job."""

    carrier = Carrier(())

    async def in_thread(self, function: Callable[..., object], *args: object) -> object:
        value = function(*args)
        return (
            asyncio.run(_await_value(as_async_task(lambda: value)())) if inspect.isawaitable(value) else value
        )


@cache
def _start_logging(level: int) -> None:
    """Log at the worker's level, and to stderr unless the task's module has configured logging."""
    handler = logging.StreamHandler()
    handler.setFormatter(SafeFormatter(LOG_LAYOUT_WITH_PID))
    logging.basicConfig(handlers=[handler])
    logging.root.setLevel(level)


def _redirect(url: str, session_due_ms: int, test_due_ms: int) -> None:
    """Send the jobs that a task enqueues to the server of the test that runs the task."""
    from ...testing._redirection import Redirection, install  # deferred: only tests need it

    install(Redirection(lambda: url, True, session_due_ms, test_due_ms))


def _ignore(*_: object) -> None:
    """Ignore a signal. Unlike ``SIG_IGN``, this is not inherited by the programs that a task starts."""


def _reset_after_fork(channel: socket.socket) -> None:
    """Close the channel and restore the default signal handling in a process that a task has forked.

    If the fork kept the channel open, the worker would not notice when the task's own process crashed.
    """
    channel.close()
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    if signal.getsignal(signal.SIGHUP) is _ignore:
        signal.signal(signal.SIGHUP, signal.SIG_DFL)


@cache
def _load(location: Location) -> _ChildRunner:
    module = _load_script(location.script) if location.script else importlib.import_module(location.module)
    runner = _ChildRunner(TaskDefinition(getattr(module, location.attribute), name=location.name))
    # The attribute is the plain function if the module has stored its task under another name.
    for value in vars(module).values():
        if issubclass(type(value), AppTask) and value.function is runner.task.function:
            runner.carrier = context_of(value.app).carrier
    return runner


@cache
def _load_script(path: str) -> ModuleType:
    """Import the worker's main script without running its ``__main__`` block."""
    loader = importlib.machinery.SourceFileLoader("__emq_main__", path)
    module = ModuleType(loader.name)
    module.__file__ = path
    sys.modules[loader.name] = sys.modules["__main__"] = module

    async def execute() -> None:
        loader.exec_module(module)

    try:
        # Import inside an event loop. A script without a `__main__` guard then fails in its own asyncio.run() call
        # instead of starting another worker.
        asyncio.run(execute())
    except RuntimeError as error:
        raise RuntimeError(
            f'cannot import {path}: {error}. A script must start its worker under `if __name__ == "__main__":`'
        ) from error
    return module


def _run(runner: _ChildRunner, payload: bytes, records: WorkerRecords | None) -> bytes:
    try:
        job = cast("Any", records and records.job(payload))
        work = _await_value(runner.run(job, runner.read(*parse_payload(payload)[1:])))
        with applied(runner.carrier.read(payload)):
            outcome = copy_context().run(asyncio.run if runner.task.is_async else run_now, work)
        return encode_returned(outcome)
    except BaseException as error:
        return encode_raised(ungrouped(error))
    finally:
        if records is not None:
            records.close()
        for stream in (sys.stdout, sys.stderr):  # flush now, because this process may end by SIGKILL
            with contextlib.suppress(OSError, ValueError):
                stream.flush()


async def _await_value(value: Awaitable[object]) -> object:
    return await value


def _exchange(channel: socket.socket, message: bytes) -> bytes:
    channel.sendall(frame_message(message))
    return _receive(channel)


def _receive(channel: socket.socket) -> bytes:
    (size,) = LENGTH_PREFIX.unpack(_read(channel, LENGTH_PREFIX.size))
    return bytes(_read(channel, size))


def _read(channel: socket.socket, size: int) -> bytearray:
    data = bytearray()
    while len(data) < size:
        if not (part := channel.recv(min(size - len(data), 1 << 20))):
            os.killpg(0, signal.SIGKILL)  # the worker is gone
        data += part
    return data
