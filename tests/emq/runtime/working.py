"""Helpers that run a worker in this process or in a subprocess."""

from __future__ import annotations

import asyncio
import json
import os
import signal
import sys
import time
from pathlib import Path
from types import TracebackType
from typing import Any

from emq.worker.worker import Worker
from tests.support.forks import Program


class WorkerProcess:
    """A worker subprocess for tests that kill it. It logs the ids that it receives to a file.

    The process runs this module. ``seconds`` is how long the handler takes per batch, ``blocks`` makes it block the
    event loop meanwhile, and ``again_ms`` is the backoff.
    """

    def __init__(self, url: str, queue: str, notes: Path, **how: Any) -> None:
        self.notes = notes
        notes.touch()
        words = [__name__, url, queue, str(notes), json.dumps(how)]
        self._program = Program.start("worker", words, dict(os.environ), Path.cwd(), Path(f"{notes}.log"))

    def __enter__(self) -> WorkerProcess:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._program.kill()
        print(self._program.output)  # pytest shows this only if the test failed

    def signal(self, number: signal.Signals) -> None:
        self._program.signal(number)

    def pause(self) -> None:
        """Send SIGSTOP and wait until every thread has stopped."""
        self._program.pause()

    @property
    def given(self) -> list[str]:
        """The ids that the handler has received so far, in order, including duplicates."""
        return self.notes.read_text().split()


async def _work(url: str, queue: str, notes: Path, how: dict[str, Any]) -> None:
    import emq
    from emq import HeldJob
    from emq.backoff import fixed
    from emq.worker.options import WorkerOptions

    seconds, blocks = how.pop("seconds", 0.0), how.pop("blocks", False)
    if "again_ms" in how:
        how["backoff"] = fixed(ms=how.pop("again_ms"))

    async def batch(jobs: Any) -> None:
        given: list[HeldJob] = list(jobs)
        with notes.open("a") as file:
            file.write("".join(f"{job.id}\n" for job in given))
        if blocks:
            time.sleep(seconds)
        await asyncio.sleep(seconds)

    async with await emq.connect(url) as conn:
        await Worker(conn.queue(queue), batch=batch, options=WorkerOptions(**how)).run()


if __name__ == "__main__":
    asyncio.run(_work(sys.argv[1], sys.argv[2], Path(sys.argv[3]), json.loads(sys.argv[4])))
