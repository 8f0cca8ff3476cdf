"""A server's databases share their channels, yet a listener gets only the events of its own database."""

from __future__ import annotations

import asyncio
import contextlib
import json
from datetime import UTC, datetime

import pytest

import emq
from emq.keys import Keyspace
from emq.queue import task_jobs
from emq.queue.labels import NO_TASK
from emq.queue.search import Search
from emq.queue.selection import Selection

ROOT, CHILD, END = emq.mint_many("JOB", 3)


async def add_flow(jobs: emq.Queue, where: emq.Queue | None = None) -> None:
    await jobs.flows.enqueue(emq.Flow((ROOT, ""), [emq.Child((CHILD, ""), queue=where and where.name)]))


async def kill(jobs: emq.Queue) -> None:
    claim = await jobs.claim()
    await jobs.retry(claim.id, claim.token, max_attempts=1)


async def add_dead_child_of_a_waiting_parent(jobs: emq.Queue) -> None:
    """Make the state that is left if a client dies before it tells the parent."""
    await add_flow(jobs)
    k = Keyspace(jobs.name)
    await jobs.conn.command("ZREM", k.pending, CHILD)
    await jobs.conn.command("ZADD", k.dead, 0, CHILD)
    await jobs.conn.command("HSET", k.job(CHILD), "state", "dead", "last_error", "no", "dead_at", 1)


async def published(jobs, other) -> None:
    await jobs.events.publish("custom", ROOT)


async def child_dies(jobs, other) -> None:
    await add_flow(jobs)
    await kill(jobs)


async def child_dies_elsewhere(jobs, other) -> None:
    await add_flow(jobs, other)
    await kill(other)
    await other.flows.deliver()


async def flow_is_cancelled(jobs, other) -> None:
    await add_flow(jobs)
    await jobs.cancel(ROOT)


async def flow_is_cancelled_elsewhere(jobs, other) -> None:
    await add_flow(other, jobs)
    await other.cancel(ROOT)


async def waiting_child_is_removed(jobs, other) -> None:
    await add_flow(jobs)
    await task_jobs.remove(jobs, [CHILD])


async def dead_child_is_removed(jobs, other) -> None:
    await add_dead_child_of_a_waiting_parent(jobs)
    await jobs.dead_letters.remove(CHILD)


async def dead_child_is_purged(jobs, other) -> None:
    await add_dead_child_of_a_waiting_parent(jobs)
    await jobs.dead_letters.purge(before=datetime.now(UTC))


async def dead_child_is_selected_and_purged(jobs, other) -> None:
    await add_dead_child_of_a_waiting_parent(jobs)
    await Search(jobs).purge(Selection(NO_TASK), lambda _: None)


async def lost_child_is_swept(jobs, other) -> None:
    await add_flow(jobs)
    await jobs.conn.command("DEL", Keyspace(jobs.name).job(CHILD))
    await jobs.lanes.recount()


async def cancelled_job_becomes_a_child(jobs, other) -> None:
    await jobs.enqueue(CHILD, "")
    await jobs.cancel(CHILD)
    await add_flow(jobs)


async def hear(listeners: list[emq.Queue], act) -> list[list[emq.Event]]:
    """Return the events that each listener gets while ``act`` runs."""

    async def collect(jobs: emq.Queue, ready: asyncio.Event) -> list[emq.Event]:
        received = []
        async with contextlib.aclosing(jobs.events.listen(ready=ready)) as events:
            while (event := await anext(events)).job != END:
                received.append(event)
        return received

    async with asyncio.timeout(60), asyncio.TaskGroup() as group:
        tasks = []
        for jobs in listeners:
            tasks.append(group.create_task(collect(jobs, ready := asyncio.Event())))
            await ready.wait()
        await act()
        # EchoMQ publishes events in this form, without their database. Every listener must get those.
        await jobs.conn.command("PUBLISH", Keyspace(jobs.name).events, f'{{"event":"end","job":"{END}"}}')
    return [task.result() for task in tasks]


@pytest.mark.parametrize(
    ("cause", "names"),
    [
        (published, ["custom"]),
        (child_dies, ["failed"]),
        (child_dies_elsewhere, ["failed"]),
        (flow_is_cancelled, ["cancelled", "cancelled"]),
        (flow_is_cancelled_elsewhere, ["cancelled"]),
        (waiting_child_is_removed, ["failed", "cancelled"]),
        (dead_child_is_removed, ["failed"]),
        (dead_child_is_purged, ["failed"]),
        (dead_child_is_selected_and_purged, ["failed"]),
        (lost_child_is_swept, ["failed"]),
        (cancelled_job_becomes_a_child, ["cancelled", "failed"]),
    ],
)
async def test_only_the_listeners_of_its_own_database_get_an_event(valkey_url, queue, cause, names):
    async with emq.connect(f"{valkey_url}&db=1") as own, emq.connect(f"{valkey_url}&db=0") as foreign:
        jobs = own.queue(queue)
        heard, leaked = await hear(
            [jobs, foreign.queue(queue)], lambda: cause(jobs, own.queue(f"{queue}.other"))
        )

    assert ([event.name for event in heard], leaked) == (names, [])
    assert all(event.fields.keys() <= {"outcome", "error"} for event in heard)


async def test_an_event_of_database_0_keeps_echomq_s_channel_and_form(valkey_url, queue):
    async with (
        emq.connect(valkey_url) as own,
        emq.connect(f"{valkey_url}&db=1") as foreign,
        contextlib.aclosing(await own.listen(f"emq:{{{queue}}}:events")) as subscription,
    ):
        jobs = own.queue(queue)
        heard = await hear([jobs, foreign.queue(queue)], lambda: jobs.events.publish("x", ROOT, {"db": "1"}))
        message = json.loads(await subscription.next())

    assert heard == [[emq.Event("x", ROOT, {"db": "1"})], []]
    assert [*message.items()] == [("event", "x"), ("job", ROOT), ("db", "1"), ("_db", "0")]
