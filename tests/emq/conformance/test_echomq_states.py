"""Compatibility of stored state with EchoMQ.

After each operation, every key and field that an EchoMQ node reads is as EchoMQ's own scripts would have left it.
Comments mark where emq is stricter. docs/contributing/emq/echomq.md lists the differences that an application notices,
and these are the others:

- If a batch item gets an unexpected reply, EchoMQ crashes the caller. emq refuses that item.
- If the ring's first lane is empty, EchoMQ claims nothing. emq tries the next lane.
- If one group's leases are reaped, EchoMQ examines the queue's first 100 expired jobs. emq examines all.
- If the queue is paused, EchoMQ checks before the claim. emq checks atomically in the claim.
- If a waiting id has no row, EchoMQ runs it without a payload. emq drops it.
- If an inactive job's lease is extended, EchoMQ adds it to ``active``. emq refuses.
- If a job is settled twice with one token, EchoMQ accepts it while the job waits. emq refuses.
- If a missing job is retried, EchoMQ reports a stale token. emq reports it as gone.
- If a lane's job is delayed or removed, EchoMQ leaves a stale count or id. emq updates the lane.
- If the queue is obliterated, EchoMQ blocks the server, and leaves some keys. emq deletes everything in short calls.
- If a flow is empty or has an invalid child, EchoMQ never runs the parent. emq refuses the flow.
- If a child fails its parent, EchoMQ records no reason, and fails one level per delivery. emq records the reason, and
  fails up to 500 levels.
- If a parent finishes, EchoMQ keeps its children's results. emq lets them expire.
- If an event contains a newline, EchoMQ publishes invalid JSON. emq escapes it.
- If a signal is malformed, EchoMQ delivers no later ones. emq moves it to ``flow:poison``.
"""

from __future__ import annotations

from typing import Any

import emq
from emq.keys import Keyspace
from tests.emq.flows import EchoMQ
from tests.emq.lanes.consistency import A
from tests.emq.lanes.echomq import visible_state

PARENT, ONE, TWO = (f"JOB0000000000{letter}" for letter in "P12")
ROW = {"state": "pending", "attempts": "0", "payload": "x"}
GONE = None


class ChangeTracker:
    """Tracks the changes to a queue's keys."""

    def __init__(self, queue: emq.Queue) -> None:
        self._queue = queue
        self._before: dict[str, Any] = {}

    async def changes(self) -> dict[str, Any]:
        """Return the keys that changed since the last call, with their values (``GONE`` if deleted)."""
        before, self._before = self._before, await visible_state(self._queue.conn, self._queue.name)
        keys = before.keys() | self._before.keys()
        return {key: self._before.get(key, GONE) for key in keys if before.get(key) != self._before.get(key)}


async def test_flow_in_one_queue_matches_echomq_state(jobs: emq.Queue) -> None:
    here = ChangeTracker(jobs)
    child = {**ROW, "parent": PARENT, "parent_policy": "fp"}

    await jobs.flows.enqueue(emq.Flow((PARENT, "x"), [(ONE, "x"), emq.Child((TWO, "x"), on_death="ignore")]))
    assert await here.changes() == {
        "pending": [ONE, TWO],
        f"job:{PARENT}": {**ROW, "state": "awaiting_children"},
        f"job:{PARENT}:dependencies": "2",
        f"job:{ONE}": child,
        f"job:{TWO}": {**child, "parent_policy": "id"},
    }

    assert len(await jobs.claim_batch(2)) == 2
    await here.changes()
    await jobs.complete(ONE, 1, "one")
    assert await here.changes() == {
        "active": [TWO],
        f"job:{ONE}": GONE,
        f"job:{PARENT}:dependencies": "1",
        f"job:{PARENT}:processed": {ONE: "one"},
        "metrics:completed": {"count": "1"},
    }

    await jobs.retry(TWO, 1, max_attempts=1, error="boom")
    assert await here.changes() == {
        "active": GONE,
        "dead": [TWO],
        f"job:{TWO}": {
            **child,
            "parent_policy": "id",
            "attempts": "1",
            "state": "dead",
            "last_error": "boom",
        },
        f"job:{PARENT}:dependencies": "0",
        f"job:{PARENT}:unsuccessful": {TWO: "boom"},
        "pending": [PARENT],
        f"job:{PARENT}": ROW,
        "metrics:failed": {"count": "1"},
    }

    assert await jobs.claim() is not None
    await here.changes()
    await jobs.complete(PARENT, 1)
    assert await here.changes() == {
        "active": GONE,
        f"job:{PARENT}": GONE,
        "metrics:completed": {"count": "2"},
        # EchoMQ never deletes these.
        f"job:{PARENT}:dependencies": GONE,
        f"job:{PARENT}:processed": GONE,
        f"job:{PARENT}:unsuccessful": GONE,
    }


