"""Impose on a Python process those rules of macOS that Linux lacks.

This is an imitation. It changes only what Python code sees: the kernel, the file system, Valkey and the command-line
tools are still Linux's. A ``.pth`` file calls `impose` in each process of an environment. A script that is started
with ``-S`` reads no such file, so it is started through this one instead: ``python -S rules.py SCRIPT [ARGUMENT ...]``.
"""

from __future__ import annotations

import contextlib
import ctypes
import errno
import functools
import importlib
import itertools
import multiprocessing.context
import os
import platform
import runpy
import selectors  # noqa: F401 - it must find epoll, which stands in for kqueue, before that name is removed
import signal
import socket
import subprocess
import sys
import time
import traceback
import weakref
from collections.abc import Callable
from types import ModuleType
from typing import Any

MISSING_NAMES = {
    "fcntl": "F_GETPIPE_SZ F_SETPIPE_SZ F_SETSIG",
    "os": "O_PATH O_TMPFILE eventfd fdatasync getxattr listxattr memfd_create pidfd_open pipe2 posix_fadvise "
    "posix_fallocate sched_getaffinity sched_setaffinity setresuid setxattr waitid",
    "resource": "prlimit",
    "select": "POLLRDHUP epoll",
    "signal": "SIGPWR SIGRTMIN pidfd_send_signal sigtimedwait sigwaitinfo",
    "socket": "SO_PEERCRED TCP_CORK TCP_INFO TCP_KEEPIDLE TCP_QUICKACK TCP_USER_TIMEOUT",
    "time": "CLOCK_BOOTTIME",
}
MISSING_FUNCTIONS = ("prctl", "unshare")
MISSING_FOLDERS = ("/dev/shm/", "/proc/", "/run/", "/sys/", "/usr/lib/postgresql/")
CLOSED_PORTS = (5432, 6379)  # this machine may run PostgreSQL and Redis, but a new Mac does not

MAX_SOCKET_PATH_BYTES = 103
MAX_BACKLOG = 128
UNIX_SOCKET_BUFFER_BYTES = 8192

_LIBRARY_FOLDERS = ("<frozen", os.path.dirname(os.__file__), os.path.join(sys.prefix, "lib"))
_bound_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


@functools.cache  # Python may read a `.pth` file twice
def impose() -> None:
    """Apply all the rules to this process."""
    for module, names in MISSING_NAMES.items():
        for name in names.split():
            vars(importlib.import_module(module)).pop(name, None)
    contexts = multiprocessing.context._default_context
    contexts._default_context = contexts.get_context("spawn")

    sys.__class__ = _Sys
    sys.addaudithook(_check_file_access)
    _wrap(platform, "system", lambda system: system() if _is_called_by_library(depth=3) else "Darwin")
    _wrap(time, "time_ns", lambda time_ns: time_ns() // 1000 * 1000)  # the clock counts microseconds
    _wrap(signal, "strsignal", lambda strsignal, number: f"{strsignal(number)}: {int(number)}")
    _wrap(os, "killpg", _killpg)
    _wrap(os, "readlink", _inspect_file)
    _wrap(os, "stat", _inspect_file)
    _wrap(ctypes.CDLL, "__getitem__", _find_function)
    _wrap(socket.socket, "__init__", _create_socket)
    _wrap(socket.socket, "bind", _bind)
    _wrap(socket.socket, "connect", _connect)
    _wrap(socket.socket, "listen", lambda listen, self, backlog=128: listen(self, min(backlog, MAX_BACKLOG)))
    _wrap(subprocess.Popen, "__init__", _start_process)


def _wrap(owner: object, name: str, rule: Callable[..., Any]) -> None:
    """Replace a function by ``rule``, which gets the original as its first argument."""
    original = getattr(owner, name)

    @functools.wraps(original)
    def wrapper(*args: Any, **kwargs: Any) -> Any:
        return rule(original, *args, **kwargs)

    for functions in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
        if original in functions:  # shutil looks here
            functions.add(wrapper)
    setattr(owner, name, wrapper)


def _error(code: int, *filename: str) -> OSError:
    return OSError(code, os.strerror(code), *filename)


def _is_called_by_library(depth: int) -> bool:
    """Libraries must be told the truth about the system, because they were built for Linux."""
    return sys._getframe(depth).f_code.co_filename.startswith(_LIBRARY_FOLDERS)


class _Sys(ModuleType):
    @property
    def platform(self) -> str:
        pretended = vars(self)["platform"]  # a test may have set it
        return "darwin" if pretended == "linux" and not _is_called_by_library(depth=2) else pretended

    @platform.setter
    def platform(self, name: str) -> None:
        vars(self)["platform"] = name


def _require_existing_folder(path: object) -> None:
    if isinstance(path, str | os.PathLike) and f"{path}/".startswith(MISSING_FOLDERS) and not _is_in_psutil():
        raise _error(errno.ENOENT, str(path))


def _is_in_psutil() -> bool:
    """psutil's build for Linux needs /proc, where its build for macOS asks the kernel."""
    modules = (frame.f_globals.get("__name__", "") for frame, _ in traceback.walk_stack(sys._getframe()))
    return any(name.startswith("psutil.") for name in modules)


def _check_file_access(event: str, args: tuple[Any, ...]) -> None:
    if event in ("open", "os.listdir", "os.scandir"):
        _require_existing_folder(args[0])
    if event == "os.mkdir" or (event == "open" and args[2] & os.O_CREAT):
        _check_new_name(args[0])


def _check_new_name(path: object) -> None:
    """Refuse a name that is not UTF-8, and one that macOS would take for an existing file's, as it ignores case."""
    if not isinstance(path, str | bytes | os.PathLike):
        return
    folder, name = os.path.split(os.fsdecode(path))
    if any("\udc80" <= letter <= "\udcff" for letter in name):
        raise _error(errno.EILSEQ, name)
    try:
        others = set(os.listdir(folder or os.curdir)) - {name}
    except OSError:
        return
    if name.casefold() in map(str.casefold, others):
        raise _error(errno.EEXIST, name)


def _inspect_file(inspect: Callable[..., Any], path: object, **options: Any) -> Any:
    _require_existing_folder(path)
    return inspect(path, **options)


def _find_function(find: Callable[..., Any], library: ctypes.CDLL, name: str) -> Any:
    if name in MISSING_FUNCTIONS:
        raise AttributeError(f"dlsym(RTLD_DEFAULT, {name}): symbol not found")
    return find(library, name)


def _killpg(killpg: Callable[[int, int], None], group: int, number: int) -> None:
    """Refuse to signal a group whose processes have all exited, but have not yet been waited for."""
    table = subprocess.check_output(["/bin/ps", "-A", "-o", "pgid=", "-o", "state="], text=True)
    if {state for pgid, state in map(str.split, table.splitlines()) if int(pgid) == group} == {"Z"}:
        raise _error(errno.EPERM)
    killpg(group, number)


def _create_socket(create: Callable[..., None], self: socket.socket, *args: Any, **kwargs: Any) -> None:
    create(self, *args, **kwargs)
    if self.family == socket.AF_UNIX:
        self.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, UNIX_SOCKET_BUFFER_BYTES)


