"""The connector: blocking pops, the connection pool, closing, event loops and threads."""

from __future__ import annotations

import asyncio
import socket
import threading
from collections.abc import Callable, Coroutine
from typing import Any
from unittest import mock

import pytest

import emq
from emq.connection.wire import Wire
from emq.errors import Closed, ServerRefused, Unreachable
from emq.keys import Keyspace
from emq.scripts import script
from tests.emq.core.makers import exercise_job_methods, pairs
from tests.support.waiting import until


@pytest.mark.slow
async def test_block_pop_outlasts_the_socket_timeout(server_url: str, queue: str) -> None:
    keys = Keyspace(queue)
    async with await emq.connect(server_url + "&socket_timeout=60") as conn:
        assert conn._timeout_s == 60
        with mock.patch.object(conn, "_timeout_s", 0.01):
            waiting = asyncio.create_task(conn.block_pop(keys.wake, 60.0, keys.own_wake))
            await asyncio.sleep(0.1)
        assert not waiting.done()

        await emq.Queue(conn, queue).enqueue(emq.mint("JOB"), b"")

        assert await asyncio.wait_for(waiting, 60) == b"1"


async def test_block_pop_returns_none_on_timeout(conn: emq.Connector, queue: str) -> None:
    assert await conn.block_pop(Keyspace(queue).wake, 0.05) is None
    assert await conn.block_pop(Keyspace(queue).wake, 0) is None


async def test_cancelled_block_pop_does_not_consume_a_token(real_server_url: str, queue: str) -> None:
    keys = Keyspace(queue)
    async with await emq.connect(real_server_url) as conn:
        first = asyncio.create_task(conn.block_pop(keys.wake, 60.0))
        await until(lambda: _blocked(conn, 1))
        second = asyncio.create_task(conn.block_pop(keys.wake, 60.0))
        await until(lambda: _blocked(conn, 2))
        first.cancel()
        await asyncio.gather(first, return_exceptions=True)
        await until(lambda: _blocked(conn, 1))

        await conn.command("LPUSH", keys.wake, "1")
        assert await asyncio.wait_for(second, 60) == b"1"


async def _blocked(conn: emq.Connector, count: int) -> bool:
    info = (await conn.command("INFO", "clients")).decode()
    return f"blocked_clients:{count}" in info


async def test_forty_blocked_pops_do_not_stop_other_calls(conn: emq.Connector, queue: str) -> None:
    keys = Keyspace(queue)
    waiting = [asyncio.create_task(conn.block_pop(keys.wake, 60.0)) for _ in range(40)]

    assert await emq.Queue(conn, queue).enqueue(emq.mint("JOB"), b"") is emq.ENQUEUED

    for task in waiting:
        task.cancel()
    await asyncio.gather(*waiting, return_exceptions=True)


async def test_calls_beyond_the_pool_size_wait_for_a_free_connection(valkey_url: str, queue: str) -> None:
    async with await emq.connect(valkey_url + "&max_connections=2") as conn:
        jobs = emq.Queue(conn, queue)
        bursts = [pairs(5) for _ in range(50)]

        verdicts = await asyncio.gather(*(jobs.enqueue_many(burst) for burst in bursts))

        assert verdicts == [[emq.ENQUEUED] * 5] * 50


async def test_a_closed_connector_sends_nothing(conn: emq.Connector, queue: str) -> None:
    await conn.close()
    await conn.close()

    with pytest.raises(Closed):
        await emq.Queue(conn, queue).enqueue(emq.mint("JOB"), b"")
    with pytest.raises(emq.NotSent):
        await conn.block_pop("x", 1)


