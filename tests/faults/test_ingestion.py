"""100,000 events, of which 1% are bad, go through a buffer and two workers into a database.

Each test prints its time and its number of calls; pass ``-s`` to see them.
"""

from __future__ import annotations

import contextlib
import itertools
import os
import random
import signal
import subprocess
import sys
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from pathlib import Path

import pytest
import sqlalchemy as sa

import emq
from emq.app.arguments import parse_payload
from emq.scripts import script
from tests.faults.ingestion_app import ATTEMPTS, CREATE_TABLE, Event, create_app
from tests.support.proxy import FaultProxy
from tests.support.servers import Kind, ServerProcess
from tests.support.waiting import until

ROOT = Path(__file__).parents[2]
COUNT = 100_000
BAD_IDS = frozenset(random.Random(1).sample(range(COUNT), COUNT // 100))
GOOD = [(id, id % 1_000) for id in range(COUNT) if id not in BAD_IDS]
WITHIN_S = 800

pytestmark = pytest.mark.timeout(WITHIN_S + 100)


def event(id: int) -> Event:
    return Event(id, amount=-1 if id in BAD_IDS else id % 1_000)


@dataclass
class Service:
    """The service's servers and worker processes. ``queue`` connects to the queue server without a proxy."""

    folder: Path
    server: ServerProcess
    queue: emq.Queue
    database: sa.Engine
    reject: str
    workers: list[subprocess.Popen[bytes]] = field(default_factory=list)

    def start_worker(self, url: str, *options: str, **settings: str) -> subprocess.Popen[bytes]:
        settings |= {
            "REDIS_URL": url,
            "DATABASE_URL": self.database.url.render_as_string(hide_password=False),
            "CALLS": str(self.folder / "calls"),
            "REJECT": self.reject,
        }
        command = [sys.executable, "-m", "emq", "work", "tests.faults.ingestion_app:app", *options]
        with (self.folder / "workers.log").open("ab") as log:
            self.workers.append(subprocess.Popen(command, cwd=ROOT, env=os.environ | settings, stderr=log))
        return self.workers[-1]

    def read(self, query: str) -> list[tuple]:
        with self.database.connect() as database:
            return [*map(tuple, database.execute(sa.text(query)))]

    async def finish(self, started_at: float) -> list[emq.DeadLetter]:
        """Wait for every job to end, check the rows and the dead letters, and return the dead letters."""
        counts = await until(
            self.queue.counts,
            "every job has ended",
            holds=lambda now: not (now.pending or now.active or now.scheduled),
            within_s=WITHIN_S,
        )
        sizes = [*map(int, (self.folder / "calls").read_text().split())]
        [(repeated, retried)] = self.read(
            "SELECT count(*) FILTER (WHERE commits > 1), count(*) FILTER (WHERE attempt > 1) FROM events"
        )
        print(
            f"\n{time.monotonic() - started_at:.1f} s; {len(sizes):,} calls with {sum(sizes):,} events; "
            f"{repeated} good events were committed again, and {retried} used a second attempt"
        )

        letters: list[emq.DeadLetter] = []
        while page := await self.queue.dead_letters.browse(after=letters[-1].id if letters else ""):
            letters += page
        items = [parse_payload(letter.payload)[1]["item"] for letter in letters]
        assert sorted(item["id"] for item in items) == sorted(BAD_IDS)
        assert self.read("SELECT id, amount FROM events ORDER BY id") == GOOD
        assert counts.completed == len(GOOD)
        reason = "the amount is negative" if self.reject == "dead" else "IntegrityError"
        assert [letter.reason for letter in letters if reason not in letter.reason] == []
        return letters


@pytest.fixture(params=["dead", "error"])
async def service(
    request: pytest.FixtureRequest, empty_database_url: str, short_folder: Path
) -> AsyncIterator[Service]:
    url = sa.make_url(empty_database_url)
    is_sqlite = url.get_backend_name() == "sqlite"
    url = url.set(query={"timeout": "120"}) if is_sqlite else url.set(drivername="postgresql+psycopg")
    with (engine := sa.create_engine(url, poolclass=sa.NullPool)).begin() as database:
        if is_sqlite:
            database.exec_driver_sql("PRAGMA journal_mode = WAL")
        database.exec_driver_sql(CREATE_TABLE)
    async with contextlib.AsyncExitStack() as stack:
        stack.callback((server := ServerProcess(Kind.VALKEY, short_folder).start()).stop)
        conn = await stack.enter_async_context(emq.connect(server.url))
        yield (service := Service(short_folder, server, conn.queue("record"), engine, request.param))
        for worker in service.workers:
            worker.kill()
            worker.wait()


async def test_without_faults_each_good_event_is_stored_once_in_its_first_attempt(service):
    for _ in range(2):
        service.start_worker(service.server.url)
    app, started_at = create_app(service.server.url), time.monotonic()

    async with app.buffer() as buffer:
        for id in range(COUNT):
            await buffer.add(app.tasks["record"].prepare(event(id)))

    letters = await service.finish(started_at)
    assert service.read("SELECT DISTINCT attempt, commits FROM events") == [(1, 1)]
    assert {len(letter.history) for letter in letters} == {1 if service.reject == "dead" else ATTEMPTS}


async def test_lost_replies_a_restarted_server_and_a_killed_worker_change_no_outcome(service):
    ids = iter(range(COUNT))

    async def add(*, percent: int) -> None:
        for id in itertools.islice(ids, COUNT * percent // 100):
            await buffer.add(app.tasks["record"].prepare(event(id)))

    async with FaultProxy(service.server.url) as producers, FaultProxy(service.server.url) as workers:
        doomed = service.start_worker(workers.url, "--lease=10", KILL_AFTER="500")
        service.start_worker(workers.url, "--lease=10")
        app, started_at = create_app(producers.url), time.monotonic()

        async with app.buffer(timeout=WITHIN_S) as buffer:
            await add(percent=20)
            await until(lambda: doomed.poll() == -signal.SIGKILL, "a worker is killed")
            service.start_worker(workers.url, "--lease=10")

            for script_name in ["claim", "complete", "retry"] * 2:
                producers.cut_after_commands(1, match=script("enqueue").sha)
                workers.cut_after_commands(1, match=script(script_name).sha)
                await add(percent=10)
                await until(
                    lambda: producers.faults.commands_left is None and workers.faults.commands_left is None,
                    f"replies to enqueue and {script_name} are lost",
                )

            await add(percent=10)
            service.server.restart()
            await add(percent=10)

        await service.finish(started_at)
    assert service.read("SELECT 1 FROM events WHERE commits > 1"), "the killed worker's last batch ran again"
    assert [worker.poll() for worker in service.workers[1:]] == [None, None]
