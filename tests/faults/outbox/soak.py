"""One soak: start the servers and the fleet, cause faults, let the workers finish, and check the result."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Callable
from pathlib import Path

import sqlalchemy as sa

import emq
import emq.sync
from emq.outbox.receipts import receipts_key
from tests.faults.outbox import database
from tests.faults.outbox.checks import Checker, Report, finished_in_lost_writes
from tests.faults.outbox.fleet import Fleet
from tests.faults.outbox.journal import VARIABLE, Journal
from tests.faults.outbox.outages import Outages
from tests.support.postgres import own_server
from tests.support.servers import Kind, require_server
from tests.support.topologies import SentinelGroup
from tests.support.waiting import eventually

QUEUES = ("mail", "billing")
DRAIN_WITHIN_S = 100


def soak(kind: str, seconds: float, seed: int, folder: Path) -> Report:
    """Produce for this long on ``postgres`` or ``sqlite``. The last delayed jobs need 45 s more."""
    require_server(Kind.REDIS7)
    journal = Journal(folder / "journal")
    with contextlib.ExitStack() as stack:
        postgres = stack.enter_context(own_server()) if kind == "postgres" else None
        url = str(postgres.url.set(drivername="postgresql+psycopg")) if postgres else f"sqlite:///{folder}/db"
        engine = sa.create_engine(url)
        stack.callback(engine.dispose)
        table = emq.sqlalchemy.Outbox(engine, database.metadata).table
        database.metadata.create_all(engine)
        group = SentinelGroup(folder)
        stack.callback(group.stop)
        group.start()
        group.disable_automatic_failover()

        def select(column: sa.Column) -> list:
            with engine.connect() as connection:
                return list(connection.scalars(sa.select(column)))

        def leftovers() -> list[str]:
            found = [f"the row of {id} is still in the outbox" for id in select(table.c.job_id)]
            for queue in queues:
                counts = queue.counts()
                parents = queue.call(lambda q: q.conn.command("ZRANGE", emq.Keyspace(q.name).parents, 0, -1))
                # As the manual says, a snapshot of a half-sent flow brings back a parent that has finished.
                stranded = {id.decode() for id in parents} - may_return
                if counts.waiting or counts.active or counts.scheduled or stranded:
                    found.append(f"the queue {queue.name} is not empty: {counts}")
                if group.master.command("HLEN", receipts_key(queue.name)) != b":0\r\n":
                    found.append(f"the queue {queue.name} has receipts")
            return found

        environment = {VARIABLE: str(journal.path), database.VARIABLE: url, "REDIS_URL": group.url}
        # A fault excuses the runs of the five seconds before it, so only the producers' come faster in a short run.
        lives_s = {"producer": min(20, seconds / 10), "worker": min(20, seconds / 4)}
        fleet = Fleet(environment, journal, seed, lives_s)
        with fleet.running():
            eventually(lambda: bool(journal.read()["end"]))
            outages = Outages(group, postgres, journal, seed)
            outages.run(until=time.time() + seconds, gap_s=min(15, seconds / 4))
            fleet.producing.clear()
            engine.dispose()
            _wait_until(lambda: not select(table.c.id), 30)
            fleet.harming.clear()
            may_return = finished_in_lost_writes(journal.read())
            producer = stack.enter_context(emq.sync.Producer(group.url))
            queues = [producer.queue(name) for name in QUEUES]
            _wait_until(lambda: not leftovers(), DRAIN_WITHIN_S)
        orders = set(select(database.orders.c.label))
        report = Checker(journal.read(), orders, select(database.effects.c.label), kind).check()
        report.violations += leftovers()
        return report


def _wait_until(condition: Callable[[], bool], within_s: float) -> None:
    deadline = time.monotonic() + within_s
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.5)
