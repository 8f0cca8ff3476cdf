"""Run commands and change system files as root. The rest of `deploy` runs as the operator."""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from codemojex.config.errors import CommandError

# Replace the file $1 atomically with standard input. An existing file keeps its owner and mode.
_WRITE_SCRIPT = """
set -e
umask 022
draft="$1.codemojex-draft"
trap 'rm -f "$draft"' EXIT
trap 'exit 1' HUP INT TERM
mkdir -p "${1%/*}"
if [ -e "$1" ]; then cp -p "$1" "$draft"; fi
cat > "$draft"
# The input is incomplete if its writer was interrupted.
[ "$(wc -c < "$draft")" -eq "$2" ]
sync "$draft"
mv -f "$draft" "$1"
"""
_TCP_LISTEN_STATE = "0A"


class CommandFailed(CommandError):
    """A system command exited with an error. ``reason`` is the last line of its error output."""

    def __init__(self, command: str, reason: str) -> None:
        super().__init__(f"`{command}` failed: {reason}")
        self.reason = reason


@dataclass(frozen=True, slots=True)
class UnitState:
    """What systemd reports about a service. The defaults describe one that is not installed.

    Attributes:
        program: the program of its running process. ``command`` is the one for its next start.
        invocation: an id that changes at each start.
    """

    exists: bool = False
    is_enabled: bool = False
    is_started: bool = False
    is_ready: bool = False
    has_failed: bool = False
    pid: int = 0
    command: str = ""
    exit_status: int = 0
    restarts: int = 0
    program: Path | None = None
    invocation: str = ""


@dataclass(frozen=True, slots=True)
class Machine:
    """This machine or, if ``root`` is set, a folder that stands for its file system and has no services."""

    root: Path | None = None

    def locate(self, path: Path) -> Path:
        """Return the real location of an absolute path."""
        return path.resolve() if self.root is None else self.root / path.relative_to("/")

    def require_systemd(self) -> None:
        """Raise `CommandError` unless systemd manages this machine."""
        if not Path("/run/systemd/system").is_dir() or find_program("systemctl") is None:
            raise CommandError(
                "This machine does not run systemd. Use Docker Compose with compose.yaml in the "
                "source repository, or run `codemojex up` under your own process manager."
            )

    def require_root_access(self) -> None:
        """Let sudo ask for its password, and raise `CommandError` if it is missing or refuses."""
        try:
            self.run("true")
        except CommandError as error:
            raise CommandError(
                f"Installing a service needs root access through sudo: {getattr(error, 'reason', error)} "
                "To write the files for an administrator instead, add --root DIR."
            ) from None

    def run(self, *command: str | Path, stdin: bytes = b"", as_root: bool = True) -> str:
        """Run a command, and return its output.

        Raises:
            CommandError: it is not installed or it failed.
        """
        words = [_require_program(str(command[0])), *map(str, command[1:])]
        sudo = [_require_program("sudo")] if as_root and self.root is None and os.geteuid() != 0 else []
        pipe = subprocess.PIPE
        with subprocess.Popen([*sudo, *words], stdin=pipe, stdout=pipe, stderr=pipe) as process:
            try:
                output, errors = process.communicate(stdin)
            except KeyboardInterrupt:
                process.communicate()  # a rollback must not overtake the step that it undoes
                raise
        if process.returncode:
            reason = errors.decode(errors="replace").strip().rpartition("\n")[2]
            raise CommandFailed(shlex.join(map(str, command)), reason or f"exit code {process.returncode}")
        return output.decode(errors="surrogateescape")

    def read(self, path: Path) -> str | None:
        """Return a file's text with its original line endings, or None if it does not exist."""
        try:
            return self.locate(path).read_bytes().decode(errors="surrogateescape")
        except FileNotFoundError:
            return None
        except PermissionError:
            return self.run("cat", self.locate(path))

    def write(self, path: Path, text: str | None) -> None:
        """Replace a file atomically, or delete it if ``text`` is None."""
        file = self.locate(path)
        try:
            if text is None:
                self.run("rm", "-f", file)
            else:
                data = text.encode(errors="surrogateescape")
                self.run("sh", "-c", _WRITE_SCRIPT, "sh", file, str(len(data)), stdin=data)
        except CommandFailed as error:
            raise CommandError(f"Cannot write {file}: {error.reason}") from None

    def state_of(self, unit: str, *, as_root: bool = True) -> UnitState:
        """Ask systemd about a service. Other users than root can do so only through D-Bus, which a server may lack."""
        if self.root is not None:
            return UnitState()
        names = "LoadState,UnitFileState,ActiveState,SubState,MainPID,ExecStart,ExecMainStatus,NRestarts,InvocationID"
        lines = self.run("systemctl", "show", unit, f"--property={names}", as_root=as_root).splitlines()
        values = {name: value for name, _, value in (line.partition("=") for line in lines)}
        pid = int(values.get("MainPID") or 0)
        return UnitState(
            exists=values.get("LoadState") == "loaded",
            is_enabled=values.get("UnitFileState") == "enabled",
            is_started=values.get("ActiveState") in ("active", "activating", "reloading"),
            is_ready=values.get("ActiveState") == "active",
            has_failed=values.get("ActiveState") == "failed"
            or values.get("SubState", "").startswith("auto-restart"),
            pid=pid,
            command=values.get("ExecStart", ""),
            exit_status=int(values.get("ExecMainStatus") or 0),
            restarts=int(values.get("NRestarts") or 0),
            program=_program_of(pid),
            invocation=values.get("InvocationID", ""),
        )

    def recent_log(self, unit: str) -> str:
        """Return the last lines of a service's log, or nothing if it cannot be read."""
        with contextlib.suppress(CommandError):
            return self.run("journalctl", "--unit", unit, "--lines=8", "--output=cat", "--no-pager").strip()
        return ""

    def listening_ports(self) -> set[int]:
        """Return the TCP ports on which any program listens."""
        return set() if self.root is not None else set(_listening_ports())


def find_program(name: str) -> str | None:
    """Return the path of a program. The system's own folders are often missing from a user's PATH."""
    return shutil.which(name) or shutil.which(name, path="/usr/sbin:/sbin")


def _require_program(name: str) -> str:
    if (path := find_program(name)) is None:
        raise CommandError(f"{name} is not installed.")
    return path


def _program_of(pid: int) -> Path | None:
    with contextlib.suppress(OSError):
        return Path(os.fsdecode(Path(f"/proc/{pid}/cmdline").read_bytes().partition(b"\0")[0]))
    return None


def _listening_ports() -> Iterator[int]:
    for table in filter(Path.exists, (Path("/proc/net/tcp"), Path("/proc/net/tcp6"))):
        for _, local_address, _, state, *_ in map(str.split, table.read_text().splitlines()):
            if state == _TCP_LISTEN_STATE:
                yield int(local_address.rpartition(":")[2], 16)
