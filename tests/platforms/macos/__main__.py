"""Win a game with `make play`, and run `make test`, in a copy of the checkout that is set up as on a Mac.

`rules.py` changes what Python sees. This module arranges the rest: the user, the folders, the programs and the limits.
"""

from __future__ import annotations

import argparse
import os
import pwd
import resource
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]

# Only these are on PATH. A Mac with Apple's command line tools has them all, but has no Redis or PostgreSQL.
PROGRAMS = "awk cat env expr false getconf git grep make mkdir ps rm sed sh sleep touch true uname"
OPEN_FILES = 256
TEMPORARY_FOLDER_LENGTH = len("/var/folders/ab/0123456789abcdefghijklmnopqrst/T")
FINDER_FILE = b"\0\0\0\1Bud1\0\0\x10\0\xff\xfe"  # like a real one, it is not text

# The variables that an installer may need to reach its registry, and the number of test processes.
INHERITED_PREFIXES = ("PIP_", "UV_", "SSL_", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "TEST_JOBS")

SECRET = "🍎🍌🍇🍓"


class Mac:
    """A user's files in ``folder``, including a copy of the working tree. The user is never root."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._account: dict[str, Any] = {}
        if os.geteuid() == 0:
            nobody = pwd.getpwnam("nobody")
            self._account = {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": []}
        home = folder / "Users/zoe"
        self._checkout = home / "Zoë projects/codemojex"
        # The temporary folder has a long name, and is reached through a link.
        temporary = f"{folder}/var/".ljust(TEMPORARY_FOLDER_LENGTH, "T")
        self._environment = {
            **{name: value for name, value in os.environ.items() if name.upper().startswith(INHERITED_PREFIXES)},
            "CI": "true",  # as in the workflow, a test fails if it needs a program that is missing
            "HOME": str(home),
            "LANG": "C.UTF-8",
            "PATH": str(folder / "bin"),
            "TMPDIR": f"{temporary}/",
        }  # fmt: skip

    def set_up(self) -> None:
        """Create the folders, and give them to the user."""
        self._copy_checkout()
        (self._folder / "private/var").mkdir(parents=True)
        (self._folder / "var").symlink_to("private/var")
        Path(self._environment["TMPDIR"]).mkdir()
        (self._folder / "bin").mkdir()
        for name in PROGRAMS.split():
            program = shutil.which(name, path=os.defpath) or sys.exit(f"Install {name}, and try again.")
            (self._folder / "bin" / name).symlink_to(program)
        if self._account:
            for path in (self._folder, *self._folder.rglob("*")):
                os.lchown(path, self._account["user"], self._account["group"])
        (self._folder / "bin/python3").symlink_to(self._find_python())

    def impose_rules(self) -> None:
        """Make every Python process of the checkout's environment follow `rules.py`, with few file descriptors."""
        [packages] = self._checkout.glob(".venv/lib/python*/site-packages")
        shutil.copy(Path(__file__).with_name("rules.py"), packages / "macos_rules.py")
        (packages / "macos_rules.pth").write_text("import macos_rules; macos_rules.impose()\n")
        resource.setrlimit(
            resource.RLIMIT_NOFILE, (OPEN_FILES, resource.getrlimit(resource.RLIMIT_NOFILE)[1])
        )
        # Without this check, a run in which the rules were never loaded would pass.
        self.run(".venv/bin/python", "-I", "-c", "import sys; assert sys.platform == 'darwin'")

    def play(self) -> None:
        """Win a game with `make play`."""
        game = self.run(
            "make", "play", f"ARGS=--secret {SECRET}", input=f"/new\n{SECRET}\n", stdout=subprocess.PIPE
        )
        if "🏆" not in game:
            sys.exit(f"{game}\nThe game was not won.")

    def run(self, *command: str, **options: Any) -> str:
        """Run a command in the checkout, and return its output if that is captured. Exit if it fails."""
        print("$", shlex.join(command), flush=True)
        done = subprocess.run(
            command, cwd=self._checkout, env=self._environment, encoding="utf-8", **self._account, **options
        )
        if done.returncode:
            sys.exit(f"{done.stdout or ''}`{shlex.join(command)}` failed with status {done.returncode}.")
        return done.stdout or ""

    def _copy_checkout(self) -> None:
        """Copy the files that git does not ignore, and leave Finder's file in each of their folders."""
        listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
        names = os.fsdecode(subprocess.check_output(listing, cwd=ROOT)).split("\0")
        for name in (name for name in names if (ROOT / name).is_file()):
            (self._checkout / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self._checkout / name)
        for folder, _, _ in os.walk(self._checkout):
            Path(folder, ".DS_Store").write_bytes(FINDER_FILE)

    def _find_python(self) -> str:
        """Return this Python, or the system's if the user cannot run this one, as when it is in root's home."""
        check = "import sys, ensurepip; sys.exit(sys.version_info < (3, 11))"
        for python in (os.path.realpath(sys.executable), "/usr/bin/python3"):
            command = ["sh", "-c", shlex.join([python, "-I", "-c", check])]
            if subprocess.run(command, cwd="/", capture_output=True, **self._account).returncode == 0:
                return python
        sys.exit("The user nobody needs Python 3.11 or later, with venv. On Debian: apt install python3-venv")


def main() -> None:
    """Run the two commands, and exit with an error if either fails."""
    parser = argparse.ArgumentParser(
        description=__doc__, epilog="Other arguments are passed to pytest.", allow_abbrev=False
    )
    parser.add_argument(
        "--without-rules", action="store_true", help="keep the user and the folders, but not rules.py"
    )
    options, pytest_arguments = parser.parse_known_args()
    if sys.platform != "linux":
        sys.exit("The imitation needs Linux. On a Mac, run `make test`.")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the copy is deleted then too

    # The user may be unable to read this checkout, and TMPDIR may be too long for the imitation of Apple's.
    with tempfile.TemporaryDirectory(prefix="mac-", dir="/tmp") as folder:
        mac = Mac(Path(folder))
        mac.set_up()
        mac.play()
        if not options.without_rules:
            mac.run("make", ".venv/tests")  # under the rules, the installers would choose packages for macOS
            mac.impose_rules()
            mac.play()
        mac.run("make", "test", f"ARGS={shlex.join(pytest_arguments)}")


if __name__ == "__main__":
    main()
