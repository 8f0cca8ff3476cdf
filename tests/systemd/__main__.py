"""Run the scenario: ``python -m tests.systemd [ada|root]``, where the argument is the operator's account."""

from __future__ import annotations

import asyncio
import os
import shutil
import sys
import time

from codemojex.local.telegram import LocalTelegram
from tests.systemd import image
from tests.systemd.guest import UNSHARE, Guest
from tests.systemd.scenario import Scenario


async def run(user: str) -> None:
    guest = Guest()
    async with LocalTelegram() as telegram:
        scenario = Scenario(guest, telegram, user)
        try:
            for step in (scenario.prepare, *scenario.steps):
                started_at = time.monotonic()
                await step()
                print(
                    f"ok {step.__name__.replace('_', ' ')} ({time.monotonic() - started_at:.0f} s)",
                    flush=True,
                )
        except (AssertionError, TimeoutError):
            print(await guest.run("journalctl -u codemojex --lines=40 --no-pager", status=None))
            raise
        finally:
            await guest.shut_down()


def main() -> None:
    if os.getpid() == 1:
        asyncio.run(run(sys.argv[1] if sys.argv[1:] else "ada"))
        return
    if os.geteuid() or not all(map(shutil.which, ("debootstrap", "systemd-nspawn", "ip"))):
        sys.exit("This needs root, and Debian's packages debootstrap, systemd-container and iproute2.")
    image.prepare()
    os.execvp(UNSHARE[0], [*UNSHARE, sys.executable, "-m", __spec__.parent, *sys.argv[1:]])  # noqa: S606


if __name__ == "__main__":
    main()
