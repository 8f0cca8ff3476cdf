"""Installs Windows Python, emq and its dependencies in a private Wine prefix."""

from __future__ import annotations

import contextlib
import fcntl
import os
import platform
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).parents[3]
PYTHON_VERSION = "3.11"  # under Wine 8, later versions cannot create a virtual environment

_SOURCES = ("emq", "lua", "native", "packaging/emq", "docs/emq", "examples", "tests/platforms/windows")
_EXTRAS = ("cli", "cron", "django", "reload", "testing")
_LINUX_VARIABLES = (
    "PYTHON",
    "PYTEST_",
    "PIP_",
    "EMQ_",
    "REDIS_URL",
    "PGDATABASE",
    "DISPLAY",
    "WAYLAND_",
    "TZ",
)


class Wine:
    """A Wine prefix in ``folder``. Its ``C:\\venv`` is on the path, and its ``C:\\checkout`` is a copy of the sources.

    Attributes:
        checkout: the Linux path of ``C:\\checkout``, where commands start.
    """

    def __init__(self, folder: Path) -> None:
        if (sys.platform, platform.machine()) != ("linux", "x86_64"):
            sys.exit("The Windows checks need Linux on x86-64.")
        self._folder = folder
        self._drive = folder / "prefix/drive_c"
        self.checkout = self._drive / "checkout"
        self._wine = _require("wine64", "/usr/lib/wine/wine64", "wine", fix="sudo apt install wine64")
        self._server = _require("wineserver", "/usr/lib/wine/wineserver64", fix="sudo apt install wine64")
        self._environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith(_LINUX_VARIABLES)},
            "LC_ALL": "C.UTF-8",
            "WINEPREFIX": str(folder / "prefix"),
            "WINESERVER": self._server,
            "WINEPATH": r"C:\venv\Scripts;C:\python\Library\bin",
            "WINEDEBUG": "-all",
            # Wine must not download Mono and Gecko, add desktop menus, or look for printers and drives.
            "WINEDLLOVERRIDES": "mscoree,mshtml,winemenubuilder.exe,winspool.drv=",
            "DBUS_SYSTEM_BUS_ADDRESS": "unix:path=/dev/null",
            # The dependencies are installed from outside, so the manual's pip commands need no network.
            "PIP_NO_INDEX": "1",
            "PIP_NO_BUILD_ISOLATION": "0",  # pip reads 0 as "do not isolate"
            "PIP_DISABLE_PIP_VERSION_CHECK": "1",
        }

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Run the prefix's services in the block, and then end every process of the prefix."""
        (self._folder / "prefix").mkdir(parents=True, exist_ok=True)
        with (self._folder / "lock").open("w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                sys.exit(f"Another run is using {self._folder}: wait for it, or leave its cmd.")
            try:
                # Services that a command started itself would keep that command's output open.
                self._quietly(self._server, "--persistent")
                self._quietly(self._wine, "wineboot")
                yield
            finally:
                self._quietly(self._server, "--kill")
                self._quietly(self._server, "--wait")

    def install(self) -> None:
        """Install what is missing, and the checkout's current emq."""
        shutil.rmtree(self.checkout, ignore_errors=True)
        for source in _SOURCES:
            shutil.copytree(
                ROOT / source, self.checkout / source, ignore=shutil.ignore_patterns("__pycache__")
            )
        if not (self._drive / "venv/Scripts/python.exe").exists():
            self._install_python()
        # Unlike pip, uv can apply the environment markers of another platform.
        uv = [sys.executable, "-m", "uv", "pip", "install", "--quiet", "--python", sys.executable]
        uv += ["--python-platform=windows", f"--python-version={PYTHON_VERSION}", "--only-binary=:all:"]
        uv += ["--target", str(self._drive / "venv/Lib/site-packages")]
        uv += ["-r", str(ROOT / "packaging/emq/pyproject.toml"), *(f"--extra={name}" for name in _EXTRAS)]
        subprocess.run([*uv, "pip", "hatchling", "freezegun", "pytest-django"], check=True)
        # uv writes launchers for Linux, so the commands that the manual uses need launchers for Windows.
        for name in ("pip", "pytest"):
            (self._drive / f"venv/Scripts/{name}.bat").write_text(f"@python -m {name} %*\n")
        self.run("python", "-m", "pip", "install", "--quiet", "--no-compile", "./packaging/emq")

    def run(self, *command: str, **variables: str) -> None:
        """Run a Windows command, and pass on its output.

        Raises:
            CalledProcessError: it failed.
        """
        # Windows Python cannot use a Linux file as a standard stream, so the command gets pipes.
        with subprocess.Popen(
            [self._wine, *command],
            env=self._environment | variables,
            cwd=self.checkout,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        ) as process:
            assert process.stdout is not None
            # pytest prints minutes of progress on one line, so the output cannot wait for the end of a line.
            while output := os.read(process.stdout.fileno(), 4096):
                sys.stdout.buffer.write(output)
                sys.stdout.flush()
        if process.returncode:
            raise subprocess.CalledProcessError(process.returncode, " ".join(command))

    def open_cmd(self, **variables: str) -> None:
        """Run the Windows command prompt in this terminal. Unlike that of Windows, Wine 8's cmd exits at Ctrl-C."""
        # Leave Ctrl-C to cmd and its commands. They would inherit SIG_IGN, so this is a handler that does nothing.
        signal.signal(signal.SIGINT, lambda *_: None)
        subprocess.run([self._wine, "cmd"], env=self._environment | variables, cwd=self.checkout, check=False)

    def _install_python(self) -> None:
        linker = _require("ld", fix="sudo apt install binutils")
        micromamba = _require("micromamba", fix="put it on PATH, to install Windows Python from conda-forge")
        print("Installing Windows Python (first run only) ...", flush=True)
        # Extensions written in Rust import this library of Windows 10. Wine 8 has its one function under another name.
        library = self._drive / "windows/system32/bcryptprimitives.dll"
        if not library.exists():
            exports = self._folder / "bcryptprimitives.def"
            exports.write_text(f"LIBRARY {library.name}\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n")
            subprocess.run(
                [linker, "-m", "i386pep", "--shared", "-e", "0", "-o", library, exports], check=True
            )
        create = [micromamba, "create", "--quiet", "--yes", "--root-prefix", str(self._folder / "mamba")]
        create += ["--prefix", str(self._drive / "python"), "--platform", "win-64"]
        create += ["--override-channels", "--channel", "conda-forge", f"python={PYTHON_VERSION}"]
        subprocess.run(create, check=True)
        self.run(r"C:\python\python.exe", "-m", "venv", "--without-pip", r"C:\venv")

    def _quietly(self, *command: str) -> None:
        nowhere = subprocess.DEVNULL
        subprocess.run(
            command, env=self._environment, stdin=nowhere, stdout=nowhere, stderr=nowhere, check=False
        )


def _require(*names: str, fix: str) -> str:
    """Return the path of the first of these programs that is installed, or exit with the fix."""
    path = next(filter(None, map(shutil.which, names)), None)
    return path or sys.exit(f"The Windows checks need {names[0]}: {fix}")
