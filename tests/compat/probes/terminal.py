"""Run `codemojex` and `emq` command lines, one at a time, and record their exit codes and JSON output."""

import asyncio
import contextlib
import json
import os
import shlex
import signal
import socket
import sys
import tempfile
from pathlib import Path

from . import declared, internals
from .shapes import shape

# The keys whose values are recorded: in any output, and in one command's. See `shape`.
ENUMS = {"outcome", "state", "status", "source"}
OWN_ENUMS = {"codemojex trace": {"what"}, "codemojex audit": {"name", "holds"}, "codemojex doctor": {"ok"}}
MAPS = {"by_method", "mib", "processor_us"}
TIMEOUT_S = 120
USAGE_ERROR, CRASHED = 2, os.EX_SOFTWARE


class Terminal:
    """A shell in an empty folder, with none of this machine's settings.

    Attributes:
        lines: what the commands have shown so far.
        variables: the environment of the following commands.
    """

    def __init__(self, launcher, folder, variables):
        self.folder, self.variables, self.lines = folder, variables, []
        self._launcher = launcher
        self._commands = dict(declared.commands())
        self._streams = [folder / name for name in ("stdin", "stdout", "stderr")]

    @property
    def output(self):
        return self._streams[1].read_text("utf-8")

    @property
    def errors(self):
        return self._streams[2].read_text("utf-8")

    @property
    def objects(self):
        return [json.loads(line) for line in self.output.splitlines()]

    async def run(self, line, situation="", *, stdin="", **variables):
        """Run a command line to its end and return its exit code. See `running` for the arguments."""
        async with self._started(line, stdin, variables) as (_, exited):
            return self._record(line, situation, await exited)

    @contextlib.asynccontextmanager
    async def running(self, line, situation="", *, ready=None, **variables):
        """Run a server during the block, then stop it with SIGTERM.

        Args:
            situation: tells this run's exit code from those of the command's other runs. None records nothing.
            ready: returns whether the server has started. The default waits for a line of output.
        """
        async with self._started(line, "", variables) as (pid, exited):
            while not (ready() if ready else self.output.endswith("\n")):
                assert not exited.done(), f"`{line}` exited before it was ready: {self.errors}"
                await asyncio.wait([exited], timeout=0.01)
            yield
            os.kill(pid, signal.SIGTERM)
            self._record(line, situation, await exited)

    @contextlib.asynccontextmanager
    async def _started(self, line, stdin, variables):
        for path, text in zip(self._streams, (stdin, "", ""), strict=True):
            path.write_text(text, "utf-8")
        request = {
            "words": shlex.split(line),
            "variables": self.variables | variables,
            "folder": self.folder,
            "streams": self._streams,
        }
        async with asyncio.timeout(TIMEOUT_S):
            self._launcher.stdin.write(json.dumps(request, default=str).encode() + b"\n")
            pid = await self._reply()
            exited = asyncio.create_task(self._reply())
            try:
                yield pid, asyncio.shield(exited)
            finally:
                if not exited.done():
                    os.kill(pid, signal.SIGKILL)
                    await exited

    async def _reply(self):
        return int(await self._launcher.stdout.readline())

    def _record(self, line, situation, code):
        assert code != CRASHED, f"`{line}` crashed: {self.errors}"
        as_json = "--json" in line.split()
        # A usage error with --json means that the command or a flag is newer than this version.
        if situation is not None and not (as_json and code == USAGE_ERROR):
            command = max((each for each in self._commands if f"{line} ".startswith(f"{each} ")), key=len)
            self.lines.append(f"exit {command}{f' ({situation})' if situation else ''}: {code}")
            if as_json:
                enums = ENUMS | OWN_ENUMS.get(command, set())
                self.lines += shape(f"json {command} ", self.objects, enums=enums, maps=MAPS)
        return code


@contextlib.asynccontextmanager
async def open_terminal(game):
    """Yield a terminal whose commands use the servers of a running game."""
    settings = game.app.settings
    names = ("database_url", "redis_url", "guess_queue", "notify_queue", "telegram_api_url", "codemojex_home")
    variables = {name.upper(): str(getattr(settings, name)) for name in names}
    # Not pytest's folder, whose path is too long for a socket.
    with tempfile.TemporaryDirectory() as folder:
        inherited = {name: os.environ[name] for name in ("PATH", "TMPDIR") if name in os.environ}
        launcher = await asyncio.create_subprocess_exec(
            *(sys.executable, "-P", Path(__file__).with_name("launcher.py")),
            cwd=folder,
            env=inherited | {"HOME": folder, "PYTHONPATH": str(internals.ROOT)},
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
        )
        try:
            yield Terminal(launcher, Path(folder), variables | {"TELEGRAM_TOKEN": game.telegram.token})
        finally:
            launcher.stdin.close()
            await launcher.wait()


@contextlib.contextmanager
def closed_port():
    """Reserve a loopback port that refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        port = reserved.getsockname()[1]
        if sys.platform != "linux":  # macOS lets a connection to a bound port time out
            reserved.close()
        yield port


def free_port():
    with closed_port() as port:
        return port
