"""Events: published after settling, always valid JSON, and received across reconnects."""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator

import pytest

import emq
from emq.connection.subscription import Subscription
from emq.errors import Closed, MalformedId
from emq.keys import Keyspace
from emq.queue.admin import Admin
from emq.queue.events import Event, Events, decode_event, encode_event
from emq.worker.running import cancellations
from tests.emq.core.makers import ids
from tests.emq.lanes.consistency import A, fill
from tests.emq.runtime.conftest import enqueued
from tests.support.proxy import FaultProxy
from tests.support.servers import ServerProcess
from tests.support.timers import NEVER_S
from tests.support.waiting import running, until


class Listener:
    """Gathers the events of a queue while it is open."""

    def __init__(self, conn: emq.Connector, queue: str) -> None:
        self._events = conn.queue(queue).events
        self.ready = asyncio.Event()
        self.received: list[Event] = []

    async def run(self) -> None:
        async for event in self._events.listen(ready=self.ready):
            self.received.append(event)


@contextlib.asynccontextmanager
async def listening(conn: emq.Connector, queue: str) -> AsyncIterator[Listener]:
    """Yield a listener once it has subscribed, and fail if it ends early."""
    listener = Listener(conn, queue)
    task = asyncio.create_task(listener.run())
    try:
        async with asyncio.timeout(60):
            await listener.ready.wait()
        yield listener
    finally:
        task.cancel()
        (end,) = await asyncio.gather(task, return_exceptions=True)
        if not isinstance(end, asyncio.CancelledError):
            raise AssertionError(f"the listener ended: {end!r}")


@pytest.mark.parametrize("protocol", [2, 3])
async def test_a_published_event_arrives_with_all_its_fields(
    server_url: str, queue: str, protocol: int
) -> None:
    id = emq.mint("JOB")
    async with (
        await emq.connect(f"{server_url}&protocol={protocol}") as conn,
        listening(conn, queue) as listener,
    ):
        await conn.queue(queue).events.publish("completed", id, {"by": 'me "\\\n\x00 🍎'})

        await until(lambda: len(listener.received) == 1)

    assert listener.received == [Event("completed", id, {"by": 'me "\\\n\x00 🍎'})]


@pytest.mark.parametrize("text", ["plain", 'a "quoted" \\ line\nand another', "\x00\x1f", "🍎", "\ud800", ""])
def test_event_is_valid_json_for_any_field_values(text: str) -> None:
    event = Event("failed", "JOB0KHTOWnGLuA", {"error": text})

    encoded = encode_event(event, 3)

    assert list(json.loads(encoded)) == ["event", "job", "error", "_db"]
    assert encoded.startswith('{"event":"failed","job":"JOB0KHTOWnGLuA"')
    assert "\n" not in encoded
    assert decode_event(encoded.encode(), 3) == event


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        (b'{"event":"progress","progress":"5","job":"JOB0KHTOWnGLuA"}', ("progress", {"progress": "5"})),
        (b'{"event":"failed","job":"JOB0KHTOWnGLuA","error":"two\nlines"}', ("failed", {})),
        (b'{"event":"completed","job":"JOB0KHTOWnGLuA","n":7}', ("completed", {"n": "7"})),
    ],
)
def test_events_from_other_publishers_are_parsed_leniently(
    data: bytes, expected: tuple[str, dict[str, str]]
) -> None:
    assert decode_event(data, 3) == Event(expected[0], "JOB0KHTOWnGLuA", expected[1])


@pytest.mark.parametrize("data", [b"", b"nonsense", b"[1,2]", b'{"job":"x"}', b"\xff\xfe", b'{"event":5}'])
def test_decoding_returns_none_for_a_message_that_is_not_an_event(data: bytes) -> None:
    assert decode_event(data, 3) is None