async def test_flow_across_queues_matches_echomq_state(jobs: emq.Queue) -> None:
    other = jobs.conn.queue(jobs.name + ".b")
    here, there = ChangeTracker(jobs), ChangeTracker(other)
    link = {"parent": PARENT, "parent_queue": jobs.name, "parent_policy": "fp"}

    await jobs.flows.enqueue(
        emq.Flow((PARENT, "x"), [emq.Child((id, "x"), queue=other.name) for id in (ONE, TWO)])
    )
    assert await here.changes() == {
        f"job:{PARENT}": {**ROW, "state": "awaiting_children"},
        f"job:{PARENT}:dependencies": "2",
    }
    assert await there.changes() == {
        "pending": [ONE, TWO],
        f"job:{ONE}": {**ROW, **link},
        f"job:{TWO}": {**ROW, **link},
    }

    assert len(await other.claim_batch(2)) == 2
    await there.changes()
    await other.complete(ONE, 1)
    assert await there.changes() == {
        "active": [TWO],
        f"job:{ONE}": GONE,
        "flow:outbox": [f"{jobs.name}\0{PARENT}\0{ONE}\0{ONE}"],
        "metrics:completed": {"count": "1"},
    }

    # EchoMQ's pump delivers the outbox entry that emq wrote.
    await EchoMQ(jobs.conn, other.name).pump()
    assert await there.changes() == {"flow:outbox": GONE}
    assert await here.changes() == {
        f"job:{PARENT}:dependencies": "1",
        f"job:{PARENT}:processed": {ONE: ONE},
    }

    await other.retry(TWO, 1, max_attempts=1, error="boom")
    assert (await there.changes())["flow:outbox"] == [f"\0fail\0{jobs.name}\0{PARENT}\0{TWO}\0fp\0boom"]
    await other.flows.deliver()
    assert await there.changes() == {"flow:outbox": GONE}
    assert await here.changes() == {
        "dead": [PARENT],
        f"job:{PARENT}:failed": {TWO: "boom"},
        # EchoMQ neither stores the reason nor counts the failure.
        f"job:{PARENT}": {**ROW, "state": "dead", "last_error": f"its child {TWO} died: boom"},
        "metrics:failed": {"count": "1"},
    }


async def test_repeat_matches_echomq_state(jobs: emq.Queue, keys: Keyspace) -> None:
    here = ChangeTracker(jobs)

    await jobs.repeats.every("sweep", every_ms=60_000, payload="x")
    assert await here.changes() == {
        "repeat": ["sweep"],
        "repeat:sweep": {"every_ms": "60000", "template": "x"},
    }

    await jobs.conn.command("ZADD", keys.repeat, 1, "sweep")
    await jobs.repeats.fire()
    changed = await here.changes()
    (id,) = changed["pending"]
    assert changed == {"pending": [id], f"job:{id}": ROW}

    await jobs.repeats.cancel("sweep")
    assert await here.changes() == {"repeat": GONE, "repeat:sweep": GONE}


async def test_natural_key_cancel_and_requeue_match_echomq_state(jobs: emq.Queue) -> None:
    here = ChangeTracker(jobs)

    await jobs.enqueue_many([(ONE, "x"), (TWO, "x")], keys=["1", "2"])
    assert await here.changes() == {
        "pending": [ONE, TWO],
        f"job:{ONE}": ROW,
        f"job:{TWO}": ROW,
        "de:1": ONE,
        "de:2": TWO,
    }

    await jobs.cancel(ONE)
    assert await here.changes() == {"pending": [TWO], f"job:{ONE}": GONE, "de:1": GONE}

    assert await jobs.claim() is not None
    await jobs.retry(TWO, 1, max_attempts=1, error="boom")
    await here.changes()
    await jobs.dead_letters.requeue(TWO)
    assert await here.changes() == {
        "dead": GONE,
        "pending": [TWO],
        f"job:{TWO}": {**ROW, "attempts": "1"},
        # EchoMQ leaves natural keys to its callers.
        "de:2": TWO,
    }


async def test_emq_only_features_are_invisible_to_echomq(jobs: emq.Queue) -> None:
    here = ChangeTracker(jobs)
    await jobs.lanes.enqueue(A, ONE, "x")
    await jobs.lanes.claim()
    await here.changes()

    await jobs.admin.rate(5)
    await jobs.lanes.rate(A, 5)
    await jobs.checkpoint(ONE, 1, "half", 60_000)
    await jobs.lanes.recount()
    assert await here.changes() == {}

    # To EchoMQ, a stored result looks like any other completion.
    await jobs.complete(ONE, 1, "a result")
    assert await here.changes() == {
        "active": GONE,
        "gactive": GONE,
        f"job:{ONE}": GONE,
        "metrics:completed": {"count": "1"},
    }
