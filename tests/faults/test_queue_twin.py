"""After any sequence of operations, the queue's replies and keys match those of its model.

FAULTS_STEPS sets the length of the random walk.
"""

from __future__ import annotations

import asyncio
import os
import random
import uuid

import pytest
from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)

import emq
from tests.faults.lengths import SEED
from tests.faults.twin import KEYS, Walk

STEPS = int(os.environ.get("FAULTS_STEPS", "2000"))
IDS = [f"JOB0000000000{n}" for n in range(10)]


def machine(url: str) -> type[RuleBasedStateMachine]:
    """Return the state machine for a server. Each run uses a new queue."""
    held = st.integers(0, 20)
    several = st.lists(held, min_size=1, max_size=3)

    class Machine(RuleBasedStateMachine):
        def __init__(self) -> None:
            super().__init__()
            self.runner = asyncio.Runner()

        def run(self, step):
            self.runner.run(step)

        def pair(self, index):
            """Return an (id, token) pair from an earlier claim or, if there is none, an invented one."""
            held = self.walk.held
            return held[index % len(held)] if held else (IDS[index % len(IDS)], 1)

        @initialize()
        def open(self):
            self.conn = self.runner.run(emq.connect(url))
            self.walk = Walk(self.conn, f"t.{uuid.uuid4().hex[:16]}")

        @rule(ids=st.lists(st.sampled_from(IDS), min_size=1, max_size=4), payload=st.binary(max_size=5))
        def enqueue(self, ids, payload):
            self.run(self.walk.enqueue([(id, payload) for id in ids]))

        @rule(
            named=st.lists(st.tuples(st.sampled_from(IDS), st.sampled_from(KEYS)), min_size=1, max_size=3),
            last_wins=st.booleans(),
        )
        def enqueue_keyed(self, named, last_wins):
            items, keys = [(id, b"keyed") for id, _ in named], [key for _, key in named]
            self.run(self.walk.enqueue_keyed(items, keys, last_wins))

        @rule(payload=st.binary(max_size=5))
        def repeat(self, payload):
            self.run(self.walk.repeat(payload))

        @rule(ids=st.lists(st.sampled_from(IDS), min_size=2, max_size=4, unique=True), fatal=st.booleans())
        def enqueue_flow(self, ids, fatal):
            self.run(self.walk.enqueue_flow(ids[0], b"", [(id, fatal) for id in ids[1:]]))

        @rule(size=st.integers(1, 4), review=st.booleans())
        def claim(self, size, review):
            self.run(self.walk.claim(size, review))

        @rule(indexes=several)
        def release(self, indexes):
            self.run(self.walk.release([self.pair(index) for index in indexes]))

        @rule(index=held)
        def isolate(self, index):
            self.run(self.walk.isolate(*self.pair(index)))

        @rule(indexes=several)
        def complete(self, indexes):
            self.run(self.walk.complete([self.pair(index) for index in indexes]))

        @rule(id=st.sampled_from(IDS))
        def cancel(self, id):
            self.run(self.walk.cancel(id))

        @rule(id=st.sampled_from(IDS))
        def remove(self, id):
            self.run(self.walk.remove(id))

        @rule(id=st.sampled_from(IDS))
        def requeue(self, id):
            self.run(self.walk.requeue(id))

        @rule(index=held, max_attempts=st.sampled_from([1, 2, 20]))
        def retry(self, index, max_attempts):
            self.run(self.walk.retry(*self.pair(index), max_attempts))

        @rule(index=held)
        def delay(self, index):
            self.run(self.walk.delay(*self.pair(index)))

        @rule(indexes=several)
        def extend(self, indexes):
            self.run(self.walk.extend([self.pair(index) for index in indexes]))

        @precondition(lambda self: self.walk.twin.ids("active"))
        @rule(index=held)
        def expire_lease(self, index):
            ids = self.walk.twin.ids("active")
            self.run(self.walk.make_due("active", ids[index % len(ids)]))

        @precondition(lambda self: self.walk.twin.ids("scheduled"))
        @rule(index=held)
        def fall_due(self, index):
            ids = self.walk.twin.ids("scheduled")
            self.run(self.walk.make_due("scheduled", ids[index % len(ids)]))

        @rule(limit=st.sampled_from([1, 1000]))
        def reap(self, limit):
            self.run(self.walk.reap(limit))

        @rule(limit=st.sampled_from([1, 1000]))
        def promote(self, limit):
            self.run(self.walk.promote(limit))

        @rule(paused=st.booleans())
        def pause(self, paused):
            self.run(self.walk.pause(paused))

        @invariant()
        def matches_model(self):
            if hasattr(self, "walk"):
                self.run(self.walk.compare())

        def teardown(self):
            if hasattr(self, "conn"):
                self.runner.run(self.conn.close())
            self.runner.close()

    return Machine


@pytest.mark.timeout(600)
def test_queue_matches_its_model_in_a_state_machine(real_server_url):
    run_state_machine_as_test(
        machine(real_server_url),
        settings=settings(
            max_examples=20,
            stateful_step_count=40,
            deadline=None,
            suppress_health_check=list(HealthCheck),
        ),
    )


@pytest.mark.timeout(600 + STEPS // 100)
async def test_queue_matches_its_model_in_a_long_random_walk(real_server_url, queue):
    print(f"FAULTS_SEED={SEED} FAULTS_STEPS={STEPS}")
    async with await emq.connect(real_server_url) as conn:
        walk = Walk(conn, queue)

        # Every step compares the replies.
        await walk.run_randomly(random.Random(SEED), STEPS)
        await walk.compare()
    assert walk.steps == STEPS
