"""Producers and workers with a server that is distant, uses TLS, allows few connections, or is frozen."""

from __future__ import annotations

import asyncio
import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import emq
from emq import sync
from emq.sync.loop_thread import LoopThread
from tests.emq.control.work_command import work_command
from tests.emq.core.makers import ids
from tests.support.proxy import FaultProxy
from tests.support.relay import distant
from tests.support.requirements import require_program
from tests.support.servers import ServerProcess
from tests.support.topologies import tls_server
from tests.support.waiting import until

pytestmark = pytest.mark.slow


@pytest.fixture
def hosted() -> Iterator[tuple[ServerProcess, str, str]]:
    require_program("openssl")
    with tls_server("--maxclients", "20") as server_and_urls:
        yield server_and_urls


def test_enqueues_over_tls_do_not_wake_the_event_loop(hosted, monkeypatch: pytest.MonkeyPatch) -> None:
    _, _, url = hosted
    with sync.Producer(url) as producer:
        mail, (first, second, third) = producer.queue("mail"), ids(3)
        mail.enqueue(first, ""), mail.enqueue(second, "")

        with monkeypatch.context() as patch:
            patch.delattr(LoopThread, "run")
            verdicts = [mail.enqueue(third, b"x" * 60_000), mail.enqueue(third, "")]

        assert verdicts == [emq.ENQUEUED, emq.DUPLICATE]
        assert [claim.payload for claim in mail.call(lambda jobs: jobs.claim_batch(3))][2] == b"x" * 60_000


def test_a_tls_line_is_replaced_after_a_restart_and_is_uncertain_during_a_freeze(hosted) -> None:
    server, _, url = hosted
    with sync.Producer(url + "&socket_timeout=4") as producer:
        mail, (*earlier, last) = producer.queue("mail"), ids(5)
        for id in earlier:
            assert mail.enqueue(id, "") is emq.ENQUEUED
            if id is earlier[1]:
                server.restart()

        server.pause()
        with pytest.raises(emq.Uncertain, match="no reply"):
            mail.enqueue(last, "")
        server.resume()

        mail.enqueue(last, "")
        assert mail.enqueue(last, "") is emq.DUPLICATE


@pytest.mark.thorough
@pytest.mark.parametrize("has_tls", [False, True], ids=["plain", "TLS"])
def test_a_signal_handlers_exception_always_reaches_the_caller(hosted, has_tls: bool) -> None:
    _, *urls = hosted
    command = [sys.executable, Path(__file__).with_name("interrupted.py"), urls[has_tls], "mail", "1000"]
    # Loading the system's certificates for each new connection would take most of the time.
    environment = os.environ | {"SSL_CERT_FILE": os.devnull}

    run = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=250)

    assert run.returncode == 0, run.stderr


async def test_threads_that_connect_to_a_frozen_server_share_one_attempt(proxy: FaultProxy) -> None:
    def enqueue_from_threads() -> set[type]:
        with ThreadPoolExecutor(8) as threads:
            calls = [threads.submit(producer.queue("mail").enqueue, id, "") for id in ids(8)]
            return {type(call.exception()) for call in calls}

    proxy.half_open()
    with sync.Producer(proxy.url + "&socket_timeout=3") as producer:
        assert await asyncio.to_thread(enqueue_from_threads) == {emq.Unreachable}

    assert proxy.counts.connections == 1


async def test_a_full_server_with_tls_is_reported_as_such(hosted) -> None:
    _, url, tls_url = hosted
    async with emq.connect(url) as conn:
        await conn.on_each_primary("CONFIG", "SET", "maxclients", 1)

        with pytest.raises(emq.Unreachable, match="of clients"):
            await emq.connect(tls_url)


@pytest.mark.sampled(2)
@pytest.mark.parametrize("protocol", [2, 3])
@pytest.mark.parametrize("transport", ["unix", "tcp", "tls"])
async def test_a_full_servers_error_says_what_uses_its_connections(hosted, transport, protocol) -> None:
    server, tcp_url, tls_url = hosted
    url = {"unix": server.url, "tcp": tcp_url, "tls": tls_url}[transport]
    async with emq.connect(tcp_url) as conn:
        await conn.on_each_primary("CONFIG", "SET", "maxclients", 1)

        for _ in range(5):  # the server's reply races its closing of the connection
            with pytest.raises(emq.Unreachable, match=r"limit of clients.*two for each queue"):
                await emq.connect(f"{url}{'&' if '?' in url else '?'}protocol={protocol}")


