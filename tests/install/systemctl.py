"""A stand-in for systemctl, for the private server of `server.py`. It needs only the standard library.

It starts a unit's commands as the unit's user, and imitates the directives that decide which files they can see:
ProtectSystem=strict, TemporaryFileSystem=, PrivateTmp=, BindPaths=, BindReadOnlyPaths= and PrivateUsers=.
It applies no system call filter, and never restarts a service.
"""

from __future__ import annotations

import ctypes
import os
import pwd
import shlex
import signal
import socket
import subprocess
import sys
import time
from collections import defaultdict
from functools import partial
from pathlib import Path

UNITS = Path("/etc/systemd/system")
STATE = Path("/run/systemd/system")

_CLONE_NEWNS = 0x20000
_MS_RDONLY, _MS_REMOUNT, _MS_BIND, _MS_REC = 1, 32, 4096, 16384
_libc = ctypes.CDLL(None, use_errno=True)


class Service:
    """A unit file, and the state of its process."""

    def __init__(self, name: str) -> None:
        self.name = name.removesuffix(".service")
        self.file = UNITS / f"{self.name}.service"
        self.values: dict[str, list[str]] = defaultdict(list)
        for line in self.file.read_text().splitlines() if self.file.exists() else ():
            key, _, value = line.partition("=")
            self.values[key].append(value.replace("%%", "%"))

    def state_file(self, kind: str) -> Path:
        return STATE / f"{self.name}.{kind}"

    @property
    def pid(self) -> int:
        try:
            pid = int(self.state_file("pid").read_text())
            return 0 if ") Z " in Path(f"/proc/{pid}/stat").read_text() else pid
        except OSError:
            return 0

    def show(self) -> None:
        if self.pid:
            state = "active" if self.state_file("ready").exists() else "activating"
        else:
            state = "failed" if self.state_file("pid").exists() else "inactive"
        print(f"LoadState={'loaded' if self.file.exists() else 'not-found'}")
        print(f"UnitFileState={'enabled' if self.state_file('enabled').exists() else 'disabled'}")
        print(f"ActiveState={state}\nMainPID={self.pid}")
        print(f"InvocationID={self.state_file('pid').read_text() if state != 'inactive' else ''}")
        print(f"ExecStart={{ argv[]={''.join(self.values['ExecStart'])} ; }}")

    status = show

    def enable(self) -> None:
        self.state_file("enabled").touch()
        if "--now" in sys.argv:
            self.start()

    def disable(self) -> None:
        self.state_file("enabled").unlink(missing_ok=True)
        if "--now" in sys.argv:
            self.stop()

    def start(self) -> None:
        if self.pid:
            return
        for command in self.values["ExecStartPre"]:
            subprocess.run(_words(command.removeprefix("-+")), check=True)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notifications:
            notifications.bind(f"\0{self.name}.{os.getpid()}")
            process = self._spawn("ExecStart", NOTIFY_SOCKET=f"@{self.name}.{os.getpid()}")
            self.state_file("pid").write_text(str(process.pid))
            notifications.settimeout(0.1)
            while process.poll() is None and not self.state_file("ready").exists():
                try:
                    if b"READY=1" in notifications.recv(1_000):
                        self.state_file("ready").touch()
                except TimeoutError:
                    continue
        if process.returncode is not None and "--no-block" not in sys.argv:
            sys.exit(f"Job for {self.file.name} failed.")

    def stop(self) -> None:
        if self.pid:
            os.kill(self.pid, signal.SIGTERM)
        while self.pid:
            time.sleep(0.05)
        for kind in ("pid", "ready"):
            self.state_file(kind).unlink(missing_ok=True)

    def restart(self) -> None:
        self.stop()
        self.start()

    def reload(self) -> None:
        if self._spawn("ExecReload").wait():
            sys.exit(f"Job for {self.file.name} failed.")

    def _spawn(self, directive: str, **variables: str) -> subprocess.Popen[bytes]:
        user = pwd.getpwnam(self.values["User"][0])
        variables |= {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": user.pw_dir, "LANG": "C.UTF-8"}
        variables |= {"SSL_CERT_FILE": "/run/local-ca.pem"}
        variables |= dict(shlex.split(value)[0].split("=", 1) for value in self.values["Environment"])
        prefix = [
            "setpriv",
            f"--reuid={user.pw_uid}",
            f"--regid={user.pw_gid}",
            "--clear-groups",
            "--no-new-privs",
        ]
        if self.values["AmbientCapabilities"]:
            prefix += ["--inh-caps=+net_bind_service", "--ambient-caps=+net_bind_service"]
        if self.values["PrivateUsers"]:
            prefix += ["unshare", "--map-current-user"]
        with self.state_file("log").open("ab") as log:
            return subprocess.Popen(
                [*prefix, *_words(self.values[directive][0])],
                env=variables,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
                preexec_fn=self._enter_sandbox if self.values["BindPaths"] else partial(os.chdir, "/"),
            )

    def _enter_sandbox(self) -> None:
        os.umask(0o022)
        _check(_libc.unshare(_CLONE_NEWNS))
        binds = sorted(
            (Path(path), os.open(path, os.O_PATH), flags)
            for key, flags in (("BindPaths", 0), ("BindReadOnlyPaths", _MS_RDONLY))
            for value in self.values[key]
            for path in (word.removeprefix("-") for word in shlex.split(value))
            if os.path.exists(path)
        )
        hidden = [word.removesuffix(":ro") for word in self.values["TemporaryFileSystem"][0].split()]
        for folder in filter(os.path.isdir, hidden):
            _mount("tmpfs", folder, "tmpfs", 0, "mode=755")
        _mount("tmpfs", "/tmp", "tmpfs", 0, "mode=1777")
        for path, descriptor, flags in binds:
            source = f"/proc/self/fd/{descriptor}"
            path.parent.mkdir(parents=True, exist_ok=True)
            if not path.exists():
                path.mkdir() if os.path.isdir(source) else path.touch()
            _mount(source, path, "", _MS_BIND | _MS_REC)
            _mount("", path, "", _MS_REMOUNT | _MS_BIND | flags)
        for folder in ("/", "/etc", "/home", "/root"):
            _mount("", folder, "", _MS_REMOUNT | _MS_BIND | _MS_RDONLY)
        os.chdir(self.values["WorkingDirectory"][0])


def _words(command: str) -> list[str]:
    return shlex.split(command.replace("$$", "$"))


def _mount(source: str, target: str | Path, kind: str, flags: int, options: str = "") -> None:
    _check(_libc.mount(source.encode(), os.fsencode(target), kind.encode(), flags, options.encode()))


def _check(result: int) -> None:
    if result:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


if __name__ == "__main__":
    verb, *names = (word for word in sys.argv[1:] if not word.startswith("-"))
    for name in names:
        getattr(Service(name), verb)()