def _check_address(self: socket.socket, address: Any) -> None:
    if self.family == socket.AF_UNIX:
        path = os.fsencode(address)
        if len(path) > MAX_SOCKET_PATH_BYTES:
            raise OSError("AF_UNIX path too long")
        if path.startswith(b"\0"):  # only Linux has abstract sockets
            raise _error(errno.ENOENT)
    elif self.family == socket.AF_INET and address[0].startswith("127.") and address[0] != "127.0.0.1":
        raise _error(errno.EADDRNOTAVAIL)


def _sockets_at(address: Any) -> list[socket.socket]:
    """Return this process's TCP sockets that are bound to ``address``."""
    found = []
    for other in list(_bound_sockets):
        with contextlib.suppress(OSError):  # it is closed
            if other.getsockname() == address:
                found.append(other)
    return found


def _bind(bind: Callable[..., None], self: socket.socket, address: Any) -> None:
    """Let two sockets share an address only with SO_REUSEPORT. Linux also does with SO_REUSEADDR, until one listens."""
    _check_address(self, address)
    if (others := _sockets_at(address)) and not all(
        each.getsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT) for each in (self, *others)
    ):
        raise _error(errno.EADDRINUSE)
    bind(self, address)
    if self.family != socket.AF_UNIX and self.type == socket.SOCK_STREAM:
        _bound_sockets.add(self)


def _connect(connect: Callable[..., None], self: socket.socket, address: Any) -> None:
    """Time out on a port that is bound but not listening, where Linux refuses the connection."""
    _check_address(self, address)
    if self.family != socket.AF_UNIX and address[1] in CLOSED_PORTS:
        raise _error(errno.ECONNREFUSED)
    if (others := _sockets_at(address)) and not any(
        each.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN) for each in others
    ):
        raise _error(errno.ETIMEDOUT)
    connect(self, address)


def _start_process(start: Callable[..., None], self: object, args: Any, *rest: Any, **options: Any) -> None:
    """Start a Python script through this file if it has the flag ``-S``, as the servers' launcher does."""
    if isinstance(args, list | tuple) and args[0] == sys.executable:
        flags = list(itertools.takewhile(lambda word: str(word).startswith("-"), args[1:]))
        if "-S" in flags and not {"-c", "-m"} & set(flags):
            args = [args[0], *flags, __file__, *args[1 + len(flags) :]]
    start(self, args, *rest, **options)


if __name__ == "__main__":
    impose()
    del sys.argv[0]
    runpy.run_path(sys.argv[0], run_name="__main__")
