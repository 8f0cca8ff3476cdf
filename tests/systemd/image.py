"""Download what the guest needs, which has no network: Debian, and the wheels of both releases."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

from tests.compat.frozen import PREVIOUS_COMMIT

ROOT = Path(__file__).parents[2]
CACHE = ROOT / "build/systemd"
# An archive, because tools that scan the checkout would follow the system's absolute links to the host's files.
SYSTEM = CACHE / "debian.tar"
WHEELS = CACHE / "wheels"

_SUITE, _PYTHON_VERSION = "bookworm", "3.11"
_SERVER_PACKAGES = ("systemd", "systemd-sysv", "dbus", "libpam-systemd", "sudo", "ca-certificates")
_README_PACKAGES = ("git", "make", "python3-venv", "caddy")


def prepare() -> None:
    """Fill the cache. DEBIAN_MIRROR selects another mirror than debootstrap's."""
    if not SYSTEM.exists():
        print("Downloading Debian (first run only) ...", flush=True)
        CACHE.mkdir(parents=True, exist_ok=True)
        packages = ",".join(_SERVER_PACKAGES + _README_PACKAGES)
        # With its own mounts and processes, nothing that a package starts can outlive the command.
        script = f"""
            mount -t tmpfs -o mode=755 tmpfs /mnt
            debootstrap --variant=minbase --include={packages} {_SUITE} /mnt/debian $DEBIAN_MIRROR > /dev/null
            tar --create --one-file-system --file="$0.partial" --directory=/mnt/debian .
            mv "$0.partial" "$0"
        """
        subprocess.run(["unshare", "--mount", "--pid", "--fork", "sh", "-ec", script, SYSTEM], check=True)
    previous_pins = subprocess.check_output(["git", "show", f"{PREVIOUS_COMMIT}:requirements.txt"], cwd=ROOT)
    options = ["--quiet", "--no-deps", "--only-binary=:all:", f"--python-version={_PYTHON_VERSION}"]
    for pins in {previous_pins, (ROOT / "requirements.txt").read_bytes()}:
        subprocess.run(
            [sys.executable, "-m", "pip", "download", *options, "-d", WHEELS, "-r", "/dev/stdin", "pip>=25"],
            input=pins,
            check=True,
        )
