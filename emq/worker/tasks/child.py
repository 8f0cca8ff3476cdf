"""The main loop of a task's child process; see `emq.worker.tasks.processes`.

For each job it receives a location and confirms the import, then receives the payload and replies with the outcome.
"""

from __future__ import annotations

import asyncio
import contextlib
import importlib
import importlib.machinery
import inspect
import os
import pickle
import signal
import socket
import sys
import traceback
from collections.abc import Awaitable
from functools import cache
from types import ModuleType
from typing import Any

from ...results import Again, Dead, Later, described
from ..subprocesses import die_with_parent
from .arguments import parse_payload
from .definition import Task
from .processes import LENGTH, Failure, Location


def main() -> None:
    """Run jobs until the worker kills this process or dies."""
    channel = socket.socket(fileno=int(sys.argv[1]))
    channel.set_inheritable(False)
    die_with_parent(int(sys.argv[2]))
    # systemd sends SIGTERM to every process of a service, but the worker decides when a running job ends.
    signal.signal(signal.SIGTERM, lambda *_: None)
    os.register_at_fork(after_in_child=lambda: _leave_to_parent(channel))
    while True:
        location, sys.argv = _receive(channel)
        try:
            task = _load(location)
        except BaseException as error:
            _send(channel, _failure(error))
            continue
        _send(channel, None)
        _send(channel, _run(task, _receive(channel)))


def _leave_to_parent(channel: socket.socket) -> None:
    """Undo the setup in a process that a task forked. An open channel would hide a crash from the worker."""
    channel.close()
    signal.signal(signal.SIGTERM, signal.SIG_DFL)


@cache
def _load(location: Location) -> Task[..., ..., Any]:
    module = _load_script(location.script) if location.script else importlib.import_module(location.module)
    return Task(getattr(module, location.attribute), name=location.name)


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
        # Inside an event loop, a script that lacks the guard fails in asyncio.run() instead of starting another worker.
        asyncio.run(execute())
    except RuntimeError as error:
        raise RuntimeError(
            f'cannot import {path}: {error}. A script must start its worker under `if __name__ == "__main__":`'
        ) from error
    return module


def _run(task: Task[..., ..., Any], payload: bytes) -> object:
    try:
        value = task.arguments.call(None, task.parameters.read(parse_payload(payload)[1]))
        return task.returns.outcome(asyncio.run(_awaited(value)) if inspect.isawaitable(value) else value)
    except BaseException as error:
        return _failure(error)
    finally:
        for stream in (sys.stdout, sys.stderr):  # this process ends by SIGKILL
            with contextlib.suppress(OSError, ValueError):
                stream.flush()


async def _awaited(value: Awaitable[object]) -> object:
    return await value


def _failure(error: BaseException) -> Failure:
    pickled = b""
    # The worker must not receive KeyboardInterrupt and its kin, and a coroutine cannot raise StopIteration.
    if isinstance(error, Exception) and not isinstance(error, StopIteration):
        with contextlib.suppress(Exception):
            pickled = pickle.dumps(error)
    deliberate = isinstance(error, Again | Later | Dead) and not (error.__cause__ or error.__context__)
    trace = "" if deliberate else "".join(traceback.format_exception(error, limit=-20))
    return Failure(pickled, described(error), trace)


def _send(channel: socket.socket, message: object) -> None:
    data = pickle.dumps(message)
    channel.sendall(LENGTH.pack(len(data)) + data)


def _receive(channel: socket.socket) -> Any:
    (size,) = LENGTH.unpack(_read(channel, LENGTH.size))
    return pickle.loads(_read(channel, size))  # noqa: S301 - written by our own worker


def _read(channel: socket.socket, size: int) -> bytearray:
    data = bytearray()
    while len(data) < size:
        if not (part := channel.recv(min(size - len(data), 1 << 20))):
            os.killpg(0, signal.SIGKILL)  # the worker is gone
        data += part
    return data