FORMULA = re.compile(r"processes × \((\d) × queues \+ (\d)\)")

FIVE_QUEUES = """
import emq, sqlalchemy as sa

app = emq.App()
if {has_outbox}:
    engine, metadata = sa.create_engine("sqlite:///shop.sqlite3"), sa.MetaData()
    app.outbox = emq.sqlalchemy.Outbox(engine, metadata)
    with engine.begin() as connection:
        connection.execute(sa.schema.CreateTable(app.outbox.table, if_not_exists=True))

@app.task(queue="a")
def follow_up() -> None: ...

for name in "abcde":
    app.task(queue=name, name=name)(lambda: follow_up.enqueue() and None)
"""


@pytest.mark.thorough
@pytest.mark.parametrize("has_outbox", [False, True])
async def test_workers_need_the_connections_that_the_manual_says(hosted, tmp_path: Path, has_outbox) -> None:
    async def count_clients() -> int:
        return (await conn.command("CLIENT", "LIST")).count(b" name=worker ")

    async def has_finished() -> bool:
        counts.append(await count_clients())
        return sum([(await conn.queue(name).counts()).completed for name in "abcde"]) == 1_000

    manual = (Path(__file__).parents[3] / "docs/emq/hosting.md").read_text("utf-8")
    per_queue, per_process = map(int, FORMULA.search(manual).groups())
    allowed, counts = 2 * (per_queue * 5 + per_process + has_outbox), []
    _, url, _ = hosted
    (tmp_path / "shop.py").write_text(FIVE_QUEUES.format(has_outbox=has_outbox))
    async with emq.connect(url) as conn, work_command(tmp_path, url + "?client_name=worker", "") as work:
        await conn.on_each_primary("CONFIG", "SET", "maxclients", 100)
        work.queues = ()
        running = await work.start("shop:app", "--processes", "2")
        await until(count_clients, holds=lambda count: count >= allowed - 4)  # idle processes hold two fewer
        for name in "abcde":
            await conn.queue(name).enqueue_many(
                (id, f'{{"task":"{name}","arguments":{{}}}}') for id in ids(100)
            )
        await until(has_finished)
        await running.ended(signal.SIGTERM)

    assert max(counts) <= allowed


SHOP = """
import time, emq

app = emq.App()

@app.task(queue="later")
def follow_up() -> None: ...

def work(job: emq.SyncJob) -> None:
    time.sleep(0.02)
    job.progress("half")
    follow_up.enqueue()
    follow_up.queue.enqueue_many([follow_up.job()] * 300)

for name in "abc":
    app.task(queue=name, name=name)(work)
"""


@pytest.mark.thorough
async def test_three_busy_queues_leave_room_for_a_web_process(hosted, tmp_path: Path) -> None:
    async def worker_connections() -> int:
        return (await conn.command("CLIENT", "LIST")).count(b" name=worker ")

    _, url, tls_url = hosted
    (tmp_path / "shop.py").write_text(SHOP)
    with distant(tls_url, round_trip_ms=13) as distant_url:
        async with (
            emq.connect(url) as conn,
            work_command(tmp_path, distant_url + "&client_name=worker", "") as work,
        ):
            work.queues, most = ("a", "b", "c"), 0
            for name in work.queues:
                await conn.queue(name).enqueue_many(
                    (id, f'{{"task":"{name}","arguments":{{}}}}') for id in ids(100)
                )
            running = await work.start("shop:app")
            while sum([(await conn.queue(name).counts()).completed for name in work.queues]) < 300:
                most = max(most, await worker_connections())
                async with emq.connect(url) as web:
                    assert await web.queue("mail").enqueue(*ids(1), "") is emq.ENQUEUED
                await asyncio.sleep(0.02)
            code, _, log = await running.ended(signal.SIGTERM)

    assert (code, "retried: 0" in log) == (0, True)
    assert 1 < most <= 11
