"""Manages an embedded server's folder: its data, log, socket, address file and two lock files.

The server process inherits ``server.lock``, so that lock is free exactly when no server is running in the folder.
The process that started the server holds ``owner.lock``. If that is free, any remaining server is about to exit.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
import shutil
import stat
import tempfile
import time
from pathlib import Path
from urllib.parse import quote

from ..errors import NoServer

# A Unix socket path can be at most 107 bytes long on Linux, and 103 on macOS.
MAX_SOCKET_PATH_BYTES = 103
MAX_LOG_BYTES = 1_000_000
_READ_CHUNK_BYTES = 65_536
OWNER_LOCK = "owner.lock"
SERVER_LOCK = "server.lock"


class ServerFolder:
    """The files of one embedded server.

    Raises:
        NoServer: the folder cannot be made or written, or no socket path is short enough.
    """

    def __init__(self, path: Path) -> None:
        self.path: Path = Path(os.path.abspath(path.expanduser()))
        self.data: Path = self.path / "appendonlydir"
        self.make()
        self.log_path: Path = self.path / "server.log"
        self._address_file = self.path / "server.address"

    def make(self) -> None:
        """Create the folder and its lock file if they are missing."""
        try:
            self.path.mkdir(parents=True, exist_ok=True, mode=0o700)
            os.close(os.open(self.path / OWNER_LOCK, os.O_RDWR | os.O_CREAT, 0o600))
        except OSError as error:
            raise NoServer(
                f"cannot create the queue's folder {self.path}: {error.strerror}; choose a writable "
                "folder, or set REDIS_URL to a running server"
            ) from error
        self.socket: Path = self._choose_socket_path()

    @property
    def socket_url(self) -> str:
        return f"unix://{quote(str(self.socket))}?db=0"

    def lock(self, name: str) -> int | None:
        """Take the lock ``name`` and return its descriptor for :func:`release_lock`, or None if it is already held."""
        import fcntl  # imported here, so that this module can be imported on Windows, which lacks fcntl

        file = os.open(self.path / name, os.O_RDWR | os.O_CREAT, 0o600)
        try:
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            os.close(file)
            return None
        except OSError as error:
            os.close(file)
            raise NoServer(
                f"the file system of {self.path} does not support locks ({error.strerror}): "
                "choose a folder on a local disk"
            ) from error
        _held_locks.add(file)
        return file

    def is_lock_current(self, name: str, lock: int) -> bool:
        """Return whether ``lock`` still refers to the file ``name``. It does not if the folder was deleted."""
        try:
            return os.path.samestat(os.fstat(lock), (self.path / name).stat())
        except FileNotFoundError:
            return False

    def publish(self, url: str, pid: int) -> None:
        """Atomically write the server's address for other processes."""
        temp_file = self._address_file.with_suffix(".draft")
        temp_file.write_text(f"{url}\n{pid}\n")
        os.replace(temp_file, self._address_file)

    def published(self) -> tuple[str, int] | None:
        """Return the published URL and pid, if any."""
        try:
            url, pid = self._address_file.read_text().split()
            return url, int(pid)
        except (FileNotFoundError, ValueError):
            return None

    def remove_address(self) -> None:
        """Delete the address file, so that no other process starts using this server."""
        self._address_file.unlink(missing_ok=True)

    def withdraw(self) -> None:
        """Remove the address and the socket. The caller must hold the server lock."""
        self.remove_address()
        try:
            self.socket.unlink(missing_ok=True)
        except OSError as error:
            raise NoServer(
                f"cannot replace {self.socket} with the queue's socket ({error.strerror}): move it away"
            ) from error

    def truncate_trailing_zeros(self) -> int:
        """Remove trailing NUL bytes from the append-only files and return their count. Requires the server lock.

        A power failure leaves such bytes where disk space was allocated but not yet written. Removing them loses no
        complete command, because every command ends with a line feed. The server discards a partial command.
        """
        return sum(_truncate_zeros(file) for file in self.data.glob("*.aof"))

    def remove_temp_files(self) -> None:
        """Delete the copies of the data that a killed rewrite has left behind. Requires the server lock."""
        for file in self.path.glob("temp-rewriteaof-*.aof"):
            file.unlink(missing_ok=True)

    def quarantine_data(self) -> Path | None:
        """Rename the data folder so that the server starts empty. Return its new path, or None if it is missing."""
        quarantine_path = self.data.with_name(f"{self.data.name}.unreadable-{time.strftime('%Y%m%dT%H%M%S')}")
        try:
            return self.data.rename(quarantine_path)
        except FileNotFoundError:
            return None

    def restore_data(self, quarantine_path: Path) -> None:
        """Undo `quarantine_data`. Call this if the data turns out not to have caused the startup failure."""
        shutil.rmtree(self.data, ignore_errors=True)
        quarantine_path.rename(self.data)

    def open_log(self) -> int:
        """Open the log for appending. A large log is rotated first, keeping one old file."""
        if self.log_path.exists() and self.log_path.stat().st_size > MAX_LOG_BYTES:
            os.replace(self.log_path, self.log_path.with_suffix(".log.1"))
        return os.open(self.log_path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)

    def last_log_line(self, since: int = 0) -> str:
        """Return the last line that the server logged after byte ``since``."""
        with self.log_path.open("rb") as log:
            log.seek(since)
            lines = log.read()[-8192:].decode(errors="replace").splitlines()
        nonempty_lines = [line.strip() for line in lines if line.strip()]
        return nonempty_lines[-1] if nonempty_lines else "no output"

    def _choose_socket_path(self) -> Path:
        default_path = self.path / "emq.sock"
        if len(os.fsencode(default_path)) <= MAX_SOCKET_PATH_BYTES:
            return default_path
        name = hashlib.sha256(os.fsencode(self.path.resolve())).hexdigest()[:16] + ".sock"
        for folder in filter(None, (os.environ.get("XDG_RUNTIME_DIR"), tempfile.gettempdir(), "/tmp")):  # noqa: S108
            private_dir = Path(folder) / f"emq-{os.getuid()}"
            if len(os.fsencode(private_dir / name)) <= MAX_SOCKET_PATH_BYTES and _make_private(private_dir):
                return private_dir / name
        raise NoServer(
            f"{self.path} is too long for a socket path, and no shorter folder was found: "
            "set TMPDIR to a short path, or choose a shorter folder"
        )


_held_locks: set[int] = set()


def release_lock(lock: int) -> None:
    """Release a lock that this process took. A lock inherited through a fork is ignored."""
    if lock in _held_locks:
        _held_locks.discard(lock)
        os.close(lock)


def _after_fork() -> None:
    # Close the lock descriptors that this child process inherited. A lock is held until every copy of its descriptor is
    # closed, so a child that outlived its parent would otherwise keep it held.
    for lock in _held_locks:
        with contextlib.suppress(OSError):
            os.close(lock)
    _held_locks.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)


def _truncate_zeros(path: Path) -> int:
    with path.open("r+b") as file:
        size = end = file.seek(0, os.SEEK_END)
        content = b""
        while end and not content:
            start = max(0, end - _READ_CHUNK_BYTES)
            file.seek(start)
            content = file.read(end - start).rstrip(b"\0")
            end = start + len(content)
        if end < size:
            file.truncate(end)
    return size - end


def _make_private(folder: Path) -> bool:
    """Create ``folder`` if needed, and return whether only this user can access it."""
    try:
        folder.mkdir(mode=0o700, exist_ok=True)
        status = folder.lstat()
    except OSError:
        return False
    return stat.S_ISDIR(status.st_mode) and status.st_uid == os.getuid() and not status.st_mode & 0o077
