"""Run an image's commands with buildah, which applies its user, working folder and variables."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import signal
from collections.abc import AsyncIterator, Mapping
from pathlib import Path

from tests.container.images import Images

OWN_PROCESSES = ("unshare", "--pid", "--fork", "--mount-proc", "--kill-child")


class Container:
    """A new container of ``image``, with the folder ``volume`` on /data and these variables."""

    def __init__(self, images: Images, image: str, volume: Path, variables: Mapping[str, str]) -> None:
        self._images, self._name = images, images.buildah("from", "--pull-never", image)
        self._config = json.loads(images.buildah("inspect", self._name))["Docker"]["config"]
        if self._config.get("Volumes"):  # buildah would mount a volume of its own over ours
            images.buildah("config", "--volume=/data-", self._name)
        options = [
            f"--volume={volume}:/data",
            *(f"--env={name}={value}" for name, value in variables.items()),
        ]
        self._run = (*OWN_PROCESSES, *images.command, "run", "--isolation=chroot", *options, self._name, "--")

    async def start(self, *arguments: str) -> asyncio.subprocess.Process:
        """Start the entry point with these arguments, or with the image's own. Killing the result ends everything."""
        return await asyncio.create_subprocess_exec(
            *self._run,
            *self._config["Entrypoint"],
            *(arguments or self._config["Cmd"]),
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.STDOUT,
        )

    async def run(self, *arguments: str, status: int | None = 0) -> str:
        """Like `start`, but wait for the exit, check its status and return the output."""
        process = await self.start(*arguments)
        output = (await asyncio.wait_for(process.communicate(), 120))[0].decode()
        assert status in (None, process.returncode), output
        return output

    @contextlib.asynccontextmanager
    async def running(self, stop_signal: int = signal.SIGTERM) -> AsyncIterator[None]:
        """Run the image's own command during the block, which begins once its health check passes."""
        process = await self.start()
        output = asyncio.create_task(process.stdout.read())
        try:
            async with asyncio.timeout(120):
                while not await self._is_healthy():
                    assert process.returncode is None, "the container exited"
            yield
            os.kill(_find_program(process.pid), stop_signal)
            status = await asyncio.wait_for(process.wait(), 10)  # Docker's default grace period
            assert status == 0 or stop_signal == signal.SIGKILL
        except BaseException:
            with contextlib.suppress(ProcessLookupError):
                process.kill()
            print((await output).decode())
            raise

    def remove(self) -> None:
        self._images.buildah("rm", self._name)

    async def _is_healthy(self) -> bool:
        _, *check = self._config["Healthcheck"]["Test"]
        process = await asyncio.create_subprocess_exec(*self._run, *check, stderr=asyncio.subprocess.DEVNULL)
        return await process.wait() == 0


def _find_program(pid: int) -> int:
    """Return the process that buildah runs, below this one."""
    while Path(f"/proc/{pid}/comm").read_text() != "codemojex\n":
        (pid,) = (
            int(n) for file in Path(f"/proc/{pid}/task").glob("*/children") for n in file.read_text().split()
        )
    return pid
