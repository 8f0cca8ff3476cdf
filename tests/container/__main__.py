"""Build the images and run the scenario: ``python -m tests.container``."""

from __future__ import annotations

import argparse
import asyncio
import os
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from codemojex.local.telegram import LocalTelegram
from tests.container.container import OWN_PROCESSES
from tests.container.images import Images
from tests.container.scenario import Scenario


async def run(folder: Path) -> None:
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    compose = ["docker-compose"] if shutil.which("docker-compose") else ["docker", "compose"]
    async with LocalTelegram() as telegram:
        for step in Scenario(Images(folder), folder, compose, telegram).steps:
            started_at = time.monotonic()
            await step()
            print(f"ok {step.__name__.replace('_', ' ')} ({time.monotonic() - started_at:.0f} s)", flush=True)


def main() -> None:
    if os.getpid() == 1 and sys.argv[1:]:
        asyncio.run(run(Path(sys.argv[1])))
        return
    argparse.ArgumentParser("python -m tests.container", description=__doc__).parse_args()
    if os.geteuid() or not all(map(shutil.which, ("buildah", "debootstrap", "ip"))):
        sys.exit("This needs root, Docker Compose, and Debian's packages buildah, debootstrap and iproute2.")
    with tempfile.TemporaryDirectory(prefix="containers-", dir="/var/tmp") as folder:  # several gigabytes
        Images(Path(folder)).build_all()
        # The image listens on all interfaces, so the scenario gets a network that has only loopback.
        sys.exit(subprocess.call([*OWN_PROCESSES, "--net", sys.executable, "-m", __spec__.parent, folder]))


if __name__ == "__main__":
    main()
