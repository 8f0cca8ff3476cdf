"""The synchronous producer: threads, forked processes and servers that start late."""

from __future__ import annotations

import asyncio
import subprocess
import sys
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest

import emq
from emq import sync
from emq.errors import Closed
from tests.emq.core.makers import ids, pairs
from tests.support.proxy import FaultProxy
from tests.support.requirements import needs_proc
from tests.support.waiting import until


@pytest.fixture
def producer(valkey_url: str) -> Iterator[sync.Producer]:
    with sync.Producer(valkey_url) as producer:
        yield producer


async def test_sync_enqueue_methods_match_the_async_ones(
    producer: sync.Producer, conn: emq.Connector, queue: str
) -> None:
    mail, group = producer.queue(queue), emq.group("USR", 7)
    one, two, three, four, five, six, seven, eight, nine = ids(9)

    results = [
        mail.enqueue(one, "a"),
        *mail.enqueue_many([(one, b"a"), (two, "b"), ("nonsense", "")]),
        *mail.send_until_landed([(two, "b"), (three, "c")]),
        mail.enqueue_in(four, "d", delay_ms=60_000),
        mail.lanes.enqueue(group, five, "e"),
        *mail.lanes.send_until_landed([(group, six, "f")], within_s=5),
        mail.lanes.enqueue_at(group, seven, "g", 2**41),
        *mail.flows.send_until_landed([emq.Flow((eight, "h"), [(nine, "i")])]),
    ]

    assert " ".join(map(str, results)) == (
        "enqueued duplicate enqueued refused:kind duplicate enqueued enqueued enqueued enqueued enqueued enqueued"
    )
    counts = await conn.queue(queue).admin.counts()
    assert (counts.pending, counts.in_lanes, counts.scheduled) == (4, 2, 2)


async def test_threads_share_one_producer(producer: sync.Producer, jobs: emq.Queue, queue: str) -> None:
    earlier = set(threading.enumerate())  # another test's app may not have been collected yet
    with ThreadPoolExecutor(8) as threads:
        verdicts = list(threads.map(lambda id: producer.queue(queue).enqueue(id, ""), ids(200)))

    assert verdicts == [emq.ENQUEUED] * 200
    assert await jobs.pending_size() == 200
    assert sum(thread.name == "emq-producer" for thread in set(threading.enumerate()) - earlier) == 1


def test_errors_propagate_to_the_caller(producer: sync.Producer, queue: str) -> None:
    with pytest.raises(emq.ServerRefused) as refusal:
        producer.queue(queue).enqueue("nonsense", "")
    assert refusal.value.code == "kind"
    with pytest.raises(emq.EmptyPipeline):
        producer.queue(queue).send_until_landed([])


def test_closed_producer_raises_closed(producer: sync.Producer, queue: str) -> None:
    producer.queue(queue).enqueue(*pairs(1)[0])
    producer.close()
    producer.close()
    with pytest.raises(Closed, match="make another"):
        producer.queue(queue).enqueue(*pairs(1)[0])


def test_call_racing_with_close_raises_closed(producer: sync.Producer) -> None:
    line = producer.line()

    producer.close()

    with pytest.raises(Closed, match="make another"):
        line.run(asyncio.sleep(0))


async def test_garbage_collected_producer_stops_its_thread(valkey_url: str, queue: str) -> None:
    def threads() -> set[threading.Thread]:
        return {thread for thread in threading.enumerate() if thread.name == "emq-producer"}

    before = threads()

    for id, payload in pairs(3):
        sync.Producer(valkey_url).queue(queue).enqueue(id, payload)

    await until(lambda: threads() <= before)


AT_EXIT = """
import atexit, sys, emq, emq.sync
url, queue = sys.argv[1:]
mail = emq.sync.Producer(url).queue(queue)
atexit.register(lambda: print(mail.enqueue(emq.mint("JOB"), "")))
"""


