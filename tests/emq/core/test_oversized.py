"""A request above the server's size limit fails only itself, although the server closes its connection."""

from __future__ import annotations

import asyncio

import pytest
import redis

import emq
from emq import sync
from emq.connection.resp import pack
from emq.connection.wire import ConnectionBroken
from emq.testing import run_until_empty
from tests.emq.core.makers import as_strings, ids, load_scripts
from tests.support.proxy import FaultProxy
from tests.support.relay import distant
from tests.support.topologies import tls_server

pytestmark = pytest.mark.slow

LARGE = b"x" * 1_200_000
LANE = emq.group("CUS", 1)
OK, TOO_LARGE = "enqueued", "refused:size"


@pytest.fixture
def server(own_real_server):
    own_real_server.command("CONFIG", "SET", "proto-max-bulk-len", "1mb")
    return own_real_server


@pytest.fixture
async def mail(server):
    async with emq.connect(server.url) as conn:
        yield conn.queue("mail")


def jobs_with(*payloads):
    return list(zip(ids(len(payloads)), payloads, strict=True))


async def with_keys(mail, jobs):
    return [verdict for verdict, _ in await mail.enqueue_many(jobs, keys=[id for id, _ in jobs])]


BATCHES = {
    "plain": lambda mail, jobs: mail.enqueue_many(jobs),
    "one per call": lambda mail, jobs: mail.conn.queue("mail", chunk=1).enqueue_many(jobs),
    "lanes": lambda mail, jobs: mail.lanes.enqueue_many([(LANE, *job) for job in jobs]),
    "keys": with_keys,
    "flows": lambda mail, jobs: mail.flows.enqueue_many([emq.Flow(job, jobs_with("")) for job in jobs]),
    "until landed": lambda mail, jobs: emq.send_until_landed(mail, jobs, within_s=10),
}


@pytest.mark.sampled(2)
@pytest.mark.parametrize("kind", BATCHES)
async def test_the_other_jobs_of_a_batch_arrive(mail, kind):
    fits = b"x" * (1 << 20)
    jobs = jobs_with(LARGE, "a", "b", fits + b"x", 20 * LARGE, fits, "c", LARGE)

    verdicts = as_strings(await BATCHES[kind](mail, jobs))

    assert verdicts == [TOO_LARGE, OK, OK, TOO_LARGE, TOO_LARGE, OK, OK, TOO_LARGE]
    assert [await mail.admin.job(id) is not None for id, _ in jobs] == [verdict == OK for verdict in verdicts]


async def test_an_oversized_key_is_refused_like_a_payload(mail):
    answers = await mail.enqueue_many(jobs_with("", "", ""), keys=["a", "é" * 600_000, "c"])

    assert as_strings([verdict for verdict, _ in answers]) == [OK, TOO_LARGE, OK]


@pytest.mark.parametrize("options", [{}, {"delay": 60}], ids=["now", "delayed"])
def test_an_app_names_the_setting_that_refused_a_call(server, options):
    app = emq.App(server.url)

    @app.task
    def store(text: str) -> None: ...

    with pytest.raises(emq.ServerRefused, match="proto-max-bulk-len") as raised:
        app.enqueue_many(store.using(**options).prepare(text) for text in ("a", LARGE.decode(), "c"))
    handles = raised.value.handles
    with pytest.raises(emq.ServerRefused, match=r"1,200,\d+ bytes.*proto-max-bulk-len"):
        store.using(**options).enqueue(LARGE.decode())

    assert [handle.refused and handle.refused.code for handle in handles] == [None, "size", None]


@pytest.mark.sampled(2)
@pytest.mark.parametrize("round_trip_ms", [2, 13, 60])
@pytest.mark.parametrize("options", ["", "&max_connections=1"])
async def test_concurrent_callers_notice_nothing(server, options, round_trip_ms):
    async def call(enqueue):
        while not batches.done():
            verdicts.append(await enqueue())

    def send_batches():
        return [as_strings(mail.enqueue_many(jobs_with("a", size * LARGE, "c"))) for size in (1, 10)]

    with distant(server.url + options, round_trip_ms) as url, sync.Producer(url) as producer:
        mail, verdicts = producer.queue("mail"), []
        batches = asyncio.create_task(asyncio.to_thread(send_batches))
        await asyncio.gather(
            *(call(lambda: mail.acall(lambda queue: queue.enqueue(*ids(1), ""))) for _ in range(4)),
            *(call(lambda: asyncio.to_thread(mail.enqueue, *ids(1), "")) for _ in range(2)),
        )

        assert await batches == [[OK, TOO_LARGE, OK]] * 2
        assert (set(verdicts), mail.counts().pending) == ({emq.ENQUEUED}, len(verdicts) + 4)