async def test_worker_publishes_an_event_for_each_outcome(
    conn: emq.Connector, lanes: emq.Lanes, jobs: emq.Queue, queue: str
) -> None:
    done, later, again, hopeless = await enqueued(jobs, 4)

    async def handle(job: emq.HeldJob) -> None:
        if job.id == later:
            raise emq.Later(delay_ms=60_000)
        if job.id == again:
            raise emq.Again(delay_ms=60_000, error='not "now"')
        if job.id == hopeless:
            raise emq.Dead("never")

    async with listening(conn, queue) as listener, running(emq.Worker(conn.queue(queue), handle)):
        await until(lambda: len(listener.received) == 4)

    events_by_job = {event.job: (event.name, dict(event.fields)) for event in listener.received}
    assert events_by_job == {
        done: ("completed", {}),
        later: ("delayed", {"delay_ms": "60000"}),
        again: ("failed", {"outcome": "scheduled", "error": 'not "now"'}),
        hopeless: ("failed", {"outcome": "dead", "error": "never"}),
    }


async def test_stopping_worker_publishes_the_event_of_its_last_job(
    conn: emq.Connector, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)

    async def handle(job: emq.HeldJob) -> None:
        worker.stop()

    async with listening(conn, queue) as listener:
        worker = emq.Worker(conn.queue(queue), handle)
        await worker.run()

        await until(lambda: [event.job for event in listener.received] == [id])


