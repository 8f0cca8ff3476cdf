"""A failover behind one address: open connections stay with the demoted server, and new ones reach the primary."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest

import emq
from emq import sync
from tests.support.relay import distant
from tests.support.servers import Kind, ServerProcess, require_server
from tests.support.waiting import until

pytestmark = pytest.mark.slow

CALLERS = 12


class Pair:
    """Two servers, and a symbolic link that serves as the primary's address."""

    def __init__(self, folder):
        self.old, self.new = (ServerProcess(Kind.VALKEY, folder / name).start() for name in "ab")
        self._address = folder / "primary"
        self._address.symlink_to(self.old.socket_path)
        self.url = f"unix://{self._address}"

    def fail_over(self):
        (link := self._address.with_name("next")).symlink_to(self.new.socket_path)
        link.replace(self._address)
        self.old.command("REPLICAOF", "127.0.0.1", "1")


@pytest.fixture
def pair(short_folder):
    require_server(Kind.VALKEY)
    yield (pair := Pair(short_folder))
    pair.old.stop()
    pair.new.stop()


@contextlib.asynccontextmanager
async def enqueuer(kind, url):
    """Yield an async function that enqueues one job."""
    if kind == "async":
        async with emq.connect(url) as conn:
            yield lambda: conn.queue("mail").enqueue(emq.mint("JOB"), "")
        return
    with sync.Producer(url) as producer, ThreadPoolExecutor(CALLERS) as threads:
        mail = producer.queue("mail")
        yield lambda: asyncio.wrap_future(threads.submit(mail.enqueue, emq.mint("JOB"), ""))


async def outcomes_around_failover(pair, kind, round_trip_ms, options=""):
    """Return the results of each busy caller's requests, as "ok" or an error code."""
    outcomes, stop = [[] for _ in range(CALLERS)], asyncio.Event()

    async def call(number):
        for turn in itertools.count(number):
            # Uneven pauses keep a request in flight at all times.
            await asyncio.sleep(turn % 5 * round_trip_ms / 7_000)
            if stop.is_set():
                return
            try:
                await enqueue()
                outcomes[number].append("ok")
            except emq.ServerRefused as error:
                outcomes[number].append(error.code)

    with distant(pair.url + options, round_trip_ms) as url:
        async with enqueuer(kind, url) as enqueue, asyncio.TaskGroup() as callers:
            for number in range(CALLERS):
                callers.create_task(call(number))
            await until(lambda: min(map(len, outcomes)) >= 5)
            await asyncio.to_thread(pair.fail_over)
            enough = max(map(len, outcomes)) + 10
            await until(lambda: min(map(len, outcomes)) >= enough)
            stop.set()
    return outcomes


@pytest.mark.sampled(2)
@pytest.mark.parametrize("round_trip_ms", [2, 13, 60])
@pytest.mark.parametrize("options", ["", "?max_connections=2"])
@pytest.mark.parametrize("kind", ["async", "threads"])
async def test_a_busy_caller_loses_at_most_one_request(pair, kind, options, round_trip_ms):
    for own in await outcomes_around_failover(pair, kind, round_trip_ms, options):
        assert [outcome for outcome in own if outcome != "ok"] in ([], ["READONLY"])

    async with emq.connect(pair.new.url) as conn:
        assert (await conn.queue("mail").counts()).pending >= 8 * CALLERS


async def test_a_replica_that_serves_no_stale_data_is_left_too(pair):
    pair.old.command("CONFIG", "SET", "replica-serve-stale-data", "no")

    for own in await outcomes_around_failover(pair, "async", 13):
        assert len(own) - own.count("ok") <= 1