@pytest.mark.slow
async def test_enqueue_works_in_an_atexit_handler(proxy: FaultProxy, queue: str) -> None:
    """It has to resolve a host name when thread pools no longer accept work."""
    url = proxy.url.replace("127.0.0.1", "localhost")
    command = [sys.executable, "-W", "error", "-c", AT_EXIT, url, queue]

    run = await asyncio.to_thread(subprocess.run, command, capture_output=True, text=True, timeout=100)

    assert (run.stdout, run.stderr) == ("enqueued\n", "")


async def test_send_until_landed_waits_for_a_server_that_starts_late(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    await proxy.stop()
    with sync.Producer(proxy.url) as producer:
        mail = producer.queue(queue)
        with pytest.raises(emq.NotSent):
            await asyncio.to_thread(mail.enqueue, *pairs(1)[0])

        sending = asyncio.create_task(asyncio.to_thread(mail.send_until_landed, pairs(2), within_s=60))
        await asyncio.wait([sending], timeout=0.05)
        await proxy.start()

        assert await sending == [emq.ENQUEUED] * 2
        await asyncio.to_thread(producer.close)


async def test_producer_without_a_time_limit_waits_for_a_server_that_starts_late(
    proxy: FaultProxy, direct_jobs: emq.Queue, queue: str
) -> None:
    await proxy.stop()
    with sync.Producer(proxy.url, within_s=None) as producer:
        sending = asyncio.create_task(asyncio.to_thread(producer.queue(queue).enqueue, *pairs(1)[0]))
        await asyncio.wait([sending], timeout=0.05)

        await proxy.start()

        assert await sending is emq.ENQUEUED
        await asyncio.to_thread(producer.close)


async def test_close_makes_a_call_in_flight_raise_uncertain(proxy: FaultProxy, queue: str) -> None:
    producer = sync.Producer(proxy.url)
    await asyncio.to_thread(producer.queue(queue).enqueue, *pairs(1)[0])
    proxy.mute()
    before = proxy.counts.commands
    waiting = asyncio.create_task(asyncio.to_thread(producer.queue(queue).enqueue, *pairs(1)[0]))
    await until(lambda: proxy.counts.commands > before)

    await asyncio.to_thread(producer.close)

    with pytest.raises(emq.Uncertain, match="closed before"):
        await waiting


FORKING = """
import ctypes, os, sys, time, emq, emq.sync
url, queue, how = sys.argv[1:]
fork = os.fork if how == "with hooks" else ctypes.PyDLL(None).fork
mail = emq.sync.Producer(url).queue(queue)
print(mail.enqueue(emq.mint("JOB"), "of the parent"), flush=True)
children = []
for _ in range(3):
    node = emq.parse(emq.mint("JOB")).node
    time.sleep(0.01)  # so that the loop's thread does not wait for the interpreter's lock at the fork
    if not (child := fork()):
        assert emq.parse(id := emq.mint("JOB")).node != node
        one, two = mail.enqueue_many([(id, "of a child")] * 2)
        sys.stdout.write(f"{one} {two}\\n")  # one write, so that lines do not interleave
        sys.exit()
    children.append(child)
assert [os.waitpid(child, 0)[1] for child in children] == [0] * 3
print(mail.enqueue(emq.mint("JOB"), "of the parent again"))
"""


@pytest.mark.thorough
@pytest.mark.slow
@pytest.mark.parametrize("how", ["with hooks", "as uWSGI does"])
async def test_producer_works_in_parent_and_children_after_a_fork(
    valkey_url: str, jobs: emq.Queue, queue: str, how: str
) -> None:
    run = subprocess.run(
        [
            sys.executable,
            "-W",
            "error",
            "-W",
            "ignore::DeprecationWarning",
            "-c",
            FORKING,
            valkey_url,
            queue,
            how,
        ],
        capture_output=True,
        text=True,
        timeout=100,
        check=False,
    )

    assert (run.returncode, run.stderr) == (0, "")
    assert sorted(run.stdout.splitlines()) == ["enqueued"] * 2 + ["enqueued duplicate"] * 3
    assert await jobs.pending_size() == 5


def test_sync_queue_supports_status_cancel_and_counts(producer: sync.Producer, queue: str) -> None:
    mail, (id, unknown) = producer.queue(queue), ids(2)
    mail.enqueue(id, "")
    assert (mail.status(id), mail.status(unknown), mail.counts().pending) == ("pending", "absent", 1)

    mail.cancel(id)

    assert mail.status(id) is emq.State.CANCELLED
    with pytest.raises(emq.Gone):
        mail.cancel(unknown)


def test_repeats_are_registered_listed_and_cancelled(producer: sync.Producer, queue: str) -> None:
    repeats = producer.queue(queue).repeats
    assert repeats.every("sweep", timedelta(hours=1), "a", overlap=False)
    assert repeats.cron("report", "0 9 * * *", "b", tz="Europe/Berlin")

    assert {repeat.name: repeat.overlap for repeat in repeats.browse()} == {"sweep": False, "report": True}

    assert repeats.cancel("sweep")

    assert [(repeat.name, repeat.payload) for repeat in repeats.browse()] == [("report", b"b")]


def test_a_generator_is_read_in_the_callers_thread(producer: sync.Producer, queue: str) -> None:
    """It may run a Django query, which is forbidden on an event loop and would miss the caller's transaction."""
    mail, readers = producer.queue(queue), []

    def items() -> Iterator[tuple[str, str]]:
        readers.append(threading.current_thread())
        yield emq.mint("JOB"), ""

    assert mail.enqueue_many(items()) == mail.send_until_landed(items()) == [emq.ENQUEUED]
    assert readers == [threading.current_thread()] * 2


GEVENT = """
import os, sys
url, queue, patch = sys.argv[1:]
from gevent import monkey
if patch == "first":
    monkey.patch_all()
import asyncio, gevent, emq, emq.sync
producer = emq.sync.Producer(url)
mail = producer.queue(queue)
if patch == "after the fork":  # as with gunicorn --preload
    mail.counts()
    if child := os.fork():
        sys.exit(os.waitpid(child, 0)[1])
if patch != "first":
    monkey.patch_all()

def enqueue():
    id = emq.mint("JOB")
    assert mail.enqueue(id, "") is emq.ENQUEUED
    assert asyncio._get_running_loop() is None
    return id

def wait(id):
    try:
        mail.result(id)
    except emq.EmqError as error:
        return type(error).__name__

ids = [one.get() for one in [gevent.spawn(enqueue) for _ in range(50)]]
emq.sync.Producer(url).queue(queue).counts()  # a second loop
with gevent.Timeout(0.01, False):
    wait(ids[0])
waiting = [gevent.spawn(wait, id) for id in ids[:2]]
gevent.sleep(0)
mail.cancel(ids[0])  # is reached only if waiting blocks no other greenlet
print(waiting[0].get())
producer.close()
print(waiting[1].get())
descriptors = len(os.listdir("/proc/self/fd"))
for _ in range(20):
    with emq.sync.Producer(url) as another:
        another.queue(queue).counts()
assert len(os.listdir("/proc/self/fd")) < descriptors + 20
left_open = emq.sync.Producer(url)
print(left_open.queue(queue).counts().pending)
"""


@pytest.mark.thorough
@pytest.mark.sampled(1)
@pytest.mark.slow
@pytest.mark.parametrize("patch", ["first", "after the import", "after the fork"])
@needs_proc
def test_under_gevent_the_event_loop_stays_hidden_and_greenlets_do_not_block_each_other(
    valkey_url: str, queue: str, patch: str
) -> None:
    pytest.importorskip("gevent")
    command = [sys.executable, "-W", "ignore", "-c", GEVENT, valkey_url, queue, patch]

    run = subprocess.run(command, capture_output=True, text=True, timeout=100, check=False)

    assert (run.stdout, run.stderr, run.returncode) == ("Cancelled\nUncertain\n49\n", "", 0)