async def test_no_event_is_published_for_a_job_removed_while_running(
    conn: emq.Connector, lanes: emq.Lanes, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(cancellations, "POLL_INTERVAL_S", NEVER_S)  # the poll would interrupt the handler
    gone, stays = await fill(lanes, A, 2)
    admin = conn.queue(queue).admin

    async def handle(job: emq.HeldJob) -> None:
        if job.id == gone:
            await admin.remove(gone)

    async with listening(conn, queue) as listener:
        options = emq.WorkerOptions(concurrency=1)
        async with running(emq.Worker(conn.queue(queue), handle, options=options)) as worker:
            await until(lambda: worker.stats.gone == 1 and worker.stats.completed == 1)
            await until(lambda: len(listener.received) == 1)

    assert [(event.name, event.job) for event in listener.received] == [("completed", stays)]


async def test_worker_publishes_only_if_events_are_on_and_there_is_a_listener(
    conn: emq.Connector, jobs: emq.Queue, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    published: list[object] = []

    async def keep(self: Events, events: object) -> None:
        published.append(events)

    monkeypatch.setattr(Events, "publish_many", keep)

    async def handle(job: emq.HeldJob) -> None:
        return None

    # No listener.
    await enqueued(jobs, 3)
    async with running(emq.Worker(conn.queue(queue), handle)) as worker:
        await until(lambda: worker.stats.completed == 3)
    assert published == []

    # A listener, but events are off.
    async with listening(conn, queue):
        await enqueued(jobs, 3)
        silent = emq.Worker(conn.queue(queue), handle, options=emq.WorkerOptions(events=False))
        async with running(silent) as worker:
            await until(lambda: worker.stats.completed == 3)
        assert published == []

        # A listener, and events are on.
        await enqueued(jobs, 3)
        async with running(emq.Worker(conn.queue(queue), handle)):
            await until(lambda: len(published) > 0)


async def test_update_progress_publishes_an_event_only_for_an_existing_job(
    conn: emq.Connector, admin: Admin, jobs: emq.Queue, queue: str
) -> None:
    (id,) = await enqueued(jobs, 1)
    async with listening(conn, queue) as listener:
        with pytest.raises(emq.Gone):
            await admin.update_progress(ids(1)[0], "50 %")
        await admin.update_progress(id, "50 %")
        await until(lambda: len(listener.received) == 1)

    assert listener.received == [Event("progress", id, {"progress": "50 %"})]


async def test_publish_rejects_an_invalid_job_id(conn: emq.Connector, queue: str) -> None:
    with pytest.raises(MalformedId):
        await conn.queue(queue).events.publish("completed", "nobody")


async def test_listener_reconnects_after_a_disconnect(valkey_url: str, queue: str) -> None:
    async with FaultProxy(valkey_url) as proxy, await emq.connect(valkey_url) as direct:  # noqa: SIM117
        async with await emq.connect(proxy.url) as conn, listening(conn, queue) as listener:
            events, one, two = direct.queue(queue).events, *ids(2)
            await events.publish("completed", one)
            await until(lambda: len(listener.received) == 1)

            listener.ready.clear()
            proxy.cut()
            async with asyncio.timeout(60):
                await listener.ready.wait()

            await events.publish("completed", two)
            await until(lambda: len(listener.received) == 2)

    assert [event.job for event in listener.received] == [one, two]


@pytest.mark.slow
async def test_listener_reconnects_after_a_server_restart(own_real_server: ServerProcess, queue: str) -> None:
    async with await emq.connect(own_real_server.url) as conn, listening(conn, queue) as listener:
        listener.ready.clear()
        own_real_server.restart()
        async with asyncio.timeout(60):
            await listener.ready.wait()

        await conn.queue(queue).events.publish("completed", emq.mint("JOB"))
        await until(lambda: len(listener.received) == 1)


async def test_listener_raises_closed_when_its_connector_is_closed(server_url: str, queue: str) -> None:
    conn = await emq.connect(server_url)
    listener = Listener(conn, queue)
    task = asyncio.create_task(listener.run())
    await listener.ready.wait()

    await conn.close()

    with pytest.raises(Closed):
        await asyncio.wait_for(task, 60)


async def test_listener_raises_closed_on_another_event_loop_than_its_connector(
    conn: emq.Connector, queue: str
) -> None:
    listener = Listener(conn, queue)

    with pytest.raises(Closed, match="another event loop"):
        await asyncio.to_thread(lambda: asyncio.run(asyncio.wait_for(listener.run(), 10)))


@pytest.mark.slow
async def test_subscription_heartbeat_detects_a_frozen_server(
    own_real_server: ServerProcess, queue: str
) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        server = await conn._topology.server(0)
        subscription = Subscription(server, await server.take(), ping_interval_s=0.05)
        await subscription.subscribe(Keyspace(queue).events, 60)

        own_real_server.pause()
        try:
            assert await asyncio.wait_for(subscription.next(), 60) is None
        finally:
            own_real_server.resume()
            await subscription.aclose()


@pytest.mark.slow
async def test_heartbeat_replies_are_not_delivered_as_events(
    own_real_server: ServerProcess, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    now, interval_s = 0, 600
    monkeypatch.setattr(Subscription, "_now", staticmethod(lambda: now))
    async with await emq.connect(own_real_server.url) as conn:
        server = await conn._topology.server(0)
        subscription = Subscription(server, await server.take(), ping_interval_s=interval_s)
        await subscription.subscribe(Keyspace(queue).events, 60)

        async def heartbeat() -> None:
            nonlocal now
            now += interval_s
            assert subscription._timer is not None
            subscription._timer.cancel()
            subscription._ping()
            await until(lambda: subscription._received_at == now)

        # The third heartbeat would close a subscription that had ignored the replies.
        for _ in range(3):
            await heartbeat()
        await conn.queue(queue).events.publish("completed", emq.mint("JOB"))

        assert b"completed" in (await asyncio.wait_for(subscription.next(), 60) or b"")
        await subscription.aclose()


@pytest.mark.slow
async def test_slow_listener_drops_the_oldest_events_from_a_bounded_buffer(
    valkey_url: str, queue: str
) -> None:
    async with await emq.connect(valkey_url) as conn:
        subscription = await conn.listen(Keyspace(queue).events)
        events = conn.queue(queue).events
        many = [Event("completed", id) for id in ids(10_500)]
        await events.publish_many(many)
        await until(lambda: any(many[-1].job.encode() in last for last in [*subscription._messages][-1:]))
        assert len(subscription._messages) == 10_000

        first = decode_event(await subscription.next() or b"", 0)
        await subscription.aclose()

    assert first is not None
    assert first.job > many[0].job


@pytest.mark.slow
async def test_publish_ignores_an_unavailable_server(own_real_server: ServerProcess, queue: str) -> None:
    async with await emq.connect(own_real_server.url) as conn:
        events = conn.queue(queue).events
        own_real_server.kill()

        await events.publish("completed", emq.mint("JOB"))
        assert await events.heard() is True
        own_real_server.start()
