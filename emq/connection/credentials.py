"""Gets the user name and password for a new connection from the redis-py ``CredentialProvider`` named in the URL.

A provider usually blocks on a network call, and redis-py would run it on the event loop. emq runs it in a thread
instead, with a deadline. Error messages never quote what the provider returned or raised, because either may contain
a token.
"""

from __future__ import annotations

import asyncio
import importlib
import importlib.util
import os
import sys
import time
import traceback

# The module's lock is also used from the provider's thread, which is a real OS thread even under gevent. The lock
# therefore comes from `_thread`, whose `RLock` gevent does not patch.
from _thread import RLock
from collections.abc import Callable
from importlib.machinery import PathFinder
from typing import Any, Generic, TypeAlias, TypeVar

from redis.credentials import CredentialProvider

from ..errors import EmqError, MalformedUrl, Unreachable
from ..support.background import call_on
from ..support.forks import after_fork, notice_fork
from . import greenlets

T = TypeVar("T")

Credentials: TypeAlias = tuple[str | bytes | None, str | bytes]
"""A user name, if the provider has one, and a password."""

IMPORT_TIMEOUT_S = 30.0
"""The deadline for importing the provider's module. It is separate from the deadline for calling the provider, because
the module may load a cloud SDK, which can take several seconds on a small machine.
"""


class _Call(Generic[T]):
    """Imports or calls a provider in a thread. Connections on any event loop can wait for the outcome."""

    def __init__(self, step: Callable[[str], T | EmqError], path: str) -> None:
        self.started_at = time.monotonic()
        self.outcome: T | EmqError | None = None
        self._step = step
        self._path = path
        self._wakers: list[Callable[[], None]] = []

    def run(self) -> None:
        try:
            self.outcome = self._step(self._path)
        except BaseException as error:
            self.outcome = _failure(self._path, error)
        for wake in self._wakers:
            wake()

    async def wait(self) -> T:
        loop, done = asyncio.get_running_loop(), asyncio.Event()
        self._wakers.append(lambda: call_on(loop, done.set))
        while self.outcome is None:
            await done.wait()
        if isinstance(self.outcome, EmqError):
            # Each caller gets its own exception, because raising one changes its traceback.
            raise type(self.outcome)(*self.outcome.args)
        return self.outcome


_calls: dict[tuple[object, str], list[_Call[Any]]] = {}
_lock = RLock()


@after_fork
def _forget_calls() -> None:
    global _lock
    _lock = RLock()
    _calls.clear()


async def fetch_credentials(path: str, timeout_s: float) -> Credentials:
    """Return the current credentials from the provider at ``MODULE:NAME``, importing it if necessary.

    Raises:
        MalformedUrl: ``path`` does not name a provider.
        Unreachable: the provider raised an exception, returned something else, or took longer than ``timeout_s``.
    """
    if not _is_imported(path):
        await _run(_load, path, IMPORT_TIMEOUT_S, f"was not imported within {IMPORT_TIMEOUT_S:g} s")
    return await _run(
        _ask, path, timeout_s, f"did not return within {timeout_s:g} s, the URL's socket_timeout"
    )


async def _run(step: Callable[[str], T | EmqError], path: str, timeout_s: float, if_late: str) -> T:
    try:
        async with asyncio.timeout(timeout_s):
            return await _join_or_start(step, path, timeout_s).wait()
    except TimeoutError:
        raise Unreachable(
            f"the credential provider {path} {if_late}. Check that it can reach its identity service. Nothing was sent."
        ) from None


def _join_or_start(step: Callable[[str], T | EmqError], path: str, timeout_s: float) -> _Call[T]:
    """Return the provider call that is in progress, or start one. Connections that open together share a call."""
    notice_fork()
    with _lock:
        running = _calls[step, path] = [call for call in _calls.get((step, path), ()) if call.outcome is None]
        # A call that hangs cannot be stopped, and keeps its thread. The more calls are hanging, the longer it takes
        # before another is started, so that threads do not pile up.
        if running and time.monotonic() - running[-1].started_at < timeout_s * len(running):
            return running[-1]
        running.append(call := _Call(step, path))
    try:
        greenlets.start_thread(call.run, "emq-credentials")
    except RuntimeError:
        # The interpreter is exiting and starts no more threads, so run the call in this one.
        call.run()
    return call


def _ask(path: str) -> Credentials | EmqError:
    """Ask the provider for credentials, and return them.

    This function returns emq's own errors instead of raising them. The caller can therefore attribute any raised
    exception to the provider or its module.
    """
    if isinstance(provider := _load(path), EmqError):
        return provider
    answer: object = provider.get_credentials()
    match answer:
        case [str() | bytes() as password]:
            return None, password
        case [str() | bytes() | None as username, str() | bytes() as password]:
            return username, password
    return Unreachable(
        f"get_credentials() of the credential provider {path} must return a tuple of strings, "
        f"(username, password) or (password,), but its {type(answer).__name__} is neither. Nothing was sent."
    )


def _is_imported(path: str) -> bool:
    module_name, _, name = path.partition(":")
    # Look in the module's __dict__ instead of using `hasattr`. That could call a __getattr__ that the module defines,
    # and the provider's code must not run on the event loop, where this function is called.
    return name in getattr(sys.modules.get(module_name), "__dict__", ())


def _load(path: str) -> CredentialProvider | MalformedUrl:
    module_name, _, name = path.partition(":")
    # Skip the import if the provider is already defined, to avoid a deadlock. The provider's module may itself connect
    # to the queue server while another thread is importing it. An import here would then wait for that thread, which is
    # waiting for this one to return the credentials.
    if not _is_imported(path):
        try:
            _add_working_directory(module_name.partition(".")[0])
            importlib.import_module(module_name)
        except ModuleNotFoundError as error:
            return MalformedUrl(
                f"cannot import the credential provider {path}: "
                f"module {error.name} is not installed, and is not in {os.getcwd()}"
            )
    if not hasattr(sys.modules[module_name], name):
        return MalformedUrl(
            f"cannot import the credential provider {path}: the module does not define {name}"
        )
    if not isinstance(provider := getattr(sys.modules[module_name], name), CredentialProvider):
        given = "a class" if isinstance(provider, type) else f"a {type(provider).__name__}"
        return MalformedUrl(
            f"the credential provider {path} must be an instance of redis.CredentialProvider, not {given}"
        )
    return provider


def _add_working_directory(package: str) -> None:
    """Add the working directory to `sys.path` if the package is found only there.

    `emq work` imports the application from that directory, so it finds a provider there. The other `emq` commands must
    be able to find the same provider.
    """
    is_found = package in sys.modules or importlib.util.find_spec(package)
    if not is_found and not sys.flags.safe_path and PathFinder.find_spec(package, [os.getcwd()]):
        sys.path.append(os.getcwd())


def _failure(path: str, error: BaseException) -> Unreachable:
    frames = traceback.extract_tb(error.__traceback__)
    own_file = getattr(sys.modules.get(path.partition(":")[0]), "__file__", None)
    frame = next((frame for frame in reversed(frames) if frame.filename == own_file), frames[-1])
    # gevent can start a subprocess only from the main thread, and some cloud SDKs start one when they are imported.
    is_late_import = "gevent" in sys.modules and not _is_imported(path)
    advice = " Under gevent, import its module when the program starts." if is_late_import else ""
    return Unreachable(
        f"the credential provider {path} raised {type(error).__name__} at {frame.filename}, line {frame.lineno}. "
        "The message is left out because it may contain a token; import the provider and call get_credentials() "
        f"to see it.{advice} Nothing was sent."
    )
