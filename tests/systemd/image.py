"""Download what the guest needs, which has no network: Debian, and the wheels of both releases."""

from __future__ import annotations

import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).parents[2]
CACHE = ROOT / "build/systemd"
# The scenario needs a migration to undo, so it starts from the latest release whose schema is older than this one.
# When you add a migration, name the previous release here.
FIRST_COMMIT, FIRST_VERSION = "3a2e30e3", "0.5.0"
"""The release that the guest installs first: the latest whose database needs a migration, which `deploy` must undo."""

_SERVER_PACKAGES = ("systemd", "systemd-sysv", "dbus", "libpam-systemd", "sudo", "ca-certificates")
_MANUAL_PACKAGES = ("git", "make", "python3-venv", "caddy", "rsync")
# pip evaluates markers for this machine's Python, so it may omit async-timeout, which Debian 12 needs.
_MORE_PACKAGES = ("pip>=25", "sentry-sdk", "urllib3", "async-timeout")


@dataclass(frozen=True)
class Image:
    """A release of Debian, and the version of its Python."""

    suite: str
    python_version: str

    @property
    def system(self) -> Path:
        """An archive, because tools that scan the checkout would follow the system's links to the host's files."""
        return CACHE / f"{self.suite}.tar"

    @property
    def wheels(self) -> Path:
        return CACHE / f"{self.suite}-wheels"

    def prepare(self) -> None:
        """Fill the cache. DEBIAN_MIRROR selects another mirror than debootstrap's."""
        if not self.system.exists():
            self._download_system()
        previous_pins = subprocess.check_output(["git", "show", f"{FIRST_COMMIT}:requirements.txt"], cwd=ROOT)
        download = [sys.executable, "-m", "pip", "download", "--quiet", "--no-deps", "-d", self.wheels]
        download += ["--only-binary=:all:", f"--python-version={self.python_version}"]
        for pins in {previous_pins, (ROOT / "requirements.txt").read_bytes()}:
            subprocess.run([*download, "-r", "/dev/stdin", *_MORE_PACKAGES], input=pins, check=True)

    def _download_system(self) -> None:
        print("Downloading Debian (first run only) ...", flush=True)
        CACHE.mkdir(parents=True, exist_ok=True)
        packages = ",".join(_SERVER_PACKAGES + _MANUAL_PACKAGES)
        # With its own mounts and processes, nothing that a package starts can outlive the command.
        script = f"""
            mount -t tmpfs -o mode=755 tmpfs /mnt
            debootstrap --variant=minbase --include={packages} {self.suite} /mnt/debian $DEBIAN_MIRROR > /dev/null
            tar --create --one-file-system --file="$0.partial" --directory=/mnt/debian .
            mv "$0.partial" "$0"
        """
        subprocess.run(
            ["unshare", "--mount", "--pid", "--fork", "sh", "-ec", script, self.system], check=True
        )


IMAGES = {"13": Image("trixie", "3.13"), "12": Image("bookworm", "3.11")}
