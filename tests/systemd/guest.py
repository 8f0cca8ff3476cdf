"""Boot Debian in a container, and run commands in it.

The guest shares this process's network namespace, which has only loopback, so it can reach the local Telegram and
nothing else. Its files are in memory, and its processes end with this one.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import subprocess
from pathlib import Path

from tests.support.waiting import until
from tests.systemd.image import Image

UNSHARE = ("unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "--kill-child")

_NSPAWN = (
    *(
        "systemd-nspawn",
        "--boot",
        "--register=no",
        "--keep-unit",
        "--console=pipe",
        "--machine=guest",
        "--quiet",
    ),
    *("--resolv-conf=off", "--link-journal=no", "--timezone=off"),
)


def isolate() -> None:
    """Prepare the namespaces of `UNSHARE` for guests, of which one can run at a time."""
    assert os.getpid() == 1, "these mounts must never reach the real machine"
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run"], check=True)


class Guest:
    """A Debian server.

    Attributes:
        root: its root folder.
    """

    def __init__(self, image: Image, name: str) -> None:
        self.root = Path("/run", name)
        self.root.mkdir()
        subprocess.run(
            ["tar", "--extract", "--numeric-owner", "-f", image.system, "-C", self.root], check=True
        )
        self._image = image
        self._container: subprocess.Popen[bytes] | None = None

    def write(self, path: str, text: str) -> None:
        """Write a file as root."""
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    async def boot(self, *options: str) -> None:
        """Start the guest with these options of systemd-nspawn, and wait until it can be used."""
        self._container = subprocess.Popen(
            [*_NSPAWN, f"--directory={self.root}", f"--bind-ro={self._image.wheels}:/srv/wheels", *options],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
        )

        async def is_up() -> bool:
            assert self._container.poll() is None, "the guest did not boot"
            with contextlib.suppress(AssertionError, OSError):
                return (await self.run("systemctl is-active dbus")).strip() == "active"
            return False

        await until(is_up, "the guest has booted")

    async def shut_down(self) -> None:
        """Shut the guest down in order."""
        if self._container is not None:
            self._container.terminate()
            await asyncio.to_thread(self._container.wait, 120)

    async def run(self, script: str, user: str = "root", status: int | None = 0) -> str:
        """Run a script in a user's login shell, check its exit status unless that is None, and return its output."""
        pid = self._container.pid
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        init = [child for child in children if Path(f"/proc/{child}/comm").read_text() == "systemd\n"]
        assert init, "the guest is not running"
        process = await asyncio.create_subprocess_exec(
            *(
                "nsenter",
                f"--target={init[0]}",
                "--all",
                "runuser",
                "--login",
                user,
                "-c",
                f"set -e\n{script}",
            ),
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
        output = (await asyncio.wait_for(process.communicate(), 900))[0].decode()
        assert status in (None, process.returncode), f"$ {script}\n{output}"
        return output
