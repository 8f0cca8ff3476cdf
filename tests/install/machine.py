"""A user's machine: a folder with its own Python environment, which cannot import from the checkout."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from uv import find_uv_bin

from tests.install.bytecode import copy_bytecode

ROOT = Path(__file__).parents[2]
PINS = ROOT / "requirements.txt"
FIRST_BUILD = "lib/codemojex-0.0.0-20200101T000000.000"
UV = find_uv_bin()
SECRET = "🍎🍌🍇🍓"


class Machine:
    """Runs installers and installed commands in ``folder``."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.venv = folder / "venv"
        inherited = ("PYTHON", "VIRTUAL_ENV", "UV_PROJECT", "MAKE")
        self.environ = {name: value for name, value in os.environ.items() if not name.startswith(inherited)}
        self.environ |= {
            "CODEMOJEX_HOME": str(folder / "home"),
            "PIP_COMPILE": "0",
            "PYTHON": sys.executable,
            "UV_PYTHON": sys.executable,
            "UV_TOOL_BIN_DIR": str(folder / "bin"),
            "UV_TOOL_DIR": str(folder / "tools"),
        }

    def run(self, *command: str | Path, stdin: str = "", status: int = 0) -> str:
        """Run a command and check its exit status; return its stdout, or its stderr if it is expected to fail."""
        done = subprocess.run(
            command,
            cwd=self.folder,
            env=self.environ,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=280,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done.stderr if status else done.stdout

    def script(self, name: str) -> Path:
        """Return the path of a command in the environment."""
        return self.venv / "bin" / name

    def create_venv(self) -> None:
        """Create the environment, with nothing in it."""
        self.run(sys.executable, "-m", "venv", "--without-pip", self.venv)

    def preinstall(self) -> None:
        """Create the environment with the pinned dependencies, then take pip offline.

        uv does this much faster than pip, and an offline pip cannot look up the name that release 0.1.0 depends on.
        """
        self.create_venv()
        self.run(UV, "pip", "install", "--python", self.venv, "pip", "setuptools", "-r", PINS)
        self.environ["PIP_NO_INDEX"] = "1"

    def preinstall_build(self) -> None:
        """Preinstall the dependencies as the build `FIRST_BUILD`, from which the next `make install` takes them."""
        self.venv = self.folder / FIRST_BUILD
        self.preinstall()
        self.venv = self.folder / "lib/codemojex"
        self.venv.symlink_to(self.folder / FIRST_BUILD)

    def pip(self, *arguments: str | Path) -> str:
        """Run pip on the environment."""
        return self.run(sys.executable, "-m", "pip", "--python", self.venv, "--no-input", *arguments)

    def make(self, folder: Path, *arguments: str) -> str:
        """Run make in ``folder``. Its targets start the environment's own pip."""
        copy_bytecode(self.venv)
        return self.run("make", "-C", folder, *arguments)

    def distributions(self) -> set[str]:
        """Return the names of the installed distributions."""
        return {info.name.partition("-")[0] for info in self.venv.glob("lib/*/site-packages/*.dist-info")}

    def play_to_a_win(self, *codemojex: str | Path) -> None:
        """Play one wrong and one correct guess with the given command, by default the environment's."""
        copy_bytecode(self.venv)
        command = (*(codemojex or [self.script("codemojex")]), "play", "--secret", SECRET)
        assert "🏆" in self.run(*command, stdin=f"/new\n{SECRET[::-1]}\n{SECRET}\n")
