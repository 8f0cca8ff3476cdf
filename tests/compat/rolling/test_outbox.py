"""Workers of the previous release share an outbox with this one. Jobs run once."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys

import pytest

import emq
from tests.emq.outbox.shops import AppShop
from tests.support.releases import NEW, OLD, require
from tests.support.waiting import eventually

TASKS = """
import os, emq, sqlalchemy as sa

app = emq.App(outbox=emq.sqlalchemy.Outbox(sa.create_engine(os.environ["DATABASE_URL"]), sa.MetaData()))

@app.task(attempts=1)
def note(label: str) -> None:
    with open("notes", "a") as notes:
        notes.write(f"{label} {emq.__version__}\\n")
"""


class Fleet:
    def __init__(self, shop, server, folder) -> None:
        self.shop, self.queue, self.labels = shop, shop.note.queue, []
        self._folder = folder
        self._env = os.environ | {"REDIS_URL": server, "DATABASE_URL": shop.url.render_as_string(False)}
        (folder / "jobs.py").write_text(TASKS)
        (folder / "notes").touch()

    @contextlib.contextmanager
    def worker(self, release):
        command = [sys.executable, "-m", "emq", "work", "jobs:app", "--remember", "0"]
        with subprocess.Popen(
            command, cwd=self._folder, env=self._env | {"PYTHONPATH": str(release.root)}
        ) as worker:
            try:
                yield
            finally:
                worker.terminate()
        assert worker.returncode == 0

    def commit(self) -> None:
        for _ in range(20):
            self.labels.append(str(len(self.labels)))
            self.shop.commit(self.labels[-1])

    def runs(self) -> list[list[str]]:
        return [line.split() for line in (self._folder / "notes").read_text().splitlines()]

    def wait_for_runs(self) -> None:
        eventually(lambda: len(self.runs()) >= len(self.labels))

    def leave_rows_of_every_kind(self, release) -> None:
        """Stop a worker whose jobs have finished, are waiting in the queue, or have yet to be sent."""
        with self.worker(release):
            self.commit()
            self.wait_for_runs()
            self.queue.admin.pause()
            self.commit()
            eventually(lambda: all(row.sent_ms for row in self.shop.rows()))
        self.commit()
        self.queue.admin.resume()

    def pass_night(self) -> None:
        async def expire_ids(queue) -> None:
            for key in await queue.conn.command("KEYS", "emq:{default}:job:*"):
                await queue.conn.command("PEXPIRE", key, 0, "XX")

        self.queue.call(expire_ids)
        self.shop.pass_time(8 * 3_600)

    def finish(self) -> None:
        self.wait_for_runs()
        eventually(lambda: all(row.sent_ms for row in self.shop.rows()))
        for row in self.shop.rows():
            self.shop.edit(row, due_ms=1)
        eventually(lambda: not self.shop.rows())
        eventually(lambda: not (counts := self.queue.counts()).waiting + counts.active)
        assert sorted(label for label, _ in self.runs()) == sorted(self.labels)


@pytest.fixture
def fleet(empty_database_url, emq_server, tmp_path):
    require(OLD)
    with AppShop(empty_database_url, emq_server, "default") as shop:
        yield Fleet(shop, emq_server, tmp_path)


def test_a_mixed_fleet_runs_each_job_once(fleet):
    def both_have_run_jobs() -> bool:
        fleet.commit()
        return len({version for _, version in fleet.runs()}) == 2

    def rows_are_sent() -> bool:
        fleet.commit()
        return {row.error for row in fleet.shop.rows()[-40:] if row.sent_ms} == {""}

    with fleet.worker(OLD), fleet.worker(NEW):
        eventually(both_have_run_jobs)
        fleet.queue.admin.pause()
        eventually(rows_are_sent)
        for row in fleet.shop.rows():  # each release now takes rows that the other has sent
            fleet.shop.edit(row, due_ms=1)
        eventually(lambda: all(row.due_ms > 1 for row in fleet.shop.rows()))
        fleet.queue.admin.resume()
        fleet.finish()


@pytest.mark.parametrize("overnight", [False, True], ids=["at once", "after a night"])
@pytest.mark.parametrize("is_rollback", [False, True], ids=["upgrade", "rollback"])
def test_a_release_takes_over_the_rows_of_the_other(fleet, is_rollback, overnight):
    first, second = (NEW, OLD) if is_rollback else (OLD, NEW)
    fleet.leave_rows_of_every_kind(first)
    if overnight:
        fleet.pass_night()

    with fleet.worker(second):
        fleet.finish()


def test_the_previous_release_leaves_a_keyed_and_delayed_row_and_then_runs_its_job(fleet):
    shop, schedule = fleet.shop, emq.Keyspace("default").schedule
    first, _ = (shop.commit(label, key=42, delay=3_600) for label in ("first", "dropped"))
    shop.commit("plain")

    with fleet.worker(OLD):
        eventually(lambda: fleet.runs() and all(row.error for row in shop.rows()[:2]))
    assert [row.sent_ms for row in shop.rows()[:2]] == [None, None]
    assert first.status() == "pending"

    shop.pass_time(60)  # a refused row is retried after a minute
    with fleet.worker(NEW):
        eventually(lambda: [row.job_id for row in shop.rows()] == [first.id])
    assert first.status() == "scheduled"

    with fleet.worker(OLD):
        fleet.queue.call(lambda queue: queue.conn.command("ZADD", schedule, "XX", 1, first.id))
        fleet.labels += ["plain", "first"]
        fleet.finish()
    assert fleet.runs() == [["plain", OLD.version], ["first", OLD.version]]
    assert fleet.queue.call(lambda queue: queue.conn.command("KEYS", "emq:{default}:de:*")) == []
