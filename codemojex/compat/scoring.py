"""Backward-compatible version of ``codemojex.scoring``, whose `ScoreWorker` takes a connector and a queue name."""

from __future__ import annotations

from collections.abc import Callable
from datetime import datetime

import emq
from codemojex.scoring import worker
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import Announce, RestartableWorker, ScoreCounts
from codemojex.store.clock import machine_time
from codemojex.store.engine import Store

__all__ = ["Announce", "ScoreCounts", "ScoreWorker"]


class ScoreWorker(worker.ScoreWorker):
    """Scores the guesses of one queue, without looking for other shards."""

    def __init__(
        self,
        conn: emq.Connector,
        queue: str,
        store: Store,
        announce: Announce,
        options: emq.WorkerOptions,
        clock: Callable[[], datetime] = machine_time,
        tz: str = "UTC",
    ) -> None:
        super().__init__(GuessLanes(conn, queue), store, announce, options, clock, tz)

        def make() -> emq.Worker:
            self._workers[queue] = self._make_worker(conn.queue(queue))
            return self._workers[queue]

        self._single = RestartableWorker(make)

    @property
    def worker(self) -> emq.Worker:
        """The underlying queue worker."""
        return self._single.worker

    async def run(self) -> None:
        """Score guesses until `stop` is called."""
        await self._single.run()