async def test_a_limit_that_the_server_enforces_in_silence_leaves_one_job_uncertain(server, mail):
    server.command("CONFIG", "SET", "proto-max-bulk-len", "512mb", "client-query-buffer-limit", "1mb")

    with pytest.raises(emq.Uncertain, match="client-query-buffer-limit") as raised:
        await mail.enqueue_many(jobs_with("a", 3 * LARGE, "c"))

    assert raised.value.verdicts == [emq.ENQUEUED, None, emq.ENQUEUED]


@pytest.mark.parametrize("cuts", [1, 2])
async def test_a_broken_connection_is_not_mistaken_for_a_refusal(valkey_url, queue, cuts):
    await load_scripts(valkey_url)
    async with FaultProxy(valkey_url) as proxy, emq.connect(proxy.url) as conn:
        jobs = jobs_with("a", LARGE, "c")
        proxy.cut_after_bytes(500_000, times=cuts)

        with pytest.raises(emq.Uncertain) as raised:
            await conn.queue(queue).enqueue_many(jobs)

        assert raised.value.verdicts[:2] == [emq.ENQUEUED, None]
        if cuts == 1:  # no later job overtakes it
            assert as_strings(await conn.queue(queue).enqueue_many(jobs)) == ["duplicate", OK, OK]


async def test_a_batch_that_has_begun_is_never_reported_as_not_sent(server, mail):
    await mail.enqueue(*ids(1), "")
    server.command("CONFIG", "SET", "requirepass", "changed")

    with pytest.raises(emq.Uncertain) as raised:
        await mail.enqueue_many(jobs_with("a", LARGE, "c"))
    assert raised.value.verdicts[::2] == [emq.ENQUEUED, None]

    with pytest.raises(emq.NotSent):
        await mail.enqueue_many(jobs_with(LARGE, "c"))


@pytest.mark.parametrize("what", ["result", "checkpoint"])
async def test_a_job_that_stores_an_oversized_value_dies_with_the_reason(mail, what):
    async def handle(job):
        value = LARGE if job.payload == b"large" else b"small"
        return emq.Result(value) if what == "result" else await job.checkpoint(value)

    await mail.enqueue_many(jobs_with("a", "large", "c"))
    async with asyncio.timeout(20):
        stats = await run_until_empty(mail, handle, options=emq.WorkerOptions(max_attempts=1))

    (letter,) = await mail.dead_letters.browse()
    assert (stats.completed, stats.dead, "proto-max-bulk-len" in letter.reason) == (2, 1, True)


async def test_a_flow_says_that_it_is_incomplete_and_can_be_sent_again(server, mail):
    parent, small, large = jobs_with("", "", LARGE)
    flow = emq.Flow(parent, [small, large])

    with pytest.raises(emq.ServerRefused, match=f"{large[0]} is missing"):
        await mail.flows.enqueue(flow)
    server.command("CONFIG", "SET", "proto-max-bulk-len", "2mb")

    assert (await mail.flows.enqueue(flow), (await mail.counts()).pending) == (emq.DUPLICATE, 2)


@pytest.mark.parametrize("uses_tls", [False, True], ids=["tcp", "tls"])
@pytest.mark.parametrize("sizes", [[1, 21_000_000], [1] * 30], ids=["one large", "many small"])
async def test_writing_stops_when_the_server_has_closed_the_connection(caplog, uses_tls, sizes):
    with tls_server() as (_, url, tls_url), redis.Redis.from_url(url) as admin:
        async with emq.connect(tls_url if uses_tls else url) as conn:
            wire = await (await conn._topology.server(0)).take()
            admin.client_kill_filter(_type="normal")  # this blocks, so the event loop does not notice

            with pytest.raises(ConnectionBroken):
                await wire.exchange([pack(("PING", bytes(size))) for size in sizes], len(sizes), 5)

    assert [record for record in caplog.records if record.name == "asyncio"] == []