async def test_closing_the_connector_makes_in_flight_calls_raise_uncertain(
    conn: emq.Connector, queue: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    written, write = asyncio.Event(), Wire._write

    def watched(wire: Wire) -> None:
        write(wire)
        written.set()

    monkeypatch.setattr(Wire, "_write", watched)
    waiting = asyncio.create_task(conn.block_pop(Keyspace(queue).wake, 60.0))
    await asyncio.wait_for(written.wait(), 60)

    await conn.close()

    with pytest.raises(emq.Uncertain):
        await asyncio.wait_for(waiting, 60)


def _asyncio_run(work: Coroutine[Any, Any, None]) -> None:
    asyncio.run(work)


def _uvloop_run(work: Coroutine[Any, Any, None]) -> None:
    pytest.importorskip("uvloop").run(work)


@pytest.mark.parametrize("run", [_asyncio_run, _uvloop_run], ids=["asyncio", "uvloop"])
@pytest.mark.parametrize("protocol", [2, 3])
def test_job_methods_work_on_asyncio_and_uvloop_with_both_protocols(
    server_url: str, queue: str, run: Callable[[Coroutine[Any, Any, None]], None], protocol: int
) -> None:
    run(exercise_job_methods(f"{server_url}&protocol={protocol}", queue))


@pytest.mark.slow
def test_connectors_in_separate_threads_are_independent(valkey_url: str, queue: str) -> None:
    outcomes: list[object] = []

    async def work(number: int) -> None:
        async with await emq.connect(valkey_url) as conn:
            jobs = emq.Queue(conn, f"{queue}.{number}")
            burst = pairs(200)
            for _ in range(3):
                outcomes.append((await jobs.enqueue_many(burst)).count(emq.ENQUEUED))
            assert [claim.id for claim in await jobs.claim_batch(200)] == [id for id, _ in burst]

    uvloop = pytest.importorskip("uvloop")
    runs = [(uvloop.run if number % 2 else asyncio.run, number) for number in range(6)]
    threads = [threading.Thread(target=lambda run=run, n=n: run(work(n))) for run, n in runs]

    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()

    assert sorted(outcomes, key=str) == [0] * 12 + [200] * 6


def test_using_a_connector_on_another_event_loop_raises_a_clear_error(valkey_url: str, queue: str) -> None:
    with asyncio.Runner() as runner:
        conn = runner.run(emq.connect(valkey_url))

        for work in (emq.Queue(conn, queue).enqueue(emq.mint("JOB"), b""), conn.close()):
            with pytest.raises(emq.EmqError, match=r"call emq\.connect on this one"):
                asyncio.run(work)

        runner.run(conn.close())


async def test_unavailable_or_unknown_wire_version_is_refused_with_an_alternative(valkey_url: str) -> None:
    with pytest.raises(emq.EmqError, match="wire=4"):
        await emq.connect(valkey_url, wire=6)
    with pytest.raises(emq.EmqError, match="'auto'"):
        await emq.connect(valkey_url, wire=5)  # type: ignore[arg-type]
    async with await emq.connect(valkey_url, wire=4) as conn:
        assert conn.url == valkey_url


async def test_building_queue_objects_opens_no_socket(
    conn: emq.Connector, monkeypatch: pytest.MonkeyPatch
) -> None:
    await conn.close()
    tasks = asyncio.all_tasks()
    opened: list[object] = []

    with monkeypatch.context() as patch:
        patch.setattr(socket.socket, "__init__", lambda *args, **_: opened.append(args))
        emq.Queue(conn, "cm"), conn.queue("cm").admin, script("enqueue")

    assert opened == []
    assert asyncio.all_tasks() == tasks  # nothing was started that could connect later


async def test_connect_retries_until_its_deadline_but_not_on_a_wrong_password(valkey_url: str) -> None:
    with pytest.raises(Unreachable):
        await emq.connect("redis://127.0.0.1:1", within_s=0.05)
    with pytest.raises(ServerRefused) as refusal:  # retrying would not help
        await emq.connect(valkey_url.replace("://", "://nobody:wrong@"), within_s=None)
    assert refusal.value.code == "WRONGPASS"


async def test_unawaited_connect_raises_an_error_with_a_hint(valkey_url: str) -> None:
    with pytest.raises(AttributeError, match=r"conn = await emq\.connect"):
        emq.connect(valkey_url).queue("mail")  # type: ignore[attr-defined]
