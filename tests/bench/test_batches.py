"""The benchmark of batches measures real runs, and notices an event that is not stored exactly once."""

from __future__ import annotations

import contextlib
import sqlite3
import sys

import pytest

from bench import checks, page
from bench.batches import measuring, table
from bench.batches.measuring import COSTS, EMQ, SMOKE, Rig
from bench.records import Record
from tests.support.servers import Kind

RUN = {"events": 100, "enqueue": 1_000, "drain": 1_000, "stored": 1_000, "wrong": 0}


@pytest.mark.thorough
@pytest.mark.parametrize("server_kind", [Kind.VALKEY])
async def test_a_run_takes_every_measure_of_emq(own_server, tmp_path):
    database = f"sqlite:///{tmp_path / 'events.sqlite3'}"
    storing = Rig.for_storing(SMOKE, sys.executable, own_server.url, tmp_path / "emq", EMQ.app, database)
    costing = Rig(SMOKE, sys.executable, own_server.url, tmp_path / "costs", "costs")

    async with storing.producer, costing.producer:
        run, costs = await storing.store(EMQ), await costing.costs()

    assert (run["wrong"], min(run[rate] for rate in ("enqueue", "drain", "stored")) > 0) == (0, True)
    assert {name for name, us in costs.items() if us > 0} == {
        "enqueue",
        "enqueue_many",
        "buffer",
        "task",
        "batch",
    }


@pytest.mark.parametrize(
    ("numbers", "wrong"), [([2, 0, 1], 0), ([0, 1], 1), ([0, 1, 1], 2), ([0, 1, 2, 3], 1)]
)
def test_the_check_counts_missing_and_surplus_rows(tmp_path, numbers, wrong):
    table.reset(url := f"sqlite:///{tmp_path / 'events.sqlite3'}")
    with contextlib.closing(sqlite3.connect(tmp_path / "events.sqlite3")) as db, db:
        db.executemany("INSERT INTO events (number) VALUES (?)", [(number,) for number in numbers])

    assert table.count_wrong(url, 3) == wrong


def test_the_page_compares_emq_with_the_better_peer_and_a_wrong_run_fails_the_command():
    tiger, celery = (peer.on("SQLite") for peer in measuring.PEERS)
    runs = {
        EMQ.on("SQLite"): [RUN | {"drain": 12_000, "stored": 9_000}],
        tiger: [RUN | {"drain": 2_000}],
        celery: [RUN | {"stored": 3_000, "wrong": 7}],
        COSTS: [{"buffer": 12, "enqueue_many": 10, "enqueue": 48, "batch": 20, "task": 25}],
    }
    absent = {EMQ.on("PostgreSQL"): "the worker exited"}
    data = {
        "runs": runs,
        "absent": absent,
        "rounds": 1,
        "server": "Valkey",
        "python": "3.11",
        "batch_size": 10,
    }

    text = page.render_part({"batches": Record("abc1234", "a laptop", smoke=False, took_s=1, data=data)})

    expected = (
        "drain 6.00× TaskTiger",
        "3.00× celery-batches",
        "| 1.20× |",
        "| 0.25× |",
        "| 0.80× |",
        "7 events",
    )
    assert [words for words in expected if words not in text] == []
    assert [failure.partition(":")[0] for failure in checks.section_failures("batches", data)] == [
        celery,
        *absent,
    ]
