"""Watch the game's core survive a lost reply and a killed worker. Run it with `make tour`.

Everything is real: the classes that the bot uses, a SQLite file, a Valkey server and two worker processes.
"""

import asyncio
import contextlib
import sqlite3
import sys
import time
from collections import Counter
from collections.abc import AsyncIterator, Callable, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import structlog
from sqlalchemy import text

import emq
from codemojex.play.admission.guesses import GuessJob
from codemojex.scoring.bursts import Bursts
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store import revision
from codemojex.store.engine import Store, open_store
from emq.embedded.server import EmbeddedServer
from emq.scripts import script

from .players import guess_once_each
from .relay import Relay
from .worker import LEASE_MS, QUEUE

PLAYERS, FIRST_BURST = 100, 10
COUNT_SCORES_AND_RESULTS = text(
    "SELECT (SELECT count(scored_at) FROM guesses), (SELECT count(guess_id) FROM notices)"
)


class PrintingLanes(GuessLanes):
    """The guess queue. It prints the outcome of each burst."""

    async def enqueue_many(self, jobs: Sequence[GuessJob]) -> list[emq.Verdict]:
        try:
            verdicts = await super().enqueue_many(jobs)
        except emq.Uncertain:
            print(f"   enqueue_many({len(jobs)} jobs) -> Uncertain: they may or may not have arrived")
            raise
        counts = ", ".join(f"{count} {verdict}" for verdict, count in Counter(verdicts).items())
        print(f"   enqueue_many({len(jobs)} jobs) -> {counts}")
        return verdicts


async def admit_and_enqueue(store: Store, lanes: GuessLanes, relay: Relay) -> None:
    bursts = Bursts(lanes, store)
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(bursts.run())

        print(f"1. Guesses.submit stores {FIRST_BURST} guesses, and Bursts enqueues them.")
        bursts.add(await guess_once_each(store, range(FIRST_BURST)))
        await until(lambda: bursts.counts.flushes == 1)

        print(
            f"2. {PLAYERS - FIRST_BURST} more arrive. The server's reply is lost, so Bursts sends the same ids again."
        )
        relay.drop_next_reply()
        bursts.add(await guess_once_each(store, range(FIRST_BURST, PLAYERS)))
        await until(lambda: bursts.counts.flushes == 2)
        bursts.stop()
    waiting = (await lanes.queues[0].counts()).waiting
    print(f"   The queue holds {waiting} jobs.")
    assert (waiting, bursts.counts.duplicate) == (PLAYERS, PLAYERS - FIRST_BURST)


async def score(store: Store, database: Path, relay: Relay, queue: emq.Queue) -> None:
    print(
        f"3. A ScoreWorker leases them for {LEASE_MS // 1_000} s. The database is locked, so it must extend the leases."
    )
    with contextlib.closing(sqlite3.connect(database)) as lock:
        lock.execute("BEGIN IMMEDIATE")
        async with running_worker(database, relay):
            old_leases = await watch_an_extension(relay)
            first_deadline = time.monotonic() + LEASE_MS / 1_000  # at the latest
            while time.monotonic() < first_deadline:
                old_leases = await watch_an_extension(relay)
            await queue.reap(PLAYERS)
            leased = (await queue.counts()).active
            print(f"   The first deadline has passed. After a reap, {leased} jobs are still leased.")
        assert (leased, [token for _, token in old_leases]) == (PLAYERS, [1] * PLAYERS), "the leases expired"

        print(
            "4. It is killed with SIGKILL. Another worker reaps the expired leases, and claims with new tokens."
        )
        async with running_worker(database, relay):
            while await watch_an_extension(relay) == old_leases:
                pass
            refused_ids = await queue.extend_locks(old_leases, LEASE_MS)
            print(f"   extend_locks with the killed worker's tokens -> {len(refused_ids)} refused")

            print("5. The database is unlocked.")
            lock.rollback()
            while (counts := await queue.counts()).waiting + counts.active + counts.scheduled:  # noqa: ASYNC110
                await asyncio.sleep(0.1)
    scored, results = await store.read(lambda tx: tx.execute(COUNT_SCORES_AND_RESULTS).one())
    print(f"   {scored} guesses are scored, with {results} results to send: one each.")
    assert scored == results == len(refused_ids) == PLAYERS


async def watch_an_extension(relay: Relay) -> list[tuple[str, int]]:
    leases = await relay.extensions.get()
    print(
        f"   extend_locks({len(leases)} jobs, fencing token {max(token for _, token in leases)}) in one call"
    )
    return leases


@contextlib.asynccontextmanager
async def running_worker(database: Path, relay: Relay) -> AsyncIterator[None]:
    """Run a worker during the block, and then kill it."""
    command = (sys.executable, "-m", f"{__package__}.worker", f"sqlite:///{database}", relay.url)
    worker = await asyncio.create_subprocess_exec(*command)
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            worker.kill()
        await worker.wait()


async def until(condition: Callable[[], bool]) -> None:
    while not condition():  # noqa: ASYNC110
        await asyncio.sleep(0.01)


async def main(folder: Path) -> None:
    database = folder / "game.sqlite3"
    revision.upgrade(f"sqlite:///{database}")
    async with contextlib.AsyncExitStack() as stack:
        store = await stack.enter_async_context(contextlib.aclosing(open_store(f"sqlite:///{database}")))
        server = await EmbeddedServer.start(folder / "queue")
        stack.push_async_callback(server.stop)
        relay = await stack.enter_async_context(Relay.to(server.url))
        conn = await stack.enter_async_context(emq.connect(relay.url))
        # Otherwise the first extension fails with NOSCRIPT and is sent again, and the relay reports both calls.
        await conn.command("SCRIPT", "LOAD", script("extend_locks").text)
        async with asyncio.timeout(120):
            await admit_and_enqueue(store, PrintingLanes(conn, QUEUE), relay)
            await score(store, database, relay, conn.queue(QUEUE))


if __name__ == "__main__":
    structlog.configure(
        logger_factory=structlog.stdlib.LoggerFactory(),
        wrapper_class=structlog.make_filtering_bound_logger("error"),
    )
    with TemporaryDirectory() as temporary_folder:
        asyncio.run(main(Path(temporary_folder)))
