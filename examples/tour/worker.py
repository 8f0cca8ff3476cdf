"""A scoring worker in a process of its own: ``python -m examples.tour.worker DATABASE_URL REDIS_URL``."""

import asyncio
import logging
import sys

import emq
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.scoring.worker import ScoreWorker
from codemojex.store.engine import open_store

QUEUE, LEASE_MS = "guesses", 3_000


async def main(database_url: str, redis_url: str) -> None:
    async with emq.connect(redis_url) as conn:
        options = emq.WorkerOptions(lease_ms=LEASE_MS, batch=100)
        # The bot would pass the notifier here, which sends the results.
        await ScoreWorker(GuessLanes(conn, QUEUE), open_store(database_url), lambda _: None, options).run()


if __name__ == "__main__":
    logging.disable(logging.WARNING)
    asyncio.run(main(*sys.argv[1:]))
