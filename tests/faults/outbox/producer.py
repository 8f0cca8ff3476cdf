"""A process that runs random transactions until it is killed: ``python -m tests.faults.outbox.producer SEED``."""

from __future__ import annotations

import contextlib
import itertools
import random
import sys
import time
from collections.abc import Callable

import sqlalchemy as sa
from sqlalchemy import orm

import emq
from emq.outbox.store import store_of
from emq.sqlalchemy import transactions
from tests.faults.outbox.crashes import reach
from tests.faults.outbox.database import orders, seats
from tests.faults.outbox.shop import app, charge, engine, invoice, journal, meter, notify

TRANSACTIONS_PER_S = 10

KINDS = {
    "commit": 10,
    "rollback": 2,
    "released savepoint": 2,
    "rolled-back savepoint": 2,
    "released savepoint, then rollback": 1,
    "aborted by an error": 2,
}
POSTGRES_KINDS = {"aborted at the commit": 1, "aborted by a disconnection": 0.3}
SHAPES = {
    "plain": 8,
    "delay": 4,
    "priority": 2,
    "key": 2,
    "shared key": 1,
    "debounce": 1,
    "batch": 1,
    "flow": 2,
    "rate": 1,
    "key with a ttl": 2,
    "cancel": 1,
}

METERED_ROWS = 40
"""The backlog that waits for its rate. Every loss then restores such jobs, among them several of one key."""


class Transaction:
    """One transaction, which records each job and its intended fate before it writes them."""

    def __init__(self, name: str, handle: orm.Session | sa.Connection, rng: random.Random) -> None:
        self._name = name
        self._handle = handle
        self._rng = rng
        self._is_meter_full = _count_metered_rows() >= METERED_ROWS
        self._labels = (f"{name}.{number}" for number in itertools.count())
        self._to_cancel: dict[str, emq.SyncTaskHandle] = {}

    def run(self, kind: str) -> None:
        handle = self._handle
        commits = kind in ("commit", "released savepoint", "rolled-back savepoint")
        begins_with_savepoint = "savepoint" in kind and self._rng.random() < 0.5
        label = None if begins_with_savepoint else self._enqueue(commits)
        if "savepoint" in kind:
            savepoint, is_released = handle.begin_nested(), kind.startswith("released")
            self._enqueue(commits and is_released)
            savepoint.commit() if is_released else savepoint.rollback()
        if self._rng.random() < 0.05:  # the workers poll while the rows are uncommitted
            time.sleep(self._rng.uniform(0.05, 0.4))
        if kind.endswith("rollback"):
            handle.rollback()
            return
        if kind == "aborted by an error":  # the commit then reports no error
            with contextlib.suppress(sa.exc.IntegrityError):
                handle.execute(
                    orders.insert().prefix_with("OR ROLLBACK", dialect="sqlite").values(label=label)
                )
        elif kind == "aborted at the commit":
            handle.execute(seats.insert(), [{"number": 1}] * 2)
        elif kind == "aborted by a disconnection":
            handle.execute(sa.text("SELECT pg_terminate_backend(pg_backend_pid())"))
        journal.record("committing", transaction=self._name)
        handle.commit()
        journal.record("committed", transaction=self._name)

    def cancel_jobs(self) -> None:
        """Cancel the jobs that were meant for that, some before their rows are sent and some after."""
        for label, handle in self._to_cancel.items():
            time.sleep(self._rng.choice([0, 0.1]))
            began = time.time()
            journal.record("cancelling", label=label)
            with contextlib.suppress(emq.EmqError):
                handle.cancel()
                journal.record("cancelled", label=label, began=began)

    def _enqueue(self, is_kept: bool) -> str:
        """Enqueue jobs of a random shape, and return the label of one."""
        rng, shape, labels = self._rng, _choose(self._rng, SHAPES), []
        if shape == "rate" and self._is_meter_full:
            shape = "plain"

        def prepare(task, is_child=False, **options):
            labels.append(label := next(self._labels))
            seconds = rng.choice([0, 0, 0, 0.02, 0.2]) if rng.random() < 0.98 else 2
            call = task.using(transaction=self._handle, **options).prepare(label, seconds)
            journal.record(
                "job",
                label=label,
                id=call.id,
                transaction=self._name,
                shape=shape,
                is_kept=is_kept,
                is_single=task is charge,
                is_child=is_child,
                is_metered=task is meter,
                has_effect=task is invoice,
                key=options.get("key"),
                delay_s=options.get("delay", 0),
            )
            self._handle.execute(orders.insert().values(label=label))
            return call

        tasks, key = (notify, invoice, charge), next(self._labels)
        task = rng.choice(tasks)
        match shape:
            case "plain":
                prepare(task).enqueue()
            case "delay":
                prepare(task, delay=rng.uniform(1, rng.choice([8, 8, 45]))).enqueue()
            case "priority":
                prepare(task, priority=rng.choice([-5, 5, 50])).enqueue()
            case "key":
                prepare(task, key=key).enqueue()
            case "shared key" | "debounce":
                for _ in range(2):
                    prepare(task, key=key, debounce=0.5 if shape == "debounce" else None).enqueue()
            case "rate":
                app.enqueue_many([prepare(meter) for _ in range(20)])
            case "key with a ttl":
                prepare(meter, key=f"minute {time.time() // 60}", ttl=0.5).enqueue()
            case "cancel":
                handle = prepare(task, delay=rng.uniform(1, 8)).enqueue()
                if is_kept:
                    self._to_cancel[labels[0]] = handle
            case "batch":
                app.enqueue_many([prepare(rng.choice(tasks)) for _ in range(rng.randint(2, 5))])
            case "flow":
                middle = prepare(invoice, is_child=True).after(prepare(notify, is_child=True))
                prepare(notify).after(middle, prepare(charge, is_child=True), on_death="ignore").enqueue()
        return labels[0]


def _count_metered_rows() -> int:
    table = app.outbox.table
    with engine.connect() as connection:
        return connection.scalar(sa.select(sa.func.count()).where(table.c.payload.contains(meter.name)))


def _choose(rng: random.Random, weights: dict[str, float]) -> str:
    return rng.choices(list(weights), list(weights.values()))[0]


def _between(before: str, function: Callable[..., None], after: str | None = None) -> Callable[..., None]:
    def wrapper(*args: object) -> None:
        reach(before)
        function(*args)
        if after:
            reach(after)

    return wrapper


def main(seed: str) -> None:
    store = store_of(app.outbox)
    store.insert = _between("before the insert", store.insert)
    engine.dialect.do_commit = _between("before the commit", engine.dialect.do_commit, "after the commit")
    transactions.wake = _between("before the wake", transactions.wake)
    kinds = KINDS | (POSTGRES_KINDS if engine.name == "postgresql" else {})
    for number in itertools.count():
        name, began = f"{seed}.{number}", time.monotonic()
        rng = random.Random(name)
        kind = _choose(rng, kinds)
        try:
            with rng.choice([engine.connect, lambda: orm.Session(engine)])() as handle:
                journal.record("transaction", transaction=name, kind=kind)
                (transaction := Transaction(name, handle, rng)).run(kind)
            transaction.cancel_jobs()
        except sa.exc.DBAPIError as error:
            journal.record("error", transaction=name, error=type(error.orig).__name__)
        time.sleep(max(0, began + rng.uniform(0, 2 / TRANSACTIONS_PER_S) - time.monotonic()))


if __name__ == "__main__":
    main(sys.argv[1])
