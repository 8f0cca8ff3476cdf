"""Keeps one `emq work` command running, as a service manager would, and restarts it on request."""

from __future__ import annotations

import asyncio
import contextlib
import os
import random
import signal
import sys
from collections import Counter
from collections.abc import Mapping, Sequence
from pathlib import Path

from emq.cli.runner.supervisor import FROZEN_REASON
from emq.worker.running.health import Stuck
from tests.faults.workers import releases
from tests.faults.workers.app import CRASH_CODE, SERVICE_VARIABLE, TOO_OLD

ROOT = Path(__file__).parents[3]
WITHIN_S = 120
PROBE_TIMEOUT_S = 8

_STUCK_LINES = {
    f"because {Stuck.HANDLER}": "stuck processes: hung thread",
    f"because {Stuck.LOOP}": "stuck processes: blocked loop",
    FROZEN_REASON: "stuck processes: interpreter lock, killed by the supervisor",
}
_EVENT_LINES = {
    TOO_OLD: "new tasks claimed by an old worker",
    "is replaced once": "processes retired by --max-jobs",
}


class Service:
    """Runs `emq work` with a random grace period and prefetch limit at each start.

    If the command has ``--liveness``, it is killed when it does not answer a probe.

    Args:
        source: the folder from which it imports emq. Another release gets the raw handler, so it needs a healthy load.

    Attributes:
        stops, kills: the number of graceful shutdowns, and of SIGKILLs.
        overruns: how often a shutdown ran out of time and left jobs to expire, as it may on a starved machine.
        problems: log lines that show an internal error.
        release: the release of the application at the next start.
        stuck, events: how often each kind of stuck process, and each other notable event, has occurred.
    """

    def __init__(
        self,
        arguments: Sequence[str],
        environment: Mapping[str, str],
        log: Path,
        rng: random.Random,
        *,
        crashes: bool,
        source: Path = ROOT,
    ) -> None:
        self.name = log.stem
        self.release = 0
        self.stuck = Counter[str]()
        self.events = Counter[str]()
        self.stops = 0
        self.kills = 0
        self.overruns = 0
        self.problems: list[str] = []
        self._arguments = arguments
        self._environment = {
            **os.environ,
            **environment,
            SERVICE_VARIABLE: self.name,
            "PYTHONPATH": str(ROOT),
        }
        self._source = source
        self._target = "workload:workload" if source.samefile(ROOT) else "app:handler"
        self._log = log
        self._rng = rng
        # A supervisor exits with 1 if a process crashes during the shutdown.
        self._crash_codes = {1 if "--processes" in arguments else CRASH_CODE} if crashes else set()
        self._process: asyncio.subprocess.Process | None = None
        self._stopped: asyncio.subprocess.Process | None = None
        self._exit_code = 0  # expected of the stopped process
        self._working = asyncio.Event()

    async def run(self) -> None:
        """Start the command again whenever it exits. Cancelling kills it."""
        while True:
            await self._run_once()

    async def working(self) -> None:
        """Wait until the command has started."""
        async with asyncio.timeout(WITHIN_S):
            while not self._working.is_set():
                await self._working.wait()

    async def restart(self, *, kill: bool = False) -> None:
        """Send SIGTERM or SIGKILL once the command has started, and wait for its exit."""
        await self.working()
        self._working.clear()
        process = self._stopped = self._process
        with contextlib.suppress(ProcessLookupError):  # a job has just crashed it
            os.kill(process.pid, signal.SIGKILL if kill else signal.SIGTERM)
            self.stops += not kill
            self.kills += kill
        self._exit_code = -signal.SIGKILL if kill else 0
        await asyncio.wait_for(process.wait(), WITHIN_S)

    async def _run_once(self) -> None:
        grace, prefetch = self._rng.choice(["0", "0.1", "7"]), self._rng.choice(["0", "5", "400", "400"])
        self._process = process = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", "emq", "work", f"tests.faults.workers.{self._target}", *self._arguments),
            *("--grace", grace, "--prefetch", prefetch),
            cwd=self._source,
            env={**self._environment, releases.VARIABLE: str(self.release)},
            stdin=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.PIPE,
        )
        expected_codes, probe, was_excused = set(self._crash_codes), None, False
        try:
            with self._log.open("a", buffering=1) as log:
                async for data in process.stderr:
                    log.write(text := data.decode())
                    if "working on" in text and process is not self._stopped:
                        self._working.set()
                    if "serving /live" in text:
                        probe = asyncio.create_task(
                            self._probe(process, int(text.split()[-1]), expected_codes)
                        )
                    for line, name in _STUCK_LINES.items():
                        if line in text:
                            self.stuck[name] += 1
                            expected_codes.add(1)
                    self.events.update(name for line, name in _EVENT_LINES.items() if line in text)
                    self.overruns += "when their leases expire" in text
                    # The handler's own errors have no traceback, unless a stop signal has excused one.
                    if ("Traceback" in text and not was_excused) or "ERROR asyncio" in text:
                        self.problems.append(f"{self._log.name} has: {text.strip()}")
                    was_excused = "may have caused; releasing it" in text
            self._working.clear()
            code = await process.wait()
        finally:
            if probe is not None:
                probe.cancel()
            if process.returncode is None:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process.pid, signal.SIGKILL)
                await process.communicate()
        if code not in expected_codes and (code != self._exit_code or process is not self._stopped):
            raise AssertionError(f"emq work exited with {code}; see {self._log}")

    async def _probe(self, process: asyncio.subprocess.Process, port: int, expected_codes: set[int]) -> None:
        """Kill the command once it does not answer. One that answers with an error must exit by itself."""
        try:
            while True:
                await asyncio.sleep(0.5)
                async with asyncio.timeout(PROBE_TIMEOUT_S):
                    reader, writer = await asyncio.open_connection("127.0.0.1", port)
                    with contextlib.closing(writer):
                        writer.write(b"GET /live HTTP/1.1\r\n\r\n")
                        await reader.read()
        except TimeoutError:
            self.stuck["stuck processes: interpreter lock, killed by the probe"] += 1
            expected_codes.add(-signal.SIGKILL)
            os.kill(process.pid, signal.SIGKILL)
        except ConnectionError:
            pass  # it is exiting
