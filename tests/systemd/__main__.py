"""Run the scenario: ``python -m tests.systemd [ada|root] [--debian 13|12]``."""

from __future__ import annotations

import argparse
import asyncio
import os
import shutil
import sys
import time

from codemojex.local.telegram import LocalTelegram
from tests.systemd.guest import UNSHARE, isolate
from tests.systemd.image import IMAGES, Image
from tests.systemd.scenario import Scenario


async def run(image: Image, user: str) -> None:
    isolate()
    async with LocalTelegram() as telegram:
        scenario = Scenario(image, telegram, user)
        try:
            for step in scenario.steps:
                started_at = time.monotonic()
                await step()
                print(
                    f"ok {step.__name__.replace('_', ' ')} ({time.monotonic() - started_at:.0f} s)",
                    flush=True,
                )
        except (AssertionError, TimeoutError):
            print(
                await scenario.server.guest.run("journalctl -u codemojex --lines=40 --no-pager", status=None)
            )
            raise
        finally:
            await scenario.server.guest.shut_down()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("user", nargs="?", choices=("ada", "root"), default="ada", help="the operator")
    parser.add_argument("--debian", choices=IMAGES, default=max(IMAGES))
    options = parser.parse_args()
    image = IMAGES[options.debian]
    if os.getpid() == 1:
        asyncio.run(run(image, options.user))
        return
    if os.geteuid() or not all(map(shutil.which, ("debootstrap", "systemd-nspawn", "ip"))):
        sys.exit("This needs root, and Debian's packages debootstrap, systemd-container and iproute2.")
    image.prepare()
    # Runs take turns, because guests that share a control group delay and stop each other's services.
    command = ["flock", "/run/lock/codemojex-test-systemd", *UNSHARE, sys.executable, "-m", __spec__.parent]
    os.execvp(command[0], [*command, *sys.argv[1:]])  # noqa: S606


if __name__ == "__main__":
    main()
