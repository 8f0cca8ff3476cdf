"""Time the transactions of each background task on one large database: `python -m bench.growth.background --help`."""

from __future__ import annotations

import argparse
import contextlib
import resource
import time
from collections.abc import Awaitable, Callable, Iterator
from datetime import datetime, timedelta
from functools import partial
from typing import Any

from sqlalchemy import Connection, event, update

import emq
from bench.databases import databases
from bench.population import Population, populate
from bench.rig import server
from codemojex.audit import audit_store
from codemojex.concurrency import runtime
from codemojex.monitoring.health import Health
from codemojex.monitoring.queries import reports
from codemojex.monitoring.queries.engagement import engagement
from codemojex.play.outbox.outbox import PENDING
from codemojex.scoring.guess_lanes import GuessLanes
from codemojex.store.engine import Store, open_store
from codemojex.store.schema import notices
from codemojex.upkeep.queries import broadcasts
from codemojex.upkeep.reconciler import Reconciler
from codemojex.upkeep.retention import Retention, RetentionTimes
from codemojex.upkeep.sweeper import Sweeper, SweepIntervals

_SWEEPS = 5
Task = Callable[[], Awaitable[Any]]


def tasks(store: Store, queue: emq.Connector, now: datetime) -> dict[str, Task]:
    """Return the tasks by name, in the order in which to run them on a population of the time ``now``."""
    lanes, clock = GuessLanes(queue, "bench.background"), [now]
    reconciler = Reconciler(store, lanes, queue.queue("bench.background.notify"), lambda _: None)
    sweeper = Sweeper(store, lanes, lambda _: None, SweepIntervals(tz="UTC"), reconciler, lambda: clock[0])
    retention = Retention(store, RetentionTimes(notices=timedelta(0), games=timedelta(0)))

    async def audit(since: datetime | None) -> None:
        report = await audit_store(store, now, since=since)
        if not report.holds:
            raise RuntimeError(f"the audit found {[violation.name for violation in report.violations]}")

    async def send_bulk_messages() -> None:
        for _ in range(_SWEEPS):
            await sweeper.once()
            await store.transact(lambda tx: tx.execute(update(notices).where(PENDING).values(sent_at=now)))

    async def broadcast() -> None:
        await store.transact(lambda tx: broadcasts.begin(tx, {"en": "News"}, now))
        await send_bulk_messages()
        await store.transact(lambda tx: broadcasts.stop(tx, now))

    async def remind() -> None:
        clock[0] = now + timedelta(hours=2)
        await send_bulk_messages()

    async def delete_expired() -> None:
        for _ in range(_SWEEPS):
            await retention.delete_expired(now)

    return {
        "full audit": partial(audit, None),
        "audit of an hour": partial(audit, now - timedelta(hours=1)),
        "stats": partial(reports.totals, store.read, now),
        "stats, engagement": partial(engagement, store.read, now, "UTC"),
        "first metrics": partial(store.read, Health.read),
        "next metrics": partial(store.read, Health.read),
        "first sweep": sweeper.once,
        "next sweep": sweeper.once,
        f"broadcast, {_SWEEPS} sweeps": broadcast,
        f"reminders, {_SWEEPS} sweeps": remind,
        f"retention, {_SWEEPS} sweeps": delete_expired,
    }


@contextlib.contextmanager
def _transaction_times(store: Store) -> Iterator[list[float]]:
    """Collect the duration of each transaction, in seconds."""
    durations: list[float] = []

    def begin(tx: Connection) -> None:
        tx.info["begun_at"] = time.perf_counter()

    def end(tx: Connection) -> None:
        durations.append(time.perf_counter() - tx.info["begun_at"])

    listeners = {"begin": begin, "commit": end, "rollback": end}
    for name, listener in listeners.items():
        event.listen(store._engine, name, listener)
    try:
        yield durations
    finally:
        for name, listener in listeners.items():
            event.remove(store._engine, name, listener)


async def main() -> None:
    """Print a table for each kind of database."""
    parser = argparse.ArgumentParser(prog="python -m bench.growth.background", description=__doc__)
    parser.add_argument("--sqlite", type=int, default=100_000, help="players on SQLite; 0 skips it")
    parser.add_argument("--postgresql", type=int, default=1_000_000, help="players on PostgreSQL; 0 skips it")
    args = parser.parse_args()
    with databases() as urls:
        for kind, url in urls.items():
            if players := getattr(args, kind.lower()):
                print(f"\n## {kind}, {players:,} players\n", flush=True)
                await _measure(url, players)
    print(f"\nPeak memory: {resource.getrusage(resource.RUSAGE_SELF).ru_maxrss // 1024} MiB")


async def _measure(url: str, players: int) -> None:
    now = Population(players).now.replace(hour=12)
    async with (
        contextlib.aclosing(open_store(url)) as store,
        server() as queue_url,
        await emq.connect(queue_url) as queue,
    ):
        await populate(store, Population(players, now=now))
        print("| Task | Seconds | Transactions | Longest, ms |\n|---|--:|--:|--:|")
        for name, task in tasks(store, queue, now).items():
            started_at = time.perf_counter()
            with _transaction_times(store) as durations:
                await task()
            elapsed_s = time.perf_counter() - started_at
            print(
                f"| {name} | {elapsed_s:.2f} | {len(durations):,} | {max(durations) * 1_000:.0f} |",
                flush=True,
            )


if __name__ == "__main__":
    runtime.run(main)
